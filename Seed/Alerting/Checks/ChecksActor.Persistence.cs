namespace ClusterMonitor.Seed.Alerting.Checks;

internal sealed partial class ChecksActor
{
    protected override void OnJournalStatusChanged(string? error)
    {
        // Skip the warning if no checks are configured. Nothing is written in that case, and other actors already report journal errors.
        if (_engine.Services.Count > 0 || error is null)
        {
            var problem = error is null ? null : new SeedProblem(SeedProblemKind.Persistence, "failed to persist check history", error);
            _dependencies.Problems.Set("check journal", problem);
        }
    }

    protected override void OnClockCorrected(ClockCorrection correction)
    {
        var corrected = new SeedWatched { Correction = correction };
        State.Apply(corrected, Now);
        Commit([corrected]);
        foreach (var service in _engine.Services.Values)
        {
            _engine.IncrementVersion(service);
        }

        PublishStatuses(_engine.Services.Values);
    }

    private void RecordLiveness()
    {
        if (_engine.Services.Count > 0 && JournalError is null)
        {
            var watched = new SeedWatched { TimeMs = Now.WallMs, SeedIncarnation = _settings.SeedIncarnation };
            State.Apply(watched, Now);
            Commit([watched]);
        }
    }
}
