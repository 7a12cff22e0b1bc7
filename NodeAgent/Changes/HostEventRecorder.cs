using ClusterMonitor.NodeAgent.Collectors;
using ClusterMonitor.NodeAgent.Collectors.Jobs;

namespace ClusterMonitor.NodeAgent.Changes;

/// <summary>Records reboots, package changes, and the starts and stops of units, jobs and containers when they happen.</summary>
internal sealed class HostEventRecorder : IDisposable
{
    private const int WorkloadIntervalTicks = 2;
    private const int PackageIntervalTicks = 10;

    private static readonly TimeSpan ShutdownTimeout = TimeSpan.FromSeconds(2);

    private readonly IMachine _machine;
    private readonly HostEventFile _file;
    private readonly HostEventLog _log;
    private readonly PackageLogWatcher _packages;
    private readonly TimeProvider _time;
    private volatile string? _error;
    private long _tick;
    private long _nextPackageTick;
    private bool _hasSaved;

    /// <summary>Must be created before the machine's collectors are first read.</summary>
    /// <param name="interruption">The period since the previous agent process, or null if this is the first.</param>
    public HostEventRecorder(IMachine machine, JobRegistry jobs, HostEventFile file, AgentInterruption? interruption, TimeProvider time)
    {
        _machine = machine;
        _file = file;
        _time = time;
        var previous = file.Load();
        _log = new HostEventLog(previous?.Events ?? [], time);
        _packages = new PackageLogWatcher(machine.LogDirectory, previous?.PackagesReadMs ?? (NowMs / 1000 * 1000), time);
        jobs.Reported += _log.Add;
        if (interruption is { BootedMs: not 0 })
        {
            // A system container reports the boot time of its host.
            var timeMs = interruption.BootedMs > interruption.LastSampleMs ? interruption.BootedMs : interruption.StartedMs;
            _log.Add(new ChangeEvent { TimeMs = timeMs, Kind = ChangeEventKind.Reboot, Text = "node rebooted" });
        }
        else if (previous is not null)
        {
            machine.Workloads?.Restore(previous.Running, previous.TimeMs);
        }
    }

    public long LastSequence => _log.LastSequence;

    /// <summary>Gets the update in progress, or a completed task if there is none.</summary>
    public Task PendingUpdate { get; private set; } = Task.CompletedTask;

    private long NowMs => _time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>Called once per sample. Updates run in the background, so that a slow disk cannot delay samples.</summary>
    public void Tick()
    {
        var tick = _tick++;
        if (PendingUpdate.IsCompleted && (tick % WorkloadIntervalTicks == 0 || _machine.Workloads?.HasPendingEvents == true))
        {
            PendingUpdate = Task.Run(() => Update(tick));
        }
    }

    public HostEvents ReadAfter(long sequence)
    {
        var events = _log.ReadAfter(sequence);
        events.Notes.Add(new[] { _error, _packages.Error }.OfType<string>());
        return events;
    }

    public void Dispose()
    {
        if (PendingUpdate.Wait(ShutdownTimeout))
        {
            Save(includeHeld: true);
        }
    }

    private void Update(long tick)
    {
        try
        {
            if (tick >= _nextPackageTick)
            {
                _nextPackageTick = tick + PackageIntervalTicks;
                foreach (var change in _packages.ReadNew())
                {
                    _log.Add(change);
                }
            }

            _machine.PollWorkloads();
            _error = null;
        }
        catch (Exception e)
        {
            // The seed shows the error in every result, and the next update tries again.
            _error = $"Some events are missing: {e.Message}";
        }

        Save(includeHeld: false);
    }

    private void Save(bool includeHeld)
    {
        var workloads = _machine.Workloads;
        var hasChanged = workloads?.HasChanged == true;
        var state = new HostEventRecord { TimeMs = NowMs, PackagesReadMs = _packages.ReadUntilMs };
        foreach (var change in workloads?.TakeEvents(includeHeld) ?? [])
        {
            _log.Add(change);
        }

        if (hasChanged || _log.HasUnsavedEvents || !_hasSaved || (includeHeld && _file.IsFailing))
        {
            state.Running.Add(workloads?.List() ?? []);
            var (events, addedCount) = _log.TakeForSaving();
            _file.Save(state, events, addedCount);
            _hasSaved = true;
        }
    }
}
