namespace ClusterMonitor.NodeAgent.Collectors.Custom;

/// <summary>A series count and the total UTF-8 size of the series names, units and labels.</summary>
internal readonly record struct SeriesSize(int SeriesCount, int Bytes)
{
    public static SeriesSize operator +(SeriesSize a, SeriesSize b) => new(a.SeriesCount + b.SeriesCount, a.Bytes + b.Bytes);

    public static SeriesSize operator -(SeriesSize a, SeriesSize b) => new(a.SeriesCount - b.SeriesCount, a.Bytes - b.Bytes);

    public static SeriesSize Measure(MetricDescriptor metric)
    {
        var bytes = metric.Name.Length + Encoding.UTF8.GetByteCount(metric.Unit);
        foreach (var (key, value) in metric.Attributes)
        {
            bytes += key.Length + Encoding.UTF8.GetByteCount(value);
        }

        return new SeriesSize(1, bytes);
    }

    public static SeriesSize Measure(CustomMetricSource source) => Sum(source.Values.Select(v => Measure(v.Metric)));

    public static SeriesSize Sum(IEnumerable<SeriesSize> sizes) => sizes.Aggregate(default(SeriesSize), (sum, size) => sum + size);

    public static SeriesSize Max(SeriesSize a, SeriesSize b) => new(Math.Max(a.SeriesCount, b.SeriesCount), Math.Max(a.Bytes, b.Bytes));

    public bool FitsIn(SeriesSize limit) => SeriesCount <= limit.SeriesCount && Bytes <= limit.Bytes;
}

/// <summary>Distributes the custom metric limit among sources so that only the largest sources lose series.</summary>
internal static class SeriesBudget
{
    /// <summary>The combined limit for all sources. For comparison, the built-in collectors produce a few hundred series.</summary>
    public static readonly SeriesSize Max = new(5000, 1 << 20);

    private static readonly SeriesSize SocketReserve = new(Max.SeriesCount / 5, Max.Bytes / 5);

    /// <summary>
    /// Trims all sources to fit within <see cref="Max"/>. A share of the limit is reserved for the socket. Directories have priority for
    /// the rest, because any local user can write to the socket.
    /// </summary>
    public static IReadOnlyList<CustomMetricSource> Enforce(
        IReadOnlyList<CustomMetricSource> directorySources, IReadOnlyList<CustomMetricSource> socketSources)
    {
        var socketSize = SeriesSize.Sum(socketSources.Select(SeriesSize.Measure));
        var reserved = new SeriesSize(
            Math.Min(socketSize.SeriesCount, SocketReserve.SeriesCount), Math.Min(socketSize.Bytes, SocketReserve.Bytes));
        var retainedDirectorySources = Enforce(directorySources, Max - reserved);
        return
        [
            .. retainedDirectorySources,
            .. Enforce(socketSources, Max - SeriesSize.Sum(retainedDirectorySources.Select(SeriesSize.Measure))),
        ];
    }

    /// <summary>Trims each source to its fair share of the limit.</summary>
    public static IReadOnlyList<CustomMetricSource> Enforce(IReadOnlyList<CustomMetricSource> sources, SeriesSize limit)
    {
        var demands = sources.Select(SeriesSize.Measure).ToList();
        var share = ComputeFairShare(demands, limit);
        return [.. sources.Select((source, i) => demands[i].FitsIn(share) ? source : Trim(source, share))];
    }

    /// <summary>
    /// Computes the max-min fair share: sources below the share keep all series, and the remaining capacity is divided equally among the
    /// others.
    /// </summary>
    public static SeriesSize ComputeFairShare(IReadOnlyList<SeriesSize> demands, SeriesSize limit) =>
        new(ComputeFairShare(demands.Select(d => d.SeriesCount), limit.SeriesCount), ComputeFairShare(
            demands.Select(d => d.Bytes), limit.Bytes));

    /// <summary>Selects series round-robin across metrics, so that the metric with the highest cardinality is trimmed first.</summary>
    public static CustomMetricSource Trim(CustomMetricSource source, SeriesSize share)
    {
        var size = default(SeriesSize);
        ImmutableArray<CustomMetricValue> retained =
        [
            .. source.Values.GroupBy(v => v.Metric.Name)
                .SelectMany(metric => metric.Index())
                .OrderBy(ranked => ranked.Index)
                .Select(ranked => ranked.Item)
                .TakeWhile(v => (size += SeriesSize.Measure(v.Metric)).FitsIn(share)),
        ];
        return source with { Values = retained, DroppedCount = source.DroppedCount + source.Values.Length - retained.Length };
    }

    /// <summary>Formats the error message for a source whose series were dropped.</summary>
    public static string FormatOverflowError(CustomMetricSource source)
    {
        var largest = source.Values.IsEmpty
            ? ""
            : $"; highest cardinality: {source.Values.CountBy(v => v.Metric.Name).MaxBy(n => n.Value).Key}";
        return string.Create(
            CultureInfo.InvariantCulture,
            $"{source.DroppedCount} series dropped: "
                + $"custom metrics are limited to {Max.SeriesCount} series and 1 MiB of names and labels{largest}");
    }

    private static int ComputeFairShare(IEnumerable<int> demands, int limit)
    {
        var sortedDemands = demands.Order().ToList();
        for (var i = 0; i < sortedDemands.Count; i++)
        {
            var equalShare = limit / (sortedDemands.Count - i);
            if (sortedDemands[i] > equalShare)
            {
                return equalShare;
            }

            limit -= sortedDemands[i];
        }

        return int.MaxValue;
    }
}
