using System.CommandLine;

namespace ClusterMonitor.Tui.Commands;

internal static class ChangesCommand
{
    private const int ChartWidth = 20;

    public static void AddTo(ProgramCommand node, ProgramCommand check)
    {
        Configure(
            node.AddCommand("changes", "Show what changed on a node: events, busy processes and unusual metrics"),
            new Argument<string>("NODE") { Description = "Node name or ID" },
            name => new ChangesQuery { Node = name });
        Configure(
            check.AddCommand("changes", "Show what changed for a check: its response time and its host"),
            new Argument<string>("NAME") { Description = "Check name" },
            name => new ChangesQuery { Check = name });
    }

    private static void Configure(ProgramCommand command, Argument<string> name, Func<string, ChangesQuery> createQuery)
    {
        var at = new Option<string>("--at") { HelpName = "TIME", Description = $"End of the window, such as {TimeParser.Examples}" };
        var window = new Option<string>("--window") { HelpName = "DURATION", Description = "Window length, up to 4h [default: 10m]" };
        var json = new Option<bool>("--json") { Description = "Print the result as a JSON object" };
        command.Add(name, at, window, json);
        command.SetHandler(async run =>
        {
            var query = createQuery(run.Arguments.GetRequiredValue(name));
            query.WindowMs = ChangesQueries.ParseWindowMs(run.Arguments.GetValue(window));
            if (run.Arguments.GetValue(at) is { } time)
            {
                query.AtMs = TimeRangeOptions.ParseTime("--at", time, run.Context.Time).ToUnixTimeMilliseconds();
            }

            await using var link = SeedLink.Open(run);
            var changes = await link.AskAboutNodeAsync<NodeChanges>(query.Node, query, ChangesQueries.Timeout).ConfigureAwait(false);
            if (run.Arguments.GetValue(json))
            {
                run.Context.Out.WriteLine(Json.Serialize(new ChangesDto(changes)));
                return ExitCodes.Success;
            }

            var clock = new Clock(run.Context.Time);
            var glyphs = Theme.Detect(run.Context.Environment.GetValueOrDefault).SparklineGlyphs;
            run.Output.WriteLine($"What changed on {changes.Node}, {ChangesFormatter.FormatPeriod(changes, clock)}");
            foreach (var line in ChangesFormatter.GetLines(changes, clock, glyphs, ChartWidth))
            {
                var indent = line.Style == ChangesLineStyle.Heading || line.Text.Length == 0 ? "" : "  ";
                run.Output.WriteLine(indent + line.Prefix + line.Text, line.Prefix.Length > 0 ? indent.Length + line.Prefix.Length : null);
            }

            return ExitCodes.Success;
        });
    }
}
