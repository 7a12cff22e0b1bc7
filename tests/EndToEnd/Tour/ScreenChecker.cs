using System.Text.RegularExpressions;

namespace ClusterMonitor.EndToEnd.Tour;

/// <summary>Finds layout faults in captured screens, and compares screens with their golden files.</summary>
internal static partial class ScreenChecker
{
    private static readonly string[] KnownWords =
    [
        .. TourFleet.Names, "unreachable", "maintenance", "acknowledged", "critical", "warning", "firing", "pending", "down", "running",
        "enabled", "paused", "NODE", "NAME", "STATE", "SINCE", "SEVERITY", "REASON", "SUMMARY", "VERSION", "MEMBER", "TARGET", "SOURCE",
    ];

    /// <summary>Describes each name, state, time or heading that continues on the next line.</summary>
    public static IEnumerable<string> FindBrokenWords(IReadOnlyList<string> lines)
    {
        var words = lines.Select(line => WordRegex().Matches(line).ToList()).ToList();
        return
            from row in Enumerable.Range(0, Math.Max(0, lines.Count - 1))
            from upper in words[row]
            from lower in words[row + 1]
            where upper.Index == lower.Index || (upper == words[row][^1] && lower == words[row + 1][0])
            where IsBroken(upper.Value, lower.Value)
            select $"\"{upper.Value}\" in line {row + 1} continues with \"{lower.Value}\"";
    }

    /// <summary>Masks what differs between runs: numbers, dates and IDs, and the padding and cuts that follow from them.</summary>
    public static string Normalize(IEnumerable<string> lines)
    {
        var text = string.Join('\n', lines.Where(line => !line.StartsWith("~ ", StringComparison.Ordinal)));
        text = ShortenedCellRegex().Replace(UnobservedRegex().Replace(text, ""), "  …");
        text = DisconnectionRegex().Replace(text, "connection ended");
        text = NumberRegex().Replace(VariableTextRegex().Replace(text, "X"), "0");
        return PaddingRegex().Replace(text, " ").Trim();
    }

    /// <summary>Returns the lines that consist of column headings.</summary>
    public static IEnumerable<string> GetHeadings(IEnumerable<string> lines) => lines.Where(line => HeadingsRegex().IsMatch(line));

    private static bool IsBroken(string upper, string lower) =>
        (!ChartLettersRegex().IsMatch(upper + lower) && KnownWords.Any(word => word.StartsWith(upper + lower, StringComparison.Ordinal)))
        || (!TimeRegex().IsMatch(upper) && upper.Contains(':') && TimeRegex().IsMatch(upper + lower));

    [GeneratedRegex(@"[^\s│]+")]
    private static partial Regex WordRegex();

    /// <summary>Without colors, charts draw their lines with these letters.</summary>
    [GeneratedRegex("^[a-h]+$")]
    private static partial Regex ChartLettersRegex();

    /// <summary>The kernel resets the connection of a killed agent instead of closing it if the agent had unread data.</summary>
    [GeneratedRegex(@"connection\s+(?:closed|lost:\s+Connection\s+reset)\s+by\s+peer")]
    private static partial Regex DisconnectionRegex();

    [GeneratedRegex(@"  (?:\S+ )*\S*…")]
    private static partial Regex ShortenedCellRegex();

    /// <summary>A seed that was starved of CPU time reports a gap in its observation.</summary>
    [GeneratedRegex(@" \(\d+% not observed\)")]
    private static partial Regex UnobservedRegex();

    [GeneratedRegex(@"^\d\d:\d\d(:\d\d)?$")]
    private static partial Regex TimeRegex();

    [GeneratedRegex(@"^[\s│]*(?:[A-Z]{2}[A-Z/s()-]*[\s▲▼]+){2,}(?:[A-Z0-9/sh()-]+[\s▲▼│]*)*$", RegexOptions.NonBacktracking)]
    private static partial Regex HeadingsRegex();

    [GeneratedRegex(
        @"\b(?:[0-9a-fA-F]{8,}|[a-z]{3,6}day|[A-Z][a-z]{2} \d\d(?= \d\d:)|[A-Z][a-z]+(?= \d{4} report))\b|(?<=00:00, )\S+")]
    private static partial Regex VariableTextRegex();

    [GeneratedRegex(@"~?\d[\d.,]*(?:(?:ms|[smhd])\b(?: \d+[smh]\b)?)?")]
    private static partial Regex NumberRegex();

    [GeneratedRegex(@"\s* \s*")]
    private static partial Regex PaddingRegex();
}
