using ClusterMonitor.Seed.Storage.Journal;

namespace ClusterMonitor.Seed.Fleet.Membership;

internal sealed partial class MembershipActor
{
    private bool _lastWriteFailed;

    private static QueryRefused CreateUnavailableError() =>
        new() { Text = "the availability journal is unavailable and the seed is retrying; see the seed log for details" };

    private void HandleReadyQuery(ReadinessQuery query) =>
        Sender.Tell(new JournalWritabilityChanged(JournalError is null && HasWriter), Self);

    /// <inheritdoc/>
    protected override void OnWriterRestarted() => RecordSeedHeartbeat(isStartup: false, onCommitted: null);

    /// <inheritdoc/>
    protected override void OnJournalStatusChanged(string? error)
    {
        if (error is not null)
        {
            _log.Error("Failed to persist availability history: {Error}", error);
        }
        else if (_lastWriteFailed)
        {
            _log.Info("Resumed persisting availability history");
        }

        if (error is not null || _lastWriteFailed)
        {
            _dependencies.Nodes.Tell(new JournalWritabilityChanged(error is null), Self);
        }

        _lastWriteFailed = error is not null;
        _dependencies.Problems.Set(
            SeedProblemKind.Notice, SeedPaths.Membership, error is null ? "" : "failed to persist availability history: " + error);
        _dependencies.JournalSubscribers.Tell(new JournalStatusChanged(error), Self);
    }

    /// <inheritdoc/>
    protected override void OnClockCorrected(ClockCorrection correction)
    {
        _log.Info("The clock was ahead by {Offset}; correcting the recorded times", Durations.Format(correction.OffsetMs));
        var corrected = new SeedLivenessMarker { Correction = correction };
        State.Apply(corrected);
        Commit([corrected]);
        Self.Tell(TimerKey.Refresh);
    }

    private void RecordSeedHeartbeat(bool isStartup, Action? onCommitted)
    {
        var heartbeat = new SeedLivenessMarker
        {
            TimeMs = Now.WallMs,
            SeedIncarnation = _settings.SeedIncarnation,
            Started = isStartup,
            ShutdownsReviewedMs = State.ShutdownsReviewedMs,
            RemoteContactMs = State.RemoteContactMs,
            DepartureCutoffMs = State.GetDepartureCutoffMs(Now.WallMs),
        };
        State.Apply(heartbeat);

        // Do not persist the heartbeat while the journal is unavailable. Otherwise, redundant heartbeats would accumulate.
        if (HasWriter)
        {
            Commit([heartbeat], onCommitted);
        }
    }
}
