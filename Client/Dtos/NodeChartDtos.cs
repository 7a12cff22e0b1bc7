namespace ClusterMonitor.Client.Dtos;

/// <param name="Selector">The selector used for history queries.</param>
/// <param name="Sources">The attribute sets of the series that are summed to compute the live value.</param>
internal sealed record ChartSeriesDto(
    string Name, string Selector, string Metric, IEnumerable<IReadOnlyDictionary<string, string>> Sources);

internal sealed record ChartLineDto(double Value, string Label);

/// <param name="RuleMetric">The selector used when creating a rule from the chart.</param>
internal sealed record NodeChartDto(string Title, string Subtitle, IReadOnlyList<ChartSeriesDto> Series, string RuleMetric)
{
    /// <summary>Gets the name of the default rule that defines the chart's threshold.</summary>
    public string? DefaultRule { get; init; }

    public bool Stacked { get; init; }

    public double? Max { get; init; }

    /// <summary>Gets an optional horizontal line, such as the core count on the load chart.</summary>
    public ChartLineDto? ReferenceLine { get; init; }

    /// <summary>Gets the <c>metric</c> parameter that requested the chart, or null for a standard chart.</summary>
    public string? AddedAs { get; init; }
}
