using System.Globalization;
using Akka.Actor;
using ClusterMonitor.Hosting;
using ClusterMonitor.Hosting.Links;
using ClusterMonitor.Hosting.Net;
using ClusterMonitor.Hosting.Settings;
using ClusterMonitor.Messages;
using Google.Protobuf;

namespace ClusterMonitor.Load.Light;

/// <summary>
/// One connection of a light agent. It corresponds to one actor system of a real agent, and sends the same messages at the same intervals.
/// This type is thread-safe.
/// </summary>
internal sealed class LightSession : ILinkOwner
{
    private const string UplinkPath = "/user/agent/uplink#1234567890";
    private const string RemoteWatcherPath = "/system/remote-watcher";
    private const int MiscSerializerId = 16;
    private const int SystemSerializerId = 22;

    /// <summary>As in <c>UplinkActor</c>, live samples are paused while the seed has not read the link for this long.</summary>
    private const long MaxLiveSampleDelayMs = 10_000;

    private readonly Lock _gate = new();
    private readonly LightAgent _agent;
    private readonly TimeProvider _time;
    private readonly WireMember _self;
    private readonly Link _link;
    private readonly LightMember _member;
    private readonly Dictionary<Address, LightAssociation> _associations = [];
    private string? _aggregate;
    private ulong _schemaHash;
    private ulong _sampleSequence = (ulong)Random.Shared.NextInt64();
    private ulong _watchSequence;
    private long _lastLiveSecond;
    private long _sentBlock;
    private long _nextJoinMs;
    private int _window;
    private int _helloAttempts;

    public LightSession(LightAgent agent, LinkAddress address, LinkStream stream, PeerIdentity seed, Address seedAddress, TimeProvider time)
    {
        _agent = agent;
        _time = time;
        var wireAddress = new WireAddress
        {
            System = AkkaConfig.SystemName,
            Host = address.Host,
            Port = (uint)address.Port,
            Protocol = LinkAddress.Protocol,
        };
        _self = new WireMember { Address = wireAddress, Uid = (uint)Random.Shared.Next(1, int.MaxValue) };
        _link = new Link(this, stream, seed, seedAddress, isOutbound: true);
        _member = new LightMember(_self, seedAddress, Associate);
    }

    /// <inheritdoc/>
    public long NowMs => NowUs / 1000;

    /// <inheritdoc/>
    public long NowUs => (long)_time.GetElapsedTime(0).TotalMicroseconds;

    public bool IsAccepted => _aggregate is not null;

    public bool IsMember => _member.HasJoined;

    /// <summary>Gets the seed to which the agent was redirected, or null.</summary>
    public HostPort? Redirect { get; private set; }

    private LightAssociation Primary => _associations[_link.Address];

    /// <summary>Runs until the link has ended.</summary>
    public Task RunAsync(FrameReader reader)
    {
        lock (_gate)
        {
            Associate(_link.Address, _ => SendHello());
        }

        return _link.RunAsync(reader);
    }

    public Task LeaveAsync() => _link.CloseAsync(GoodbyeCode.Leaving, "peer shut down");

    public void SendHeartbeat()
    {
        lock (_gate)
        {
            _link.Heartbeat.Send();
        }
    }

    /// <summary>Sends what is due at the start of a second.</summary>
    public void Tick(long second)
    {
        lock (_gate)
        {
            if (!_associations.ContainsKey(_link.Address))
            {
                return;
            }

            if (Primary.IsClosed || Redirect is not null)
            {
                _ = _link.CloseAsync(GoodbyeCode.Restarting, "peer is restarting");
            }
            else if (_aggregate is null)
            {
                RepeatHello();
            }
            else
            {
                SendLiveSample(second);
                SendBlocks();
                MaintainMembership(second);
            }

            if (NowMs - _link.Heartbeat.LastSentMs > 250)
            {
                _link.Heartbeat.Send();
            }
        }
    }

    /// <inheritdoc/>
    public string? OnChannelOpened(Link link, int channel, string to, string from)
    {
        new LightAssociation(link, _self, _gate) { OnMessage = HandleMessage }.Accept(channel);
        return null;
    }

    /// <inheritdoc/>
    public void OnLinkEnded(Link link, LinkCloseInfo end)
    {
    }

    private static WirePayload CreatePayload(IMessage message) =>
        LightAssociation.CreatePayload(MonitorSerializer.SerializerIdentifier, MonitorSerializer.ManifestOf(message.GetType()), message);

    private static bool Is<T>(WirePayload payload) => payload.Manifest == MonitorSerializer.ManifestOf(typeof(T));

    private void Associate(Address system, Action<LightAssociation> onReady)
    {
        if (_associations.TryGetValue(system, out var existing) && !existing.IsClosed)
        {
            if (existing.IsAssociated)
            {
                onReady(existing);
            }

            return;
        }

        _associations[system] = new LightAssociation(_link, _self, _gate)
        {
            OnMessage = HandleMessage,
            OnAssociated = () => onReady(_associations[system]),
        };
        _associations[system].Open(system);
    }

    private void HandleMessage(LightAssociation association, WirePayload payload, string sender)
    {
        if (payload.Serializer == LightMember.SerializerId)
        {
            _member.Handle(association, payload, sender);
        }
        else if (Is<BlockAcked>(payload))
        {
            _agent.RecordAck(BlockAcked.Parser.ParseFrom(payload.Message).Sequence);
            SendBlocks();
        }
        else if (Is<HelloAccepted>(payload))
        {
            HandleAccepted(HelloAccepted.Parser.ParseFrom(payload.Message), sender);
        }
        else if (Is<HelloRequest>(payload) || payload.Manifest.Contains("DeathWatchNotification", StringComparison.Ordinal))
        {
            _aggregate = null;
            _helloAttempts = 0;
        }
        else if (Is<KnownSeeds>(payload)
            && HostPort.TryParse(KnownSeeds.Parser.ParseFrom(payload.Message).MoveTo, null, out var seed, out _))
        {
            Redirect = seed;
        }
    }

    private void HandleAccepted(HelloAccepted accepted, string sender)
    {
        if (_aggregate != sender)
        {
            _aggregate = sender;
            _nextJoinMs = NowMs + accepted.JoinAfterMs;
            var watcher = LightAssociation.FormatRoot(_self.Address) + UplinkPath;
            var watch = new WireWatch { Watchee = new WireActor { Path = sender }, Watcher = new WireActor { Path = watcher } };
            var payload = LightAssociation.CreatePayload(SystemSerializerId, "Akka.Dispatch.SysMsg.Watch, Akka", watch);
            Primary.Tell(sender, UplinkPath, payload, _watchSequence++);
            var schema = _agent.Samples.CreateSchema(_agent.Number);
            _schemaHash = schema.Hash;
            Tell(schema.ToProto());
        }

        // The seed repeats its acceptance to change the window or to request a full sample.
        _lastLiveSecond = 0;
        _window = accepted.Window;
        _agent.RecordAcceptance(accepted);
        _sentBlock = _agent.AckedBlock;
    }

    /// <summary>Backs off as a real agent does when its seed is busy.</summary>
    private void RepeatHello()
    {
        _helloAttempts++;
        if (Primary.IsAssociated && _helloAttempts > 1 && (_helloAttempts <= 3 || _helloAttempts % 8 == 0))
        {
            SendHello();
        }
    }

    private void SendHello()
    {
        var machine = _agent.Samples.Source.Machine;
        var hello = new NodeHello
        {
            NodeId = _agent.NodeId,
            Name = _agent.Name,
            Incarnation = _agent.Incarnation,
            StartedMs = _agent.StartedMs,
            AgentVersion = ProgramContext.Version,
            Os = machine.Os,
            Kernel = machine.Kernel,
            Cores = machine.Cores,
            MemoryBytes = machine.MemoryBytes,
            ClockMs = _time.GetUtcNow().ToUnixTimeMilliseconds(),
            Address = LightAssociation.FormatRoot(_self.Address),
            Labels = { { "rack", string.Create(CultureInfo.InvariantCulture, $"r{_agent.Number % 20}") } },
        };
        Primary.Select(_link.Address, "/user/nodes", UplinkPath, CreatePayload(hello));
    }

    private void SendLiveSample(long second)
    {
        if (_link.Heartbeat.ReadDelayMs > MaxLiveSampleDelayMs || _agent.Samples.Latest is not var (sample, delta, processes))
        {
            return;
        }

        var live = new LiveSample
        {
            NodeId = _agent.NodeId,
            Incarnation = _agent.Incarnation,
            Sequence = ++_sampleSequence,
            TimeMs = sample.TimeMs,
            SentMs = _time.GetUtcNow().ToUnixTimeMilliseconds(),
            MaxSkewMs = 1,
            Counters = new AgentCounters(),
            Processes = { processes },
        };
        if (delta is not null && _lastLiveSecond == second - 1)
        {
            live.Delta = delta;
        }
        else
        {
            live.SchemaHash = _schemaHash;
            live.Values.AddRange(sample.Values);
        }

        _lastLiveSecond = second;
        Tell(live);
    }

    private void SendBlocks()
    {
        while (_aggregate is not null && _sentBlock - _agent.AckedBlock < _window && _agent.Samples.FindBlock(_sentBlock + 1) is { } shared)
        {
            var block = SharedSamples.WithSchema(shared, _schemaHash);
            block.NodeId = _agent.NodeId;
            block.Incarnation = _agent.Incarnation;
            _sentBlock++;
            Tell(block);
        }
    }

    private void MaintainMembership(long second)
    {
        if (!_member.HasJoined && NowMs >= _nextJoinMs)
        {
            _nextJoinMs = NowMs + 1_500;
            _member.RequestJoin(Primary);
        }

        if (_member.IsInOtherCluster && (second + _agent.Number) % 10 == 0)
        {
            Primary.Select(_link.Address, RemoteWatcherPath, RemoteWatcherPath, LightAssociation.CreatePayload(MiscSerializerId, "RWHB"));
        }
    }

    private void Tell(IMessage message) => Primary.Tell(_aggregate!, UplinkPath, CreatePayload(message));
}
