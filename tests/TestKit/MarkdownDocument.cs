using System.Text.RegularExpressions;

namespace ClusterMonitor.TestKit;

/// <summary>A page of the documentation.</summary>
public sealed class MarkdownDocument(string text)
{
    private static readonly Regex CodeBlockPattern = new(
        @"^(?<indent> *)```(?<language>\w*)\n(?:\k<indent>(?<line>.*)\n|(?<line>)\n)*?\k<indent>```", RegexOptions.Multiline);

    private static readonly Regex InlineCodePattern = new("`([^`]+)`");
    private static readonly Regex HeadingPattern = new("^#+ (.+)$", RegexOptions.Multiline);

    public string Text => text;

    /// <summary>Gets the text without fenced code blocks.</summary>
    public string Prose => CodeBlockPattern.Replace(text, "");

    public IEnumerable<string> InlineCode => InlineCodePattern.Matches(Prose).Select(m => Regex.Replace(m.Groups[1].Value, @"\n *", " "));

    /// <summary>Gets the anchors that GitHub generates for the headings.</summary>
    public IEnumerable<string> Anchors => HeadingPattern.Matches(Prose)
        .Select(m => Regex.Replace(m.Groups[1].Value.ToLowerInvariant(), @"[^\w -]", "").Replace(' ', '-'));

    /// <param name="path">The path relative to the repository root.</param>
    public static MarkdownDocument Load(string path) => new(File.ReadAllText(Path.Combine(RepositoryPaths.Root, path)));

    public IEnumerable<string> GetCodeBlocks(string language) => CodeBlockPattern.Matches(text)
        .Where(m => m.Groups["language"].Value == language)
        .Select(m => string.Join('\n', m.Groups["line"].Captures.Select(line => line.Value)));

    /// <summary>Returns the lines of all <c>sh</c> blocks, with continuation lines joined.</summary>
    public IEnumerable<string> GetShellLines() =>
        GetCodeBlocks("sh").SelectMany(block => block.Replace("\\\n", "", StringComparison.Ordinal).Split('\n'));
}
