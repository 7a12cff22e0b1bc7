using ClusterMonitor.NodeAgent.Actions;
using ClusterMonitor.NodeAgent.Checks;
using ClusterMonitor.NodeAgent.Collectors;
using ClusterMonitor.NodeAgent.Collectors.Jobs;

namespace ClusterMonitor.NodeAgent;

internal sealed record TakenSample(MetricSchema Schema, Sample Sample);

/// <summary>
/// The parts of an agent that outlive an actor system: identity, collectors, outbox, and the sampler's position.
/// Collectors and sampler fields are touched by the sampler that holds <see cref="Sampling"/>.
/// </summary>
internal sealed class AgentState(AgentProfile profile, ISampleSource source, Outbox outbox) : IDisposable
{
    private TakenSample? _latest;
    private AgentProfile _profile = profile;
    private ImmutableArray<IActorRef> _uplinks = [];

    public AgentProfile Profile => Volatile.Read(ref _profile);

    /// <summary>Null: it stays as it was at the start, and lists nothing.</summary>
    public IMachine? Machine { get; init; }

    public ISampleSource Source { get; } = source;

    public Outbox Outbox { get; } = outbox;

    /// <summary>Processes that the seed's rules count.</summary>
    public WatchedCommands Watched { get; init; } = new();

    /// <summary>Null: it takes no reports of jobs.</summary>
    public JobRegistry? Jobs { get; init; }

    /// <summary>Runs the actions of operators; null: this agent has none.</summary>
    public ActionRuns? Actions { get; init; }

    /// <summary>Takes reports of jobs on this machine; null: only over a seed.</summary>
    public IDisposable? JobReports { get; init; }

    /// <summary>The services that it looks at; null: it can't.</summary>
    public ServiceChecks? Checks { get; init; }

    public SeedList Seeds { get; init; } = new(SeedRoster.Empty);

    /// <summary>The process is ending: no more samples are taken, so that the last block is the last.</summary>
    public bool HasEnded { get; private set; }

    public RunningSystem Running { get; init; } = new();

    /// <summary>Held while a sample is taken.</summary>
    public Lock Sampling { get; } = new();

    /// <summary>
    /// The second sampled last, Unix milliseconds, by this process or by the one whose outbox it took up; 0 before the first.
    /// </summary>
    public long LastSecondMs { get; set; }

    /// <summary>Monotonic time of the last sample of this process, or of its start.</summary>
    public long LastTimestamp { get; set; }

    /// <summary>The newest sample, for a seed that has just accepted.</summary>
    public TakenSample? Latest
    {
        get => Volatile.Read(ref _latest);
        set => Volatile.Write(ref _latest, value);
    }

    /// <summary>
    /// This uplink gets each <see cref="TakenSample"/> from now on, and <see cref="BlockSealed"/> when there is a new block.
    /// </summary>
    public void Attach(IActorRef uplink) => ImmutableInterlocked.Update(ref _uplinks, (all, one) => all.Add(one), uplink);

    public void Detach(IActorRef uplink) => ImmutableInterlocked.Update(ref _uplinks, (all, one) => all.Remove(one), uplink);

    public void Tell(object news)
    {
        foreach (var uplink in _uplinks)
        {
            uplink.Tell(news, ActorRefs.NoSender);
        }
    }

    /// <summary>
    /// Where nobody else has a timer, between two actor systems: a seed that is away for long must not cost a second of what it cannot see.
    /// </summary>
    public async Task SampleDuring(Task gap, TimeProvider time)
    {
        var sampler = new Sampler(this, time);
        while (await Task.WhenAny(gap, Task.Delay(sampler.UntilNext, time, CancellationToken.None)).ConfigureAwait(false) != gap)
        {
            sampler.Wake();
        }

        await gap.ConfigureAwait(false);
    }

    /// <summary>Makes another profile if the machine is not what it was.</summary>
    public void LookAtMachine()
    {
        if (Machine?.Look() is { } now && !Profile.Machine.IsStill(now))
        {
            Volatile.Write(ref _profile, Profile with { Machine = now });
        }
    }

    public void End()
    {
        lock (Sampling)
        {
            HasEnded = true;
        }
    }

    /// <summary>Seconds without a sample since the process started.</summary>
    public long MissedTicks { get; set; }

    /// <summary>Samples since the process started that were taken late in their second.</summary>
    public long LateTicks { get; set; }

    public long Taken { get; set; }

    public NodeHello Hello(string address, long nowMs)
    {
        var profile = Profile;
        var hello = new NodeHello
        {
            NodeId = profile.NodeId,
            Name = profile.Name,
            Incarnation = profile.Incarnation,
            StartedMs = profile.StartedMs,
            BootedMs = profile.Machine.BootedMs,
            AgentVersion = profile.Version,
            Os = profile.Machine.Os,
            Kernel = profile.Machine.Kernel,
            Cores = profile.Machine.Cores,
            MemoryBytes = profile.Machine.MemoryBytes,
            ClockMs = nowMs,
            OldestUnackedSequence = Outbox.Counters.OldestSequence,
            Address = address,
            ListsWorkloads = Machine is not null,
            TakesActions = Actions is not null,
        };
        hello.Labels.Add(profile.Labels);
        hello.FailedCollectors.Add(Source.Failed);
        return hello;
    }

    /// <summary>A sample as it is sent at once; blocks bring it once more, for good.</summary>
    public LiveSample Live(TakenSample taken, long nowMs)
    {
        var live = new LiveSample
        {
            NodeId = Profile.NodeId,
            Incarnation = Profile.Incarnation,
            SchemaHash = taken.Schema.Hash,
            TimeMs = taken.Sample.TimeMs,
            Flags = (uint)taken.Sample.Flags,
            SentMs = nowMs,
            Counters = Counters(),
        };
        live.FailedCollectors.Add(Source.Failed);
        live.Values.Capacity = taken.Sample.Values.Length;
        live.Values.AddRange(taken.Sample.Values);
        foreach (var p in taken.Sample.Processes)
        {
            live.Processes.Add(new ProcessEntry
            {
                Pid = p.Pid,
                Name = p.Name,
                CpuPermyriad = p.CpuPermyriad,
                ResidentBytes = p.ResidentBytes,
                Threads = p.Threads,
            });
        }

        return live;
    }

    public AgentCounters Counters()
    {
        var outbox = Outbox.Counters;
        return new AgentCounters
        {
            MissedTicks = MissedTicks,
            LateTicks = LateTicks,
            OutboxBlocks = outbox.Blocks,
            OutboxBytes = outbox.Bytes,
            ThinnedSamples = outbox.ThinnedSamples,
            ShedSamples = outbox.ShedSamples,
        };
    }

    public void Dispose()
    {
        Source.Dispose();
        Checks?.Dispose();
        JobReports?.Dispose();
    }
}
