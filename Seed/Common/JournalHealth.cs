namespace ClusterMonitor.Seed.Common;

/// <summary>Published on the event stream when an actor has recovered its state from the journal.</summary>
internal sealed record JournalLoaded(string PersistenceId);

/// <summary>
/// Tracks whether the database accepts writes. The membership actor updates this value because it writes every few seconds. This class is
/// thread-safe.
/// </summary>
internal sealed class JournalHealth
{
    private readonly TaskCompletionSource<string?> _firstReport = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile bool _isFailing;

    public bool IsFailing => _isFailing;

    /// <summary>The failures of individual nodes, which can occur while the database is writable.</summary>
    public NodeStorageHealth Nodes { get; } = new();

    public PeerStorageHealth Peers { get; } = new();

    /// <summary>Completes when the journal has been opened for the first time. The result is the error, or null on success.</summary>
    public Task<string?> FirstReport => _firstReport.Task;

    /// <param name="error">The write error, or null if the last write succeeded.</param>
    public void Report(string? error)
    {
        _isFailing = error is not null;
        _firstReport.TrySetResult(error);
    }

    /// <summary>Reports the failures of this seed in its heartbeat, because only the leader raises alerts.</summary>
    public void AddFailuresTo(SeedHello heartbeat, ClockReading now)
    {
        if (IsFailing)
        {
            Nodes.ClearReadFailures();
            heartbeat.WriteFailures = Math.Max(1, Nodes.WriteFailures.Count);
            heartbeat.WriteError = "any node: the database is not writable";
            return;
        }

        (heartbeat.WriteFailures, heartbeat.WriteError) = Nodes.WriteFailures;
        (heartbeat.ReadFailures, heartbeat.ReadError) = Nodes.GetReadFailures(now);
    }
}
