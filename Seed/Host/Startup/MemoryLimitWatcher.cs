using ClusterMonitor.Seed.Storage;

namespace ClusterMonitor.Seed.Host.Startup;

/// <summary>
/// Applies the memory limit at startup and whenever it changes, as with <c>systemctl set-property</c> or <c>docker update</c>. The runtime
/// reads the limit only once.
/// </summary>
internal sealed class MemoryLimitWatcher : IDisposable
{
    private const string LogSource = "seed";

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);

    private readonly ProgramLog _log;
    private readonly ITimer? _timer;
    private readonly Lock _lock = new();
    private string _lastError = "";

    public MemoryLimitWatcher(ProgramLog log, TimeProvider time)
    {
        _log = log;
        SeedMemory.ApplyHeapLimit();
        OnLimitApplied();
        _timer = OperatingSystem.IsLinux() ? time.CreateTimer(_ => Check(), null, Interval, Interval) : null;
    }

    public void Dispose() => _timer?.Dispose();

    /// <summary>
    /// Returns the lowest limit of a control group and its ancestors, or null if there is none. A container may see its own group as the
    /// root. See cgroups(7).
    /// </summary>
    /// <param name="groups">The lines of /proc/self/cgroup.</param>
    internal static long? ReadLimit(string[] groups, string mountPath)
    {
        var entries = groups.Select(line => line.Split(':', 3)).Where(fields => fields.Length == 3).ToList();
        var (root, group, fileName) = entries.Find(fields => fields[1].Split(',').Contains("memory")) is { } version1
            ? (Path.Join(mountPath, "memory"), version1[2], "memory.limit_in_bytes")
            : (mountPath, entries.Find(fields => fields[0] == "0")?[2], "memory.max");
        List<long?> limits = [];
        for (; group is not null; group = Path.GetDirectoryName(group))
        {
            var file = Path.Join(root, group, fileName);
            var text = PathProbe.FileExists(file) ? File.ReadAllText(file) : "max";
            limits.Add(long.TryParse(text, CultureInfo.InvariantCulture, out var bytes) ? bytes : null);
        }

        return limits.Min();
    }

    private void Check()
    {
        const string GroupsFile = "/proc/self/cgroup";
        using var scope = _lock.EnterScope();
        try
        {
            if (PathProbe.FileExists(GroupsFile)
                && SeedMemory.Update(ReadLimit(File.ReadAllLines(GroupsFile), "/sys/fs/cgroup") ?? long.MaxValue))
            {
                OnLimitApplied();
            }

            _lastError = "";
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or InvalidOperationException or OutOfMemoryException)
        {
            var error = e is IOException or UnauthorizedAccessException
                ? $"Failed to read the memory limit, so a new limit applies only after a restart: {e.Message}"
                : "The seed uses too much memory for its new limit and may be killed; raise the limit or restart the seed";
            if (error != _lastError)
            {
                _log.Warning(LogSource, _lastError = error);
            }
        }
    }

    private void OnLimitApplied()
    {
        HistoryDatabase.LimitSqliteMemory(SeedMemory.HeapBytes / 16);
        var message = $"{SeedMemory.TotalBytes >> 20} MiB of memory is available";
        if (SeedMemory.TotalBytes < SeedMemory.MinTotalBytes)
        {
            _log.Warning(
                LogSource, $"Only {message}, so the seed may stall or be killed; give it at least {SeedMemory.MinTotalBytes >> 20} MiB");
        }
        else if (SeedMemory.TotalBytes < 4 * SeedMemory.MinTotalBytes)
        {
            _log.Info(LogSource, $"{message}; caches and query limits are reduced accordingly");
        }
    }
}
