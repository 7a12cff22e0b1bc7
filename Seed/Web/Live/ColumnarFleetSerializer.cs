using System.Text.Json;

namespace ClusterMonitor.Seed.Web.Live;

/// <summary>
/// Serializes the fleet for web clients in a columnar format. The payload is about one third the size of a format with one object per node.
/// Clients receive only the values that changed.
/// </summary>
internal sealed class ColumnarFleetSerializer
{
    /// <summary>Written in place of a value that the client already has.</summary>
    private const int UnchangedMarker = -1;

    private readonly IColumn[] _columns;

    /// <summary>The columns that only filters and the optional table columns use.</summary>
    private readonly IColumn[] _extraColumns =
    [
        .. SummaryColumn.All.Where(c => !IsInTable(c)).Select(CreateNumericColumn),
        CreateTextColumn(NodeProperty.Kernel.Key, NodeProperty.Kernel.GetText),
        new Column<double>(NodeProperty.Reboot.Key, NodeProperty.Reboot.GetNumber!, WriteNumber),
    ];

    private FleetState _fleet = new();
    private AlertListState? _alerts;
    private List<FleetRow> _rows = [];
    private int _structureVersion = -1;
    private long _rowsChangedFrame;
    private (StatusSummary? Value, long ChangedFrame) _status;
    private Dictionary<string, NodeAlertSummary> _alertsByNodeId = [];

    public ColumnarFleetSerializer() => _columns =
    [
        .. CreateColumns(),
        new Column<NodeAlertSummary?>("alert", r => _alertsByNodeId.GetValueOrDefault(r.Id), NodeAlertSummary.Write),
        new Column<double>("urgency", r => _fleet.GetUrgency(r).Rank, WriteNumber),
    ];

    /// <summary>Gets the number of the latest frame.</summary>
    public long FrameNumber { get; private set; }

    /// <param name="alerts">The current alerts, or null for a historical snapshot, for which alerts are unavailable.</param>
    public void Update(FleetState fleet, AlertListState? alerts = null)
    {
        FrameNumber++;
        _alerts = alerts;
        _alertsByNodeId = NodeAlertSummary.GetByNodeId(alerts);
        if (!ReferenceEquals(_status.Value, fleet.Status))
        {
            _status = (fleet.Status, FrameNumber);
        }

        if (_fleet != fleet || _structureVersion != fleet.StructureVersion)
        {
            _fleet = fleet;
            _structureVersion = fleet.StructureVersion;
            _rows = [.. fleet.Rows];
            _rowsChangedFrame = FrameNumber;
        }

        foreach (var column in _columns.Concat(_extraColumns))
        {
            column.Update(_rows, FrameNumber, reset: _rowsChangedFrame == FrameNumber);
        }
    }

    /// <summary>Writes the changes since the specified frame.</summary>
    /// <param name="sinceFrame">
    /// The last frame that the client received, or 0 for a full snapshot that includes the last minute of CPU usage.
    /// </param>
    /// <param name="includeExtraColumns">Whether to include the columns that the table does not display by default.</param>
    public void Write(Utf8JsonWriter writer, long sinceFrame = 0, bool includeExtraColumns = false)
    {
        writer.WriteStartObject();
        WriteHeader(writer, _fleet, _alerts);
        WriteCounts(writer, _alerts, _fleet.Status);
        writer.WriteNumber("frame", FrameNumber);
        if (_status.Value is { } status && (sinceFrame < _status.ChangedFrame || sinceFrame > FrameNumber))
        {
            WriteStatus(writer, status);
        }

        writer.WriteString("warning", _fleet.Seed.Warning);
        var columns = includeExtraColumns ? _columns.Concat(_extraColumns) : _columns;
        foreach (var column in columns)
        {
            // A change to the node list invalidates all row indexes.
            column.Write(writer, sinceFrame < _rowsChangedFrame || sinceFrame > FrameNumber ? 0 : sinceFrame);

            // Flush after each column to keep the uncompressed buffer small.
            writer.Flush();
        }

        if (sinceFrame == 0)
        {
            writer.WriteStartArray("trail");
            foreach (var row in _rows)
            {
                writer.WriteBase64StringValue(row.CpuHistory.ToArray().AsSpan(^CpuTrail.Minute..));
            }

            writer.WriteEndArray();
        }

        writer.WriteEndObject();
    }

    /// <summary>
    /// Writes the header data shown on every page: the seed name and time, the container count, the counts for the navigation menu and
    /// the notification warnings.
    /// </summary>
    public static void WriteHeader(Utf8JsonWriter writer, FleetState fleet, AlertListState? alerts)
    {
        writer.WriteString("seed", fleet.Seed.Name);
        writer.WriteNumber("time", fleet.TimeMs);
        writer.WriteNumber("containers", fleet.Seed.Containers);
        if (alerts is { IsLoaded: true })
        {
            writer.WriteNumber("firing", AlertFormatter.CountFiring(alerts.Counts));
        }

        writer.WriteNumber("nodes_down", fleet.Counts.UnavailableCount);
        Json.Write(writer, "status_line", StatusLineDto.From(fleet));
        if (fleet.Status is { } status)
        {
            writer.WriteNumber("checks_down", fleet.ChecksDown);
            Json.Write(writer, "warnings", status.Warnings.Select(warning => new NotificationWarningDto(warning)));
        }
    }

    private static void WriteCounts(Utf8JsonWriter writer, AlertListState? alerts, StatusSummary? status)
    {
        if (alerts is { IsLoaded: true, Counts: var counts })
        {
            writer.WriteStartObject("alert_counts");
            writer.WriteNumber("critical", counts.Critical);
            writer.WriteNumber("warning", counts.Warning);
            writer.WriteNumber("unknown", counts.Unknown);
            writer.WriteNumber("acknowledged", counts.Acknowledged);
            writer.WriteNumber("silenced", counts.Muted);
            writer.WriteEndObject();
        }

        if (status is not null)
        {
            writer.WriteStartObject("check_counts");
            foreach (var checks in status.Checks)
            {
                writer.WriteNumber(checks.State.ToName(), checks.Count);
            }

            writer.WriteEndObject();
        }
    }

    private static void WriteStatus(Utf8JsonWriter writer, StatusSummary status)
    {
        writer.WriteStartObject("status");

        // The summary of an outage can start with a node name, whose case must be preserved.
        var hasNodeProblem = status.Problems.Any(problem => problem.Kind == ProblemKind.Node);
        writer.WriteString("summary", hasNodeProblem ? status.Text : char.ToUpperInvariant(status.Text[0]) + status.Text[1..]);
        writer.WriteString("detail", status.Detail);
        writer.WriteNumber("problem_count", status.ProblemCount);
        Json.Write(writer, "problems", status.Problems.Select(problem => new ProblemDto(problem)));
        writer.WriteEndObject();
    }

    private static IColumn[] CreateColumns() =>
    [
        CreateTextColumn("name", r => r.Name),
        CreateTextColumn("rack", r => r.Identity.Labels.GetValueOrDefault("rack") ?? ""),
        new Column<NodeIdentity>(
            "labels", r => r.Identity, (writer, node) => writer.WriteStringValue(MetricSelectors.FormatPairs(node.Labels))),
        new Column<NodeIdentity>(
            "label_map",
            r => r.Identity,
            (writer, node) =>
                JsonSerializer.Serialize(writer, Json.ToSortedMap(node.Labels), Json.GetTypeInfo<SortedList<string, string>>())),
        CreateTextColumn("address", r => r.Identity.Address),
        CreateTextColumn("os", r => r.Identity.Os),
        CreateTextColumn("version", r => r.Identity.AgentVersion),
        CreateTextColumn("state", r => r.StateKey),
        new Column<long>("since", r => r.Status.SinceMs, (writer, time) => writer.WriteNumberValue(time)),
        new Column<long>("state_start", r => r.Status.GetStartMs(), (writer, time) => writer.WriteNumberValue(time)),
        CreateTextColumn("reason", r => r.State == AvailabilityState.AvailabilityUp ? "" : ReasonFormatter.FormatCurrent(r.Status.Reason)),
        new Column<double>("day", r => r.Status.Availability24H, WriteNumber),
        new Column<double>("day_unobserved", r => r.Status.Unobserved24H, WriteNumber),
        new Column<double>("cores", r => r.Identity.Cores, WriteNumber),
        new Column<double>("memory_bytes", r => r.Identity.MemoryBytes, WriteNumber),
        new Column<double>("maintenance_until", r => r.Status.MaintenanceUntilMs, WriteNumber),
        new Column<double>("stale_since", r => r.Status.IsStale ? Math.Max(r.Metrics.TimeMs, r.Status.SinceMs) : 0, WriteNumber),
        new Column<double>("booted", r => r.Identity.BootedMs, WriteNumber),
        new Column<double>(NodeProperty.Full.Key, r => RoundTimeToFull(r.SecondsToDiskFull), WriteNumber),
        CreateTextColumn("filling_mountpoint", r => r.Metrics.FillingMountpoint),
        .. DiskResource.All.Select(CreateDiskResourceColumn),
        .. SummaryColumn.All.Where(IsInTable).Select(CreateNumericColumn),
    ];

    private static bool IsInTable(SummaryColumn column) =>
        column.JsonName is "cpu" or "mem" or "disk" or "rx_bytes_per_s" or "tx_bytes_per_s" or "load1";

    private static IColumn CreateTextColumn(string key, Func<FleetRow, string> getValue) =>
        new Column<string>(key, getValue, (writer, text) => writer.WriteStringValue(text));

    private static IColumn CreateDiskResourceColumn(DiskResource resource) =>
        new Column<double>($"disk_shows_{resource.Name}", r => r.GetDiskResource(SummaryColumn.Disk) == resource ? 1 : 0, WriteNumber);

    private static IColumn CreateNumericColumn(SummaryColumn column) =>
        new Column<double>(column.JsonName, r => RoundForDisplay(r.GetValue(column), column.Unit), WriteNumber);

    /// <summary>
    /// Rounds a value to display precision (whole percentages, three significant digits for rates). Extra digits would dominate the payload
    /// size.
    /// </summary>
    private static double RoundForDisplay(double value, string unit) => unit switch
    {
        "1" => Math.Round(value * 100),
        "By/s" when value >= 1_000 && Math.Pow(10, Math.Floor(Math.Log10(value)) - 2) is var precision =>
            Math.Round(value / precision) * precision,
        "By/s" => Math.Round(value),
        _ => Math.Round(value, 1),
    };

    /// <summary>Omits the seconds where they are not displayed, so that the column does not change in every frame.</summary>
    private static double RoundTimeToFull(double seconds) => seconds < 600 ? Math.Floor(seconds) : Math.Floor(seconds / 60) * 60;

    private static void WriteNumber(Utf8JsonWriter writer, double value)
    {
        if (double.IsFinite(value))
        {
            writer.WriteNumberValue(value);
        }
        else
        {
            writer.WriteNullValue();
        }
    }

    private interface IColumn
    {
        void Update(List<FleetRow> rows, long frame, bool reset);

        void Write(Utf8JsonWriter writer, long sinceFrame);
    }

    private sealed class Column<T>(string key, Func<FleetRow, T> getValue, Action<Utf8JsonWriter, T> writeValue) : IColumn
    {
        private T[] _values = [];
        private long[] _changedFrames = [];
        private long _lastChangedFrame;

        public void Update(List<FleetRow> rows, long frame, bool reset)
        {
            if (reset)
            {
                _values = new T[rows.Count];
                _changedFrames = new long[rows.Count];
                _lastChangedFrame = frame;
            }

            for (var i = 0; i < rows.Count; i++)
            {
                var value = getValue(rows[i]);
                if (reset || !EqualityComparer<T>.Default.Equals(value, _values[i]))
                {
                    _values[i] = value;
                    _changedFrames[i] = frame;
                    _lastChangedFrame = frame;
                }
            }
        }

        public void Write(Utf8JsonWriter writer, long sinceFrame)
        {
            if (_lastChangedFrame <= sinceFrame)
            {
                return;
            }

            writer.WriteStartArray(key);
            for (var i = 0; i < _values.Length; i++)
            {
                if (_changedFrames[i] > sinceFrame)
                {
                    writeValue(writer, _values[i]);
                }
                else
                {
                    writer.WriteNumberValue(UnchangedMarker);
                }
            }

            writer.WriteEndArray();
        }
    }
}
