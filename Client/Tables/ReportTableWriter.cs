using ClusterMonitor.Client.Fleet;
using ClusterMonitor.Client.Formatting;
using Spectre.Console;

namespace ClusterMonitor.Client.Tables;

/// <summary>Writes human-readable reports, as tables on a terminal and as plain columns when the output is redirected.</summary>
internal static class ReportTableWriter
{
    public static void WriteStatus(ProgramContext context, FleetState fleet, Clock clock, NodeFilter? filter = null)
    {
        var columns = SummaryColumn.All.Where(c => c.ListRank is not null).ToList();
        string[] headers = ["NODE", "STATE", "SINCE", .. columns.Select(c => c.Heading), "24h", "MEMBER", "VERSION", "REASON"];
        var members = fleet.Members.ToDictionary(m => m.Address, StringComparer.Ordinal);
        var nodesByAddress = fleet.GetNodesByAddress();
        var rows = new List<string[]>();
        var buffer = new char[Quantity.BufferSize];
        foreach (var row in fleet.GetRowsByUrgency())
        {
            var usesAddress = nodesByAddress.GetValueOrDefault(row.Identity.Address) == row;
            var memberText = usesAddress && members.Remove(row.Identity.Address, out var member) ? FormatMember(member) : "";
            if (filter?.Matches(row) == false)
            {
                continue;
            }

            rows.Add(
            [
                row.Name,
                row.DisplayStateName,
                clock.FormatShortTime(row.Status.GetStartMs(), buffer).ToString(),
                .. columns.Select(c => FormatValue(row, c, buffer)),
                AvailabilityRatio.GetLastDay(row.Status).FormatShort(buffer).ToString(),
                memberText,
                row.Identity.AgentVersion,
                row.IsInMaintenance
                    ? ReasonFormatter.FormatMaintenance(row.Status, clock)
                    : ReasonFormatter.FormatCurrent(row.Status.Reason),
            ]);
        }

        Write(context, headers, rows, firstNumericColumn: 3, lastNumericColumn: 3 + columns.Count);
        foreach (var resource in DiskResource.All)
        {
            if (fleet.Rows.Any(row => row.GetDiskResource(SummaryColumn.Disk) == resource && filter?.Matches(row) != false))
            {
                context.Out.WriteLine($"{resource.Suffix}: DISK shows {resource.Description}, which is higher than space usage");
            }
        }

        WriteAvailabilityFootnote(context, fleet.Rows.Where((filter ?? NodeFilter.None).Matches).Select(row => row.Status));
        var timeSuffix = clock.SelectedTimeMs is { } at ? $" at {clock.FormatTimestamp(at, buffer)}" : "";
        context.Out.WriteLine(FormatSummary(fleet, timeSuffix));
        if (fleet is { Status: { } status, Count: > 0 })
        {
            foreach (var line in FormatStatus(status, clock))
            {
                context.Out.WriteLine(ControlCharEscaper.Escape(line));
            }
        }

        foreach (var member in members.Values)
        {
            var address = ReasonFormatter.ShortenAddresses(member.Address);
            context.Out.WriteLine(ControlCharEscaper.Escape($"cluster member without a node: {address} {FormatMember(member)}"));
        }

        if (fleet.Seed.HistoryBytes > 0 && timeSuffix.Length == 0)
        {
            var size = $"history size: {Quantity.Size(fleet.Seed.HistoryBytes, buffer)}";
            var expected = fleet.Seed.HistoryExpectedBytes > 0
                ? $" ({Quantity.Size(fleet.Seed.HistoryExpectedBytes, buffer)} expected at full retention)"
                : "";
            context.Out.WriteLine(size + expected);
        }
    }

    public static void WriteAvailabilityFootnote(ProgramContext context, IEnumerable<NodeStanding> statuses)
    {
        if (statuses.Any(status => AvailabilityRatio.GetLastDay(status).IsPartial))
        {
            context.Out.WriteLine(AvailabilityRatio.Footnote);
        }
    }

    public static void WriteHistory(ProgramContext context, HistoryAnswer response, HistorySeries series, Clock clock)
    {
        var buffer = new char[Quantity.BufferSize];
        var rows = series.TimeMs.Select((time, i) => new[]
        {
            clock.FormatLongTime(time, buffer).ToString(),
            FormatNumber(series.MinOf(i)),
            FormatNumber(series.Avg[i]),
            FormatNumber(series.MaxOf(i)),
        }).ToList();
        Write(context, ["TIME", "MIN", "AVG", "MAX"], rows, firstNumericColumn: 1, lastNumericColumn: 3);
        var attributes = MetricSelectors.FormatAttributes(series.Selector);
        var unit = series.Unit is "1" or "" ? "" : $"unit {series.Unit}, ";
        context.Out.WriteLine(ControlCharEscaper.Escape(
            $"{response.Node}  {series.Selector?.Metric}  {attributes}  {unit}step {response.StepMs / 1000.0:0.###} s"));

        string FormatNumber(double value) =>
            KnownMetric.GetFormatUnit(series.Selector?.Metric, series.Unit) == "1"
                ? Quantity.Measure(value, series.Unit, buffer).ToString()
                : value.ToString(Math.Abs(value) is >= 1e5 and < 1e15 ? "F0" : "G6", CultureInfo.InvariantCulture);
    }

    public static void WriteTop(ProgramContext context, TopQuery query, TopAnswer response, Clock clock)
    {
        var buffer = new char[Quantity.BufferSize];
        var rows = response.Entries.Select((e, i) => new[]
        {
            (i + 1).ToString(CultureInfo.InvariantCulture),
            TopAggregations.GetDisplayName(e),
            FormatValue(e.Mean),
            FormatValue(e.Max),
            clock.FormatLongTime(e.MaxMs, buffer).ToString(),
            FormatValue(e.Min),
            FormatValue(e.Last),
        }).ToList();
        Write(context, ["", "NODE", "MEAN", "MAX", "MAX AT", "MIN", "LAST"], rows, firstNumericColumn: 2, lastNumericColumn: 6);
        var selectorText = $"{query.Selector.Metric} {MetricSelectors.FormatAttributes(query.Selector)}".TrimEnd();
        var noDataText = response.NodesWithout > 0 ? $", {response.NodesWithout} without data" : "";
        var failedText = response.NodesFailed > 0 ? $", {response.NodesFailed} could not be read" : "";
        var hasAttributes = response.Entries.Any(e => e.Attributes.Count > 0);
        context.Out.WriteLine(ControlCharEscaper.Escape(
            $"{selectorText} by {TopAggregations.GetName(query.By)}{(query.Lowest ? ", lowest first" : "")}: "
                + $"{response.Entries.Count} {(hasAttributes ? "series on" : "of")} {response.Nodes} "
                + $"{(response.Nodes == 1 ? "node" : "nodes")}{noDataText}{failedText}"));

        string FormatValue(double value) =>
            Quantity.Measure(value, KnownMetric.GetFormatUnit(query.Selector.Metric, response.Unit), buffer).ToString();
    }

    public static void WriteEvents(ProgramContext context, IEnumerable<EventLine> lines, Clock clock)
    {
        var buffer = new char[Quantity.BufferSize];
        var rows = lines.Select(l => new[]
        {
            clock.FormatLongTime(l.TimeMs, buffer).ToString(),
            l.Name,
            l is { IsStateChange: true, FromLabel: "", NodeId.Length: > 0 } ? "none" : l.FromLabel,
            l.ToLabel,
            ReasonFormatter.ShortenAddresses(l.Reason),
        }).ToList();
        Write(context, ["TIME", "NODE", "FROM", "TO", "REASON"], rows);
    }

    /// <summary>Writes events for streaming output, without headers and with fixed column widths.</summary>
    public static void WriteEventStream(ProgramContext context, IEnumerable<EventLine> lines, Clock clock)
    {
        var buffer = new char[Quantity.BufferSize];
        foreach (var line in lines)
        {
            context.Out.WriteLine(
                ControlCharEscaper.Escape(
                    $"{clock.FormatLongTime(line.TimeMs, buffer)}  {line.Name,-20}  {line.ToLabel,-12}  "
                    + ReasonFormatter.ShortenAddresses(line.Reason)));
        }
    }

    private static string FormatValue(FleetRow row, SummaryColumn column, char[] buffer)
    {
        var text = Quantity.Summary(row.GetValue(column), column.Unit, buffer).ToString();
        return text + row.GetDiskResource(column)?.Suffix;
    }

    /// <summary>Formats the status and roles of an Akka cluster member, for example <c>up agent</c>.</summary>
    private static string FormatMember(ClusterMember member) =>
        string.Join(' ', [ReasonFormatter.FormatMemberStatus(member.Status), .. member.Roles])
        + (member.Unreachable ? ", unreachable" : "");

    private static IEnumerable<string> FormatStatus(StatusSummary status, Clock clock)
    {
        yield return status.Detail.Length > 0 ? $"status: {status.Text}; {status.Detail}" : $"status: {status.Text}";
        var buffer = new char[Quantity.BufferSize];
        foreach (var problem in status.Problems)
        {
            var omitted = problem.Count > problem.Names.Count ? $" and {problem.Count - problem.Names.Count} more" : "";
            var note = problem.AcknowledgedBy.Length > 0 ? $" (acknowledged by {problem.AcknowledgedBy})"
                : problem.Silenced ? " (muted)"
                : "";
            yield return $"  {problem.Severity.Word()}: {string.Join(", ", problem.Names)}{omitted}: {problem.Cause} since "
                + $"{clock.FormatShortTime(problem.SinceMs, buffer)}: {problem.Text}{note}";
        }

        if (status.ProblemCount > status.Problems.Count)
        {
            yield return $"  and {status.ProblemCount - status.Problems.Count} more";
        }
    }

    private static string FormatSummary(FleetState fleet, string timeSuffix)
    {
        var counts = Enum.GetValues<AvailabilityState>()
            .Where(s => fleet.GetCount(s) > 0)
            .Select(s => $"{fleet.GetCount(s)} {StateNames.Format(s)}");
        return ControlCharEscaper.Escape(fleet.Count == 0
            ? $"seed {fleet.Seed.Name}{timeSuffix}: no nodes"
            : $"seed {fleet.Seed.Name}{timeSuffix}: {string.Join(", ", counts)}");
    }

    /// <summary>Writes a table on a terminal, or plain columns when the output is redirected.</summary>
    /// <param name="firstNumericColumn">The index of the first right-aligned column, or -1 for none.</param>
    /// <param name="lastNumericColumn">The index of the last right-aligned column.</param>
    public static void Write(
        ProgramContext context, string[] headers, List<string[]> rows, int firstNumericColumn = -1, int lastNumericColumn = -1)
    {
        if (context.Terminals.IsOutputTerminal)
        {
            WriteTable(context, headers, rows, firstNumericColumn, lastNumericColumn);
        }
        else
        {
            WriteColumns(context.Out, headers, rows, firstNumericColumn, lastNumericColumn);
        }
    }

    private static void WriteTable(
        ProgramContext context, string[] headers, List<string[]> rows, int firstNumericColumn, int lastNumericColumn)
    {
        var table = new Table().Border(TableBorder.Simple);
        for (var i = 0; i < headers.Length; i++)
        {
            var column = new TableColumn(new Text(headers[i], new Spectre.Console.Style(decoration: Decoration.Bold)));
            table.AddColumn(i >= firstNumericColumn && i <= lastNumericColumn ? column.RightAligned().NoWrap() : column);
        }

        foreach (var row in rows)
        {
            table.AddRow(row.Select((cell, i) => new Text(
                ControlCharEscaper.Escape(cell),
                new Spectre.Console.Style((i, headers[i]) is (1, "STATE") ? GetStateColor(cell) : Color.Default))));
        }

        var console = AnsiConsole.Create(new AnsiConsoleSettings { Out = new AnsiConsoleOutput(context.Out) });
        console.Write(table);
    }

    private static Color GetStateColor(string state) => state switch
    {
        "up" => Color.Green,
        "down" or "unreachable" => Color.Red,
        "suspect" => Color.Yellow,
        "joining" or "pending" => Color.Blue,
        _ => Color.Grey,
    };

    public static void WriteColumns(
        TextWriter output, string[] headers, List<string[]> rows, int firstNumericColumn, int lastNumericColumn)
    {
        var all = rows.Select(r => r.Select(ControlCharEscaper.Escape).ToArray()).Prepend(headers).ToList();
        var widths = headers.Select((_, i) => all.Max(r => DisplayWidth.GetTextWidth(r[i]))).ToArray();
        foreach (var row in all)
        {
            var cells = row.Select((cell, i) =>
            {
                var padding = new string(' ', widths[i] - DisplayWidth.GetTextWidth(cell));
                return i >= firstNumericColumn && i <= lastNumericColumn ? padding + cell : cell + padding;
            });
            output.WriteLine(string.Join("  ", cells).TrimEnd());
        }
    }
}
