namespace ClusterMonitor.NodeAgent.Collectors.Linux.Systemd;

/// <summary>
/// Counts consecutive crashes per service. A crash is an increase in <c>NRestarts</c> after an unsuccessful <c>Result</c>, so manual
/// restarts and restarts after a clean exit are excluded. This class is thread-safe.
/// </summary>
internal sealed class CrashCounter(TimeProvider time)
{
    /// <summary>A service that runs for this long without crashing is considered recovered.</summary>
    private static readonly TimeSpan RecoveryPeriod = TimeSpan.FromMinutes(10);

    private readonly Lock _lock = new();
    private readonly Dictionary<string, CrashHistory> _historyByPath = new(StringComparer.Ordinal);

    public void Add(ServiceChange change)
    {
        lock (_lock)
        {
            var previous = _historyByPath.GetValueOrDefault(change.Path);
            var now = time.GetTimestamp();
            var hasFailed = change.Result is not ("success" or "exec-condition");

            // A manual start resets NRestarts.
            var count = change.Restarts < previous.Restarts ? 0 : previous.Crashes;
            var isCrash = previous.HasFailed && change.Restarts > previous.Restarts;

            var history = new CrashHistory(
                change.Restarts, hasFailed, isCrash ? count + 1 : count, isCrash ? now : previous.LastCrashTimestamp);
            if (history is { HasFailed: false, Crashes: 0 })
            {
                _historyByPath.Remove(change.Path);
            }
            else
            {
                _historyByPath[change.Path] = history;
            }
        }
    }

    /// <summary>
    /// Removes services that have recovered, stopped or failed permanently, and returns the remaining crash counts by unit name.
    /// </summary>
    public Dictionary<string, (int Crashes, TimeSpan SinceLast)> Update(IEnumerable<SystemdUnit> units)
    {
        var crashesByUnit = new Dictionary<string, (int, TimeSpan)>(StringComparer.Ordinal);
        lock (_lock)
        {
            var stalePaths = _historyByPath.Keys.ToHashSet(StringComparer.Ordinal);
            foreach (var unit in units.Where(
                u => stalePaths.Contains(u.Path) && (u.HasJob || u.ActiveState is not ("inactive" or "failed"))))
            {
                stalePaths.Remove(unit.Path);
                var history = _historyByPath[unit.Path];
                var sinceLast = time.GetElapsedTime(history.LastCrashTimestamp);
                if (sinceLast >= RecoveryPeriod && !history.HasFailed)
                {
                    _historyByPath.Remove(unit.Path);
                }
                else if (history.Crashes > 0)
                {
                    crashesByUnit[unit.Name] = (history.Crashes, sinceLast);
                }
            }

            foreach (var path in stalePaths)
            {
                _historyByPath.Remove(path);
            }
        }

        return crashesByUnit;
    }

    private readonly record struct CrashHistory(uint Restarts, bool HasFailed, int Crashes, long LastCrashTimestamp);
}
