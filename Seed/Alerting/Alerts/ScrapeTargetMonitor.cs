using ClusterMonitor.Seed.ControlPlane.Store;
using ClusterMonitor.Seed.Fleet;

namespace ClusterMonitor.Seed.Alerting.Alerts;

/// <summary>Finds the scrape targets that are not sent to agents. They have no series, so no application rule can fire for them.</summary>
/// <param name="getTargets">Returns null until the targets are loaded.</param>
internal sealed class ScrapeTargetMonitor(
    Func<ScrapeTargetSet?> getTargets, ICanTell registry, ICanTell membership, IdleScrapeTargetFinder idleTargets, ILoggingAdapter log)
{
    private const long IntervalMs = 30_000;

    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(10);

    /// <summary>The last handshake of each node, so that restarting an agent does not resolve an alert.</summary>
    private Dictionary<string, AgentAdmitted> _agents = [];
    private volatile IReadOnlyList<ConfigProblem>? _problems;
    private volatile SeedProblem? _failure;
    private long? _nextRefreshMs;

    /// <summary>Gets the failure of the last refresh, or null. A failed refresh keeps the previous problems.</summary>
    public SeedProblem? Failure => _failure;

    public Task PendingRefresh { get; private set; } = Task.CompletedTask;

    /// <summary>Returns the latest problems, or null if they are not known yet. Starts a background refresh if one is due.</summary>
    public IReadOnlyList<ConfigProblem>? Poll(ClockReading now)
    {
        _nextRefreshMs ??= now.MonotonicMs + Evaluation.RuleEvaluator.ReconnectGraceMs;
        var targets = getTargets();
        if (targets is { Targets.IsEmpty: true, Errors.Count: 0 })
        {
            _problems = [];
            _failure = null;
        }
        else if (targets is not null && now.MonotonicMs >= _nextRefreshMs && PendingRefresh.IsCompleted)
        {
            _nextRefreshMs = now.MonotonicMs + IntervalMs;
            PendingRefresh = Task.Run(() => RefreshAsync(targets, now));
        }

        return _problems;
    }

    private static ConfigProblem CreateProblem(string name, string text) =>
        new($"{ScrapeTargetCatalog.Kind}/{name}", $"scrape target {name} {text}");

    private async Task RefreshAsync(ScrapeTargetSet targets, ClockReading now)
    {
        try
        {
            var plan = await registry.Ask<ScrapePlan>(new GetScrapePlan(), RequestTimeout).ConfigureAwait(false);
            var fleet = await membership.Ask<FleetStatus>(new FleetStatusQuery(now.WallMs), RequestTimeout).ConfigureAwait(false);
            var nodes = fleet.Nodes.Where(node => node.Identity is { IsDevice: false }).ToList();
            UpdateAgents(nodes, plan.Agents);
            var problems = await FindProblemsAsync(targets, nodes, now).ConfigureAwait(false);
            _problems = ConfigProblems.Truncate(ScrapeTargetCatalog.Kind, problems);
            _failure = null;
        }
        catch (Exception e)
        {
            log.Warning("Failed to check the scrape targets: {Error}", e.Message);
            _failure = new SeedProblem(SeedProblemKind.Persistence, "failed to check the scrape targets", e.Message);
        }
    }

    private void UpdateAgents(List<FleetNode> nodes, ImmutableArray<AgentAdmitted> connected)
    {
        var agents = connected.ToDictionary(agent => agent.Hello.NodeId);
        foreach (var node in nodes)
        {
            if (!node.Status.Ephemeral && _agents.TryGetValue(node.NodeId, out var previous))
            {
                agents.TryAdd(node.NodeId, previous);
            }
        }

        _agents = agents;
    }

    private async Task<List<ConfigProblem>> FindProblemsAsync(ScrapeTargetSet targets, List<FleetNode> nodes, ClockReading now)
    {
        var problems = targets.Errors.Select(error => CreateProblem(error.Key, $"is invalid: {error.Value}")).ToList();
        List<ScrapeTarget> unmatched = [];
        foreach (var target in targets.Targets.Where(target => target.IsEnabled))
        {
            var matches = nodes.FindAll(node => target.Matches(node.Identity));
            if (matches.Count == 0)
            {
                unmatched.Add(target);
            }
            else if (FindDenial(target, matches) is { } problem)
            {
                problems.Add(problem);
            }
        }

        var idle = await idleTargets.FindAsync(unmatched, nodes, now).ConfigureAwait(false);
        foreach (var target in unmatched.Except(idle))
        {
            problems.Add(CreateProblem(target.Name, "matches no node; change its selector, or pause or remove it"));
        }

        return problems;
    }

    private ConfigProblem? FindDenial(ScrapeTarget target, List<FleetNode> nodes)
    {
        foreach (var node in nodes)
        {
            if (_agents.TryGetValue(node.NodeId, out var agent) && target.GetDenialReason(agent) is { } reason)
            {
                return CreateProblem(target.Name, $"is not scraped on {node.Identity.Name}: {reason}");
            }
        }

        return null;
    }
}
