namespace ClusterMonitor.Messages.Metrics;

/// <summary>
/// Pairs the slow counters of a schema with their rate columns. A slow counter is read less often than it is sampled, so its rate can't be
/// computed from adjacent samples. The agent sends the rate between its last two readings in a gauge named <c>NAME.rate</c>.
/// </summary>
/// <remarks>A rate column is an ordinary gauge on the wire and in storage, so seeds that don't know the convention accept it.</remarks>
public sealed class RateColumns
{
    private const string Suffix = ".rate";

    // Both are null in a schema without slow counters.
    private readonly int[]? _rateOf;
    private readonly bool[]? _isRate;

    internal RateColumns(MetricSchema schema)
    {
        if (!schema.Descriptors.Any(d => d.Name.EndsWith(Suffix, StringComparison.Ordinal)))
        {
            return;
        }

        _rateOf = new int[schema.Count];
        _isRate = new bool[schema.Count];
        for (var column = 0; column < schema.Count; column++)
        {
            var metric = schema.Descriptors[column];
            var rate = metric.Kind == MetricKind.Counter ? schema.IndexOf(Describe(metric)) : -1;
            _rateOf[column] = rate;
            if (rate >= 0)
            {
                _isRate[rate] = true;
            }
        }
    }

    /// <summary>Describes the rate column of a counter. It has three more decimals than the counter, and at least six.</summary>
    public static MetricDescriptor Describe(MetricDescriptor counter) =>
        new(counter.Name + Suffix, counter.Unit + "/s", MetricKind.Gauge, Math.Clamp(counter.Scale - 3, -12, -6), counter.Attributes);

    /// <summary>Returns the rate column of a slow counter, or -1 for any other column.</summary>
    public int Of(int column) => _rateOf?[column] ?? -1;

    /// <summary>Returns the rate columns of several columns, or null unless all of them are slow counters.</summary>
    public int[]? OfAll(int[] columns) => Array.TrueForAll(columns, c => Of(c) >= 0) ? Array.ConvertAll(columns, Of) : null;

    /// <summary>Whether a column holds the rate of a slow counter. Such a column is not listed as a metric of its own.</summary>
    public bool IsRate(int column) => _isRate?[column] ?? false;
}
