using System.Text.RegularExpressions;

namespace ClusterMonitor.Hosting;

/// <summary>Parses the non-negative durations of Go's <c>time.ParseDuration</c>, such as <c>1h30m</c>.</summary>
public static partial class GoDuration
{
    /// <summary>Returns the duration in seconds, or null if the text is invalid.</summary>
    public static double? ParseSeconds(string text) => DurationRegex().Match(text) is { Success: true } match
        ? match.Groups["number"].Captures
            .Zip(match.Groups["unit"].Captures)
            .Sum(part => double.Parse(part.First.ValueSpan, CultureInfo.InvariantCulture) * GetUnitSeconds(part.Second.Value))
        : null;

    private static double GetUnitSeconds(string unit) => unit switch
    {
        "h" => 3600,
        "m" => 60,
        "s" => 1,
        "ms" => 1e-3,
        "ns" => 1e-9,
        _ => 1e-6,
    };

    [GeneratedRegex(@"\A((?<number>[0-9]{1,9}(\.[0-9]{0,9})?|\.[0-9]{1,9})(?<unit>ns|[uµμ]s|ms|h|m|s)){1,6}\z")]
    private static partial Regex DurationRegex();
}
