using System.Collections.Immutable;
using ClusterMonitor.Messages.Metrics;
using ClusterMonitor.NodeAgent;
using ClusterMonitor.NodeAgent.Checks;
using ClusterMonitor.NodeAgent.Collectors;
using Backoff = ClusterMonitor.NodeAgent.Backoff;

namespace Fleets.Programs;

/// <summary>One start of an agent's process: its sampler, its outbox, and one actor system after the other.</summary>
internal sealed class AgentProgram
{
    private readonly Fleet _fleet;
    private readonly CountingSource _source;
    private readonly Backoff _pauses;
    private readonly Sampler _sampler;
    private int _systems;

    public AgentProgram(Fleet fleet, string host, int life)
    {
        (_fleet, Host, Life) = (fleet, host, life);
        Machine = new Machine(fleet.Time, fleet.WallOf(host));
        Dice = new Random(fleet.Plan.Number ^ StableHash.Of($"{host}.{life}"));
        _pauses = new Backoff(Dice);
        _source = new CountingSource(new Random(Dice.Next()));

        // The system gives it any port; half of the time the one that it had before.
        Port = 4054 + (Dice.Next(2) * life);
        var profile = new AgentProfile(
            Fleet.NodeIdOf(host), host, AgentIdentity.NewIncarnation(Dice), Machine.GetUtcNow().ToUnixTimeMilliseconds(), "simulated",
            new MachineInfo("simulated", "1", 1, 1 << 30, 0), ImmutableSortedDictionary<string, string>.Empty);
        State = new AgentState(profile, _source, new Outbox(new OutboxLimits())) { Checks = new ServiceChecks(Look, Machine) };
        _sampler = new Sampler(State, Machine);
        Sample();
        Begin();
    }

    public string Host { get; }
    public int Life { get; }
    public int Port { get; }
    public Machine Machine { get; }
    public Random Dice { get; }
    public AgentState State { get; }

    /// <summary>Samples taken: their values are 1, 2, 3, …</summary>
    public long Taken => _source.Count;

    /// <summary>The actor system that it has now, or had last.</summary>
    public AgentSystem System { get; private set; } = null!;

    /// <summary>An actor system has ended, and the process has not: another one follows.</summary>
    public void Follow(bool seedReplaced)
    {
        if (seedReplaced)
        {
            _pauses.Reset();
        }

        Machine.After(_pauses.Next(), Begin);
    }

    /// <summary>Whatever it looks at answers at once.</summary>
    private Task<CheckResult> Look(CheckTask task) => Task.FromResult(new CheckResult
    {
        Check = task.Check,
        Revision = task.Revision,
        TimeMs = Machine.GetUtcNow().ToUnixTimeMilliseconds(),
        Outcome = CheckOutcome.Good,
        Phases = new CheckPhases { AllUs = 1_000 },
    });

    private void Begin() => System = new AgentSystem(_fleet, this, ++_systems);

    private void Sample() => Machine.After(_sampler.UntilNext, () =>
    {
        _sampler.Wake();
        Sample();
    });
}

/// <summary>
/// What an agent's process has to do with its seed, until one of the two gives the other up: an uplink, and a place in the cluster.
/// </summary>
internal sealed class AgentSystem : IEnd
{
    private readonly Fleet _fleet;
    private readonly AgentProgram _program;
    private readonly IActorRef _uplink;
    private readonly ReconnectPolicy _patience;
    private Link? _link;
    private bool _ended;

    public AgentSystem(Fleet fleet, AgentProgram program, int number)
    {
        (_fleet, _program) = (fleet, program);
        Address = new Address("akka.ssl.tcp", "clustermonitor", program.Host, program.Port);
        _patience = new ReconnectPolicy(program.Machine, End);
        var name = $"{program.Host}.{program.Life}.{number}";
        ((LocalActorRefProvider)((ExtendedActorSystem)fleet.System.Actors).Provider).RegisterExtraName(name, new Door(this, fleet));
        var settings = new UplinkSettings([$"/{name}"], Address.ToString()) { Seed = Fleet.SeedHost };
        var (state, dice, patience) = (program.State, new Random(program.Dice.Next()), _patience);
        _uplink = fleet.System.Start(
            Machine, Props.Create(() => new UplinkActor(state, settings, program.Machine, dice, patience.Hear)), name);
        Join();
    }

    public string Host => _program.Host;

    public Address Address { get; }

    public Machine Machine => _program.Machine;

    /// <summary>To the seed's process as it is now.</summary>
    public Link Link => _link is { } link && link.Seed == _fleet.Seed ? link : _link = new Link(_fleet, this, _fleet.Seed);

    public void Hear(Link link, bool open, string why)
    {
        if (!open)
        {
            _uplink.Tell(new DisassociatedEvent(Address, link.Seed.Address, inbound: false), ActorRefs.NoSender);
        }
    }

    /// <summary>It has no future: it ends, and another one follows.</summary>
    public void End(string why) => Machine.Run(() =>
    {
        if (_ended)
        {
            return;
        }

        _ended = true;
        _fleet.Story.Say(Host, $"joins anew: {why}");
        _fleet.System.Actors.Stop(_uplink);
        _link?.Close("link closed by peer: it begins anew");
        _program.Follow(_patience.ClusterIsGone);
    });

    private void Join()
    {
        if (!_ended && !(Link is { IsOpen: true, IsWhole: true } && _fleet.Seed.Cluster.Join(this)))
        {
            Machine.After(TimeSpan.FromSeconds(1), Join);
        }
    }

    /// <summary>The seed's registry of nodes, as a path of this actor system leads to it.</summary>
    private sealed class Door(AgentSystem system, Fleet fleet) : MinimalActorRef
    {
        public override ActorPath Path { get; } = new RootActorPath(fleet.Seed.Address) / "user" / "nodes";

        public override IActorRefProvider Provider => throw new NotSupportedException("it belongs to no actor system");

        protected override void TellInternal(object message, IActorRef sender) =>
            system.Link.Send(system, fleet.Seed.Nodes, message, sender);
    }
}

/// <summary>Each sample says which one it is; now and then the columns change, as they do when a disk comes or goes.</summary>
internal sealed class CountingSource(Random dice) : ISampleSource
{
    private static readonly MetricDescriptor s_number = MetricDescriptor.Of("simulated.number", "1", MetricKind.Gauge, 0);
    private static readonly MetricDescriptor s_other = MetricDescriptor.Of("simulated.other", "1", MetricKind.Gauge, 0);
    private static readonly MetricSchema s_narrow = new([s_number]);
    private static readonly MetricSchema s_wide = new([s_number, s_other]);

    private bool _wide;

    public long Count { get; private set; }

    public IReadOnlyList<string> Failed => [];

    public CollectedValues Collect()
    {
        _wide ^= dice.Next(40) == 0;
        Count++;
        return _wide ? new CollectedValues(s_wide, [Count, -Count], []) : new CollectedValues(s_narrow, [Count], []);
    }

    public void Dispose()
    {
    }
}
