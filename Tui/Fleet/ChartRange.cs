namespace ClusterMonitor.Tui;

internal readonly record struct ChartRange(string Name, TimeSpan Span, TimeSpan Step)
{
    public static IReadOnlyList<ChartRange> All { get; } =
    [
        new("1m", TimeSpan.FromMinutes(1), TimeSpan.FromSeconds(1)),
        new("5m", TimeSpan.FromMinutes(5), TimeSpan.FromSeconds(1)),
        new("15m", TimeSpan.FromMinutes(15), TimeSpan.FromSeconds(5)),
        new("1h", TimeSpan.FromHours(1), TimeSpan.FromSeconds(15)),
        new("3h", TimeSpan.FromHours(3), TimeSpan.FromSeconds(60)),
        new("6h", TimeSpan.FromHours(6), TimeSpan.FromSeconds(60)),
        new("12h", TimeSpan.FromHours(12), TimeSpan.FromSeconds(180)),
        new("24h", TimeSpan.FromHours(24), TimeSpan.FromSeconds(300)),
        new("3d", TimeSpan.FromDays(3), TimeSpan.FromMinutes(20)),
        new("7d", TimeSpan.FromDays(7), TimeSpan.FromHours(1)),
        new("30d", TimeSpan.FromDays(30), TimeSpan.FromHours(3)),
    ];

    /// <summary>The step of an arrow key: a tenth of the chart, in milliseconds.</summary>
    public long TenthMs => Math.Max(1000, (long)Span.TotalMilliseconds / 10);

    /// <summary>Asks for a chart that ends at this time, with the step before it, which may not be whole.</summary>
    public HistoryQuery Query(string nodeId, MetricSelector selector, long endMs)
    {
        var step = (long)Step.TotalMilliseconds;
        var from = endMs - (long)Span.TotalMilliseconds - step;
        return new HistoryQuery { Node = nodeId, FromMs = from, ToMs = endMs + 1000, StepMs = step, Selectors = { selector } };
    }

    /// <summary>Index into <see cref="All"/> at the start.</summary>
    public const int Initial = 1;
}

/// <summary>One chart of the node view: a column of the summary over time.</summary>
internal sealed record ChartDefinition(SummaryColumn Column, ChartStyle Style)
{
    public static IReadOnlyList<ChartDefinition> For(Theme theme) =>
    [
        Of("cpu", Rgb.Default), Of("memory", theme.Mauve), Of("net rx", theme.Cyan), Of("net tx", theme.Good),
        Of("disk read", theme.Accent), Of("disk write", theme.Serious), Of("disk used", theme.Warn), Of("swap", theme.Bad),
    ];

    /// <summary>The selector for the seed's history; null while the mount point is unknown.</summary>
    public MetricSelector? Selector(string? diskMount) =>
        Column != SummaryColumn.Disk ? Column.Selector() : diskMount is null ? null : Column.Selector(diskMount);

    private static ChartDefinition Of(string title, uint colour) =>
        SummaryColumn.Find(title) is { } column
            ? new ChartDefinition(column, new ChartStyle(column.Title, AreaChart.UnitOf(column.Unit), colour))
            : throw new ArgumentException($"the summary has no column \"{title}\"", nameof(title));
}
