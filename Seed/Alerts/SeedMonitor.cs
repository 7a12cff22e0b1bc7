using ClusterMonitor.Seed.Configuration.Store;

namespace ClusterMonitor.Seed.Alerts;

/// <summary>Samples the health of the seed for the rules that monitor it, and raises the matching dashboard warnings.</summary>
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
    private string _configWarning = "";
    private bool _hadJournalError;

    /// <summary>The invalid check files and entries, or null until the checks have been loaded.</summary>
    public IReadOnlyList<ConfigProblem>? CheckProblems { get; set; }

    public void Sample(ClockReading now)
    {
        var problems = new ConfigProblemReport(dependencies.GetConfigProblems(), dependencies.RulesFile.Problems, CheckProblems)
        {
            ScrapeTargets = _scrapeTargets.Poll(now),
            Backups = dependencies.GetBackupProblems(),
            ExpiryWarnings = dependencies.GetExpiryWarnings(),
        };
        if (dependencies.Journal.IsFailing)
        {
            _outageEndMs = now.MonotonicMs + RecoveryGraceMs;
        }

        var nodes = dependencies.Journal.Nodes;
        if (now.MonotonicMs < _outageEndMs)
        {
            nodes.ClearReadFailures();
        }
        else
        {
            problems = problems with
            {
                ScrapeTargetError = _scrapeTargets.Error,
                WriteFailures = dependencies.Journal.Peers.MergeWriteFailures(nodes.WriteFailures, now),
                ReadFailures = dependencies.Journal.Peers.MergeReadFailures(nodes.GetReadFailures(now), now),
            };
        }

        engine.RecordSeedMetrics(dependencies.GetDiskUsage(), now, isDatabaseUp: !dependencies.Journal.IsFailing, problems);

        // The problems with rules and checks have their own dashboard warnings.
        var warning = string.Join("; ", problems.Seeds);
        if (warning != _configWarning)
        {
            _configWarning = warning;
            dependencies.Fleet.Tell(new WarningRaised("seed-config", warning), ActorRefs.NoSender);
        }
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
        var warning = error is null ? "" : "failed to persist alerts: " + error;
        dependencies.Fleet.Tell(new WarningRaised(SeedPaths.Alerts, warning), ActorRefs.NoSender);
    }
}
