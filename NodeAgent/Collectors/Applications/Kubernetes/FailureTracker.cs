namespace ClusterMonitor.NodeAgent.Collectors.Applications.Kubernetes;

/// <summary>Decides which failures have lasted long enough to be reported, and remembers recent ones.</summary>
internal sealed class FailureTracker
{
    private static readonly TimeSpan Retention = TimeSpan.FromHours(1);

    /// <summary>A failure that recurs within this time has no delay, because a crashing pod is briefly available after a restart.</summary>
    private static readonly TimeSpan RecurrenceWindow = TimeSpan.FromMinutes(2);

    private readonly Dictionary<(ObjectKey Key, FailureType Type), TimeSpan> _lastActiveTimes = [];
    private Dictionary<(ObjectKey Key, FailureType Type), (TimeSpan Start, TimeSpan Delay)> _pending = [];
    private HashSet<(ObjectKey Key, FailureType Type)> _active = [];
    private HashSet<(ObjectKey Key, FailureType Type)> _unknown = [];
    private bool _isFirstPoll = true;

    /// <summary>Gets the conditions that have been pending since the first poll, and may have been reported before a restart.</summary>
    public IEnumerable<(ObjectKey Key, FailureType Type)> Unknown => _unknown;

    /// <summary>Gets the failures that ended in the last hour, including those of deleted objects, most recent first.</summary>
    public IEnumerable<(ObjectKey Key, FailureType Type)> Resolved =>
        _lastActiveTimes.Keys.Where(failure => !_active.Contains(failure)).OrderByDescending(failure => _lastActiveTimes[failure]);

    /// <summary>Returns the reported failures of an object, most severe first.</summary>
    public List<FailureType> GetActive(ObjectKey key) => [.. FailureType.All.Where(type => _active.Contains((key, type)))];

    public void RestartDelays() => _pending.Clear();

    /// <param name="elapsed">The monotonic time of the poll.</param>
    public void Update(IEnumerable<ClusterObject> objects, DateTimeOffset now, TimeSpan elapsed)
    {
        var previousPending = _pending;
        var previousActive = _active;
        _pending = [];
        _active = [];
        foreach (var item in objects)
        {
            foreach (var type in FailureType.All)
            {
                if (type.GetDelay(item, now) is not { } delay)
                {
                    continue;
                }

                var failure = (item.Key, type);
                var isContinuing = previousPending.TryGetValue(failure, out var pending) && pending.Delay != TimeSpan.MaxValue;
                var start = isContinuing ? pending.Start : elapsed;
                var isRecurring = _lastActiveTimes.TryGetValue(failure, out var last) && elapsed - last < RecurrenceWindow;

                // The first poll skips the delay, so that restarting the agent does not resolve alerts.
                var skipsDelay = delay <= FailureType.DefaultDelay && (_isFirstPoll || isRecurring);
                if (skipsDelay || previousActive.Contains(failure) || elapsed - start >= delay)
                {
                    _active.Add(failure);
                }
                else
                {
                    _pending[failure] = (start, delay);
                }
            }
        }

        var previousUnknown = _unknown;
        _unknown = [.. _pending.Keys.Where(failure => _isFirstPoll || previousUnknown.Contains(failure))];
        _isFirstPoll = false;
        foreach (var failure in previousActive.Concat(previousUnknown.Except(_unknown)))
        {
            _lastActiveTimes[failure] = elapsed;
        }

        foreach (var (index, failure) in Resolved.ToList().Index())
        {
            var hasExpired = elapsed - _lastActiveTimes[failure] > Retention;
            if (hasExpired || index >= KubernetesClient.MaxItems)
            {
                _lastActiveTimes.Remove(failure);
            }
        }
    }
}
