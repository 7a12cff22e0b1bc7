namespace ClusterMonitor.Seed.Common;

/// <summary>Published on the event stream when an actor has recovered its state from the journal.</summary>
internal sealed record JournalLoaded(string PersistenceId);

/// <summary>
/// Tracks whether the database accepts writes. The membership actor updates this value because it writes every few seconds. This class is
/// thread-safe.
/// </summary>
internal sealed class JournalHealth
{
    private volatile bool _isFailing;

    public bool IsFailing => _isFailing;

    /// <param name="error">The write error, or null if the last write succeeded.</param>
    public void Report(string? error) => _isFailing = error is not null;
}
