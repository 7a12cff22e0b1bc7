using System.Text.RegularExpressions;

namespace ClusterMonitor.NodeAgent.Helper;

/// <summary>Converts program output to the text that is displayed and searched.</summary>
internal static partial class TerminalText
{
    private const int TabWidth = 4;

    public static bool IsPlain(ReadOnlySpan<char> text) => !text.ContainsAny('\e', '\t');

    public static int GetMaxPlainLength(ReadOnlySpan<char> text) => text.Length + (text.Count('\t') * (TabWidth - 1));

    /// <summary>Removes escape sequences and expands tabs. Returns the length of the result.</summary>
    public static int ToPlain(ReadOnlySpan<char> text, Span<char> destination)
    {
        var (start, length) = (0, 0);
        foreach (var match in FormattingRegex.EnumerateMatches(text))
        {
            text[start..match.Index].CopyTo(destination[length..]);
            length += match.Index - start;
            start = match.Index + match.Length;
            if (text[match.Index] == '\t')
            {
                destination.Slice(length, TabWidth).Fill(' ');
                length += TabWidth;
            }
        }

        text[start..].CopyTo(destination[length..]);
        return length + text.Length - start;
    }

    public static string ToPlain(string text)
    {
        if (IsPlain(text))
        {
            return text;
        }

        var buffer = new char[GetMaxPlainLength(text)];
        return new string(buffer, 0, ToPlain(text, buffer));
    }

    /// <summary>
    /// Matches a tab or an ECMA-48 sequence: a control sequence (color), an operating system command (link) or a short sequence such as
    /// <c>ESC ( B</c>. A control sequence can be incomplete at the end of a line that is still being written.
    /// </summary>
    [GeneratedRegex(@"\t|\e(\[[0-?]*[ -/]*([@-~]|\z)|\][^\a\e\n]*(\a|\e\\)|[ -/]*[0-~])", RegexOptions.ExplicitCapture)]
    private static partial Regex FormattingRegex { get; }
}
