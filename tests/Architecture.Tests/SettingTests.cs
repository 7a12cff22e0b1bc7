using System.Text.RegularExpressions;

namespace ClusterMonitor.Architecture.Tests;

/// <summary>Verifies that the reference config and the settings read by the code are consistent.</summary>
public sealed class SettingTests
{
    private static readonly Regex KeyPattern = new("\"(?<key>monitor(\\.[a-z][a-z0-9-]*)+)\"");
    private static readonly Regex SettingReadPattern = new("[sS]ettings\\.[A-Z][A-Za-z]*\\(\"(?<key>monitor[^\"]*)\"");
    private static readonly Regex OptionPattern = new("\\.(Option|List|Flag)\\(\"--");

    [Fact]
    public void Every_reference_setting_is_read_by_the_code()
    {
        var usedKeys = Repository.Sources
            .Where(f => !f.StartsWith("tests/", StringComparison.Ordinal) && !f.StartsWith("Actors/", StringComparison.Ordinal))
            .SelectMany(Repository.ReadLines)
            .Where(line => !OptionPattern.IsMatch(line)) // options only set a key
            .SelectMany(line => KeyPattern.Matches(line).Select(m => m.Groups["key"].Value))
            .ToHashSet(StringComparer.Ordinal);
        Violations.AssertNone(GetReferenceKeys().Where(key => !usedKeys.Contains(key)));
    }

    [Fact]
    public void Every_setting_read_by_the_code_is_in_the_reference_config()
    {
        var documentedKeys = GetReferenceKeys().ToHashSet(StringComparer.Ordinal);
        var undocumentedKeys = Repository.Sources
            .Where(f => !f.StartsWith("tests/", StringComparison.Ordinal))
            .SelectMany(f => SettingReadPattern.Matches(Repository.Read(f)).Select(m => m.Groups["key"].Value))
            .Where(key => !documentedKeys.Contains(key) && !documentedKeys.Any(k => k.StartsWith(key + ".", StringComparison.Ordinal)));
        Violations.AssertNone(undocumentedKeys.Distinct());
    }

    /// <summary>
    /// Returns the keys in the reference config files. Each section header, closing brace and key-value pair must be on its own line.
    /// </summary>
    private static IEnumerable<string> GetReferenceKeys()
    {
        foreach (var file in Repository.Files.Where(f => f.EndsWith(".reference.conf", StringComparison.Ordinal)))
        {
            var path = new Stack<string>();
            foreach (var line in Repository.ReadLines(file).Select(l => l.Trim()).Where(l => l.Length > 0 && l[0] != '#'))
            {
                if (line == "}")
                {
                    path.Pop();
                }
                else if (line.EndsWith('{'))
                {
                    path.Push(line.TrimEnd('{', ' ', '='));
                }
                else
                {
                    yield return string.Join('.', path.Reverse().Append(line.Split('=')[0].TrimEnd('{', '}', ' ')));
                }
            }
        }
    }
}
