namespace ClusterMonitor.Tui.Fleet;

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

    /// <summary>Gets the distance in milliseconds that an arrow key pans the chart, which is one tenth of the range.</summary>
    public long PanStepMs => Math.Max(1000, (long)Span.TotalMilliseconds / 10);

    /// <summary>Returns a range that just covers the given age in whole minutes, hours or days, or this range if it is shorter.</summary>
    public ChartRange ShortenTo(TimeSpan age)
    {
        var (unit, suffix) = age.TotalHours switch
        {
            <= 1 => (TimeSpan.FromMinutes(1), "m"),
            <= 48 => (TimeSpan.FromHours(1), "h"),
            _ => (TimeSpan.FromDays(1), "d"),
        };
        var count = Math.Max(1, (int)Math.Ceiling(age / unit));
        var span = unit * count;
        return span >= Span ? this : new ChartRange($"{count}{suffix}", span, All.First(range => range.Span >= span).Step);
    }

    /// <summary>
    /// Creates the query for a chart that ends at the specified time. One extra step is included at the start because the first step may be
    /// partial.
    /// </summary>
    public HistoryQuery CreateQuery(string nodeId, MetricSelector selector, long endMs)
    {
        var step = (long)Step.TotalMilliseconds;
        var from = endMs - (long)Span.TotalMilliseconds - step;
        return new HistoryQuery { Node = nodeId, FromMs = from, ToMs = endMs + 1000, StepMs = step, Selectors = { selector } };
    }

    /// <summary>The index in <see cref="All"/> of the initially selected range.</summary>
    public const int DefaultIndex = 1;
}

/// <summary>Defines a chart in the node view that plots a summary column over time.</summary>
internal sealed record ChartDefinition(SummaryColumn Column, ChartStyle Style)
{
    public static IReadOnlyList<ChartDefinition> GetDefaults(Theme theme) =>
    [
        Create("cpu", Rgb.Default), Create("memory", theme.Mauve), Create("net rx", theme.Cyan), Create("net tx", theme.Success),
        Create("disk read", theme.Accent), Create("disk write", theme.SevereWarning), Create("disk used", theme.Warning),
        Create("swap", theme.Error),
    ];

    /// <summary>Returns the history selector, or null for the disk chart while the mount point is unknown.</summary>
    public MetricSelector? GetSelector(string? diskMount) =>
        Column != SummaryColumn.Disk ? Column.Selector() : diskMount is null ? null : Column.Selector(diskMount);

    private static ChartDefinition Create(string title, uint color) =>
        SummaryColumn.Find(title) is { } column
            ? new ChartDefinition(column, new ChartStyle(column.Title, AreaChart.ParseUnit(column.Unit), color))
            : throw new ArgumentException($"unknown summary column \"{title}\"", nameof(title));
}
