namespace ClusterMonitor.Seed.Web;

/// <summary>The newest numbers for Prometheus, valid as OpenMetrics 1.0 and as its older format; names by OpenTelemetry's rules.</summary>
internal sealed class MetricsText
{
    private static readonly AvailabilityState[] States =
    [
        .. Enum.GetValues<AvailabilityState>().Where(s => s != AvailabilityState.AvailabilityUnspecified),
    ];

    private readonly StringBuilder _text = new();

    public static string Write(FleetState fleet, IEnumerable<ServiceInfo> services, WebUser guest)
    {
        var metrics = new MetricsText();
        metrics.AddSeed(fleet.Seed);
        metrics.Begin("clustermonitor_token_expiry_time_seconds", "seconds", "When the token of this request expires, in Unix time.");
        metrics.Add("clustermonitor_token_expiry_time_seconds", guest.Until.ToUnixTimeSeconds(), ("name", guest.Name));
        var rows = fleet.Rows.OrderBy(r => r.Name, StringComparer.Ordinal).ToList();
        metrics.AddStates("node", [.. rows.Select(r => (r.Name, r.State))]);
        var checks = services.OrderBy(s => s.Name, StringComparer.Ordinal);
        metrics.AddStates("service", [.. checks.Select(s => (s.Name, s.Standing?.State ?? AvailabilityState.AvailabilityUnknown))]);
        metrics.AddNumbers(rows);
        return metrics._text.Append("# EOF\n").ToString();
    }

    private void AddSeed(SeedInfo seed)
    {
        Single("clustermonitor_seed_start_time_seconds", "seconds", "When the seed was started, in Unix time.", seed.StartedMs / 1000.0);
        Single("clustermonitor_seed_agents", "", "Agents that are connected.", seed.AgentsConnected);
        Single("clustermonitor_seed_dashboards", "", "Dashboards that are connected.", seed.DashboardsConnected);
        if (seed.HistoryBytes > 0)
        {
            Single("clustermonitor_seed_history_bytes", "bytes", "Size of the database.", seed.HistoryBytes);
        }

        void Single(string name, string unit, string help, double value)
        {
            Begin(name, unit, help);
            Add(name, value);
        }
    }

    /// <summary>One series for each node or service is 1 or 0: averages and the <c>for</c> of alerts hold across its states.</summary>
    /// <param name="kind">Name of the label: <c>node</c>.</param>
    private void AddStates(string kind, IReadOnlyList<(string Name, AvailabilityState State)> all)
    {
        var up = $"clustermonitor_{kind}_up";
        var state = $"clustermonitor_{kind}_state";
        Begin(up, "", $"1 while the {kind} is up or suspect, else 0.");
        foreach (var one in all)
        {
            var isUp = one.State is AvailabilityState.AvailabilityUp or AvailabilityState.AvailabilitySuspect;
            Add(up, isUp ? 1 : 0, (kind, one.Name));
        }

        Begin(state, "", $"1 for the state of the {kind}, 0 for all others.");
        foreach (var one in all)
        {
            foreach (var other in States)
            {
                Add(state, one.State.Word() == other.Word() ? 1 : 0, (kind, one.Name), ("state", other.Word()));
            }
        }
    }

    private void AddNumbers(IReadOnlyList<FleetRow> rows)
    {
        // Columns of one metric, as received and sent data of a network, have to be together.
        foreach (var metric in SummaryColumn.All.GroupBy(c => c.Metric))
        {
            var unit = metric.First().Unit switch { "1" => "ratio", "By/s" => "bytes_per_second", _ => "" };
            var name = metric.Key.Replace('.', '_') + (unit.Length > 0 ? "_" : "") + unit;
            Begin(name, unit, $"{string.Join(", ", metric.Select(c => c.Title))}; the newest of each node.");
            foreach (var column in metric)
            {
                (string, string)[] attributes = column.Unit == "By/s" && column.Attribute is { } a ? [(a.Key, a.Value)] : [];
                foreach (var row in rows.Where(r => double.IsFinite(r.ValueOf(column))))
                {
                    Add(name, row.ValueOf(column), [("node", row.Name), .. attributes]);
                }
            }
        }
    }

    private void Begin(string name, string unit, string help)
    {
        _text.Append(CultureInfo.InvariantCulture, $"# TYPE {name} gauge\n");
        if (unit.Length > 0)
        {
            _text.Append(CultureInfo.InvariantCulture, $"# UNIT {name} {unit}\n");
        }

        _text.Append(CultureInfo.InvariantCulture, $"# HELP {name} {help}\n");
    }

    private void Add(string name, double value, params ReadOnlySpan<(string Name, string Value)> labels)
    {
        _text.Append(name);
        foreach (var (i, label) in labels.ToArray().Index())
        {
            _text.Append(i == 0 ? '{' : ',').Append(label.Name).Append("=\"").Append(Escape(label.Value)).Append('"');
        }

        _text.Append(labels.Length > 0 ? "} " : " ").Append(CultureInfo.InvariantCulture, $"{value}\n");
    }

    private static string Escape(string text) =>
        text
            .Replace("\\", "\\\\", StringComparison.Ordinal)
            .Replace("\"", "\\\"", StringComparison.Ordinal)
            .Replace("\n", "\\n", StringComparison.Ordinal);
}
