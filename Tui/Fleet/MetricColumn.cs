namespace ClusterMonitor.Tui.Fleet;

/// <summary>
/// A node list column for a metric that is not part of the summary. The latest values of all nodes are polled from the seed every few
/// seconds.
/// </summary>
internal sealed class MetricColumn(MetricSelection metric) : NodeColumn(metric.Text, Abbreviate(metric.Text))
{
    private const int MaxHeadingLength = 16;

    /// <summary>Agents seal a block every 10 seconds, so the window must allow for samples that have not arrived yet.</summary>
    private const long WindowMs = 20_000;
    private const int MaxNodes = 1000;
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan QueryTimeout = TimeSpan.FromSeconds(20);

    private readonly Dictionary<string, double> _values = new(StringComparer.Ordinal);
    private string _unit = "";

    public override string Unit => _unit;

    public override bool IsNumeric => true;

    /// <summary>Gets the reason that values are unavailable, or an empty string if there is no error.</summary>
    public string Error { get; private set; } = "";

    public override double GetValue(FleetRow row) =>
        row.HasCurrentMetrics && _values.TryGetValue(row.Id, out var value) ? value : double.NaN;

    public override Column Layout
    {
        get
        {
            var minWidth = Heading.Length + 1;
            return new Column(Heading, Math.Max(8, minWidth), Math.Max(9, minWidth), Math.Max(10, minWidth), 9, RightAligned: true);
        }
    }

    public override void Draw(TableCell cell, FleetRow row, FleetFreshness freshness)
    {
        if (Unit == "1")
        {
            DrawPercentage(cell, GetValue(row), freshness);
        }
        else
        {
            DrawQuantity(cell, Quantity.Measure(GetValue(row), Unit, cell.Buffer), Unit, metric.Text, freshness);
        }
    }

    /// <summary>
    /// Creates a request for the current or historical values of all nodes. The seed processes such requests sequentially for each
    /// dashboard.
    /// </summary>
    public SeedRequest CreateRequest(long? atMs, long nowMs)
    {
        var end = atMs ?? nowMs;
        var query = new TopQuery
        {
            Selector = metric.GetSelector(),
            FromMs = end - WindowMs,
            ToMs = end + 1,
            Count = MaxNodes,
            By = TopBy.Last,
        };
        return new SeedRequest($"column {Key} {atMs}", query, HandleResponse)
        {
            Interval = atMs is null ? PollInterval : null,
            Timeout = QueryTimeout,
            QueueName = "top",
            IsThrottled = true,
        };
    }

    private void HandleResponse(object response)
    {
        if (response is TopResponse top)
        {
            _unit = KnownMetric.GetFormatUnit(metric.GetSelector().Metric, top.Unit);
            Error = "";
            _values.Clear();
            foreach (var entry in top.Entries)
            {
                _values[entry.NodeId] = entry.Last;
            }
        }
        else if (response is QueryRefused refused)
        {
            var choices = refused.Choices.Select(c => $"{c.Metric}{{{FormatAttributes(c)}}}");
            Error = refused.Choices.Count == 0 ? refused.Text : $"{Key}: did you mean {string.Join(" or ", choices)}?";
        }
    }

    private static string FormatAttributes(MetricSelector metric) =>
        string.Join(',', metric.Attributes.OrderBy(a => a.Key, StringComparer.Ordinal).Select(a => $"{a.Key}={a.Value}"));

    /// <summary>
    /// Abbreviates a metric for the heading. For example, <c>system.disk.io{direction=read}</c> becomes <c>DISK.IO read</c>.
    /// </summary>
    private static string Abbreviate(string text)
    {
        var parts = text.TrimEnd('}').Split('{', 2);
        var name = parts[0].Replace("system.", "", StringComparison.Ordinal).ToUpperInvariant();
        var values = parts.Length > 1
            ? string.Concat(parts[1].Split(',').Select(a => " " + a[(a.IndexOf('=', StringComparison.Ordinal) + 1)..]))
            : "";
        return name.Length + values.Length <= MaxHeadingLength
            ? name + values
            : name.Length <= MaxHeadingLength ? name : name[^MaxHeadingLength..];
    }
}
