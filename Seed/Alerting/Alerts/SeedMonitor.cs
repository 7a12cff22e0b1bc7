using ClusterMonitor.Seed.Alerting.Alerts.Evaluation;
using ClusterMonitor.Seed.Storage;
using ClusterMonitor.Seed.Storage.Journal;

namespace ClusterMonitor.Seed.Alerting.Alerts;

/// <summary>Samples the health of the seed for the rules that monitor it.</summary>
internal sealed class SeedMonitor(AlertEngine engine, AlertDependencies dependencies, ILoggingAdapter log)
{
    /// <summary>The time that nodes have to reopen their journals after a database outage, which has its own alert.</summary>
    private const long RecoveryGraceMs = 60_000;

    private readonly ScrapeTargetMonitor _scrapeTargets = new(
        dependencies.GetScrapeTargets,
        dependencies.Nodes,
        dependencies.Membership,
        new IdleScrapeTargetFinder(dependencies.ListRetiredNodes),
        log);

    private long _outageEndMs = long.MinValue;
    private bool _hadJournalError;
    private bool _hasDatabaseTimedOut;
    private bool _isDatabaseUp = !dependencies.WasJournalFailing;

    public void Apply(JournalStatusChanged status)
    {
        _isDatabaseUp = !status.IsFailing;
        _hasDatabaseTimedOut = status.Error == DatabaseErrors.TimeoutMessage;
    }

    /// <summary>Updates the problems that have to be polled. Followers do so too, because they display them.</summary>
    public void PollProblems(ClockReading now)
    {
        var registry = dependencies.Problems;
        registry.Replace("rules", SeedProblem.FromConfig(dependencies.Config.Current.Rules.Problems));
        registry.Replace("scrape targets", SeedProblem.FromConfig(_scrapeTargets.Poll(now)));
        registry.Set("scrape target status", _scrapeTargets.Failure);
        registry.Replace("stored reports", dependencies.GetStoredProblems());

        // The alert for the backlog already counts the nodes without samples.
        var silentNodes = engine.Evaluator.SeedCondition.IsBehind ? "" : SilentNodes.Describe(engine.Evaluator.Nodes, now);
        registry.SetAndLog(SeedProblemKind.General, "samples", silentNodes);
        if (!_isDatabaseUp)
        {
            _outageEndMs = now.MonotonicMs + RecoveryGraceMs;
        }

        if (now.MonotonicMs < _outageEndMs)
        {
            registry.Clear(SeedProblemKind.History);
        }
    }

    public void Sample(ClockReading now)
    {
        var problems = dependencies.Problems.GetAll();
        if (now.MonotonicMs < _outageEndMs)
        {
            problems =
            [
                SeedProblem.Unknown(SeedProblemKind.History),
                .. problems.Select(p => p.Kind.DependsOnDatabase ? SeedProblem.Unknown(p.Kind) with { Source = p.Source } : p),
            ];
        }

        // On a seed that is behind, a timeout is no evidence that the database has failed.
        var isUnknown = _hasDatabaseTimedOut && engine.Evaluator.SeedCondition.IsBehind;
        engine.RecordSeedMetrics(dependencies.GetDiskUsage(), now, isUnknown ? null : _isDatabaseUp, problems);
    }

    /// <param name="error">The error of the alert journal, or null if it is writable.</param>
    public void ReportJournalStatus(string? error)
    {
        if (error is not null)
        {
            log.Error("Failed to persist alerts: {Error}", error);
        }
        else if (_hadJournalError)
        {
            log.Info("Alert persistence recovered");
        }

        _hadJournalError = error is not null;
        var problem = error is null ? null : new SeedProblem(SeedProblemKind.Persistence, "failed to persist alerts", error);
        dependencies.Problems.Set("alert journal", problem);
    }
}
