namespace ClusterMonitor.Seed.Web.Live;

/// <summary>
/// Counts checks by state. Refreshes are infrequent and run in the background because responses, which include every changed check, can be
/// large.
/// </summary>
internal sealed class CheckStateCounter(Func<ChecksPull, Task<object>> ask, TimeProvider time)
{
    private static readonly TimeSpan RefreshInterval = TimeSpan.FromSeconds(5);

    private readonly Lock _lock = new();
    private readonly Dictionary<string, (AvailabilityState State, CheckKind Kind)> _states = new(StringComparer.Ordinal);
    private ChecksPull _nextPull = new();
    private (Task Task, long Timestamp)? _refresh;
    private volatile Dictionary<AvailabilityState, int>? _counts;
    private volatile int _downDeviceCount;

    /// <summary>Gets the number of checks in each state, or null if the seed has not responded.</summary>
    public IReadOnlyDictionary<AvailabilityState, int>? Counts => _counts;

    /// <summary>Gets the number of SNMP checks that are down. Their devices are also counted as nodes.</summary>
    public int DownDeviceCount => _downDeviceCount;

    public int? DownCount => Counts is { } counts
        ? counts.GetValueOrDefault(AvailabilityState.AvailabilityDown) + counts.GetValueOrDefault(AvailabilityState.AvailabilityUnreachable)
        : null;

    /// <summary>Starts a refresh if one is due, and returns the most recent refresh.</summary>
    public Task RefreshIfDueAsync()
    {
        lock (_lock)
        {
            if (_refresh is not { } last || (last.Task.IsCompleted && time.GetElapsedTime(last.Timestamp) >= RefreshInterval))
            {
                _refresh = (RefreshAsync(), time.GetTimestamp());
            }

            return _refresh.Value.Task;
        }
    }

    private async Task RefreshAsync()
    {
        if (await CheckListReader.ReadAsync(_nextPull, ask).ConfigureAwait(false) is not ChecksFrame frame)
        {
            _counts = null;
            return;
        }

        if (frame.Full || frame.SeedIncarnation != _nextPull.SeedIncarnation)
        {
            _states.Clear();
        }

        foreach (var name in frame.Removed)
        {
            _states.Remove(name);
        }

        foreach (var check in frame.Services)
        {
            _states[check.Name] = (check.Standing?.State ?? AvailabilityState.AvailabilityUnknown, check.Kind);
        }

        _nextPull = new ChecksPull { SeedIncarnation = frame.SeedIncarnation, KnownVersion = frame.Version };
        _downDeviceCount = _states.Values.Count(check => check is (AvailabilityState.AvailabilityDown, CheckKind.Snmp));
        _counts = _states.Values.CountBy(check => check.State).ToDictionary();
    }
}
