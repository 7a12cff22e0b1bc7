namespace ClusterMonitor.Client.Dtos;

/// <param name="Selector">The selector for the history.</param>
/// <param name="Sources">The attributes of the node's current series whose sum is the live value.</param>
internal sealed record ChartSeriesDto(
    string Name, string Selector, string Metric, IEnumerable<IReadOnlyDictionary<string, string>> Sources);

internal sealed record ChartLineDto(double Value, string Label);

/// <param name="RuleMetric">The selector for a new rule.</param>
internal sealed record NodeChartDto(string Title, string Subtitle, IReadOnlyList<ChartSeriesDto> Series, string RuleMetric)
{
    /// <summary>Gets the default rule that has the threshold for the chart.</summary>
    public string? DefaultRule { get; init; }

    public bool Stacked { get; init; }

    public double? Max { get; init; }

    /// <summary>Gets a value to compare the series with, such as the number of cores.</summary>
    public ChartLineDto? ReferenceLine { get; init; }

    /// <summary>Gets the <c>metric</c> parameter that requested the chart, or null for a standard chart.</summary>
    public string? AddedAs { get; init; }
}
