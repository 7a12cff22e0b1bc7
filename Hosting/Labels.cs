using System.Diagnostics.CodeAnalysis;
using System.Text.RegularExpressions;

namespace ClusterMonitor.Hosting;

/// <summary>Labels of a node and attributes of a metric on the command line: <c>key=value</c>.</summary>
public static partial class Labels
{
    public const string Hint =
        "KEY=VALUE with a key of letters, digits, '.', '-', '_', '/' and a value of at most 255 printable characters";

    private const int Most = 64;
    private const int LongestKey = 128;
    private const int LongestValue = 255;

    /// <summary>
    /// Checks a node's labels by the same rules as the seed, so that the agent refuses them at its start. Null: they are valid.
    /// </summary>
    public static string? Problem(IReadOnlyCollection<KeyValuePair<string, string>> labels)
    {
        if (labels.Count > Most)
        {
            return $"there are {labels.Count} labels; a node has at most {Most}";
        }

        foreach (var (key, value) in labels)
        {
            if (key.Length is 0 or > LongestKey || key.Any(char.IsControl) || key != key.Trim())
            {
                return $"the label \"{ControlCharEscaper.Escape(key[..Math.Min(key.Length, LongestKey)])}\" has no valid key: it must have 1 to "
                    + $"{LongestKey} characters, none of them a control character, and no blank at either end";
            }

            if (value.Length > LongestValue)
            {
                return $"the value of label {key} has {value.Length} characters; at most {LongestValue} are allowed";
            }
        }

        return null;
    }

    /// <summary>Reads <c>key=value</c>; the value may hold further equal signs.</summary>
    public static bool TryParse(string text, out KeyValuePair<string, string> label, [NotNullWhen(false)] out string? problem)
    {
        var split = text.Split('=', 2);
        label = split.Length == 2 ? new(split[0], split[1]) : default;
        problem = split.Length == 2 && Key().IsMatch(split[0]) && split[1].Length <= LongestValue && ControlCharEscaper.Escape(split[1]) == split[1]
            ? null
            : $"must be {Hint}";
        return problem is null;
    }

    [GeneratedRegex(@"\A[A-Za-z0-9][A-Za-z0-9._/-]{0,62}\z", RegexOptions.CultureInvariant)]
    private static partial Regex Key();
}
