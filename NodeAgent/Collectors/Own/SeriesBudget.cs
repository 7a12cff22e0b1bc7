namespace ClusterMonitor.NodeAgent.Collectors.Own;

/// <summary>A number of series, and the UTF-8 size of their names, units and labels.</summary>
internal readonly record struct SeriesSize(int Series, int Bytes)
{
    public static SeriesSize operator +(SeriesSize a, SeriesSize b) => new(a.Series + b.Series, a.Bytes + b.Bytes);

    public static SeriesSize operator -(SeriesSize a, SeriesSize b) => new(a.Series - b.Series, a.Bytes - b.Bytes);

    public static SeriesSize Of(MetricDescriptor metric)
    {
        var bytes = metric.Name.Length + Encoding.UTF8.GetByteCount(metric.Unit);
        foreach (var (key, value) in metric.Attributes)
        {
            bytes += key.Length + Encoding.UTF8.GetByteCount(value);
        }

        return new SeriesSize(1, bytes);
    }

    public static SeriesSize Of(CustomMetricSource source) => Sum(source.Values.Select(v => Of(v.Metric)));

    public static SeriesSize Sum(IEnumerable<SeriesSize> sizes) => sizes.Aggregate(default(SeriesSize), (sum, size) => sum + size);

    public bool FitsIn(SeriesSize limit) => Series <= limit.Series && Bytes <= limit.Bytes;
}

/// <summary>Divides the limit on custom metrics among their sources, so that only the largest sources lose series.</summary>
internal static class SeriesBudget
{
    /// <summary>The limit for all sources together. The built-in collectors have a few hundred series.</summary>
    public static readonly SeriesSize Max = new(5000, 1 << 20);

    private static readonly SeriesSize SocketReserve = new(Max.Series / 5, Max.Bytes / 5);

    /// <summary>Fits all sources into <see cref="Max"/>. Any local user can send to the socket, so it yields down to its reserve.</summary>
    public static IReadOnlyList<CustomMetricSource> Fit(IReadOnlyList<CustomMetricSource> folders, IReadOnlyList<CustomMetricSource> senders)
    {
        var sent = SeriesSize.Sum(senders.Select(SeriesSize.Of));
        var reserved = new SeriesSize(Math.Min(sent.Series, SocketReserve.Series), Math.Min(sent.Bytes, SocketReserve.Bytes));
        var first = Fit(folders, Max - reserved);
        return [.. first, .. Fit(senders, Max - SeriesSize.Sum(first.Select(SeriesSize.Of)))];
    }

    /// <summary>Trims each source to its fair share of the limit.</summary>
    public static IReadOnlyList<CustomMetricSource> Fit(IReadOnlyList<CustomMetricSource> sources, SeriesSize limit)
    {
        var demands = sources.Select(SeriesSize.Of).ToList();
        var share = FairShare(demands, limit);
        return [.. sources.Select((source, i) => demands[i].FitsIn(share) ? source : Trim(source, share))];
    }

    /// <summary>The max-min fair share: sources that need less keep everything, and the others divide the rest equally.</summary>
    public static SeriesSize FairShare(IReadOnlyList<SeriesSize> demands, SeriesSize limit) =>
        new(FairShare(demands.Select(d => d.Series), limit.Series), FairShare(demands.Select(d => d.Bytes), limit.Bytes));

    /// <summary>Keeps the first series of every metric, then the second, and so on, so that the largest metric is cut first.</summary>
    public static CustomMetricSource Trim(CustomMetricSource source, SeriesSize share)
    {
        var size = default(SeriesSize);
        ImmutableArray<CustomMetricValue> kept =
        [
            .. source.Values.GroupBy(v => v.Metric.Name)
                .SelectMany(metric => metric.Index())
                .OrderBy(ranked => ranked.Index)
                .Select(ranked => ranked.Item)
                .TakeWhile(v => (size += SeriesSize.Of(v.Metric)).FitsIn(share)),
        ];
        return source with { Values = kept, Dropped = source.Dropped + source.Values.Length - kept.Length };
    }

    /// <summary>The error of a source that has dropped series.</summary>
    public static string DescribeOverflow(CustomMetricSource source)
    {
        var largest = source.Values.IsEmpty ? "" : $"; {source.Values.CountBy(v => v.Metric.Name).MaxBy(n => n.Value).Key} has the most";
        return string.Create(
            CultureInfo.InvariantCulture,
            $"{source.Dropped} series dropped: custom metrics share {Max.Series} series and 1 MiB of names and labels{largest}");
    }

    private static int FairShare(IEnumerable<int> demands, int limit)
    {
        var ascending = demands.Order().ToList();
        for (var i = 0; i < ascending.Count; i++)
        {
            var equalShare = limit / (ascending.Count - i);
            if (ascending[i] > equalShare)
            {
                return equalShare;
            }

            limit -= ascending[i];
        }

        return int.MaxValue;
    }
}
