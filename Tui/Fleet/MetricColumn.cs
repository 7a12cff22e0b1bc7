namespace ClusterMonitor.Tui;

/// <summary>
/// Any metric as a column of the list of nodes. The summary does not have it: the seed is asked for the newest values of all nodes, every
/// few seconds.
/// </summary>
internal sealed class MetricColumn(MetricChoice metric) : NodeColumn(metric.Text, Short(metric.Text))
{
    private const int Widest = 16;

    /// <summary>Agents seal a block each ten seconds; what is newer is on its way.</summary>
    private const long WindowMs = 20_000;
    private const int Most = 1000;
    private static readonly TimeSpan Every = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(20);

    private readonly Dictionary<string, double> _values = new(StringComparer.Ordinal);
    private string _unit = "";

    public override string Unit => _unit;

    public override bool IsNumber => true;

    /// <summary>Why there are no numbers; empty: there are, or they are on their way.</summary>
    public string Refusal { get; private set; } = "";

    public override double ValueOf(FleetRow row) => row.HasNumbers && _values.TryGetValue(row.Id, out var value) ? value : double.NaN;

    public override Column Layout
    {
        get
        {
            var least = Heading.Length + 1;
            return new Column(Heading, Math.Max(8, least), Math.Max(9, least), Math.Max(10, least), 9, RightAligned: true);
        }
    }

    public override void Draw(TableCell cell, FleetRow row, FleetFreshness fleet)
    {
        if (Unit == "1")
        {
            DrawShare(cell, ValueOf(row), fleet);
        }
        else
        {
            DrawAmount(cell, Quantity.Measure(ValueOf(row), Unit, cell.Buffer), Unit, metric.Text, fleet);
        }
    }

    /// <summary>
    /// Asks for the values of all nodes, as of now or of an instant. The seed answers such questions of one dashboard one after the other.
    /// </summary>
    public SeedRequest Question(long? atMs, long nowMs)
    {
        var end = atMs ?? nowMs;
        var query = new TopQuery { Selector = metric.Selector(), FromMs = end - WindowMs, ToMs = end + 1, Count = Most, By = TopBy.Last };
        return new SeedRequest($"column {Word} {atMs}", query, Take)
        {
            Every = atMs is null ? Every : null,
            Patience = Patience,
            Lane = "top",
            Gentle = true,
        };
    }

    private void Take(object answer)
    {
        if (answer is TopAnswer top)
        {
            _unit = top.Unit;
            Refusal = "";
            _values.Clear();
            foreach (var entry in top.Entries)
            {
                _values[entry.NodeId] = entry.Last;
            }
        }
        else if (answer is QueryRefused refused)
        {
            var choices = refused.Choices.Select(c => $"{c.Metric}{{{AttributesOf(c)}}}");
            Refusal = refused.Choices.Count == 0 ? refused.Text : $"{Word} may be {string.Join(" or ", choices)}";
        }
    }

    private static string AttributesOf(MetricSelector metric) =>
        string.Join(',', metric.Attributes.OrderBy(a => a.Key, StringComparer.Ordinal).Select(a => $"{a.Key}={a.Value}"));

    /// <summary><c>DISK.IO read</c> for <c>system.disk.io{direction=read}</c>.</summary>
    private static string Short(string text)
    {
        var parts = text.TrimEnd('}').Split('{', 2);
        var name = parts[0].Replace("system.", "", StringComparison.Ordinal).ToUpperInvariant();
        var values = parts.Length > 1
            ? string.Concat(parts[1].Split(',').Select(a => " " + a[(a.IndexOf('=', StringComparison.Ordinal) + 1)..]))
            : "";
        return name.Length + values.Length <= Widest ? name + values : name.Length <= Widest ? name : name[^Widest..];
    }
}
