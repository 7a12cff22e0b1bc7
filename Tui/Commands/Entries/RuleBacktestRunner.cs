using System.CommandLine;
using Hocon;
using static ClusterMonitor.Hosting.Output.OutputColumn;

namespace ClusterMonitor.Tui.Commands.Entries;

/// <summary>Prints when a rule would have fired, based on the stored history.</summary>
internal static class RuleBacktestRunner
{
    private const string TimeFormat = "yyyy-MM-dd HH:mm:ss'Z'";
    private static readonly TimeSpan ReplayTimeout = TimeSpan.FromMinutes(5);

    public static Option<string> CreateSinceOption() => new("--since")
    {
        HelpName = "TIME",
        Description = "Time range to replay, such as 1h, 24h or 7d",
        DefaultValueFactory = _ => "24h",
        Validators = { OptionValidators.CreateValidator("--since", OptionValidators.ValidateLifetime) },
    };

    /// <param name="query">The query, without a time range.</param>
    /// <param name="since">The value of the option from <see cref="CreateSinceOption"/>.</param>
    public static async Task<int> RunAsync(CommandInvocation run, SeedLink link, ReplayQuery query, string since, bool appliesToChecks)
    {
        HoconUnits.TryDuration(since, out var lookback);
        query.ToMs = run.Context.Time.GetUtcNow().ToUnixTimeMilliseconds();
        query.FromMs = Math.Max(0, query.ToMs - (long)lookback.TotalMilliseconds);
        var response = await link.AskAsync<ReplayResponse>(query, ReplayTimeout).ConfigureAwait(false);
        var firings = new OutputTable(
            [Value("FROM"), Value("UNTIL", 1), Value("NODE"), Text("SERIES", 3), Value("VALUE", 2)],
            response.Firings.OrderBy(f => f.FromMs).Select(FormatFiring))
        {
            HasHeadings = run.Output.IsTerminal && response.Firings.Count > 0,
        };
        run.Output.WriteTable(firings);

        var targetKind = appliesToChecks ? "check" : "node";
        var firedCount = response.Firings.Select(f => f.NodeId).Distinct().Count();
        var times = response.Total == 1 ? "once" : $"{response.Total} times";
        var targets = response.Total > 0 && response.Firings.All(f => f.NodeId == "seed") ? "the fleet"
            : response.Nodes == 1 ? $"1 {targetKind}"
            : $"{firedCount} of {response.Nodes} {targetKind}s";
        var summary = $"{query.Name} would have fired {times} on {targets} since {FormatTime(response.FromMs)}";
        run.Output.WriteLine(summary);
        if (response.Total > response.Firings.Count)
        {
            run.Context.WriteError($"output truncated to the first {response.Firings.Count} results");
        }

        if (response is { Total: 0, SeriesTotal: 0, Nodes: > 0, NodesFailed: 0, Warnings.Count: 0 })
        {
            run.Context.WriteError("warning: no stored data matches the rule");
        }

        foreach (var warning in response.Warnings)
        {
            run.Context.WriteError($"warning: {ControlCharEscaper.Escape(warning)}");
        }

        if (response.NodesFailed > 0)
        {
            run.Context.WriteError($"failed to read the history of {Quantity.FormatCount(response.NodesFailed, "node")}");
        }

        return ExitCodes.Success;
    }

    private static string[] FormatFiring(ReplayedFiring firing) =>
    [
        FormatTime(firing.FromMs),
        firing.ToMs > 0 ? FormatTime(firing.ToMs) : "still firing",
        firing.Node,
        firing.Instance,
        double.IsNaN(firing.Value) ? "" : Quantity.Format(firing.Value, firing.Unit),
    ];

    private static string FormatTime(long unixMs) =>
        DateTimeOffset.FromUnixTimeMilliseconds(unixMs).ToString(TimeFormat, CultureInfo.InvariantCulture);
}
