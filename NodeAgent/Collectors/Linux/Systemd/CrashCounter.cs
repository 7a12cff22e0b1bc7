namespace ClusterMonitor.NodeAgent.Collectors.Linux.Systemd;

/// <summary>
/// Counts the consecutive crashes of each service: <c>NRestarts</c> rose after a <c>Result</c> other than success. Manual restarts and
/// restarts after a clean exit do not count. Thread-safe.
/// </summary>
internal sealed class CrashCounter(TimeProvider time)
{
    /// <summary>A service that runs this long has recovered.</summary>
    private static readonly TimeSpan StableAfter = TimeSpan.FromMinutes(10);

    private readonly Lock _lock = new();
    private readonly Dictionary<string, History> _byPath = new(StringComparer.Ordinal);

    public void Add(ServiceChange change)
    {
        lock (_lock)
        {
            var before = _byPath.GetValueOrDefault(change.Path);
            var now = time.GetTimestamp();
            var hasFailed = change.Result is not ("success" or "exec-condition");

            // A manual start resets NRestarts.
            var count = change.Restarts < before.Restarts ? 0 : before.Crashes;
            var isCrash = before.HasFailed && change.Restarts > before.Restarts;

            var history = new History(change.Restarts, hasFailed, isCrash ? count + 1 : count, isCrash ? now : before.LastCrash);
            if (history is { HasFailed: false, Crashes: 0 })
            {
                _byPath.Remove(change.Path);
            }
            else
            {
                _byPath[change.Path] = history;
            }
        }
    }

    /// <summary>Forgets services that have recovered, were stopped or have failed for good, and returns the others by name.</summary>
    public Dictionary<string, (int Crashes, TimeSpan SinceLast)> Update(IEnumerable<SystemdUnit> units)
    {
        var found = new Dictionary<string, (int, TimeSpan)>(StringComparer.Ordinal);
        lock (_lock)
        {
            var gone = _byPath.Keys.ToHashSet(StringComparer.Ordinal);
            foreach (var unit in units.Where(u => gone.Contains(u.Path) && (u.HasJob || u.Active is not ("inactive" or "failed"))))
            {
                gone.Remove(unit.Path);
                var history = _byPath[unit.Path];
                var sinceLast = time.GetElapsedTime(history.LastCrash);
                if (sinceLast >= StableAfter && !history.HasFailed)
                {
                    _byPath.Remove(unit.Path);
                }
                else if (history.Crashes > 0)
                {
                    found[unit.Name] = (history.Crashes, sinceLast);
                }
            }

            foreach (var path in gone)
            {
                _byPath.Remove(path);
            }
        }

        return found;
    }

    private readonly record struct History(uint Restarts, bool HasFailed, int Crashes, long LastCrash);
}
