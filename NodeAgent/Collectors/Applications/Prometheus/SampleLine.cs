using System.Buffers;
using ClusterMonitor.NodeAgent.Collectors.Custom;

namespace ClusterMonitor.NodeAgent.Collectors.Applications.Prometheus;

/// <summary>Locates the parts of a sample line without allocating. Labels are validated only when a series is first seen.</summary>
internal readonly ref struct SampleLine
{
    private static readonly SearchValues<char> NameChars =
        SearchValues.Create("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_:");

    /// <summary>Gets the metric name, which is empty if the name is quoted inside the braces.</summary>
    public ReadOnlySpan<char> Name { get; private init; }

    /// <summary>Gets the name and labels as written, which identify the series from one scrape to the next.</summary>
    public ReadOnlySpan<char> Key { get; private init; }

    /// <summary>Gets the value of the <c>le</c> label, or an empty span if there is none.</summary>
    public ReadOnlySpan<char> UpperBound { get; private init; }

    public double Value { get; private init; }

    /// <summary>Gets the value to store for a gauge if the sample is infinite, in which case <see cref="Value"/> is NaN.</summary>
    public double? InfiniteValue { get; private init; }

    /// <summary>Gets the Unix time of the sample in milliseconds, or null if the line has no valid timestamp.</summary>
    public long? TimestampMs { get; private init; }

    public static bool TryParse(ReadOnlySpan<char> line, out SampleLine sample)
    {
        sample = default;
        var nameLength = line.IndexOfAnyExcept(NameChars);
        if (nameLength is < 0 or > OpenMetricsParser.MaxTextLength)
        {
            return false;
        }

        var remaining = line[nameLength..];
        var upperBound = ReadOnlySpan<char>.Empty;
        var isValid = remaining.TrimStart() is ['{', ..]
            ? TrySkipLabels(ref remaining, out upperBound)
            : nameLength > 0 && char.IsWhiteSpace(remaining[0]);
        var valueText = OpenMetricsParser.GetFirstToken(remaining);
        if (!isValid || OpenMetricsParser.ParseNumber(valueText) is not { } value)
        {
            return false;
        }

        sample = new SampleLine
        {
            Name = line[..nameLength],
            Key = line[..^remaining.Length],
            UpperBound = upperBound,
            Value = value,
            InfiniteValue = double.IsNaN(value) ? OpenMetricsParser.ParseInfinity(valueText) : null,
            TimestampMs = ParseTimestamp(OpenMetricsParser.GetFirstToken(remaining.TrimStart()[valueText.Length..])),
        };
        return true;
    }

    // The Prometheus format uses milliseconds and OpenMetrics uses seconds. 1e11 is the year 1973 in the former and 5138 in the latter.
    private static long? ParseTimestamp(ReadOnlySpan<char> text) =>
        !text.IsEmpty && OpenMetricsParser.ParseNumber(text) is >= 0 and < 1e15 and var time
            ? (long)(time < 1e11 ? time * 1000 : time)
            : null;

    private static bool TrySkipLabels(scoped ref ReadOnlySpan<char> remaining, out ReadOnlySpan<char> upperBound)
    {
        upperBound = [];
        while (remaining.IndexOfAny('"', '}') is >= 0 and var start)
        {
            var isEnd = remaining[start] == '}';
            var labelName = remaining[..start].Trim("{,= \t");
            remaining = remaining[(start + 1)..];
            if (isEnd)
            {
                return true;
            }

            var length = FindClosingQuote(remaining);
            if (length < 0)
            {
                return false;
            }

            if (labelName is "le")
            {
                upperBound = remaining[..length];
            }

            remaining = remaining[(length + 1)..];
        }

        return false;
    }

    public static int FindClosingQuote(ReadOnlySpan<char> text)
    {
        var position = 0;
        while (position < text.Length && text[position..].IndexOfAny('"', '\\') is >= 0 and var offset)
        {
            if (text[position + offset] == '"')
            {
                return position + offset;
            }

            position += offset + 2;
        }

        return -1;
    }
}
