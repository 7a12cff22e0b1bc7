using System.Text.Json;

namespace ClusterMonitor.Seed.Web;

/// <summary>The fleet for pages in columns, a third of the bytes of an object for each node. A page gets only what is new to it.</summary>
internal sealed class FleetColumns
{
    /// <summary>Stands for a value that the page has.</summary>
    private const int AsBefore = -1;

    private readonly IColumn[] _columns =
    [
        Text("name", r => r.Name),
        Text("rack", r => r.Identity.Labels.GetValueOrDefault("rack") ?? ""),
        new Column<NodeIdentity>("labels", r => r.Identity, (json, node) => json.WriteStringValue(MetricSelectors.Pairs(node.Labels))),
        new Column<NodeIdentity>(
            "label_map",
            r => r.Identity,
            (json, node) => JsonSerializer.Serialize(json, Json.Map(node.Labels), Json.Type<SortedList<string, string>>())),
        Text("address", r => r.Identity.Address),
        Text("os", r => r.Identity.Os),
        Text("state", r => r.State.Word()),
        new Column<long>("since", r => r.Standing.SinceMs, (json, time) => json.WriteNumberValue(time)),
        Text("reason", r => r.State == AvailabilityState.AvailabilityUp ? "" : r.Standing.Reason),
        new Column<double>("day", r => Math.Floor(r.Standing.Availability24H * 10_000) / 10_000, WriteNumber),
        .. SummaryColumn.All.Where(IsInTable).Select(Numbers),
    ];

    /// <summary>Numbers that only filters name.</summary>
    private readonly IColumn[] _rare = [.. SummaryColumn.All.Where(c => !IsInTable(c)).Select(Numbers)];

    private FleetState _fleet = new();
    private AlertListState? _alerts;
    private List<FleetRow> _rows = [];
    private int _shape = -1;
    private long _listedIn;

    /// <summary>Number of the newest frame.</summary>
    public long Frame { get; private set; }

    /// <param name="alerts">Null: the fleet is shown as it was, and its alerts are not known.</param>
    public void Take(FleetState fleet, AlertListState? alerts = null)
    {
        Frame++;
        _alerts = alerts;
        if (_fleet != fleet || _shape != fleet.Shape)
        {
            _fleet = fleet;
            _shape = fleet.Shape;
            _rows = [.. fleet.Rows];
            _listedIn = Frame;
        }

        foreach (var column in _columns.Concat(_rare))
        {
            column.Take(_rows, Frame, isNew: _listedIn == Frame);
        }
    }

    /// <summary>Writes the changes since a frame.</summary>
    /// <param name="known">The frame that a page has; 0: none, so it gets everything, with the CPU of the last minute.</param>
    /// <param name="withRare">Also the numbers that the table does not show.</param>
    public void Write(Utf8JsonWriter json, long known = 0, bool withRare = false)
    {
        json.WriteStartObject();
        WriteTime(json, _fleet, _alerts);
        json.WriteNumber("frame", Frame);
        WriteAnswer(json, StatusSummary.Of(_fleet, _alerts));
        json.WriteString("warning", _fleet.Seed.Warning);
        foreach (var column in withRare ? _columns.Concat(_rare) : _columns)
        {
            // If the list of nodes has changed, all positions are new.
            column.Write(json, known < _listedIn || known > Frame ? 0 : known);

            // Bytes go on to be compressed while they are few.
            json.Flush();
        }

        if (known == 0)
        {
            json.WriteStartArray("trail");
            _rows.ForEach(r => json.WriteBase64StringValue(r.Trail.ToArray().AsSpan(^CpuTrail.Minute..)));
            json.WriteEndArray();
        }

        json.WriteEndObject();
    }

    /// <summary>
    /// Writes the content of every page's first line: the seed's name and time, and the numbers of containers and firing alerts.
    /// </summary>
    public static void WriteTime(Utf8JsonWriter json, FleetState fleet, AlertListState? alerts)
    {
        json.WriteString("seed", fleet.Seed.Name);
        json.WriteNumber("time", fleet.TimeMs);
        json.WriteNumber("containers", fleet.Seed.Containers);
        if (alerts is { IsKnown: true })
        {
            json.WriteNumber("firing", AlertFormatter.Firing(alerts.Counts));
        }
    }

    /// <summary>The sentence in two parts, as its time is written by the browser, in its own time zone.</summary>
    private static void WriteAnswer(Utf8JsonWriter json, StatusSummary verdict)
    {
        json.WriteStartObject("answer");
        json.WriteString("level", verdict.Level switch { StatusLevel.Good => "good", StatusLevel.Warn => "warn", _ => "bad" });
        json.WriteString("text", verdict.Text);
        json.WriteNumber("since", verdict.SinceMs);
        json.WriteString("rest", verdict.Rest);
        json.WriteEndObject();
    }

    private static bool IsInTable(SummaryColumn column) =>
        column.JsonName is "cpu" or "mem" or "disk" or "rx_bytes_per_s" or "tx_bytes_per_s" or "load1";

    private static IColumn Text(string key, Func<FleetRow, string> read) =>
        new Column<string>(key, read, (json, text) => json.WriteStringValue(text));

    private static IColumn Numbers(SummaryColumn column) =>
        new Column<double>(column.JsonName, r => Shown(r.ValueOf(column), column.Unit), WriteNumber);

    /// <summary>As a list writes it: whole percents, three digits of a rate; the others would be most of what is sent.</summary>
    private static double Shown(double value, string unit) => unit switch
    {
        "1" => Math.Round(value * 100),
        "By/s" when value >= 1_000 && Math.Pow(10, Math.Floor(Math.Log10(value)) - 2) is var digit => Math.Round(value / digit) * digit,
        "By/s" => Math.Round(value),
        _ => Math.Round(value, 1),
    };

    private static void WriteNumber(Utf8JsonWriter json, double value)
    {
        if (double.IsFinite(value))
        {
            json.WriteNumberValue(value);
        }
        else
        {
            json.WriteNullValue();
        }
    }

    private interface IColumn
    {
        void Take(List<FleetRow> rows, long frame, bool isNew);

        void Write(Utf8JsonWriter json, long known);
    }

    private sealed class Column<T>(string key, Func<FleetRow, T> read, Action<Utf8JsonWriter, T> write) : IColumn
    {
        private T[] _values = [];
        private long[] _changedIn = [];
        private long _newest;

        public void Take(List<FleetRow> rows, long frame, bool isNew)
        {
            if (isNew)
            {
                _values = new T[rows.Count];
                _changedIn = new long[rows.Count];
                _newest = frame;
            }

            for (var i = 0; i < rows.Count; i++)
            {
                var value = read(rows[i]);
                if (isNew || !EqualityComparer<T>.Default.Equals(value, _values[i]))
                {
                    _values[i] = value;
                    _changedIn[i] = frame;
                    _newest = frame;
                }
            }
        }

        public void Write(Utf8JsonWriter json, long known)
        {
            if (_newest <= known)
            {
                return;
            }

            json.WriteStartArray(key);
            for (var i = 0; i < _values.Length; i++)
            {
                if (_changedIn[i] > known)
                {
                    write(json, _values[i]);
                }
                else
                {
                    json.WriteNumberValue(AsBefore);
                }
            }

            json.WriteEndArray();
        }
    }
}
