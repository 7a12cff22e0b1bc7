namespace ClusterMonitor.Seed.Common;

/// <summary>On the event stream: an actor has recovered its state from the journal.</summary>
internal sealed record JournalLoaded(string PersistenceId);

/// <summary>Whether the database takes writes. Membership reports it, because it writes every few seconds. Thread-safe.</summary>
internal sealed class JournalHealth
{
    private volatile bool _isFailing;

    public bool IsFailing => _isFailing;

    /// <param name="error">Null: the last write succeeded.</param>
    public void Report(string? error) => _isFailing = error is not null;
}
