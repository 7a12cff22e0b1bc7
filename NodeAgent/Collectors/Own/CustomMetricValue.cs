namespace ClusterMonitor.NodeAgent.Collectors.Own;

/// <summary>A metric that a user added, with its value.</summary>
/// <param name="Metric">Its name, unit, kind and attributes. The scale is chosen with the columns.</param>
/// <param name="Value">NaN: none at present.</param>
/// <param name="ReadAt">When it was measured, for the rate of a counter.</param>
internal readonly record struct CustomMetricValue(MetricDescriptor Metric, double Value, ReadingTime ReadAt = default);

/// <summary>The metrics of a program, a file, or a user who sends to the socket.</summary>
/// <param name="Fault">What is wrong with it, for people; null: nothing.</param>
internal sealed record CustomMetricSource(string Name, ImmutableArray<CustomMetricValue> Values, string? Fault = null)
{
    /// <summary>Safe to show: anybody may name a file.</summary>
    public string Name { get; } = SafeName.Of(Name);

    /// <summary>The number of series that did not fit into the budget.</summary>
    public int Dropped { get; init; }

    /// <summary>The modification time of a file; null for other sources.</summary>
    public DateTimeOffset? WrittenAt { get; init; }

    /// <summary>An error of this source, as the node's page and the log show it.</summary>
    public string Describe(string error) => $"{SafeName.Of(Name, 60)} ({error})";
}

/// <summary>Name and labels identify a series. Its type, unit and scale may change.</summary>
internal sealed class SeriesIdentity : IEqualityComparer<MetricDescriptor>
{
    public static SeriesIdentity Comparer { get; } = new();

    public bool Equals(MetricDescriptor? x, MetricDescriptor? y) =>
        x is not null && y is not null && x.Name == y.Name && x.Attributes.AsSpan().SequenceEqual(y.Attributes.AsSpan());

    public int GetHashCode(MetricDescriptor obj) => obj.GetHashCode();
}
