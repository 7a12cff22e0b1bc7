using Spectre.Console;

namespace ClusterMonitor.Client;

/// <summary>The same reports for people: a table on a terminal, plain columns in a pipe.</summary>
internal static class ReportTables
{
    public static void WriteStatus(ProgramContext context, FleetState fleet, Clock clock)
    {
        var columns = SummaryColumn.All.Where(c => c.ListRank is not null).ToList();
        string[] headings = ["NODE", "STATE", "SINCE", .. columns.Select(c => c.Heading), "24h", "MEMBER", "REASON"];
        var members = fleet.Members.ToDictionary(m => m.Address, StringComparer.Ordinal);
        var rows = new List<string[]>();
        var buffer = new char[Quantity.BufferSize];
        foreach (var row in fleet.Rows.OrderBy(r => r.Name, NaturalOrder.Comparer))
        {
            rows.Add(
            [
                row.Name,
                row.State.Word(),
                clock.Moment(row.Standing.SinceMs, buffer).ToString(),
                .. columns.Select(c => Quantity.Summary(row.ValueOf(c), c.Unit, buffer).ToString()),
                Quantity.Availability(row.Standing.Availability24H, buffer).ToString(),
                members.Remove(row.Identity.Address, out var member) ? Member(member) : "",
                row.Standing.Reason,
            ]);
        }

        Write(context, headings, rows, numbersFrom: 3, numbersTo: 3 + columns.Count);
        var then = clock.LookedAtMs is { } at ? $" at {clock.Stamp(at, buffer)}" : "";
        context.Out.WriteLine(Summary(fleet, then));
        foreach (var member in members.Values)
        {
            context.Out.WriteLine(ControlCharEscaper.Escape($"in the cluster, but no node: {member.Address} {Member(member)}"));
        }

        if (fleet.Seed.HistoryBytes > 0 && then.Length == 0)
        {
            var size = $"history {Quantity.Size(fleet.Seed.HistoryBytes, buffer)}";
            var expected = fleet.Seed.HistoryExpectedBytes > 0
                ? $", {Quantity.Size(fleet.Seed.HistoryExpectedBytes, buffer)} expected when the history has its full length"
                : "";
            context.Out.WriteLine(size + expected);
        }
    }

    public static void WriteHistory(ProgramContext context, HistoryAnswer answer, HistorySeries series, Clock clock)
    {
        var buffer = new char[Quantity.BufferSize];
        var rows = series.TimeMs.Select((time, i) => new[]
        {
            clock.Exact(time, buffer).ToString(),
            Number(series.MinOf(i)),
            Number(series.Avg[i]),
            Number(series.MaxOf(i)),
        }).ToList();
        Write(context, ["TIME", "MIN", "AVG", "MAX"], rows, numbersFrom: 1, numbersTo: 3);
        var attributes = MetricSelectors.Attributes(series.Selector);
        context.Out.WriteLine(ControlCharEscaper.Escape(
            $"{answer.Node}  {series.Selector?.Metric}  {attributes}  unit {series.Unit}, a point each {answer.StepMs / 1000.0:0.###} s"));

        static string Number(double value) => value.ToString("G6", CultureInfo.InvariantCulture);
    }

    public static void WriteTop(ProgramContext context, TopQuery query, TopAnswer answer, Clock clock)
    {
        var buffer = new char[Quantity.BufferSize];
        var rows = answer.Entries.Select((e, i) => new[]
        {
            (i + 1).ToString(CultureInfo.InvariantCulture),
            TopAggregations.NameOf(e),
            Value(e.Mean),
            Value(e.Max),
            clock.Exact(e.MaxMs, buffer).ToString(),
            Value(e.Min),
            Value(e.Last),
        }).ToList();
        Write(context, ["", "NODE", "MEAN", "MAX", "AT", "MIN", "LAST"], rows, numbersFrom: 2, numbersTo: 6);
        var which = $"{query.Selector.Metric} {MetricSelectors.Attributes(query.Selector)}".TrimEnd();
        var without = answer.NodesWithout > 0 ? $", {answer.NodesWithout} have none of it" : "";
        var failed = answer.NodesFailed > 0 ? $", {answer.NodesFailed} could not be read" : "";
        var isOfThings = answer.Entries.Any(e => e.Attributes.Count > 0);
        context.Out.WriteLine(ControlCharEscaper.Escape(
            $"{which} by {TopAggregations.Name(query.By)}{(query.Lowest ? ", the least first" : "")}: "
                + $"{answer.Entries.Count} {(isOfThings ? "on" : "of")} {answer.Nodes} nodes{without}{failed}"));

        string Value(double value) => Quantity.Measure(value, answer.Unit, buffer).ToString();
    }

    public static void WriteEvents(ProgramContext context, IEnumerable<EventLine> lines, Clock clock)
    {
        var buffer = new char[Quantity.BufferSize];
        var rows = lines.Select(l => new[]
        {
            clock.Exact(l.TimeMs, buffer).ToString(),
            l.Name,
            l.IsChange ? EventLine.Before(l.From) : "",
            l.ToWord,
            l.Reason,
        }).ToList();
        Write(context, ["TIME", "NODE", "FROM", "TO", "REASON"], rows);
    }

    /// <summary>Lines that others will follow: no headings, and columns that don't depend on what is there.</summary>
    public static void WriteNews(ProgramContext context, IEnumerable<EventLine> lines, Clock clock)
    {
        var buffer = new char[Quantity.BufferSize];
        foreach (var line in lines)
        {
            context.Out.WriteLine(
                ControlCharEscaper.Escape($"{clock.Exact(line.TimeMs, buffer)}  {line.Name,-20}  {line.ToWord,-12}  {line.Reason}"));
        }
    }

    /// <summary>Its state and roles in the seed's Akka cluster: <c>up agent</c>.</summary>
    private static string Member(ClusterMember member) =>
        string.Join(' ', [member.Status, .. member.Roles]) + (member.Unreachable ? ", unreachable" : "");

    private static string Summary(FleetState fleet, string then)
    {
        var counts = Enum.GetValues<AvailabilityState>()
            .Where(s => fleet.CountOf(s) > 0)
            .Select(s => $"{fleet.CountOf(s)} {s.Word()}");
        return ControlCharEscaper.Escape(fleet.Count == 0
            ? $"seed {fleet.Seed.Name}{then}: no nodes"
            : $"seed {fleet.Seed.Name}{then}: {string.Join(", ", counts)}");
    }

    /// <summary>A table on a terminal, plain columns in a pipe.</summary>
    /// <param name="numbersFrom">First column that is aligned to the right; -1: none is.</param>
    /// <param name="numbersTo">The last one.</param>
    public static void Write(ProgramContext context, string[] headings, List<string[]> rows, int numbersFrom = -1, int numbersTo = -1)
    {
        if (context.Terminals.Output)
        {
            WriteTable(context, headings, rows, numbersFrom, numbersTo);
        }
        else
        {
            WriteColumns(context.Out, headings, rows, numbersFrom, numbersTo);
        }
    }

    private static void WriteTable(ProgramContext context, string[] headings, List<string[]> rows, int numbersFrom, int numbersTo)
    {
        var table = new Table().Border(TableBorder.Simple);
        for (var i = 0; i < headings.Length; i++)
        {
            var column = new TableColumn(new Text(headings[i], new Spectre.Console.Style(decoration: Decoration.Bold)));
            table.AddColumn(i >= numbersFrom && i <= numbersTo ? column.RightAligned().NoWrap() : column);
        }

        foreach (var row in rows)
        {
            table.AddRow(row.Select((cell, i) => new Text(
                ControlCharEscaper.Escape(cell), (i, headings[i]) is (1, "STATE") ? new Spectre.Console.Style(Colour(cell)) : null)));
        }

        var console = AnsiConsole.Create(new AnsiConsoleSettings { Out = new AnsiConsoleOutput(context.Out) });
        console.Write(table);
    }

    private static Color Colour(string state) => state switch
    {
        "up" => Color.Green,
        "down" or "unreachable" => Color.Red,
        "suspect" => Color.Yellow,
        "joining" => Color.Blue,
        _ => Color.Grey,
    };

    private static void WriteColumns(TextWriter output, string[] headings, List<string[]> rows, int numbersFrom, int numbersTo)
    {
        var all = rows.Select(r => r.Select(ControlCharEscaper.Escape).ToArray()).Prepend(headings).ToList();
        var widths = headings.Select((_, i) => all.Max(r => Width.OfText(r[i]))).ToArray();
        foreach (var row in all)
        {
            var cells = row.Select((cell, i) =>
            {
                var padding = new string(' ', widths[i] - Width.OfText(cell));
                return i >= numbersFrom && i <= numbersTo ? padding + cell : cell + padding;
            });
            output.WriteLine(string.Join("  ", cells).TrimEnd());
        }
    }
}
