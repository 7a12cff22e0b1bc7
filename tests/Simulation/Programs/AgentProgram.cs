using System.Collections.Immutable;
using ClusterMonitor.Messages.Metrics;
using ClusterMonitor.NodeAgent.Checks;
using ClusterMonitor.NodeAgent.Collectors;
using ClusterMonitor.NodeAgent.Host;
using ClusterMonitor.NodeAgent.Buffering;
using ClusterMonitor.NodeAgent.Profile;
using ClusterMonitor.NodeAgent.Sampling;
using ClusterMonitor.NodeAgent.Uplink;

namespace ClusterMonitor.Simulation.Programs;

/// <summary>Simulates one agent process, including its sampler, its outbox and its successive actor systems.</summary>
internal sealed class AgentProgram
{
    /// <summary>The uptime of an actor system that resets the backoff, as in <see cref="SeedSession"/>.</summary>
    private static readonly TimeSpan StableUptime = TimeSpan.FromMinutes(1);

    private readonly Fleet _fleet;
    private readonly CountingSource _source;
    private readonly Sampler _sampler;
    private int _attempts;
    private int _systemCount;
    private TimeSpan _systemStartedAt;

    public AgentProgram(Fleet fleet, string host, int generation)
    {
        (_fleet, Host, Generation) = (fleet, host, generation);
        Process = new SimulatedProcess(fleet.Time, fleet.GetWallClock(host));
        Rng = new Random(fleet.Options.RandomSeed ^ StableHash.Compute($"{host}.{generation}"));
        _source = new CountingSource(new Random(Rng.Next()));

        // Simulates an OS-assigned port, which may or may not be reused after a restart.
        Port = 4054 + (Rng.Next(2) * generation);
        var machine = fleet.GetMachine(host);
        var bootedMs = (Process.GetUtcNow() - (fleet.Time.Elapsed - machine.BootedAt)).ToUnixTimeMilliseconds();
        var machineInfo = new MachineInfo("simulated", "1", 1, 1 << 30, bootedMs) { BootId = machine.BootedAt.ToString() };
        var profile = new AgentProfile(
            Fleet.GetNodeId(host), host, AgentIdentity.NewIncarnation(Rng), Process.GetUtcNow().ToUnixTimeMilliseconds(), "simulated",
            machineInfo, ImmutableSortedDictionary<string, string>.Empty);
        State = new AgentState(profile, _source, new Outbox(new OutboxLimits()))
        {
            CheckRunner = new AgentCheckRunner(RunCheck, Process),
            Runs = new RunRecorder(machine.LastRun, machineInfo, profile.StartedMs, run => machine.LastRun = run),
        };
        _sampler = new Sampler(State, Process);
        ScheduleNextSample();
        StartActorSystem();
    }

    public string Host { get; }
    public int Generation { get; }
    public int Port { get; }
    public SimulatedProcess Process { get; }
    public Random Rng { get; }
    public AgentState State { get; }

    /// <summary>The number of samples collected. Each sample's value is its 1-based index.</summary>
    public long SampleCount => _source.Count;

    /// <summary>The current or most recent actor system.</summary>
    public AgentSystem System { get; private set; } = null!;

    /// <summary>Schedules a new actor system to start after the current one has terminated.</summary>
    public void ScheduleRestart(bool seedReplaced)
    {
        if (seedReplaced || _fleet.Time.Elapsed - _systemStartedAt >= StableUptime)
        {
            _attempts = 0;
        }

        Process.After(ReconnectPolicy.GetDelay(_attempts++, Rng), StartActorSystem);
    }

    /// <summary>Simulates a probe that completes immediately.</summary>
    private Task<CheckResult> RunCheck(CheckTask task) => Task.FromResult(new CheckResult
    {
        Check = task.Check,
        Revision = task.Revision,
        TimeMs = Process.GetUtcNow().ToUnixTimeMilliseconds(),
        Outcome = _fleet.IsSiteUp && !(Host == Fleet.LocalAgent && _fleet.IsSeedCutOff) ? CheckOutcome.Passed : CheckOutcome.Failed,
        Phases = new CheckPhases { TotalUs = 1_000 },
    });

    private void StartActorSystem()
    {
        _systemStartedAt = _fleet.Time.Elapsed;
        System = new AgentSystem(_fleet, this, ++_systemCount);
    }

    private void ScheduleNextSample() => Process.After(_sampler.TimeUntilNextSample, () =>
    {
        _sampler.Tick();
        ScheduleNextSample();
    });
}

/// <summary>
/// Simulates an agent's actor system, which owns the uplink and the cluster membership until the agent or the seed ends the session.
/// </summary>
internal sealed class AgentSystem : ILinkEndpoint
{
    private readonly Fleet _fleet;
    private readonly AgentProgram _program;
    private readonly IActorRef _uplink;
    private readonly ReconnectPolicy _reconnectPolicy;
    private Link? _link;
    private bool _isTerminated;

    public AgentSystem(Fleet fleet, AgentProgram program, int number)
    {
        (_fleet, _program) = (fleet, program);
        Address = new Address("akka.ssl.tcp", "clustermonitor", program.Host, program.Port);
        _reconnectPolicy = new ReconnectPolicy(program.Process, Terminate);
        var name = $"{program.Host}.{program.Generation}.{number}";
        ((LocalActorRefProvider)((ExtendedActorSystem)fleet.System.Actors).Provider).RegisterExtraName(
            name, new NodeRegistryProxy(this, fleet));
        var settings = new UplinkSettings([$"/{name}"], Address.ToString()) { SeedKey = Fleet.SeedHost };
        var (state, random, reconnectPolicy) = (program.State, new Random(program.Rng.Next()), _reconnectPolicy);
        _uplink = fleet.System.StartActor(
            Process,
            Props.Create(() => new UplinkActor(state, new(), settings, program.Process, random, reconnectPolicy.OnUplinkReport)),
            name);
        Join();
    }

    public string Host => _program.Host;

    public Address Address { get; }

    public SimulatedProcess Process => _program.Process;

    /// <summary>The link to the current seed process.</summary>
    public Link Link => _link is { } link && link.Seed == _fleet.Seed ? link : _link = new Link(_fleet, this, _fleet.Seed);

    public void OnLinkStateChanged(Link link, bool isOpen, string reason)
    {
        if (!isOpen)
        {
            _uplink.Tell(new DisassociatedEvent(Address, link.Seed.Address, inbound: false), ActorRefs.NoSender);
        }
    }

    /// <summary>Terminates this actor system and schedules a replacement.</summary>
    public void Terminate(string reason) => Process.Run(() =>
    {
        if (_isTerminated)
        {
            return;
        }

        _isTerminated = true;
        _fleet.Trace.Log(Host, $"rejoining: {reason}");
        _fleet.System.Actors.Stop(_uplink);
        _link?.Close(World.Link.RestartReason);
        _program.ScheduleRestart(_reconnectPolicy.IsClusterTerminated);
    });

    private void Join()
    {
        if (!_isTerminated && !(Link is { IsOpen: true, IsReachable: true } && _fleet.Seed.Cluster.Join(this)))
        {
            Process.After(TimeSpan.FromSeconds(1), Join);
        }
    }

    /// <summary>Forwards messages over the link to the seed's node registry.</summary>
    private sealed class NodeRegistryProxy(AgentSystem system, Fleet fleet) : MinimalActorRef
    {
        public override ActorPath Path { get; } = new RootActorPath(fleet.Seed.Address) / "user" / "nodes";

        public override IActorRefProvider Provider =>
            throw new NotSupportedException("This actor reference does not belong to an actor system.");

        protected override void TellInternal(object message, IActorRef sender) =>
            system.Link.Send(system, fleet.Seed.Nodes, message, sender);
    }
}

/// <summary>
/// Produces samples that contain their own sequence number. The schema changes occasionally, as it does when a disk is added or removed.
/// </summary>
internal sealed class CountingSource(Random random) : ISampleSource
{
    private static readonly MetricDescriptor SampleNumber = MetricDescriptor.Of("simulated.number", "1", MetricKind.Gauge, 0);
    private static readonly MetricDescriptor ExtraMetric = MetricDescriptor.Of("simulated.other", "1", MetricKind.Gauge, 0);
    private static readonly MetricSchema NarrowSchema = new([SampleNumber]);
    private static readonly MetricSchema WideSchema = new([SampleNumber, ExtraMetric]);

    private bool _useWideSchema;

    public long Count { get; private set; }

    public IReadOnlyList<CollectorError> Failures => [];

    public CollectedValues Collect()
    {
        _useWideSchema ^= random.Next(40) == 0;
        Count++;
        return _useWideSchema ? new CollectedValues(WideSchema, [Count, -Count], []) : new CollectedValues(NarrowSchema, [Count], []);
    }

    public void Dispose()
    {
    }
}
