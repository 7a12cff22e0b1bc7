using ClusterMonitor.Seed.Alerts.Conditions;
using ClusterMonitor.Seed.Alerts.Evaluation;
using ClusterMonitor.Seed.Alerts.Rules;
using ClusterMonitor.Seed.Metrics.Query;

namespace ClusterMonitor.Seed.Alerts.Queries;

/// <summary>Sends samples, nodes and rules to the <see cref="QueryRuleActor"/>, which exists only while there are query rules.</summary>
internal sealed class QueryRuleFeed(IActorContext context, INodeHistory? history, TimeSpan interval)
{
    /// <summary>New rules are evaluated more often at first, so that their status appears quickly.</summary>
    private const long InitialIntervalMs = 2_000;

    private const long MaxClockJumpMs = 30_000;

    private IActorRef? _actor;
    private List<NodeSampleReceived> _samples = [];
    private RuleSet? _ruleSet;
    private List<Rule> _rules = [];
    private ClockReading _start;
    private long _changedMs;
    private long _nextRoundMs;

    /// <summary>Discards all windows. Called when the seed starts or changes its role.</summary>
    public void Reset(ClockReading now)
    {
        Stop();
        _start = now;
        _ruleSet = null;
    }

    public void Add(NodeSampleReceived sampled)
    {
        if (_actor is not null)
        {
            _samples.Add(sampled);
        }
    }

    public void Tick(RuleEvaluator evaluator, ClockReading now)
    {
        if (Math.Abs(now.WallMs - now.MonotonicMs - (_start.WallMs - _start.MonotonicMs)) > MaxClockJumpMs)
        {
            Reset(now);
        }

        if (!ReferenceEquals(evaluator.Rules, _ruleSet))
        {
            _ruleSet = evaluator.Rules;
            _rules = [.. _ruleSet.Rules.Where(rule => rule.Condition is QueryCondition)];
            _changedMs = _nextRoundMs = now.MonotonicMs;
        }

        if (_rules.Count == 0)
        {
            Stop();
            return;
        }

        _actor ??= context.ActorOf(QueryRuleActor.CreateProps(history));
        _actor.Tell(new QuerySamples(_samples, now.WallMs));
        _samples = new List<NodeSampleReceived>(_samples.Count);
        if (now.MonotonicMs >= _nextRoundMs)
        {
            var intervalMs = (long)interval.TotalMilliseconds;
            var isNew = now.MonotonicMs - _changedMs < intervalMs;
            _nextRoundMs = now.MonotonicMs + (isNew ? Math.Min(intervalMs, InitialIntervalMs) : intervalMs);
            var isStarting = now.MonotonicMs - _start.MonotonicMs < RuleEvaluator.ReconnectGraceMs;
            _actor.Tell(new QueryRound(_rules, GetNodes(evaluator, now), isStarting, now.WallMs));
        }
    }

    public static List<QueryNode> GetNodes(RuleEvaluator evaluator, ClockReading now) =>
    [
        .. evaluator.Nodes.Where(node => node.IsQueryTarget).Select(node => new QueryNode(
            node.Target,
            node.Subject.Labels,
            node.State == AvailabilityState.AvailabilityUnknown ? null : node.IsReporting,
            now.ToWallMs(node.StateSinceMs ?? now.MonotonicMs))),
    ];

    private void Stop()
    {
        if (_actor is not null)
        {
            context.Stop(_actor);
            _actor = null;
            _samples = [];
        }
    }
}
