using System.CommandLine;

namespace ClusterMonitor.Tui.Commands;

internal static class HistoryCommand
{
    /// <summary>The candidate default steps. The smallest step that yields at most <see cref="MaxDefaultPoints"/> points is used.</summary>
    private static readonly int[] StepsInSeconds = [10, 30, 60, 300, 600, 1800, 3600, 21_600, 86_400];
    private const int MaxDefaultPoints = 2000;

    public static void AddTo(ProgramCommand parent)
    {
        var command = parent.AddCommand("history", "Print the metric history of one or more nodes, or of a check");
        var node = new Argument<string>("NODE")
        {
            Description = "Comma-separated node names or IDs (* is a wildcard), or a check name",
        };
        var metrics = new Argument<string[]>("METRIC")
        {
            Description = MetricArgument.Describe(
                "Metric such as system.cpu.utilization or 'system.disk.io{device=sda}' (repeatable; not required for a check)"),
            Arity = ArgumentArity.ZeroOrMore,
        };
        var attributes = new Option<string[]>("--attr")
        {
            HelpName = "KEY=VALUE",
            Description = "Attribute for all metrics that do not specify their own, such as device=eth0 (repeatable)",
        };
        var step = new Option<string>("--step")
        {
            HelpName = "DURATION",
            Description = "Interval between points [default: 10s, larger for long ranges]",
        };
        var json = new Option<bool>("--json") { Description = "Output a JSON object, or JSON Lines for multiple series" };
        var csv = new Option<bool>("--csv") { Description = "Output CSV" };
        var rangeOptions = new TimeRangeOptions();
        command.Add([node, metrics, attributes, .. rangeOptions.All, step, json, csv]);
        command.SetHandler(async run =>
        {
            var arguments = run.Arguments;
            if (arguments.GetValue(json) && arguments.GetValue(csv))
            {
                throw new UsageError("--json and --csv are mutually exclusive");
            }

            var (from, to) = rangeOptions.GetRange(arguments, run.Context.Time);
            var stepDuration = TimeRangeOptions.ParseDuration("--step", arguments.GetValue(step), GetDefaultStep(to - from));
            var query = new HistoryQuery { FromMs = from, ToMs = to, StepMs = (long)stepDuration.TotalMilliseconds };
            foreach (var metric in arguments.GetValue(metrics) ?? [])
            {
                query.Selectors.Add(MetricArgument.Parse(metric, arguments.GetValue(attributes)));
            }

            await using var link = SeedLink.Open(run);
            var nodePattern = arguments.GetRequiredValue(node);
            var nodes = await (query.Selectors.Count == 0
                ? CheckHistoryQuery.PrepareAsync(query, nodePattern, link)
                : ResolveNodesAsync(link, nodePattern)).ConfigureAwait(false);
            var isMultiSeries = nodes.Count > 1 || query.Selectors.Count > 1;
            IHistoryWriter writer = (arguments.GetValue(csv), arguments.GetValue(json), isMultiSeries) switch
            {
                (true, _, _) => new HistoryCsvWriter(run.Context.Out, isMultiSeries),
                (_, false, _) => new HistoryTableWriter(run.Output),
                (_, _, true) => new HistoryJsonLinesWriter(run.Context.Out),
                _ => new HistoryJsonWriter(run.Context.Out, query.Selectors[0]),
            };
            await WriteHistoryAsync(run.Context, link, nodes, query, writer).ConfigureAwait(false);
            return ExitCodes.Success;
        });
    }

    internal static TimeSpan GetDefaultStep(long spanMs)
    {
        foreach (var seconds in StepsInSeconds)
        {
            if (spanMs / 1000 / seconds <= MaxDefaultPoints)
            {
                return TimeSpan.FromSeconds(seconds);
            }
        }

        return TimeSpan.FromDays(7);
    }

    /// <summary>Returns true if the name matches any of the comma-separated patterns, where <c>*</c> matches any characters.</summary>
    internal static bool MatchesPattern(string name, string pattern) => pattern
        .Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
        .Any(part => NamePattern.MatchesHost(part, name));

    private static async Task<IReadOnlyList<string>> ResolveNodesAsync(SeedLink link, string nodePattern)
    {
        if (!nodePattern.Contains('*', StringComparison.Ordinal) && !nodePattern.Contains(',', StringComparison.Ordinal))
        {
            return [nodePattern];
        }

        var fleet = new FleetState();
        await link.UpdateFleetAsync(fleet).ConfigureAwait(false);
        if (fleet.FindByName(nodePattern) is { } exactMatch)
        {
            return [exactMatch.Id];
        }

        var missing = nodePattern.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
            .FirstOrDefault(part => !fleet.Rows.Any(r => MatchesPattern(r.Name, part) || r.Id == part));
        return missing is not null
            ? throw new UserError($"node \"{missing}\" not found; run `clustermonitor node list` to list nodes")
            : [.. fleet.Rows
                .Where(r => MatchesPattern(r.Name, nodePattern) || nodePattern.Split(',').Contains(r.Id))
                .Order(Comparer<FleetRow>.Create((a, b) => NaturalOrder.Compare(a.Name, b.Name)))
                .Select(r => r.Id)];
    }

    /// <summary>Streams the history of each node to the writer. A node that fails is reported and skipped, unless all nodes fail.</summary>
    private static async Task WriteHistoryAsync(
        ProgramContext context, SeedLink link, IReadOnlyList<string> nodes, HistoryQuery query, IHistoryWriter writer)
    {
        var failureCount = 0;
        var warnings = new HashSet<string>(StringComparer.Ordinal);
        foreach (var node in nodes)
        {
            var nodeQuery = query.Clone();
            nodeQuery.Node = node;
            try
            {
                await foreach (var part in link.StreamAsync(nodeQuery).ConfigureAwait(false))
                {
                    writer.Write(part);
                    warnings.UnionWith(part.Warnings);
                }
            }
            catch (UserError e) when (nodes.Count > 1 && e is not UsageError && ++failureCount < nodes.Count)
            {
                context.WriteError(e.Message);
            }
        }

        writer.Complete();
        foreach (var warning in warnings)
        {
            context.WriteError($"warning: {ControlCharEscaper.Escape(warning)}");
        }
    }
}
