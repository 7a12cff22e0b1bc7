using System.Collections.Concurrent;
using ClusterMonitor.Seed.Storage.Journal;
using Microsoft.Extensions.Logging;

namespace ClusterMonitor.Seed.Alerting.Alerts.Unwritten;

/// <summary>
/// Holds the alert states that are not in the journal yet: that of this seed, which is kept in its data directory, and the copies from
/// seeds that share its database. There is one thread-safe instance per process.
/// </summary>
internal sealed class UnwrittenAlertStore
{
    private readonly Lock _fileLock = new();
    private readonly IUnwrittenStateFile _file;
    private readonly ILogger _logger;
    private readonly ConcurrentDictionary<string, UnwrittenAlerts> _copiesBySeed = new(StringComparer.Ordinal);
    private volatile UnwrittenAlerts? _own;
    private bool _isFailing;

    public UnwrittenAlertStore(IUnwrittenStateFile file, ILogger<UnwrittenAlertStore> logger)
    {
        _file = file;
        _logger = logger;
        try
        {
            _own = file.Read() is { Length: > 0 } bytes ? UnwrittenAlerts.Parser.ParseFrom(bytes) : null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            logger.LogError("Failed to read the alerts that were saved during a database outage: {Error}", e.Message);
        }
    }

    /// <summary>Receives an <see cref="AlertsUpdate"/> for each change that the other seeds must know.</summary>
    public ICanTell Subscriber { get; set; } = ActorRefs.Nobody;

    public UnwrittenAlerts? Own => _own;

    public IEnumerable<UnwrittenAlerts> Copies => _copiesBySeed.Values;

    public IEnumerable<UnwrittenAlerts> All => Own is { } own ? Copies.Prepend(own) : Copies;

    public void SetCopy(string seedName, UnwrittenAlerts state) => _copiesBySeed[seedName] = state;

    /// <summary>Replaces the state of this seed. The other seeds get it even if the file cannot be written.</summary>
    /// <returns>True if the state is on the disk.</returns>
    public bool Save(UnwrittenAlerts state)
    {
        lock (_fileLock)
        {
            _own = state;
            Subscriber.Tell(new AlertsUpdate { Unwritten = state }, ActorRefs.NoSender);
            return TryWrite(state.ToByteArray());
        }
    }

    /// <summary>Removes a state that the journal now includes, and tells the other seeds to do the same.</summary>
    public void MarkWritten(ulong id)
    {
        Remove(id);
        Subscriber.Tell(new AlertsUpdate { WrittenId = id }, ActorRefs.NoSender);
    }

    public void Remove(ulong id)
    {
        foreach (var copy in _copiesBySeed.Where(copy => copy.Value.Id == id))
        {
            _copiesBySeed.TryRemove(copy);
        }

        lock (_fileLock)
        {
            if (_own?.Id == id)
            {
                // If the file keeps the state, merging it again after a restart changes nothing.
                TryWrite([]);
                _own = null;
            }
        }
    }

    private bool TryWrite(byte[] value)
    {
        try
        {
            _file.Write(value);
            _isFailing = false;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            if (!_isFailing)
            {
                _logger.LogError("Failed to save the unwritten alerts in the data directory: {Error}", e.Message);
            }

            _isFailing = true;
        }

        return !_isFailing;
    }
}
