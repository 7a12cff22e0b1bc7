using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.Fleet;

namespace ClusterMonitor.Seed.Alerting.Alerts;

/// <summary>Passes the current rules to the <see cref="AlertEngine"/> and to the actors that they configure.</summary>
internal sealed class RuleDistributor(
    AlertEngine engine, AlertPublisher publisher, AlertDependencies dependencies, IActorContext context, ILoggingAdapter log)
{
    private readonly RulesReloader _reloader = new(dependencies.Config, log);
    private readonly IActorRef _owner = context.Self;
    private readonly IActorRef _deadMansSwitch = StartDeadMansSwitch(context, dependencies);
    private RuleSet? _watchingRules;
    private (RuleSet Rules, AlertingPrograms Programs)? _sentWatches;

    public bool HasChanges => _reloader.HasChanges;

    /// <param name="onLeaderRulesChanged">Invoked on the leader after the engine has received new rules.</param>
    /// <returns>True if the rules or the error state changed.</returns>
    public bool TryReload(bool isLeader, Action onLeaderRulesChanged)
    {
        if (!_reloader.TryReload(Apply))
        {
            return false;
        }

        dependencies.Problems.Set(SeedProblemKind.Notice, "rule warnings", _reloader.Warning);
        engine.MarkChanged();
        publisher.RulesError = _reloader.Error;
        publisher.Throttle.Reset(); // Bypass the throttle, because a user is waiting for the change.
        return true;

        void Apply(RuleSet rules)
        {
            engine.Evaluator.SetRules(rules, ClockReading.From(dependencies.Clock));
            dependencies.Reports.Tell(new QuotasUpdated(rules.Quotas), _owner);
            UpdateDeadMansSwitch(isLeader);
            dependencies.Membership.Tell(DefaultRules.GetShutdownTolerance(rules), _owner);
            _watchingRules = rules.WithOnlyWatchingRules();
            if (isLeader)
            {
                onLeaderRulesChanged();
            }
        }
    }

    /// <summary>Sends the watch lists if the rules or the open alerts have changed them. Each seed supplies its own agents.</summary>
    public void UpdateWatchLists()
    {
        var programs = new AlertingPrograms(engine.State.OpenAlerts.Values, engine.Evaluator.Rules);
        if (_watchingRules is not { } rules
            || (_sentWatches is { } sent && ReferenceEquals(sent.Rules, rules) && sent.Programs.HasSameEntries(programs)))
        {
            return;
        }

        _sentWatches = (rules, programs);
        dependencies.Nodes.Tell(new ProcessWatchListChanged(rules.GetWatchList, programs.GetList), _owner);
    }

    /// <summary>Only the leader sends heartbeats.</summary>
    public void UpdateDeadMansSwitch(bool isLeader) =>
        _deadMansSwitch.Tell(new ConfigureDeadMansSwitch(isLeader ? engine.Evaluator.Rules.Heartbeat : null));

    private static IActorRef StartDeadMansSwitch(IActorContext context, AlertDependencies dependencies)
    {
        var alerts = context.Self;
        return context.ActorOf(
            Props.Create(() => new DeadMansSwitch(alerts, dependencies.IsSeedHealthy, dependencies.Problems)), "heartbeat");
    }
}
