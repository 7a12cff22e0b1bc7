using ClusterMonitor.Client.Fleet;
using ClusterMonitor.Client.Formatting;
using static ClusterMonitor.Hosting.Output.OutputColumn;

namespace ClusterMonitor.Client.Tables;

/// <summary>Writes the list of nodes, followed by the status of the fleet.</summary>
internal static class NodeTableWriter
{
    /// <summary>The priority of the columns that the first screen of the dashboard shows at 80 columns.</summary>
    private const int MainValuePriority = 1;

    private const int OtherValuePriority = 4;

    private const int MaxFillingDisks = 3;

    public static void WriteStatus(CommandOutput output, FleetState fleet, Clock clock, NodeFilter? filter = null)
    {
        var listed = fleet.GetRowsByUrgency().Where((filter ?? NodeFilter.None).Matches).ToList();
        var values = SummaryColumn.All.Where(c => c.ListRank is not null).ToList();
        var members = fleet.Members.ToDictionary(m => m.Address, StringComparer.Ordinal);
        var nodesByAddress = fleet.GetNodesByAddress();
        var buffer = new char[Quantity.BufferSize];
        var isCompact = output.Width is not null;
        var timeSuffix = clock.SelectedTimeMs is { } at ? $" at {clock.FormatTimestamp(at, buffer)}" : "";
        OutputColumn[] columns =
        [
            Value("NODE"), Status("STATE"), Value("SINCE", 2), .. values.Select(column => CreateColumn(column, listed)),
            CreateAvailabilityColumn(listed.Select(row => row.Status), OtherValuePriority + 2), Value("MEMBER", WideOnly),
            Value("VERSION", WideOnly), Text("REASON", 3), Value("LABELS", WideOnly),
        ];

        // Scripts read the reason as the rest of the line, so a pipe does not get the labels.
        var shown = output.IsTerminal ? .. : ..^1;
        var emptyText = fleet.Count == 0 ? $"no nodes{timeSuffix}" : "no nodes match the filter";
        output.WriteTable(columns[shown], listed.Select(row => FormatRow(row)[shown]), emptyText);

        var notes = isCompact ? FormatOverview(fleet, clock, timeSuffix) : FormatDetails(fleet, clock, timeSuffix);
        foreach (var note in notes.Concat(FormatFillingDisks(listed)))
        {
            output.WriteNote(note);
        }

        string[] FormatRow(FleetRow row)
        {
            var usesAddress = nodesByAddress.GetValueOrDefault(row.Identity.Address) == row;
            return
            [
                row.Name,
                row.DisplayStateName,
                clock.FormatShortTime(row.Status.GetStartMs(), buffer).ToString(),
                .. values.Select(column => FormatValue(row, column)),
                AvailabilityRatio.GetLastDay(row.Status).FormatShort(buffer).ToString(),
                usesAddress && members.TryGetValue(row.Identity.Address, out var member) ? FormatMember(member) : "",
                row.Identity.AgentVersion,
                isCompact && IsHealthy(row) ? "" : FormatReason(row, clock),
                MetricSelectors.FormatPairs(row.Identity.Labels),
            ];
        }
    }

    /// <summary>Writes the given properties of each node instead of its metrics.</summary>
    public static void WriteProperties(CommandOutput output, FleetState fleet, NodeFilter filter, IReadOnlyList<NodeProperty> properties)
    {
        const int MinTextWidth = 10;
        var columns = properties.Select(
            p => p.GetNumber is null ? Text(p.Heading, Required) with { MinTextWidth = MinTextWidth } : Number(p.Heading));
        var rows = fleet.Rows.Where(filter.Matches).OrderBy(row => row.Name, NaturalOrder.Comparer);
        output.WriteTable(
            [Value("NODE"), Status("STATE"), .. columns],
            rows.Select(row => (string[])[row.Name, row.DisplayStateName, .. properties.Select(property => property.Format(row))]),
            fleet.Count == 0 ? "no nodes" : "no nodes match the filter");
    }

    public static OutputColumn CreateAvailabilityColumn(IEnumerable<NodeStatus> statuses, int priority) => Number("24h", priority) with
    {
        Footnotes = statuses.Any(status => AvailabilityRatio.GetLastDay(status).IsPartial) ? [AvailabilityRatio.Footnote] : [],
    };

    public static OutputColumn CreateColumn(SummaryColumn column, IReadOnlyList<FleetRow> rows)
    {
        var priority = column.FilterWord switch
        {
            "cpu" or "mem" or "disk" => MainValuePriority,
            "rx" or "tx" or "load" => OtherValuePriority,
            _ => OtherValuePriority + 1,
        };
        var resources = DiskResource.All.Where(resource => rows.Any(row => row.GetDiskResource(column) == resource));
        return Number(column.Heading, priority) with
        {
            Footnotes = [.. resources.Select(r => $"{r.Suffix}: DISK shows {r.Description}, which is higher than space usage")],
        };
    }

    public static string FormatValue(FleetRow row, SummaryColumn column)
    {
        var text = Quantity.Summary(row.GetValue(column), column.Unit, stackalloc char[Quantity.BufferSize]).ToString();
        return text + row.GetDiskResource(column)?.Suffix;
    }

    public static string FormatReason(FleetRow row, Clock clock) =>
        row.IsInMaintenance ? ReasonFormatter.FormatMaintenance(row.Status, clock) : ReasonFormatter.FormatCurrent(row.Status.Reason);

    /// <summary>Returns whether the reason would only say that the node is reporting.</summary>
    public static bool IsHealthy(FleetRow row) => row is { DisplayState: AvailabilityState.AvailabilityUp, HasCurrentMetrics: true };

    /// <summary>Returns the counts and the problems that the first screen of the dashboard shows.</summary>
    private static IEnumerable<string> FormatOverview(FleetState fleet, Clock clock, string timeSuffix)
    {
        if (fleet.Count == 0)
        {
            yield break;
        }

        yield return "";
        if (fleet.Status is not { } status)
        {
            yield return FormatCounts(fleet) + timeSuffix;
            yield break;
        }

        var summary = status is { Problems.Count: > 0, Detail.Length: > 0 } ? status.Detail : FormatHeadline(status);
        yield return $"{FormatCounts(fleet)}{timeSuffix}; {summary}";
        foreach (var line in FormatProblems(status, clock))
        {
            yield return line;
        }
    }

    private static IEnumerable<string> FormatDetails(FleetState fleet, Clock clock, string timeSuffix)
    {
        yield return $"seed {fleet.Seed.Name}{timeSuffix}: {FormatCounts(fleet)}";
        if (fleet is { Status: { } status, Count: > 0 })
        {
            yield return $"status: {FormatHeadline(status)}";
            foreach (var line in FormatProblems(status, clock))
            {
                yield return $"  {line}";
            }
        }

        var nodesByAddress = fleet.GetNodesByAddress();
        foreach (var member in fleet.Members.Where(member => !nodesByAddress.ContainsKey(member.Address)))
        {
            yield return $"cluster member without a node: {ReasonFormatter.ShortenAddresses(member.Address)} {FormatMember(member)}";
        }

        if (fleet.Seed.HistoryBytes > 0 && timeSuffix.Length == 0)
        {
            var buffer = new char[Quantity.BufferSize];
            var size = $"history size: {Quantity.Size(fleet.Seed.HistoryBytes, buffer)}";
            var expected = fleet.Seed.HistoryExpectedBytes > 0
                ? $" ({Quantity.Size(fleet.Seed.HistoryExpectedBytes, buffer)} expected at full retention)"
                : "";
            yield return size + expected;
        }
    }

    private static IEnumerable<string> FormatFillingDisks(IEnumerable<FleetRow> rows)
    {
        var filling = rows.Where(row => row.IsDiskFullSoon).OrderBy(row => row.SecondsToDiskFull).ToList();
        foreach (var row in filling.Take(MaxFillingDisks))
        {
            var forecast = ForecastFormatter.FormatRemaining((long)(row.SecondsToDiskFull * 1000));
            yield return $"filling up: {row.Name}: {row.Metrics.FillingMountpoint} {forecast}";
        }

        if (filling.Count > MaxFillingDisks)
        {
            yield return $"and {filling.Count - MaxFillingDisks} more; to list them, add --columns full --filter 'full<1d'";
        }
    }

    /// <summary>Formats the status and roles of an Akka cluster member, for example <c>up agent</c>.</summary>
    private static string FormatMember(ClusterMember member) =>
        string.Join(' ', [ReasonFormatter.FormatMemberStatus(member.Status), .. member.Roles])
        + (member.Unreachable ? ", unreachable" : "");

    private static string FormatHeadline(StatusSummary status) =>
        status.Detail.Length > 0 ? $"{status.Text}; {status.Detail}" : status.Text;

    private static IEnumerable<string> FormatProblems(StatusSummary status, Clock clock)
    {
        var buffer = new char[Quantity.BufferSize];
        foreach (var problem in status.Problems)
        {
            var omitted = problem.Count > problem.Names.Count ? $" and {problem.Count - problem.Names.Count} more" : "";
            var note = problem.AcknowledgedBy.Length > 0 ? $" (acknowledged by {problem.AcknowledgedBy})"
                : problem.Muted ? " (muted)"
                : "";
            yield return $"{problem.Severity.ToName()}: {string.Join(", ", problem.Names)}{omitted}: {problem.Cause} since "
                + $"{clock.FormatShortTime(problem.SinceMs, buffer)}: {problem.Text}{note}";
        }

        if (status.ProblemCount > status.Problems.Count)
        {
            yield return $"and {status.ProblemCount - status.Problems.Count} more";
        }
    }

    private static string FormatCounts(FleetState fleet)
    {
        var counts = Enum.GetValues<AvailabilityState>()
            .Where(s => fleet.GetCount(s) > 0)
            .Select(s => $"{fleet.GetCount(s)} {StateNames.Format(s)}");
        return fleet.Count == 0 ? "no nodes" : string.Join(", ", counts);
    }
}
