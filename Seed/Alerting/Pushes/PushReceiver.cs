using ClusterMonitor.Seed.ControlPlane.Store;
using ClusterMonitor.Seed.Storage;

namespace ClusterMonitor.Seed.Alerting.Pushes;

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

/// <summary>Accepts pushes, and writes the latest ones of each check to the store once per second. Instances are thread-safe.</summary>
internal sealed class PushReceiver : IDisposable
{
    public const int MaxPerCheckAndSecond = 20;
    public const int MaxPerAddressAndSecond = 1_000;

    /// <summary>Exceeds the longest interval and grace period together.</summary>
    private const long ReportLifetimeMs = 800 * TimeSpan.MillisecondsPerDay;

    /// <summary>A stored report more than this far in the future has an invalid timestamp and is replaced.</summary>
    private const long MaxReorderMs = 2_000;

    private static readonly TimeSpan FlushInterval = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private readonly ConfigStore _store;
    private readonly TimeProvider _time;
    private readonly ITimer _timer;
    private readonly Dictionary<(string Kind, string Name), PushReport> _unwritten = [];

    /// <summary>The requests in the current second, by client address and by token.</summary>
    private readonly Dictionary<object, int> _counts = [];
    private bool _isTimerRunning;
    private bool _hasWriteFailed;
    private bool _isStopped;

    public PushReceiver(ConfigStore store, TimeProvider time)
    {
        _store = store;
        _time = time;
        _timer = time.CreateTimer(_ => OnTimer(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    /// <param name="durationMs">The duration of the run, or 0 to measure it from its start.</param>
    public PushOutcome Accept(IPAddress client, string token, PushSignal signal, string message, long durationMs, Guid? runId = null)
    {
        lock (_lock)
        {
            var outcome = Admit(client, token, out var names);
            if (outcome == PushOutcome.Accepted)
            {
                Record(names, signal, message, durationMs, runId);
            }

            if (!_isTimerRunning)
            {
                Flush();
                _isTimerRunning = _timer.Change(FlushInterval, Timeout.InfiniteTimeSpan);
            }

            return outcome;
        }
    }

    /// <summary>Writes the remaining pushes and rejects further ones. Must be called before the store is saved for the last time.</summary>
    public void Stop()
    {
        lock (_lock)
        {
            _isStopped = true;
            Flush();
        }
    }

    public void Dispose()
    {
        Stop();
        _timer.Dispose();
    }

    private PushOutcome Admit(IPAddress client, string token, out string[] checkNames)
    {
        checkNames = [];
        if (!TryCount(client, MaxPerAddressAndSecond))
        {
            return PushOutcome.RateLimited;
        }

        if (!_store.IsSynchronized || _hasWriteFailed || _isStopped)
        {
            return PushOutcome.Unavailable;
        }

        checkNames = [.. PushEntries.FindChecks(_store.Current, token)];
        if (checkNames.Length == 0)
        {
            return PushOutcome.UnknownToken;
        }

        return TryCount(token, MaxPerCheckAndSecond) ? PushOutcome.Accepted : PushOutcome.RateLimited;
    }

    private bool TryCount(object key, int limit) => (_counts[key] = _counts.GetValueOrDefault(key) + 1) <= limit;

    private void Record(string[] names, PushSignal signal, string message, long durationMs, Guid? runId)
    {
        var nowMs = _time.GetUtcNow().ToUnixTimeMilliseconds();
        foreach (var name in names)
        {
            var previous = Find(PushEntries.Results, name) ?? new PushReport(0);
            if (signal == PushSignal.Start)
            {
                _unwritten[(PushEntries.Starts, name)] = new PushReport(nowMs, PreviousResultMs: previous.TimeMs) { RunId = runId };
            }
            else if (signal != PushSignal.Log)
            {
                var start = Find(PushEntries.Starts, name);
                var isRunning = start is not null && (start.TimeMs > previous.TimeMs || start.PreviousResultMs == previous.TimeMs);
                var isOtherRun = runId is not null && start?.RunId is not null && start.RunId != runId;

                // A start identifies the preceding result by its time, so consecutive results must have different times.
                var result = new PushReport(
                    previous.TimeMs - nowMs is >= 0 and < MaxReorderMs ? previous.TimeMs + 1 : nowMs,
                    Message: message,
                    DurationMs: durationMs == 0 && isRunning && !isOtherRun ? Math.Max(0, nowMs - start!.TimeMs) : durationMs);
                if (isRunning && isOtherRun)
                {
                    // The latest run is still in progress.
                    _unwritten[(PushEntries.Starts, name)] = start! with { PreviousResultMs = result.TimeMs };
                }

                if (signal == PushSignal.Failure)
                {
                    result = result with
                    {
                        Failures = Math.Min(previous.Failures, int.MaxValue - 1) + 1,
                        LastSuccessMs = previous.Failures == 0 ? previous.TimeMs : previous.LastSuccessMs,
                    };
                    RecordFailure(name, result);
                }

                _unwritten[(PushEntries.Results, name)] = result;
            }
        }
    }

    /// <summary>Keeps an unhandled failure that used more retries, because the new one may be tolerated.</summary>
    private void RecordFailure(string name, PushReport failure)
    {
        if (Find(PushEntries.Failures, name) is not { } earlier || earlier.Failures <= failure.Failures
            || _store.Current.IsHandled(name, earlier))
        {
            _unwritten[(PushEntries.Failures, name)] = failure;
        }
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
               where !(stored?.TimeMs - entry.Value.TimeMs is > 0 and < MaxReorderMs)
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
