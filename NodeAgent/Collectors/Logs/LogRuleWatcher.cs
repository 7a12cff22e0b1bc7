using ClusterMonitor.NodeAgent.Helper;
using ClusterMonitor.NodeAgent.Helper.Logs.Counting;

namespace ClusterMonitor.NodeAgent.Collectors.Logs;

/// <summary>Keeps the helper request of one log rule running and checkpoints its results.</summary>
internal sealed class LogRuleWatcher : IDisposable
{
    private static readonly TimeSpan MinRetryDelay = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan MaxRetryDelay = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan CheckpointRetryDelay = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan ClockStepThreshold = TimeSpan.FromSeconds(2);

    // Applies only if there are no new matches, because lines that did not match are safe to read again after a crash.
    private static readonly TimeSpan CheckpointInterval = TimeSpan.FromMinutes(1);

    private readonly Lock _lock = new();
    private readonly Lock _checkpointLock = new();
    private readonly ITimer _checkpointRetryTimer;
    private readonly CancellationTokenSource _stopSource = new();
    private readonly LogWatch _watch;
    private readonly HelperClient _helper;
    private readonly TimeProvider _time;
    private readonly LogMatchWindow _window;
    private readonly Task _runTask;
    private CancellationTokenSource? _requestSource;
    private (DateTimeOffset Time, long Timestamp) _lastClockReading;
    private bool _isCounting;
    private string? _error;
    private volatile string? _checkpointError;
    private long? _checkpointTimestamp;
    private bool _isDisposed;

    public LogRuleWatcher(LogWatch watch, HelperClient helper, string directory, TimeProvider time)
    {
        _watch = watch;
        _helper = helper;
        _time = time;
        _lastClockReading = (time.GetUtcNow(), time.GetTimestamp());
        _window = new LogMatchWindow(watch.WindowSeconds);
        CheckpointPath = Path.Combine(directory, $"{new MetricSchema([LogRuleMetrics.Describe(watch)]).Hash:x16}");
        _checkpointRetryTimer = time.CreateTimer(_ => SaveCheckpoint(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        var stopToken = _stopSource.Token;
        _runTask = Task.Run(() => RunAsync(stopToken), stopToken);
    }

    public string CheckpointPath { get; }

    private long Now => _time.GetUtcNow().ToUnixTimeSeconds();

    public (long Count, string? Error) Read()
    {
        lock (_lock)
        {
            HandleClockStep();
            var (count, dropReason) = _window.Read(Now);
            return _runTask.IsFaulted ? (MetricValue.Missing, _runTask.Exception.GetBaseException().Message)
                : _isCounting ? (count, dropReason ?? _checkpointError)
                : (MetricValue.Missing, _error);
        }
    }

    public void Dispose()
    {
        // A report that is still being processed must not overwrite the checkpoint of the next watcher.
        lock (_checkpointLock)
        {
            _isDisposed = true;
        }

        _stopSource.Cancel();
        _stopSource.Dispose();
        _checkpointRetryTimer.Dispose();
    }

    /// <summary>Must be called while holding <see cref="_lock"/>.</summary>
    private void HandleClockStep()
    {
        var previous = _lastClockReading;
        _lastClockReading = (_time.GetUtcNow(), _time.GetTimestamp());
        var step = _lastClockReading.Time - previous.Time - _time.GetElapsedTime(previous.Timestamp, _lastClockReading.Timestamp);
        if (step.Duration() < ClockStepThreshold)
        {
            return;
        }

        _window.Shift((long)Math.Round(step.TotalSeconds));
        if (_isCounting)
        {
            _checkpointRetryTimer.Change(TimeSpan.Zero, Timeout.InfiniteTimeSpan);
        }

        if (step < TimeSpan.Zero)
        {
            // Restart the request, because journalctl and the container engines filter out lines that are older than its start time.
            _ = _requestSource?.CancelAsync();
        }
    }

    private async Task RunAsync(CancellationToken cancellationToken)
    {
        LoadCheckpoint();
        var retryDelay = MinRetryDelay;
        while (true)
        {
            var startTimestamp = _time.GetTimestamp();
            if (await FollowAsync(cancellationToken).ConfigureAwait(false) is not { } error)
            {
                continue;
            }

            // The helper ends each request after a day, so report an error only if the retry fails too.
            var wasStable = _time.GetElapsedTime(startTimestamp) > MaxRetryDelay;
            lock (_lock)
            {
                _isCounting = false;
                if (!wasStable)
                {
                    _error = error;
                }
            }

            if (wasStable)
            {
                retryDelay = MinRetryDelay;
            }

            await Task.Delay(retryDelay, _time, cancellationToken).ConfigureAwait(false);
            retryDelay = retryDelay * 2 < MaxRetryDelay ? retryDelay * 2 : MaxRetryDelay;
        }
    }

    /// <summary>Processes reports until the request ends. Returns the error, or null if a clock step canceled the request.</summary>
    private async Task<string?> FollowAsync(CancellationToken cancellationToken)
    {
        if (!_helper.IsAvailable)
        {
            // The seed can skip a node that never had the helper, but it must report a rule that has stopped working.
            return _window.Position.Length == 0
                ? LogRuleMetrics.NoHelperReason
                : "the helper is no longer available; check clustermonitor-helper.socket";
        }

        using var requestSource = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        lock (_lock)
        {
            _requestSource = requestSource;
        }

        try
        {
            string[] arguments = [_watch.Source, _watch.Pattern, $"{_watch.WindowSeconds}", _window.Position];
            await foreach (var line in _helper.StreamAsync(CountLogTask.Name, arguments, requestSource.Token).ConfigureAwait(false))
            {
                Apply(LogCountReport.Parse(line));
            }

            return "the helper stopped reading the log";
        }
        catch (Exception e) when (e is not OperationCanceledException)
        {
            return (e as HelperException)?.Reason ?? e.Message;
        }
        catch (OperationCanceledException) when (requestSource.IsCancellationRequested && !cancellationToken.IsCancellationRequested)
        {
            return null;
        }
        finally
        {
            lock (_lock)
            {
                _requestSource = null;
            }
        }
    }

    private void Apply(LogCountReport report)
    {
        var isCheckpointDue = report.Matches.Count > 0 || report.DropReason.Length > 0
            || _checkpointTimestamp is not { } timestamp || _time.GetElapsedTime(timestamp) > CheckpointInterval;
        lock (_lock)
        {
            HandleClockStep();
            _window.Add(report, Now);
        }

        if (isCheckpointDue)
        {
            SaveCheckpoint();
            _checkpointTimestamp = _time.GetTimestamp();
        }

        lock (_lock)
        {
            _isCounting = report.Error.Length == 0;
            _error = _isCounting ? null : report.Error;
        }
    }

    private void LoadCheckpoint()
    {
        if (PathProbe.GetKind(CheckpointPath) == PathKind.Missing)
        {
            return;
        }

        try
        {
            var checkpoint = File.ReadAllText(CheckpointPath);
            lock (_lock)
            {
                _window.Restore(checkpoint, Now);
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or FormatException)
        {
            var reason = $"lines may be missing because the checkpoint is unreadable: {e.Message}";
            lock (_lock)
            {
                _window.Add(new LogCountReport("", ImmutableDictionary<long, long>.Empty, reason, ""), Now);
            }
        }
    }

    private void SaveCheckpoint()
    {
        // A separate lock keeps a slow disk from blocking the sampling thread.
        using var scope = _checkpointLock.EnterScope();
        if (_isDisposed)
        {
            return;
        }

        string checkpoint;
        lock (_lock)
        {
            checkpoint = _window.ToCheckpoint();
        }

        try
        {
            FileModes.CreateFolder(Path.GetDirectoryName(CheckpointPath)!, FileModes.OwnerFolder);
            FileModes.WriteAtomically(CheckpointPath, Encoding.UTF8.GetBytes(checkpoint), FileModes.OwnerFile);
            _checkpointError = null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or UserError)
        {
            // An idle log produces no further report that would trigger a save.
            _checkpointError ??= $"failed to save the checkpoint: {e.Message}";
            _checkpointRetryTimer.Change(CheckpointRetryDelay, Timeout.InfiniteTimeSpan);
        }
    }
}
