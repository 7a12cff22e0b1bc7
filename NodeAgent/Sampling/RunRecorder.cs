using ClusterMonitor.NodeAgent.Collectors;

namespace ClusterMonitor.NodeAgent.Sampling;

/// <summary>
/// Records the agent's last running time, so that the next process can report an outage that no seed observed. Callers must
/// hold <see cref="AgentState.SamplingLock"/>.
/// </summary>
internal sealed class RunRecorder
{
    private const int MaxInterruptions = 16;

    /// <summary>The precision with which the start of an outage is known.</summary>
    private const long SaveIntervalMs = 4_000;

    /// <summary>A seed knows the last sample that it received, unless it is restored from a backup.</summary>
    private const long DeliveredSaveIntervalMs = 60_000;

    private readonly Action<AgentRun> _save;
    private AgentRun _run;

    /// <param name="previous">The record of the previous process, or null if there is none.</param>
    /// <param name="hasKernelCrashedSince">Determines whether the kernel has left a crash log since a Unix time in milliseconds.</param>
    public RunRecorder(
        AgentRun? previous, MachineInfo machine, long startedMs, Action<AgentRun> save, Func<long, bool>? hasKernelCrashedSince = null)
    {
        _save = save;
        if (previous is not null)
        {
            var interruption = new AgentInterruption
            {
                LastSampleMs = previous.LastSampleMs,
                BootedMs = HasRebooted(previous, machine) ? machine.BootTimeMs : 0,
                StartedMs = startedMs,
                IsClean = previous.IsStopped,
            };
            interruption.IsKernelCrash =
                interruption is { BootedMs: not 0, IsClean: false } && hasKernelCrashedSince?.Invoke(previous.LastSampleMs) == true;
            Interruptions = [.. previous.Interruptions.Append(interruption).TakeLast(MaxInterruptions)];
        }

        _run = new AgentRun { BootId = machine.BootId, LastSampleMs = startedMs, Interruptions = { Interruptions } };
        _save(_run);
    }

    public IReadOnlyList<AgentInterruption> Interruptions { get; } = [];

    public void RecordSample(long timeMs, bool isDelivered)
    {
        if (Math.Abs(timeMs - _run.LastSampleMs) >= (isDelivered ? DeliveredSaveIntervalMs : SaveIntervalMs))
        {
            _run = new AgentRun(_run) { LastSampleMs = timeMs };
            _save(_run);
        }
    }

    public void RecordStop(long lastSampleMs)
    {
        if (!_run.IsStopped)
        {
            _run = new AgentRun(_run) { LastSampleMs = Math.Max(lastSampleMs, _run.LastSampleMs), IsStopped = true };
            _save(_run);
        }
    }

    // The boot ID is preferred, because a host without a real-time clock boots with the wrong time.
    private static bool HasRebooted(AgentRun previous, MachineInfo machine) => previous.BootId.Length > 0 && machine.BootId.Length > 0
        ? previous.BootId != machine.BootId
        : machine.BootTimeMs > previous.LastSampleMs;
}
