using System.CommandLine;

namespace ClusterMonitor.Tui.Commands;

internal static class TopCommand
{
    /// <summary>Reading one month of data for 1,000 nodes takes several seconds, and longer on a busy seed.</summary>
    private static readonly TimeSpan QueryTimeout = TimeSpan.FromMinutes(5);

    private const int MaxCount = 1000;

    public static void AddTo(ProgramCommand parent)
    {
        var command = parent.AddCommand("top", "List the top nodes by a metric");
        var metric = new Argument<string>("METRIC")
        {
            Description = MetricArgument.Describe("Metric name, such as system.cpu.utilization"),
        };
        var attributes = new Option<string[]>("--attr")
        {
            HelpName = "KEY=VALUE",
            Description = "Attribute filter, such as device=eth0 (repeatable)",
        };
        var count = new Option<int>(
            "--count", "-k")
        { HelpName = "N", Description = "Number of nodes to list", DefaultValueFactory = _ => 10 };
        count.Validators.Add(result =>
        {
            if (result.Tokens is [var token] && !(int.TryParse(token.Value, out var number) && number is >= 1 and <= MaxCount))
            {
                result.AddError($"invalid --count \"{token.Value}\": must be between 1 and {MaxCount}");
            }
        });
        var aggregation = new Option<string>("--by")
        {
            HelpName = "AGGREGATION",
            Description = "Aggregation: mean, max, min or last [default: mean]",
            CompletionSources = { TopAggregations.All.Select(TopAggregations.GetName).ToArray() },
        };
        var lowest = new Option<bool>("--lowest") { Description = "List the nodes with the lowest values" };
        var json = new Option<bool>("--json") { Description = "Output a JSON object" };
        var rangeOptions = new TimeRangeOptions();
        command.Add([metric, attributes, .. rangeOptions.All, count, aggregation, lowest, json]);
        command.SetHandler(async run =>
        {
            var arguments = run.Arguments;
            var (from, to) = rangeOptions.GetRange(arguments, run.Context.Time);
            var query = new TopQuery
            {
                Selector = MetricArgument.Parse(arguments.GetRequiredValue(metric), arguments.GetValue(attributes)),
                FromMs = from,
                ToMs = to,
                Count = arguments.GetValue(count),
                By = ParseAggregation(arguments.GetValue(aggregation) ?? TopAggregations.GetName(TopBy.Mean)),
                Lowest = arguments.GetValue(lowest),
            };
            await using var link = SeedLink.Open(run);
            var response = await link.AskAsync<TopResponse>(query, QueryTimeout).ConfigureAwait(false);
            if (arguments.GetValue(json))
            {
                run.Context.Out.WriteLine(Json.Serialize(new TopDto(query, response)));
            }
            else
            {
                MetricTableWriter.WriteTop(run.Output, query, response, new Clock(run.Context.Time));
            }

            return ExitCodes.Success;
        });
    }

    private static TopBy ParseAggregation(string name) => TopAggregations.Find(name)
        ?? throw new UsageError(string.Create(
            CultureInfo.InvariantCulture,
            $"invalid --by \"{name}\": must be one of {string.Join(", ", TopAggregations.All.Select(TopAggregations.GetName))}"));
}
