using ClusterMonitor.Seed.ControlPlane.Auth.Accounts;

namespace ClusterMonitor.Seed.Web.Endpoints;

/// <summary>
/// Writes the latest values in a format that is valid as both OpenMetrics 1.0 and the Prometheus text format. Metric names follow
/// OpenTelemetry conventions.
/// </summary>
internal sealed class PrometheusMetricsWriter
{
    private static readonly AvailabilityState[] States =
    [
        .. Enum.GetValues<AvailabilityState>().Where(s => s != AvailabilityState.AvailabilityUnspecified),
    ];

    private readonly StringBuilder _builder = new();
    private readonly HashSet<string> _writtenNames = new(StringComparer.Ordinal);

    /// <param name="applications">The sample lines of application series by metric name.</param>
    public static string Write(
        FleetState fleet,
        IEnumerable<CheckInfo> checkInfos,
        IEnumerable<ReceiverStatus> receivers,
        Dictionary<string, StringBuilder> applications,
        Credential credential)
    {
        var writer = new PrometheusMetricsWriter();
        writer.WriteSeedMetrics(fleet.Seed);
        writer.WriteMetadata(
            "clustermonitor_token_expiry_time_seconds",
            "seconds",
            "Expiration time of the token used for this request since unix epoch in seconds.");
        writer.WriteSample(
            "clustermonitor_token_expiry_time_seconds", credential.ExpiresAt.ToUnixTimeSeconds(), ("name", credential.Caller.Name));
        var rows = fleet.Rows.OrderBy(r => r.Name, StringComparer.Ordinal).ToList();
        var expectedNodes = rows.Where(
            row => !row.Status.Ephemeral || row.State is AvailabilityState.AvailabilityUp or AvailabilityState.AvailabilitySuspect);
        writer.WriteStateMetrics("node", [.. expectedNodes.Select(r => (r.Name, r.State))]);
        var checks = checkInfos.OrderBy(s => s.Name, StringComparer.Ordinal);
        writer.WriteStateMetrics("service", [.. checks.Select(s => (s.Name, s.Status?.State ?? AvailabilityState.AvailabilityUnknown))]);
        writer.WriteAvailabilityMetrics("node", [.. expectedNodes.Select(r => (r.Name, r.Status))]);
        writer.WriteAvailabilityMetrics("service", [.. checks.Where(s => s.Status is not null).Select(s => (s.Name, s.Status))]);
        writer.WriteReceiverMetrics([.. receivers.OrderBy(r => r.Name, StringComparer.Ordinal)]);
        writer.WriteNodeMetrics(rows);
        writer.WriteApplicationMetrics(applications);
        return writer._builder.Append("# EOF\n").ToString();
    }

    private void WriteSeedMetrics(SeedInfo seed)
    {
        WriteGauge(
            "clustermonitor_seed_start_time_seconds",
            "seconds",
            "Start time of the seed since unix epoch in seconds.",
            seed.StartedMs / 1000.0);
        WriteGauge("clustermonitor_seed_agents", "", "Number of connected agents.", seed.AgentsConnected);
        WriteGauge("clustermonitor_seed_dashboards", "", "Number of connected dashboards.", seed.DashboardsConnected);
        if (seed.HistoryBytes > 0)
        {
            WriteGauge("clustermonitor_seed_history_bytes", "bytes", "Size of the database in bytes.", seed.HistoryBytes);
        }

        void WriteGauge(string name, string unit, string help, double value)
        {
            WriteMetadata(name, unit, help);
            WriteSample(name, value);
        }
    }

    /// <summary>
    /// Writes the state gauges. The <c>up</c> gauge has a single series per target. This allows averages and the <c>for</c> clause of
    /// alerting rules to work across state changes.
    /// </summary>
    /// <param name="labelName">The label name, for example <c>node</c>.</param>
    private void WriteStateMetrics(string labelName, IReadOnlyList<(string Name, AvailabilityState State)> targets)
    {
        var upMetric = $"clustermonitor_{labelName}_up";
        var stateMetric = $"clustermonitor_{labelName}_state";
        WriteMetadata(upMetric, "", $"Whether the {labelName} is up or suspect (1) or in any other state (0).");
        foreach (var target in targets)
        {
            var isUp = target.State is AvailabilityState.AvailabilityUp or AvailabilityState.AvailabilitySuspect;
            WriteSample(upMetric, isUp ? 1 : 0, (labelName, target.Name));
        }

        WriteMetadata(stateMetric, "", $"State of the {labelName}: 1 for the current state, 0 for all others.");
        foreach (var target in targets)
        {
            foreach (var candidate in States)
            {
                WriteSample(
                    stateMetric,
                    target.State.ToName() == candidate.ToName() ? 1 : 0,
                    (labelName, target.Name),
                    ("state", candidate.ToName()));
            }
        }
    }

    private void WriteAvailabilityMetrics(string labelName, IReadOnlyList<(string Name, NodeStatus Status)> targets)
    {
        WriteRatios("availability", $"Availability of the {labelName} in the window, including corrections.", ratio => ratio.Value);
        WriteRatios("unobserved", $"Share of the window in which the {labelName} was not observed.", ratio => ratio.Unobserved);

        void WriteRatios(string quantity, string help, Func<AvailabilityRatio, double> getValue)
        {
            var metric = $"clustermonitor_{labelName}_{quantity}_ratio";
            WriteMetadata(metric, "ratio", help);
            foreach (var (name, status) in targets)
            {
                foreach (var (window, getRatio) in AvailabilityRatio.Windows)
                {
                    var value = getValue(getRatio(status));
                    if (double.IsFinite(value))
                    {
                        WriteSample(metric, value, (labelName, name), ("window", window));
                    }
                }
            }
        }
    }

    private void WriteReceiverMetrics(IReadOnlyList<ReceiverStatus> receivers)
    {
        WriteGauges(
            "clustermonitor_receiver_failing",
            "",
            "Whether at least one recipient of the receiver is failing (1) or none is (0).",
            status => ReceiverStatusFormatter.IsFailing(status) ? 1 : 0);
        WriteGauges(
            "clustermonitor_receiver_owed_alerts",
            "",
            "Number of open alerts awaiting delivery to at least one recipient of the receiver.",
            status => status.HasOwedAlerts ? status.OwedAlerts : null);
        WriteGauges(
            "clustermonitor_receiver_owed_notifications",
            "",
            "Number of notifications that are awaiting delivery, counted once for each recipient.",
            status => status.Queued);
        WriteGauges(
            "clustermonitor_receiver_last_success_time_seconds",
            "seconds",
            "Time at which the receiver last accepted a notification since unix epoch in seconds.",
            status => status.LastDeliveryMs > 0 ? status.LastDeliveryMs / 1000.0 : null);

        void WriteGauges(string name, string unit, string help, Func<ReceiverStatus, double?> getValue)
        {
            WriteMetadata(name, unit, help);
            foreach (var status in receivers)
            {
                if (getValue(status) is { } value)
                {
                    WriteSample(name, value, ("receiver", status.Name));
                }
            }
        }
    }

    private void WriteNodeMetrics(IReadOnlyList<FleetRow> rows)
    {
        // The series of one metric family, such as received and transmitted bytes, must be contiguous.
        foreach (var metric in SummaryColumn.All.GroupBy(c => c.Metric))
        {
            var unit = metric.First().Unit switch { "1" => "ratio", "By/s" => "bytes_per_second", _ => "" };
            var name = metric.Key.Replace('.', '_') + (unit.Length > 0 ? "_" : "") + unit;
            WriteMetadata(name, unit, $"Latest value per node: {string.Join(", ", metric.Select(c => c.Title))}.");
            foreach (var column in metric)
            {
                (string, string)[] attributes = column.Unit == "By/s" && column.Attribute is { } a ? [(a.Key, a.Value)] : [];
                foreach (var row in rows.Where(r => double.IsFinite(r.GetMetricValue(column))))
                {
                    WriteSample(name, row.GetMetricValue(column), [("node", row.Name), .. attributes]);
                }
            }
        }
    }

    /// <summary>
    /// Writes the series without a type, because the two formats name counter families differently and nodes can disagree on the type of a
    /// scraped metric. Metrics whose names conflict with a seed metric are omitted.
    /// </summary>
    private void WriteApplicationMetrics(Dictionary<string, StringBuilder> families)
    {
        foreach (var (_, lines) in families.Where(f => !_writtenNames.Contains(f.Key)))
        {
            _builder.Append(lines);
        }
    }

    private void WriteMetadata(string name, string unit, string help)
    {
        _writtenNames.Add(name);
        _builder.Append(CultureInfo.InvariantCulture, $"# TYPE {name} gauge\n");
        if (unit.Length > 0)
        {
            _builder.Append(CultureInfo.InvariantCulture, $"# UNIT {name} {unit}\n");
        }

        _builder.Append(CultureInfo.InvariantCulture, $"# HELP {name} {help}\n");
    }

    private void WriteSample(string name, double value, params ReadOnlySpan<(string Name, string Value)> labels) =>
        AppendSample(_builder, name, value, labels);

    public static void AppendSample(StringBuilder builder, string name, double value, ReadOnlySpan<(string Name, string Value)> labels)
    {
        builder.Append(name);
        foreach (var (i, label) in labels.ToArray().Index())
        {
            builder.Append(i == 0 ? '{' : ',').Append(label.Name).Append("=\"").Append(EscapeLabelValue(label.Value)).Append('"');
        }

        builder.Append(labels.Length > 0 ? "} " : " ").Append(CultureInfo.InvariantCulture, $"{value}\n");
    }

    private static string EscapeLabelValue(string text) =>
        text
            .Replace("\\", "\\\\", StringComparison.Ordinal)
            .Replace("\"", "\\\"", StringComparison.Ordinal)
            .Replace("\n", "\\n", StringComparison.Ordinal);
}
