using System.CommandLine;
using static ClusterMonitor.Hosting.Output.OutputColumn;

namespace ClusterMonitor.Tui.Commands;

/// <summary>Implements <c>node show</c>, which fits the most important facts about a node on one screen.</summary>
internal static class NodeShowCommand
{
    /// <summary>The lines that a long list of alerts leaves for the file systems, including the blank line and the heading.</summary>
    private const int ReservedFilesystemLines = 5;

    private const int MaxForecasts = 3;

    public static void AddTo(ProgramCommand node)
    {
        var command = node.AddCommand("show", "Show the state, system, main values, alerts and file systems of a node");
        var name = new Argument<string>("NODE") { Description = "Node name or ID" };
        var json = new Option<bool>("--json") { Description = "Output the response of the HTTP API" };
        command.Add(name, json);
        command.SetHandler(async run =>
        {
            await using var link = SeedLink.Open(run);
            var query = new NodeQuery { Node = run.Arguments.GetRequiredValue(name), IncludeForecasts = true };
            var detail = await link.AskAboutNodeAsync<NodeDetail>(query.Node, query).ConfigureAwait(false);
            if (run.Arguments.GetValue(json))
            {
                run.Context.Out.WriteLine(Json.Serialize(new NodeDetailDto(detail)));
                return ExitCodes.Success;
            }

            var alerts = await link.AskAsync<AlertsFrame>(new AlertsPull { Node = detail.Node.NodeId }).ConfigureAwait(false);
            var clock = new Clock(run.Context.Time);
            clock.SyncWithSeed(detail.TimeMs);
            var row = FleetRow.From(detail.Node);
            var metrics = new NodeDetailMetrics(detail);
            WriteFacts(run.Output, row, detail, metrics, clock);
            WriteValues(run.Output, row);
            WriteForecasts(run.Output, metrics.Filesystems, clock);
            WriteAlerts(run.Output, alerts, row, clock);
            WriteFilesystems(run.Output, metrics.Filesystems, row);
            return ExitCodes.Success;
        });
    }

    private static void WriteFacts(CommandOutput output, FleetRow row, NodeDetail detail, NodeDetailMetrics metrics, Clock clock)
    {
        var buffer = new char[Quantity.BufferSize];
        var identity = row.Identity;
        var isUptimeKnown = identity.BootedMs > 0 && row.IsReporting;
        var isStale = !row.HasCurrentMetrics && row.Metrics.TimeMs > 0;
        var since = clock.FormatTimestamp(row.Status.GetStartMs(), buffer).ToString();
        var reason = NodeTableWriter.IsHealthy(row) ? "" : NodeTableWriter.FormatReason(row, clock);
        output.WriteFields(
            ("node", row.Name),
            ("state", JoinKnown(": ", $"{row.DisplayStateName} since {since}", reason)),
            ("last sample", isStale ? clock.FormatTimestamp(row.Metrics.TimeMs, buffer).ToString() : ""),
            ("system", JoinKnown(", ", identity.Os, identity.Kernel)),
            ("hardware", JoinKnown(
                ", ",
                identity.Cores > 0 ? Quantity.FormatCount(identity.Cores, "core") : "",
                identity.MemoryBytes > 0 ? $"{Quantity.Size(identity.MemoryBytes, buffer)} of memory" : "")),
            ("uptime", isUptimeKnown ? Durations.Format(clock.SeedNowMs - identity.BootedMs) : ""),
            ("available", FormatAvailability(row.Status)),
            ("agent", JoinKnown(" at ", identity.AgentVersion, Json.GetHostAndPort(identity.Address))),
            ("labels", string.Join(' ', Json.ToSortedMap(identity.Labels).Select(label => $"{label.Key}={label.Value}"))),
            ("updates", metrics.UpdateStatus),
            ("errors", string.Join("; ", detail.CollectorErrors)));
    }

    private static string JoinKnown(string separator, params string[] parts) => string.Join(separator, parts.Where(p => p.Length > 0));

    private static string FormatAvailability(NodeStatus status) =>
        AvailabilityRatio.GetLastDay(status) is var ratio && double.IsFinite(ratio.Value) ? ratio.Format(" of the last 24h") : "";

    private static void WriteValues(CommandOutput output, FleetRow row)
    {
        var columns = SummaryColumn.All.Where(column => !double.IsNaN(row.GetValue(column))).ToList();
        if (columns.Count > 0)
        {
            output.WriteLine();
            output.WriteTable(
                columns.ConvertAll(column => NodeTableWriter.CreateColumn(column, [row])),
                [[.. columns.Select(column => NodeTableWriter.FormatValue(row, column))]]);
        }
    }

    /// <summary>Writes sentences, because a narrow terminal would drop or shorten a column of the file system table.</summary>
    private static void WriteForecasts(CommandOutput output, IReadOnlyList<FilesystemUsage> filesystems, Clock clock)
    {
        var filling = filesystems.Where(f => f.Forecast is { FullMs: > 0 }).OrderBy(f => f.Forecast!.FullMs).ToList();
        if (filling.Count == 0)
        {
            return;
        }

        output.WriteLine();
        foreach (var filesystem in filling.Take(MaxForecasts))
        {
            output.WriteLine($"{filesystem.Mount}: {ForecastFormatter.Format(filesystem.Forecast, clock)}");
        }

        if (filling.Count > MaxForecasts)
        {
            output.WriteLine($"and {filling.Count - MaxForecasts} more; --json includes all forecasts");
        }
    }

    private static void WriteAlerts(CommandOutput output, AlertsFrame frame, FleetRow row, Clock clock)
    {
        var active = frame.Alerts.Where(alert => alert.NodeId == row.Id && alert.State != AlertState.Resolved);
        var alerts = AlertListState.OrderByUrgency(AlertListState.WithoutSymptoms(active)).ToList();
        output.WriteLine();
        if (alerts.Count == 0)
        {
            output.WriteLine("no active alerts");
            return;
        }

        output.WriteTopRows(
            [.. AlertTableWriter.Columns.Select(column => column.Heading == "NODE" ? column with { Priority = WideOnly } : column)],
            alerts.ConvertAll(alert => AlertTableWriter.FormatRow(output, alert, clock)),
            output.RemainingLines - ReservedFilesystemLines,
            "alerts");
        if (AlertFormatter.CountActive(frame.Omitted) is > 0 and var omittedCount)
        {
            output.WriteWarning($"{Quantity.FormatCount(omittedCount, "more alert")} not shown");
        }
    }

    private static void WriteFilesystems(CommandOutput output, IReadOnlyList<FilesystemUsage> filesystems, FleetRow row)
    {
        if (filesystems.Count == 0)
        {
            return;
        }

        var rows = filesystems.Select(filesystem => new[]
        {
            filesystem.Mount,
            Quantity.Percent(filesystem.Utilization, new char[Quantity.BufferSize]).ToString(),
            FormatSize(filesystem.FreeBytes),
            FormatSize(filesystem.LimitBytes),
            JoinKnown(
                ", ",
                row.HasCurrentMetrics ? "" : "at the last sample",
                filesystem.Remark,
                filesystem.LimitedBy.Length > 0 ? $"limited by {filesystem.LimitedBy}" : ""),
        });
        output.WriteLine();
        output.WriteTopRows(
            [Value("FILE SYSTEM"), Number("USED"), Number("FREE", 2), Number("SIZE", 3), Text("NOTE", 1)],
            [.. rows],
            output.RemainingLines,
            "file systems");

        static string FormatSize(double bytes) => double.IsFinite(bytes) ? Quantity.Format(bytes, "By") : "-";
    }
}
