using ClusterMonitor.Seed.Alerting.Alerts.Queries;
using ClusterMonitor.Seed.Fleet;

namespace ClusterMonitor.Seed.Alerting.Alerts;

/// <summary>Supplies the rules that need more than the latest sample: trends, averages and queries.</summary>
internal sealed class RuleHistoryFeed
{
    private readonly AlertEngine _engine;
    private readonly IActorRef _owner;
    private readonly TrendBackfill _backfill;
    private readonly AverageBackfill _averageBackfill;
    private readonly QueryRuleFeed _queryRules;

    /// <param name="context">The context of the actor that receives the history and the query results.</param>
    public RuleHistoryFeed(
        AlertEngine engine, AlertSettings settings, AlertDependencies dependencies, IActorContext context, ILoggingAdapter log)
    {
        _engine = engine;
        _owner = context.Self;
        _backfill = new TrendBackfill(dependencies.History, log);
        _averageBackfill = new AverageBackfill(dependencies.History, log);
        var retiredNodes = new RetiredNodeLoader(
            dependencies.ListRetiredNodes, text => dependencies.Problems.Set(SeedProblemKind.Notice, "retired nodes in query rules", text));
        _queryRules = new QueryRuleFeed(context, dependencies.History, retiredNodes, settings.IsActorRestart);
    }

    public void Reset(ClockReading now) => _queryRules.Reset(now);

    public void Add(NodeSampleReceived sampled) => _queryRules.Add(sampled);

    public void Apply(TrendHistory history) => _backfill.Apply(history, _engine.Evaluator);

    public void Apply(AverageHistory history) => _averageBackfill.Apply(history);

    public void Tick(ClockReading now)
    {
        if (!_engine.Evaluator.SeedCondition.IsBehind)
        {
            _backfill.TryStartNext(_engine.Evaluator, now)?.PipeTo(_owner, _owner);
            _averageBackfill.TryStartNext(_engine.Evaluator, now)?.PipeTo(_owner, _owner);
        }

        _queryRules.Tick(_engine.Evaluator, now);
    }
}
