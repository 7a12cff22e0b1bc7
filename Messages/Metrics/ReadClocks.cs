using System.Globalization;

namespace ClusterMonitor.Messages.Metrics;

/// <summary>
/// Maps the polled series of a schema to their read clocks. A polled value is repeated in every sample. Its clock has a value only in the
/// sample that delivers a poll, successful or not, where it holds the start of that poll in Unix milliseconds.
/// </summary>
/// <remarks>
/// A clock is an ordinary gauge on the wire and in storage, so it is compatible with seeds that do not support this convention.
/// </remarks>
public sealed class ReadClocks
{
    private const string Name = "monitor.read_time";
    private const string ApplicationAttribute = "application";
    private const string MetricAttribute = "metric";
    private const string IntervalAttribute = "interval";

    private readonly MetricSchema _schema;
    private readonly Dictionary<string, int> _columnsByApplication = new(StringComparer.Ordinal);
    private readonly Dictionary<string, int> _columnsByMetric = new(StringComparer.Ordinal);
    private readonly int _deviceColumn = -1;

    internal ReadClocks(MetricSchema schema)
    {
        _schema = schema;
        foreach (var (column, clock) in schema.Descriptors.Index().Where(c => IsClock(c.Item)))
        {
            if (clock.Attribute(ApplicationAttribute) is { } application)
            {
                _columnsByApplication[application] = column;
            }
            else if (clock.Attribute(MetricAttribute) is { } metric)
            {
                _columnsByMetric[metric] = column;
            }
            else
            {
                _deviceColumn = column;
            }
        }
    }

    /// <summary>Creates the descriptor for the clock of all series of an application.</summary>
    public static MetricDescriptor ForApplication(string application, TimeSpan interval) =>
        Describe(interval, (ApplicationAttribute, application));

    /// <summary>Creates the descriptor for the clock of all series with a metric name.</summary>
    public static MetricDescriptor ForMetric(string name, TimeSpan interval) => Describe(interval, (MetricAttribute, name));

    /// <summary>Creates the descriptor for the clock of all series in a schema.</summary>
    public static MetricDescriptor ForDevice(TimeSpan interval) => Describe(interval);

    /// <summary>Determines whether a descriptor is that of a clock.</summary>
    public static bool IsClock(MetricDescriptor metric) => metric.Name == Name;

    /// <summary>Returns the time between two polls of a clock, or zero if the descriptor has no valid interval.</summary>
    public static TimeSpan GetInterval(MetricDescriptor clock) =>
        int.TryParse(clock.Attribute(IntervalAttribute), NumberStyles.None, CultureInfo.InvariantCulture, out var seconds)
            ? TimeSpan.FromSeconds(seconds)
            : TimeSpan.Zero;

    /// <summary>Returns the clock column of a polled series or of a clock itself, or -1 for any other column.</summary>
    public int Of(int column) => IsClock(_schema.Descriptors[column]) ? column : Find(_schema.Descriptors[column]);

    /// <summary>Returns the clock column that covers a series, which need not be in the schema, or -1 if there is none.</summary>
    public int Find(MetricDescriptor metric)
    {
        if (metric.Attribute(ApplicationAttribute) is { } application && _columnsByApplication.TryGetValue(application, out var column))
        {
            return column;
        }

        return _columnsByMetric.GetValueOrDefault(metric.Name, _deviceColumn);
    }

    private static MetricDescriptor Describe(TimeSpan interval, params ReadOnlySpan<(string Key, string Value)> attributes)
    {
        var seconds = Math.Ceiling(interval.TotalSeconds).ToString(CultureInfo.InvariantCulture);
        return MetricDescriptor.Of(Name, "s", MetricKind.Gauge, -3, [(IntervalAttribute, seconds), .. attributes]);
    }
}
