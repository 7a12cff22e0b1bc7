namespace ClusterMonitor.Seed.Alerting.Checks;

internal sealed partial class ChecksActor
{
    protected override void OnJournalStatusChanged(string? error)
    {
        // Skip the warning if no checks are configured. Nothing is written in that case, and other actors already report journal errors.
        if (_engine.Checks.Count > 0 || error is null)
        {
            var problem = error is null ? null : new SeedProblem(SeedProblemKind.Persistence, "failed to persist check history", error);
            _dependencies.Problems.Set("check journal", problem);
        }
    }

    protected override void OnClockCorrected(ClockCorrection correction)
    {
        var corrected = new SeedLivenessMarker { Correction = correction };
        State.Apply(corrected, Now);
        Commit([corrected]);
        foreach (var check in _engine.Checks.Values)
        {
            _engine.IncrementVersion(check);
        }

        PublishStatuses(_engine.Checks.Values);
    }

    private void RecordLiveness()
    {
        if (_engine.Checks.Count > 0 && JournalError is null)
        {
            var watched = new SeedLivenessMarker { TimeMs = Now.WallMs, SeedIncarnation = _settings.SeedIncarnation };
            State.Apply(watched, Now);
            Commit([watched]);
        }
    }
}
