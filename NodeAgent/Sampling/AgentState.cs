using ClusterMonitor.Hosting.Seeds;
using ClusterMonitor.NodeAgent.Actions;
using ClusterMonitor.NodeAgent.Changes;
using ClusterMonitor.NodeAgent.Checks;
using ClusterMonitor.NodeAgent.Collectors;
using ClusterMonitor.NodeAgent.Collectors.Applications;
using ClusterMonitor.NodeAgent.Collectors.Jobs;
using ClusterMonitor.NodeAgent.Collectors.Logs;
using ClusterMonitor.NodeAgent.Buffering;
using ClusterMonitor.NodeAgent.Profile;
using Google.Protobuf;

namespace ClusterMonitor.NodeAgent.Sampling;

internal sealed record CollectedSample(MetricSchema Schema, Sample Sample);

/// <summary>
/// The agent state that outlives an actor system: identity, collectors, outbox and sampler position. Collectors and sampler fields are
/// guarded by <see cref="SamplingLock"/>.
/// </summary>
internal sealed class AgentState(AgentProfile profile, ISampleSource source, Outbox outbox) : IDisposable
{
    private CollectedSample? _latestSample;
    private AgentProfile _profile = profile;
    private ImmutableArray<IActorRef> _uplinks = [];

    public AgentProfile Profile => Volatile.Read(ref _profile);

    /// <summary>The source of host information. If null, the profile is never refreshed and workloads cannot be listed.</summary>
    public IMachine? Machine { get; init; }

    public ISampleSource Source { get; } = source;

    public ChurnGuard ChurnGuard { get; } = new();

    public Outbox Outbox { get; } = outbox;

    /// <summary>The processes monitored by the seed's alert rules.</summary>
    public WatchList WatchList { get; init; } = new();

    public LogRuleCollector? LogRules { get; init; }

    public AssignedTargets? ScrapeTargets { get; init; }

    /// <summary>The job registry, or null if the agent does not accept job reports.</summary>
    public JobRegistry? Jobs { get; init; }

    /// <summary>The status of the applications, or null if the agent does not monitor applications.</summary>
    public ILiveTable? Applications { get; init; }

    public ILiveTable? KubernetesObjects { get; init; }

    /// <summary>The runner for operator actions, or null if the agent does not support actions.</summary>
    public NodeActionRunner? ActionRunner { get; init; }

    /// <summary>The listener for local job reports, or null if reports are only accepted through a seed.</summary>
    public IDisposable? JobReportListener { get; init; }

    /// <summary>The checks assigned to this agent, or null if the agent cannot run checks.</summary>
    public AgentCheckRunner? CheckRunner { get; init; }

    /// <summary>The record of this and earlier processes, or null if the agent has no data directory.</summary>
    public RunRecorder? Runs { get; init; }

    /// <summary>The recorder of host events, or null if the agent has no data directory.</summary>
    public HostEventRecorder? Events { get; init; }

    public SeedRosterStore Seeds { get; init; } = new(SeedRoster.Empty);

    public SeedAddressSource SeedAddressSource { get; init; }

    public SeedConnectionTracker Connections { get; } = new();

    /// <summary>Whether sampling has stopped for shutdown, which guarantees that no samples follow the final block.</summary>
    public bool IsStopped { get; private set; }

    public ActorSystemRegistry ActorSystems { get; init; } = new();

    /// <summary>The lock held while a sample is collected.</summary>
    public Lock SamplingLock { get; } = new();

    /// <summary>
    /// The timestamp of the last sample in Unix milliseconds, or 0 if there is none. May be restored from a previous process.
    /// </summary>
    public long LastSampleTimeMs { get; set; }

    /// <summary>The monotonic timestamp of the last sample, or of process start if there is none.</summary>
    public long LastSampleTimestamp { get; set; }

    /// <summary>The most recent sample, which is sent immediately after a seed accepts the agent.</summary>
    public CollectedSample? LatestSample
    {
        get => Volatile.Read(ref _latestSample);
        set => Volatile.Write(ref _latestSample, value);
    }

    /// <summary>Subscribes an uplink to <see cref="CollectedSample"/> and <see cref="BlockSealed"/> messages.</summary>
    public void Attach(IActorRef uplink) => ImmutableInterlocked.Update(ref _uplinks, (uplinks, item) => uplinks.Add(item), uplink);

    public void Detach(IActorRef uplink) => ImmutableInterlocked.Update(ref _uplinks, (uplinks, item) => uplinks.Remove(item), uplink);

    public void Publish(object message)
    {
        foreach (var uplink in _uplinks)
        {
            uplink.Tell(message, ActorRefs.NoSender);
        }
    }

    /// <summary>
    /// Collects samples until the task completes. Used while no actor system is running, so that a seed outage does not cause gaps in the
    /// historical data.
    /// </summary>
    public async Task SampleWhileWaitingAsync(Task task, TimeProvider time)
    {
        var sampler = new Sampler(this, time);
        while (await Task.WhenAny(task, Task.Delay(sampler.TimeUntilNextSample, time, CancellationToken.None))
            .ConfigureAwait(false) != task)
        {
            sampler.Tick();
        }

        await task.ConfigureAwait(false);
    }

    /// <summary>Replaces the profile if the host information has changed.</summary>
    public void RefreshMachineInfo()
    {
        if (Machine?.GetMachineInfo() is { } current && !Profile.Machine.IsEquivalentTo(current))
        {
            ImmutableInterlocked.Update(ref _profile, previous => previous with { Machine = current });
        }
    }

    /// <summary>Returns false if the incarnation has already been replaced, for example by the uplink to another seed.</summary>
    public bool TryReplaceIncarnation(ulong expected, ulong replacement) => ImmutableInterlocked.Update(
        ref _profile, previous => previous.Incarnation == expected ? previous with { Incarnation = replacement } : previous);

    public void StopSampling()
    {
        lock (SamplingLock)
        {
            IsStopped = true;
            Runs?.RecordStop(LastSampleTimeMs);
        }
    }

    /// <summary>The number of seconds without a sample since process start.</summary>
    public long MissedSampleCount { get; set; }

    /// <summary>The number of samples collected late since process start.</summary>
    public long LateSampleCount { get; set; }

    public long SampleCount { get; set; }

    public NodeHello CreateHello(string address, long nowMs)
    {
        var profile = Profile;
        var hello = new NodeHello
        {
            NodeId = profile.NodeId,
            Name = profile.Name,
            Incarnation = profile.Incarnation,
            StartedMs = profile.StartedMs,
            BootedMs = profile.Machine.BootTimeMs,
            AgentVersion = profile.Version,
            Os = profile.Machine.Os,
            Kernel = profile.Machine.Kernel,
            Cores = profile.Machine.Cores,
            MemoryBytes = profile.Machine.MemoryBytes,
            ClockMs = nowMs,
            OldestUnackedSequence = Outbox.Counters.OldestSequence,
            Address = address,
            ListsWorkloads = Machine is not null,
            RecordsEvents = Events is not null,
            ListsApplications = Applications is not null,
            TakesActions = ActionRunner is not null,
            SupportsScrapeTargets = ScrapeTargets is not null,
            SeedAddressSource = SeedAddressSource,
        };
        hello.CheckKinds.Add(CheckRunner is null ? [] : ProbeDispatcher.SupportedKinds);
        hello.CheckTaskVersion = ProbeDispatcher.TaskVersion;
        hello.Interruptions.Add(Runs?.Interruptions ?? []);
        hello.Labels.Add(profile.Labels);
        hello.FailedCollectors.Add(Source.Failures.Select(error => error.Text));
        return hello;
    }

    /// <summary>
    /// Creates the message that sends a sample on the live stream. The sample is sent again later in a block for durable storage.
    /// </summary>
    /// <param name="delta">The changes since the previous message, or null to send all values.</param>
    public LiveSample CreateLiveSample(CollectedSample collected, long nowMs, ByteString? delta = null)
    {
        var live = new LiveSample
        {
            NodeId = Profile.NodeId,
            Incarnation = Profile.Incarnation,
            TimeMs = collected.Sample.TimeMs,
            Flags = (uint)collected.Sample.Flags,
            SentMs = nowMs,
            Counters = GetCounters(),
            EventSequence = Events?.LastSequence ?? 0,
        };
        live.CollectorErrors.Add(Source.Failures);
        for (var i = 0; i < live.CollectorErrors.Count; i++)
        {
            live.FailedCollectors.Add(live.CollectorErrors[i].Text);
        }

        if (delta is null)
        {
            live.SchemaHash = collected.Schema.Hash;
            live.Values.Capacity = collected.Sample.Values.Length;
            live.Values.AddRange(collected.Sample.Values);
        }
        else
        {
            live.Delta = delta;
        }

        foreach (var process in collected.Sample.Processes)
        {
            live.Processes.Add(process.ToProto());
        }

        return live;
    }

    public AgentCounters GetCounters()
    {
        var outbox = Outbox.Counters;
        return new AgentCounters
        {
            MissedTicks = MissedSampleCount,
            LateTicks = LateSampleCount,
            OutboxBlocks = outbox.Blocks,
            OutboxBytes = outbox.Bytes,
            ThinnedSamples = outbox.DownsampledSamples,
            ShedSamples = outbox.DroppedSamples,
        };
    }

    public void Dispose()
    {
        StopSampling();
        Source.Dispose();
        CheckRunner?.Dispose();
        JobReportListener?.Dispose();
        Events?.Dispose();
    }
}
