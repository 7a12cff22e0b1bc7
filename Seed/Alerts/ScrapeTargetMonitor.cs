using ClusterMonitor.Seed.Configuration.Store;

namespace ClusterMonitor.Seed.Alerts;

/// <summary>Finds the scrape targets that are not sent to agents. They have no series, so no application rule can fire for them.</summary>
/// <param name="getTargets">Returns null until the targets are loaded.</param>
internal sealed class ScrapeTargetMonitor(Func<ScrapeTargetSet?> getTargets, ICanTell registry, ICanTell membership, ILoggingAdapter log)
{
    private const long IntervalMs = 30_000;

    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(10);

    /// <summary>The last handshake of each node, so that restarting an agent does not resolve an alert.</summary>
    private Dictionary<string, AgentAdmitted> _agents = [];
    private volatile IReadOnlyList<ConfigProblem>? _problems;
    private long? _nextRefreshMs;

    public Task PendingRefresh { get; private set; } = Task.CompletedTask;

    /// <summary>Returns the latest problems, or null if they are not known yet. Starts a background refresh if one is due.</summary>
    public IReadOnlyList<ConfigProblem>? Poll(ClockReading now)
    {
        _nextRefreshMs ??= now.MonotonicMs + Evaluation.RuleEvaluator.ReconnectGraceMs;
        var targets = getTargets();
        if (targets is { Targets.IsEmpty: true, Errors.Count: 0 })
        {
            _problems = [];
        }
        else if (targets is not null && now.MonotonicMs >= _nextRefreshMs && PendingRefresh.IsCompleted)
        {
            _nextRefreshMs = now.MonotonicMs + IntervalMs;
            PendingRefresh = Task.Run(() => RefreshAsync(targets, now.WallMs));
        }

        return _problems;
    }

    private static ConfigProblem CreateProblem(string name, string text) =>
        new($"{ScrapeTargetCatalog.Kind}/{name}", $"scrape target {name} {text}");

    private async Task RefreshAsync(ScrapeTargetSet targets, long nowMs)
    {
        try
        {
            var plan = await registry.Ask<ScrapePlan>(new GetScrapePlan(), RequestTimeout).ConfigureAwait(false);
            var fleet = await membership.Ask<FleetStatus>(new FleetStatusQuery(nowMs), RequestTimeout).ConfigureAwait(false);
            var nodes = fleet.Nodes.Where(node => node.Identity is { IsDevice: false }).ToList();
            UpdateAgents(nodes, plan.Agents);
            List<ConfigProblem> problems =
            [
                .. targets.Errors.Select(error => CreateProblem(error.Key, $"is invalid: {error.Value}")),
                .. targets.Targets.Where(target => target.IsEnabled).Select(target => FindProblem(target, nodes)).OfType<ConfigProblem>(),
            ];
            _problems = ConfigProblems.Truncate(ScrapeTargetCatalog.Kind, problems);
        }
        catch (Exception e)
        {
            log.Warning("Failed to check the scrape targets: {Error}", e.Message);
        }
    }

    private void UpdateAgents(List<FleetNode> nodes, ImmutableArray<AgentAdmitted> connected)
    {
        var agents = connected.ToDictionary(agent => agent.Hello.NodeId);
        foreach (var node in nodes)
        {
            if (!node.Standing.Ephemeral && _agents.TryGetValue(node.NodeId, out var previous))
            {
                agents.TryAdd(node.NodeId, previous);
            }
        }

        _agents = agents;
    }

    private ConfigProblem? FindProblem(ScrapeTarget target, List<FleetNode> nodes)
    {
        var hasMatch = false;
        foreach (var node in nodes.Where(node => target.Matches(node.Identity)))
        {
            hasMatch = true;
            if (_agents.TryGetValue(node.NodeId, out var agent) && target.GetDenialReason(agent) is { } reason)
            {
                return CreateProblem(target.Name, $"is not scraped on {node.Identity.Name}: {reason}");
            }
        }

        return hasMatch ? null : CreateProblem(target.Name, "matches no node; change its selector, or pause or remove it");
    }
}
