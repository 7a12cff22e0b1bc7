using System.Runtime.InteropServices;

namespace ClusterMonitor.NodeAgent.Collectors.Linux;

internal enum MountStatus
{
    /// <summary>The query has not returned yet, or the file system has just been unmounted.</summary>
    Unknown,
    Available,

    /// <summary>The agent cannot enter a parent directory.</summary>
    Denied,
    Failed,

    /// <summary>The query has not returned for 30 s.</summary>
    Hung,

    /// <summary>See <see cref="Mount.IsSkipped"/>.</summary>
    Skipped,
}

internal readonly record struct MountSize(MountStatus Status, FileSystemSize Size = default);

/// <summary>
/// Queries the size of each file system without blocking the agent if one is hung. Local file systems can block too. For example, ZFS
/// holds a lock on a dataset during a rollback, which cannot finish while a disk is hung.
/// </summary>
/// <param name="query">See <see cref="Query"/>.</param>
internal sealed class MountSizeReader(BlockingCallRunner runner, Func<Mount, MountSize> query)
{
    // One tick is one second.
    private const int HangThresholdTicks = 30;

    // Disk usage changes slowly, so this interval is sufficient for remote file systems.
    private const int BackgroundIntervalTicks = 10;

    // See errno(3).
    private const int NoSuchFile = 2;
    private const int AccessDenied = 13;

    private List<MountQuery> _queries = [];
    private Action<int> _queryDirectly = _ => { };

    /// <summary>Gets the result of the last <see cref="Read"/> for the mount with the specified index.</summary>
    public MountSize this[int index] => _queries[index].Result;

    public static MountSize Query(Mount mount)
    {
        // After an error, XFS shuts down instead of becoming read-only. It then fails other calls, but still answers statvfs.
        if (NativeMethods.TryGetFileSystemSize(mount.Path, out var size) && (mount.Type != "xfs" || NativeMethods.TryGetStatus(mount.Path)))
        {
            return new MountSize(MountStatus.Available, size);
        }

        return new MountSize(Marshal.GetLastPInvokeError() switch
        {
            NoSuchFile => MountStatus.Unknown,
            AccessDenied => MountStatus.Denied,
            _ => MountStatus.Failed,
        });
    }

    public void SetMounts(IEnumerable<Mount> mounts, long tick)
    {
        // Reuse existing queries, because a new query for a hung file system would block another thread.
        var existing = _queries.ToDictionary(q => GetKey(q.Mount));
        List<MountQuery> queries = [.. mounts.Select(m => existing.GetValueOrDefault(GetKey(m)) ?? new MountQuery(m, query, tick))];
        _queries = queries;
        _queryDirectly = index => queries[index].RunDirectly();
    }

    public void Read(long tick)
    {
        // On a starved host, the runner can time out even if it has nothing to call.
        if (_queries.Count == 0)
        {
            return;
        }

        var blocked = runner.Run(_queries.Count, _queryDirectly);
        if (blocked is not null)
        {
            _queries[blocked.Index].MarkBlocked(blocked.Completion, tick);
        }

        for (var i = 0; i < _queries.Count; i++)
        {
            _queries[i].Update(tick, wasSkipped: i >= blocked?.Index);
        }
    }

    private static (string, string, bool, int, bool) GetKey(Mount mount) =>
        (mount.Mountpoint, mount.DeviceNumber, mount.CanBlockIndefinitely, mount.IdleTimeoutSeconds, mount.IsSkipped);

    /// <summary>
    /// A query restarts the idle timer of an automount. Automounters check that timer several times per timeout, so a mount that nothing
    /// else uses expires before twice the timeout has passed.
    /// </summary>
    private static BackgroundReader<MountSize?> CreateBackgroundReader(Mount mount, Func<Mount, MountSize> query)
    {
        var idleTicks = 2 * mount.IdleTimeoutSeconds;
        return new("statvfs", () => query(mount), idleTicks + BackgroundIntervalTicks, maxAgeTicks: idleTicks + HangThresholdTicks);
    }

    private sealed class MountQuery(Mount mount, Func<Mount, MountSize> query, long startTick)
    {
        private readonly BackgroundReader<MountSize?>? _backgroundReader =
            mount.CanBlockIndefinitely ? CreateBackgroundReader(mount, query) : null;

        private long _waitingSinceTick = startTick;
        private Task? _blockedCall;

        // Written by the runner thread, and read only after the call has returned.
        private MountSize _directResult;

        public Mount Mount => mount;

        public MountSize Result { get; private set; }

        public void RunDirectly()
        {
            if (_backgroundReader is null && _blockedCall is null)
            {
                _directResult = query(mount);
            }
        }

        public void MarkBlocked(Task completion, long tick)
        {
            _blockedCall = completion;
            _waitingSinceTick = tick;
        }

        /// <param name="wasSkipped">Whether <see cref="RunDirectly"/> did not return in this tick.</param>
        public void Update(long tick, bool wasSkipped)
        {
            var pending = new MountSize(tick - _waitingSinceTick >= HangThresholdTicks ? MountStatus.Hung : MountStatus.Unknown);
            if (mount.IsSkipped)
            {
                Result = new MountSize(MountStatus.Skipped);
            }
            else if (_backgroundReader is not null)
            {
                Result = _backgroundReader.GetLatest(tick) ?? pending;
            }
            else if (_blockedCall is null)
            {
                Result = wasSkipped ? new MountSize(MountStatus.Unknown) : _directResult;
            }
            else if (_blockedCall.IsCompleted)
            {
                _blockedCall = null;
                Result = _directResult;
            }
            else
            {
                Result = pending;
            }
        }
    }
}
