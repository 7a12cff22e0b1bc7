namespace ClusterMonitor.Messages.Metrics;

/// <summary>
/// Maps the slow counters of a schema to their rate columns. A slow counter is read less often than it is sampled, so its rate cannot be
/// computed from adjacent samples. The agent sends the rate between the last two readings in a gauge named <c>NAME.rate</c>.
/// </summary>
/// <remarks>
/// A rate column is an ordinary gauge on the wire and in storage, so it is compatible with seeds that do not support this convention.
/// </remarks>
public sealed class RateColumns
{
    private const string Suffix = ".rate";

    // Both arrays are null if the schema has no slow counters.
    private readonly int[]? _rateColumns;
    private readonly bool[]? _isRateColumn;

    internal RateColumns(MetricSchema schema)
    {
        if (!schema.Descriptors.Any(d => d.Name.EndsWith(Suffix, StringComparison.Ordinal)))
        {
            return;
        }

        _rateColumns = new int[schema.Count];
        _isRateColumn = new bool[schema.Count];
        for (var column = 0; column < schema.Count; column++)
        {
            var metric = schema.Descriptors[column];
            var rateColumn = metric.Kind == MetricKind.Counter ? schema.IndexOf(Describe(metric)) : -1;
            _rateColumns[column] = rateColumn;
            if (rateColumn >= 0)
            {
                _isRateColumn[rateColumn] = true;
            }
        }
    }

    /// <summary>
    /// Creates the descriptor for the rate column of a counter. The rate has three more decimal places than the counter, and at least six.
    /// </summary>
    public static MetricDescriptor Describe(MetricDescriptor counter) =>
        new(counter.Name + Suffix, counter.Unit + "/s", MetricKind.Gauge, Math.Clamp(counter.Scale - 3, -12, -6), counter.Attributes);

    /// <summary>Returns the rate column of a slow counter, or -1 for any other column.</summary>
    public int Of(int column) => _rateColumns?[column] ?? -1;

    /// <summary>Returns the rate column for each of the specified columns, or null if any of them is not a slow counter.</summary>
    public int[]? OfAll(int[] columns) => Array.TrueForAll(columns, c => Of(c) >= 0) ? Array.ConvertAll(columns, Of) : null;

    /// <summary>Determines whether a column holds the rate of a slow counter. Rate columns are not listed as separate metrics.</summary>
    public bool IsRate(int column) => _isRateColumn?[column] ?? false;
}
