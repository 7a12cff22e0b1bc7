using ClusterMonitor.Seed.Auth.Accounts;
using ClusterMonitor.Seed.Configuration.Store;
using ClusterMonitor.Seed.Storage;

namespace ClusterMonitor.Seed.Pushes;

internal enum PushSignal
{
    Success,
    Failure,
    Start,

    /// <summary>Is accepted, but does not change the state.</summary>
    Log,
}

internal enum PushOutcome
{
    Accepted,
    UnknownToken,
    RateLimited,
    Unavailable,
}

/// <summary>Accepts pushes, and writes the latest one of each check to the store once per second. Instances are thread-safe.</summary>
internal sealed class PushReceiver : IDisposable
{
    public const int MaxPerCheckAndSecond = 20;
    public const int MaxPerAddressAndSecond = 1_000;

    /// <summary>Exceeds the longest interval and grace period together.</summary>
    private const long ReportLifetimeMs = 800 * TimeSpan.MillisecondsPerDay;

    private static readonly TimeSpan FlushInterval = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private readonly ConfigStore _store;
    private readonly TimeProvider _time;
    private readonly ITimer _timer;
    private readonly Dictionary<(string Kind, string Name), PushReport> _unwritten = [];

    /// <summary>The requests in the current second, by client address and by token.</summary>
    private readonly Dictionary<object, int> _counts = [];
    private (object Source, ILookup<string, string> NamesByTokenHash)? _index;
    private bool _isTimerRunning;
    private bool _hasWriteFailed;

    public PushReceiver(ConfigStore store, TimeProvider time)
    {
        _store = store;
        _time = time;
        _timer = time.CreateTimer(_ => OnTimer(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    /// <param name="durationMs">The duration of the run, or 0 to measure it from its start.</param>
    public PushOutcome Accept(IPAddress client, string token, PushSignal signal, string message, long durationMs)
    {
        lock (_lock)
        {
            var outcome = !TryCount(client, MaxPerAddressAndSecond) ? PushOutcome.RateLimited
                : !_store.IsSynchronized || _hasWriteFailed ? PushOutcome.Unavailable
                : FindChecks(token) is not [_, ..] names ? PushOutcome.UnknownToken
                : !TryCount(token, MaxPerCheckAndSecond) ? PushOutcome.RateLimited
                : Record(names, signal, message, durationMs);
            if (!_isTimerRunning)
            {
                Flush();
                _isTimerRunning = _timer.Change(FlushInterval, Timeout.InfiniteTimeSpan);
            }

            return outcome;
        }
    }

    public void Dispose()
    {
        lock (_lock)
        {
            _timer.Dispose();
            Flush();
        }
    }

    private bool TryCount(object key, int limit) => (_counts[key] = _counts.GetValueOrDefault(key) + 1) <= limit;

    /// <summary>Compares hashes, so that the response time reveals nothing about a token.</summary>
    private List<string> FindChecks(string token)
    {
        var entries = _store.Current.GetAll(PushEntries.Registrations);
        if (!ReferenceEquals(_index?.Source, entries))
        {
            var registrations = entries.Select(entry => (Name: entry.Key, Value: PushEntries.Read<PushRegistration>(entry.Value)))
                .Where(entry => entry.Value is { State: not PushRegistrationState.Removed });
            _index = (entries, registrations.ToLookup(entry => Secrets.Hash(entry.Value!.Token), entry => entry.Name));
        }

        return [.. _index!.Value.NamesByTokenHash[Secrets.Hash(token)]];
    }

    private PushOutcome Record(List<string> names, PushSignal signal, string message, long durationMs)
    {
        var nowMs = _time.GetUtcNow().ToUnixTimeMilliseconds();
        foreach (var name in names)
        {
            if (signal == PushSignal.Start)
            {
                _unwritten[(PushEntries.Starts, name)] = new PushReport(nowMs);
            }
            else if (signal != PushSignal.Log)
            {
                var (start, previous) = (Find(PushEntries.Starts, name), Find(PushEntries.Results, name));
                _unwritten[(PushEntries.Results, name)] = new PushReport(
                    nowMs,
                    signal == PushSignal.Failure ? Math.Min(previous?.Failures ?? 0, int.MaxValue - 1) + 1 : 0,
                    message,
                    durationMs == 0 && start?.TimeMs > (previous?.TimeMs ?? 0) ? Math.Max(0, nowMs - start.TimeMs) : durationMs);
            }
        }

        return PushOutcome.Accepted;
    }

    private PushReport? Find(string kind, string name) =>
        _unwritten.GetValueOrDefault((kind, name)) ?? _store.Current.Find<PushReport>(kind, name);

    private void OnTimer()
    {
        lock (_lock)
        {
            var wasUsed = _counts.Count > 0;
            _counts.Clear();
            Flush();
            _isTimerRunning = (wasUsed || _hasWriteFailed) && _timer.Change(FlushInterval, Timeout.InfiniteTimeSpan);
        }
    }

    private void Flush()
    {
        // Another seed may have received a newer push in the meantime.
        List<ConfigChange> changes =
        [
            .. from entry in _unwritten
               let stored = _store.Current.Find<PushReport>(entry.Key.Kind, entry.Key.Name)
               where !(stored?.TimeMs - entry.Value.TimeMs is > 0 and < 2_000)
               select PushEntries.CreateChange(entry.Key.Kind, entry.Key.Name, entry.Value, entry.Value.TimeMs + ReportLifetimeMs),
        ];
        try
        {
            if (changes.Count > 0)
            {
                _store.UpdateEventually("push", changes);
            }

            _unwritten.Clear();
            _hasWriteFailed = false;
        }
        catch (DatabaseUnavailableError)
        {
            // The reports are kept for the next attempt, and further pushes are rejected until it succeeds.
            _hasWriteFailed = true;
        }
    }
}
