using ClusterMonitor.Seed.Membership;
using ClusterMonitor.Seed.Nodes.Archive;
using ClusterMonitor.Seed.Nodes.History;

namespace ClusterMonitor.Seed.Fleet;

/// <summary>The fleet as lists show it. Answers pulls with what changed, or holds them until something does.</summary>
internal sealed class FleetProjection : ReceiveActor, IWithTimers
{
    /// <summary>Journals are read one after the other when a seed starts; the last minutes of many nodes are read together.</summary>
    private static readonly TimeSpan GatherReadable = TimeSpan.FromMilliseconds(200);

    private readonly SeedIdentity _seed;
    private readonly ICanTell _membership;
    private readonly TimeProvider _clock;
    private readonly FleetTable _table = new();
    private readonly LongPollSubscribers<FleetFrame> _viewers;
    private readonly SortedDictionary<string, string> _warnings = new(StringComparer.Ordinal);
    private readonly ShedCount _shed = new();
    private readonly TrailReader? _trails;
    private readonly List<string> _withoutTrail = [];
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly Dictionary<IActorRef, FleetPull> _pulls = [];
    private readonly Func<IEnumerable<ClusterMember>>? _members;
    private readonly int _mostBytes;
    private HistorySized _history = new(0, 0);
    private int _viewerCount;

    /// <param name="history">Source for the last minute of CPU when the seed starts; null: trails start with the first samples.</param>
    public FleetProjection(SeedIdentity seed, ICanTell membership, TimeProvider clock, INodeHistory? history)
        : this(seed, membership, clock, history, members: null)
    {
    }

    /// <param name="members">Lists the cluster members of all seeds; null: this seed has them all.</param>
    public FleetProjection(
        SeedIdentity seed, ICanTell membership, TimeProvider clock, INodeHistory? history, Func<IEnumerable<ClusterMember>>? members)
    {
        _members = members;
        _trails = history is null ? null : new TrailReader(history);
        _seed = seed;
        _membership = membership;
        _clock = clock;
        _viewers = new LongPollSubscribers<FleetFrame>(seed.Incarnation, Frame, this, Fit);
        _mostBytes = FleetParts.MostBytes(Context.System.Settings.Config);
        Receive<NodeSampled>(sampled =>
        {
            _table.Apply(sampled);
            _shed.Note(sampled.NodeId, sampled.Shed, NowMs);
            Changed();
        });
        Receive<NodeStatusChanged>(s =>
        {
            _table.Apply(s);
            Changed();
        });
        Receive<HistoryReadable>(readable =>
        {
            _withoutTrail.Add(readable.NodeId);
            if (_trails is not null && !Timers.IsTimerActive(nameof(ReadTrails)))
            {
                Timers.StartSingleTimer(nameof(ReadTrails), default(ReadTrails), GatherReadable);
            }
        });
        Receive<ReadTrails>(_ => BeginTrails());
        Receive<TrailsRead>(read =>
        {
            foreach (var (nodeId, trail) in read.Trails)
            {
                _table.Apply(nodeId, trail);
            }

            Changed();
        });
        Receive<Status.Failure>(failure => _log.Warning(
            "The last minute of CPU from before the seed's start is not shown: {Why}", failure.Cause.Message));
        Receive<NodeRemoved>(r =>
        {
            _table.Apply(r);
            _shed.Forget(r.NodeId);
            Changed();
        });
        Receive<FleetPull>(Pull);
        Receive<FleetNodeQuery>(q => Sender.Tell((object?)_table.Find(q.NameOrId) ?? MembershipQueries.Unknown(q.NameOrId)));
        Receive<NodeRequest>(PassOn);
        Receive<GetConnectedPeers>(_ => Sender.Tell(new ConnectedPeers(_table.ConnectedNames, [])));
        Receive<ViewersCounted>(v => _viewerCount = v.Count);
        Receive<WarningRaised>(Warn);
        Receive<HistorySized>(sized => _history = sized);
        Receive<Flush>(_ => _viewers.AnswerAll());
        Receive<LongPollExpired>(ended => _viewers.Answer(ended.Viewer));
    }

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PostRestart(Exception reason)
    {
        base.PostRestart(reason);
        _membership.Tell(new RepublishState(), Self);
    }

    private long NowMs => _clock.GetUtcNow().ToUnixTimeMilliseconds();

    private void Pull(FleetPull pull)
    {
        var after = pull.SeedIncarnation == _seed.Incarnation ? pull.After : "";
        if (pull.Members || after.Length > 0)
        {
            var frame = Frame(_viewers.KnownVersion(pull.SeedIncarnation, pull.KnownVersion));
            if (pull.Members)
            {
                frame.Members.Add(_members?.Invoke() ?? ClusterMembers.Of(AgentClusters.Of(Context.System)));
            }

            Sender.Tell(pull.Parts ? FleetParts.Of(frame, after, _mostBytes) : frame);
        }
        else
        {
            _pulls[Sender] = pull;

            // In a large fleet something has always changed: a viewer that got it at once would draw many frames a second.
            var known = _viewers.KnownVersion(pull.SeedIncarnation, pull.KnownVersion);
            var gathers = pull.Sight is not null && FleetWindow.IsLarge(_table) && known > 0 && known < _table.Version;
            _viewers.Pull(Sender, pull.SeedIncarnation, pull.KnownVersion, pull.MaxWaitMs, gathers ? known : _table.Version);
            if (gathers)
            {
                Changed();
            }
        }
    }

    private void PassOn(NodeRequest request)
    {
        if (_table.IdOf(request.NameOrId) is { } id)
        {
            request.To.Tell(request.WithId(id), Sender);
        }
        else if (request.Elsewhere is { } elsewhere)
        {
            elsewhere.Tell(request.Original, Sender);
        }
        else
        {
            Sender.Tell(MembershipQueries.Unknown(request.NameOrId));
        }
    }

    private FleetFrame Fit(IActorRef viewer, FleetFrame frame) => _pulls.Remove(viewer, out var pull) && pull.Parts
        ? FleetParts.Of(FleetWindow.Of(frame, pull.Sight, _table), after: "", _mostBytes)
        : frame;

    private void BeginTrails()
    {
        string[] nodes = [.. _withoutTrail];
        _withoutTrail.Clear();
        _trails!.Read(nodes, NowMs).PipeTo(Self, Self, trails => new TrailsRead(trails), e => new Status.Failure(e));
    }

    private void Changed()
    {
        if (_viewers.Any && !Timers.IsTimerActive(Flush.Now))
        {
            Timers.StartSingleTimer(Flush.Now, Flush.Now, FleetWindow.Gather(_table));
        }
    }

    private void Warn(WarningRaised warning)
    {
        if (warning.Text.Length == 0)
        {
            _warnings.Remove(warning.Source);
        }
        else
        {
            _warnings[warning.Source] = warning.Text;
        }
    }

    private FleetFrame Frame(long known)
    {
        var frame = _table.FrameSince(known);
        frame.SeedIncarnation = _seed.Incarnation;
        frame.TimeMs = _clock.GetUtcNow().ToUnixTimeMilliseconds();
        frame.Seed = _seed.ToInfo(_viewerCount);
        frame.Seed.AgentsConnected = _table.Connected;
        frame.Seed.Containers = _table.Containers;
        frame.Seed.FramesShed = _shed.LastMinute(NowMs);
        frame.Seed.Warning = string.Join("; ", _warnings.Values);
        frame.Seed.Pages = _seed.Pages;
        frame.Seed.HistoryBytes = _history.Bytes;
        frame.Seed.HistoryExpectedBytes = _history.ExpectedBytes;
        return frame;
    }

    private sealed class Flush
    {
        public static readonly Flush Now = new();
    }

    private readonly record struct ReadTrails;

    private sealed record TrailsRead(IReadOnlyDictionary<string, CpuTrail> Trails);
}
