using System.Text.RegularExpressions;

namespace ClusterMonitor.Architecture.Tests;

/// <summary>Comments, messages and documents are in the English that engineers speak.</summary>
public sealed class PhraseTests
{
    /// <summary>Each phrase with a better one.</summary>
    private static readonly (string Phrase, string Better)[] Odd =
    [
        (@"\banew\b", "again"),
        (@"\bshall\b", "must, has to, or the plain verb"),
        (@"\b(is|are) no more\b|\bany more\b", "was removed, has ended, no longer"),
        (@"\blooked (whether|who)\b", "is checked"),
        (@"\b(for|after|in|by) so (long|many|few)\b", "this many, this long, a limit"),
        (@"(^|[.:;] |<summary>|// |"")Who(ever)? (?!.*\?)[a-z]", "name the person or program: \"An actor that fails\" instead of \"Who fails\""),
    ];

    [Fact]
    public void No_phrase_is_odd() => Violations.AssertNone(
        from file in Repository.Files
        where !file.StartsWith("tests/", StringComparison.Ordinal)
        where Path.GetExtension(file) is ".cs" or ".js" or ".proto" or ".conf" or ".md"
        from line in Repository.ReadLines(file).Select((text, index) => (Text: text, Number: index + 1))
        from odd in Odd
        where Regex.IsMatch(line.Text, odd.Phrase)
        select $"{file}:{line.Number}: \"{Regex.Match(line.Text, odd.Phrase).Value.Trim()}\" (better: {odd.Better})");
}
