using System.CommandLine;

namespace ClusterMonitor.Tui;

internal static class TopCommand
{
    /// <summary>A thousand nodes over a month are read in some seconds; a busy seed takes longer.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(5);

    private const int MostCount = 1000;

    public static void Add(ProgramRunner runner)
    {
        var verb = runner.Root.Verb("top", "Lists the nodes with the highest values of a metric");
        var metric = new Argument<string>("METRIC") { Description = "Such as system.cpu.utilization" };
        var attributes = new Option<string[]>("--attr")
        {
            HelpName = "KEY=VALUE",
            Description = "An attribute, such as device=eth0 (may be repeated)",
        };
        var count = new Option<int>("--count", "-k") { HelpName = "N", Description = "How many", DefaultValueFactory = _ => 10 };
        count.Validators.Add(result =>
        {
            if (result.Tokens is [var token] && !(int.TryParse(token.Value, out var number) && number is >= 1 and <= MostCount))
            {
                result.AddError($"--count is \"{token.Value}\"; it must be a number from 1 to {MostCount}");
            }
        });
        var by = new Option<string>("--by") { HelpName = "WHAT", Description = "mean, max, min or last [default: mean]" };
        var lowest = new Option<bool>("--lowest") { Description = "List the lowest values instead" };
        var json = new Option<bool>("--json") { Description = "As one JSON object" };
        var span = new TimeSpanOptions();
        verb.Add([metric, attributes, .. span.All, count, by, lowest, json]);
        verb.OnRun(async run =>
        {
            var arguments = run.Arguments;
            var (from, to) = span.Read(arguments, run.Context.Time);
            var query = new TopQuery
            {
                Selector = MetricSelectors.Parse(arguments.GetRequiredValue(metric), arguments.GetValue(attributes) ?? []),
                FromMs = from,
                ToMs = to,
                Count = arguments.GetValue(count),
                By = Way(arguments.GetValue(by) ?? TopAggregations.Name(TopBy.Mean)),
                Lowest = arguments.GetValue(lowest),
            };
            await using var link = SeedLink.Open(run);
            var answer = await link.AskAsync<TopAnswer>(query, Patience).ConfigureAwait(false);
            if (arguments.GetValue(json))
            {
                run.Context.Out.WriteLine(Json.Text(new TopDto(query, answer)));
            }
            else
            {
                ReportTables.WriteTop(run.Context, query, answer, new Clock(run.Context.Time));
            }

            return ExitCodes.Done;
        });
    }

    private static TopBy Way(string name) => TopAggregations.Find(name)
        ?? throw new UsageError(string.Create(
            CultureInfo.InvariantCulture, $"--by is \"{name}\"; it must be one of {string.Join(", ", TopAggregations.All.Select(TopAggregations.Name))}"));
}
