namespace ClusterMonitor.Client.Formatting;

/// <summary>An availability ratio and the fraction of its period that was not observed.</summary>
/// <param name="Value">The availability from 0 to 1, or NaN if there is no data.</param>
/// <param name="Unobserved">The unobserved fraction, from 0 to 1.</param>
internal readonly record struct AvailabilityRatio(double Value, double Unobserved)
{
    /// <summary>The legend for the marker used by <see cref="FormatShort"/>.</summary>
    public const string Footnote = "~ at least 1% of the period was not observed";

    private const double MinUnobserved = 0.01;

    public static IReadOnlyList<(string Name, Func<NodeStatus, AvailabilityRatio> GetRatio)> Windows { get; } =
    [
        ("1h", status => new AvailabilityRatio(status.Availability1H, status.Unobserved1H)),
        ("24h", GetLastDay),
        ("7d", status => new AvailabilityRatio(status.Availability7D, status.Unobserved7D)),
        ("30d", status => new AvailabilityRatio(status.Availability30D, status.Unobserved30D)),
    ];

    public bool IsPartial => double.IsFinite(Value) && Unobserved >= MinUnobserved;

    public static AvailabilityRatio GetLastDay(NodeStatus status) => new(status.Availability24H, status.Unobserved24H);

    /// <summary>Formats the ratio, for example <c>99.98% uptime (12% not observed)</c>.</summary>
    /// <param name="suffix">The text that follows the percentage.</param>
    public string Format(string suffix = "")
    {
        var percent = Quantity.Availability(Value, stackalloc char[Quantity.BufferSize]).ToString();
        return IsPartial ? $"{percent}{suffix} ({FormatUnobserved()})" : percent + suffix;
    }

    public string FormatUnobserved() => $"{Unobserved * 100:0}% not observed";

    /// <summary>Formats the ratio for a narrow column, for example <c>~99.98%</c>.</summary>
    public ReadOnlySpan<char> FormatShort(Span<char> buffer)
    {
        var percent = Quantity.Availability(Value, buffer);
        return IsPartial ? string.Concat("~", percent).AsSpan() : percent;
    }
}
