using ClusterMonitor.Seed.Nodes.Archive;

namespace ClusterMonitor.Seed.Nodes;

/// <summary>
/// The exchange with a node's agent: its hello, live samples, blocks and their acks. Part of <see cref="NodeAggregate"/>, in whose
/// messages it works.
/// </summary>
/// <param name="nodeId">The node's id.</param>
/// <param name="needs">The actors that get its samples.</param>
/// <param name="store">Stores the blocks.</param>
/// <param name="context">The aggregate's context: parent, children, sender of the current message.</param>
/// <param name="timers">The aggregate's timers.</param>
internal sealed class NodeStream(
    string nodeId, NodesSettings settings, NodesDependencies needs, NodeStore store, IActorContext context, IWithTimers timers)
{
    private const long AskAgainMs = 1000;

    private readonly LiveSampleBuffer _live = new();
    private readonly ILoggingAdapter _log = context.GetLogger();
    private AgentAdmitted? _agent;
    private bool _isAgentGone;
    private (LiveSample Sample, IActorRef From)? _delayed;
    private long? _helloWantedMs;

    /// <summary>The newest samples.</summary>
    public LiveSampleBuffer Live => _live;

    /// <summary>The agent, while it is there.</summary>
    public NodeHello? Hello => _agent?.Hello;

    public IActorRef? Agent => _isAgentGone ? null : _agent?.Agent;

    /// <summary>Live samples that were dropped because the agent sent too many.</summary>
    public long Shed => _live.Shed;

    /// <summary>The process of the agent that is admitted; 0 before the first.</summary>
    private ulong Incarnation => _agent?.Hello.Incarnation ?? 0;

    private long NowMs => needs.Clock.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>Membership has admitted the agent.</summary>
    public void Admit(AgentAdmitted admitted)
    {
        var hello = admitted.Hello;
        if (hello.Incarnation != Incarnation)
        {
            SealTail(Incarnation);
            _live.BeginIncarnation();
        }

        _agent = admitted;
        _isAgentGone = false;
        if (hello.Schema is not null)
        {
            store.Learn(hello.Schema);
        }

        if (store.Phase == StorePhase.Reading)
        {
            // The journal will soon know the last stored block; live samples need not wait longer than this.
            timers.Timers.StartSingleTimer(nameof(GreetingDue), default(GreetingDue), settings.GreetWithin);
        }
        else
        {
            Greet();
        }
    }

    /// <summary>
    /// Tells the agent how far its blocks have come and how many it may send: in answer to its hello, and whenever that changes.
    /// </summary>
    public void Greet()
    {
        timers.Timers.Cancel(nameof(GreetingDue));
        if (_agent is not { } admitted || _isAgentGone)
        {
            return;
        }

        var hello = admitted.Hello;
        if (store.IsOpen && hello.OldestUnackedSequence > 1)
        {
            // The agent has deleted the blocks before this one.
            store.Marks.Abandon(hello.Incarnation, hello.OldestUnackedSequence - 1);
        }

        var accepted = new HelloAccepted
        {
            SeedIncarnation = settings.SeedIncarnation,
            SeedName = settings.SeedName,
            Window = store.IsOpen ? settings.Window : 0,
            ClockMs = NowMs,
            JoinAfterMs = (int)admitted.JoinAfter.TotalMilliseconds,
        };
        accepted.Acked.Add(store.Marks.All.Select(m => new AckedUpTo { Incarnation = m.Incarnation, Sequence = m.AckedSequence }));
        context.Parent.Tell(new AgentHandshakeCompleted(admitted.Agent), context.Self);
        admitted.Agent.Tell(accepted, context.Self);
    }

    /// <summary>A live sample came. An agent that sends more than its share has only the newest of them shown.</summary>
    public void TakeLive(LiveSample live)
    {
        if (live.Incarnation != Incarnation || store.Schemas.Find(live.SchemaHash) is null)
        {
            WantHello();
            return;
        }

        if (!ArchiveTimes.IsDate(live.TimeMs))
        {
            return;
        }

        if (_isAgentGone)
        {
            // It was only out of sight, and may have missed how many blocks it may send.
            _isAgentGone = false;
            Greet();
        }

        var now = NowMs;
        if (_delayed is not null)
        {
            _live.CountShed();
        }
        else if (_live.TryPass(now))
        {
            Show(live, context.Sender);
            return;
        }
        else
        {
            timers.Timers.StartSingleTimer(
                nameof(DelayedSampleDue), default(DelayedSampleDue), TimeSpan.FromMilliseconds(Math.Max(1, _live.NextMs - now)));
        }

        _delayed = (live, context.Sender);
    }

    /// <summary>The sample that had to wait is shown.</summary>
    public void TakeDelayed()
    {
        if (_delayed is { } delayed)
        {
            _delayed = null;
            Show(delayed.Sample, delayed.From);
        }
    }

    /// <summary>Forwards the agent's results of checks.</summary>
    public void PassOn(ChecksSeen seen)
    {
        if (seen.Incarnation == Incarnation)
        {
            needs.Checks.Tell(seen, context.Self);
        }
    }

    /// <summary>The agent offers a block.</summary>
    public void TakeBlock(BlockOffered block)
    {
        if (!store.IsOpen)
        {
            // The agent keeps it until it is acked, and offers it again when it may send blocks.
            return;
        }

        if (block.Incarnation != Incarnation || store.Schemas.Find(block.SchemaHash) is not { } schema)
        {
            WantHello();
        }
        else if (store.Offer(block, schema) is BlockDecision.Acked or BlockDecision.OutOfOrder)
        {
            Ack(block.Incarnation);
        }
    }

    /// <summary>The agent has deleted some blocks, and continues after them.</summary>
    public void PassOver(BlocksAbandoned abandoned)
    {
        if (abandoned.Incarnation != Incarnation || !store.IsOpen)
        {
            return;
        }

        if (abandoned.Samples > 0)
        {
            _log.Warning("Node {Node} lost {Count} samples: its outbox was full", store.Name, abandoned.Samples);
        }

        if (!store.PassOver(abandoned))
        {
            // A block before them is missing: the ack makes the agent offer it again.
            Ack(abandoned.Incarnation);
        }
    }

    /// <summary>The journal has committed an event: a block is acked now, and its samples leave the tail.</summary>
    public void Written(object written)
    {
        switch (written)
        {
            case BlockStored stored:
                _live.Tail.Cover(stored.Offered.Incarnation, stored.Offered.FirstMs, stored.Offered.LastMs);
                if (!stored.SealedBySeed)
                {
                    Ack(stored.Offered.Incarnation);
                }

                break;
            case BlockOffered unusable:
                Ack(unusable.Incarnation);
                break;
            case BlocksAbandoned abandoned:
                Ack(abandoned.Incarnation);
                break;
            default:
                break;
        }
    }

    /// <summary>The journal was read, and has these blocks.</summary>
    public void Covered(IReadOnlyList<BlockSpan> blocks)
    {
        if (_live.Tail.Entries.Count > 0)
        {
            foreach (var block in blocks)
            {
                _live.Tail.Cover(block.Incarnation, block.FirstMs, block.LastMs);
            }
        }
    }

    /// <summary>This process of the agent is down, left or was replaced.</summary>
    public void AgentGone(ulong incarnation)
    {
        SealTail(incarnation);
        _isAgentGone |= incarnation == Incarnation;
    }

    /// <summary>The last seconds of an agent that is gone are known from its live samples only: they are stored as blocks.</summary>
    public void SealTail(ulong incarnation)
    {
        store.KeepTail(_live.Tail.Seal(nodeId, incarnation));
        _live.Tail.Drop(incarnation);
    }

    private void Show(LiveSample live, IActorRef from)
    {
        if (live.Incarnation != Incarnation || store.Schemas.Find(live.SchemaHash) is not { } schema
            || _live.Take(live, schema, store.Schemas.Vitals(live.SchemaHash)!) is not { } vitals)
        {
            return;
        }

        var now = NowMs;
        vitals.TakenToSeedMs = now - live.TimeMs;
        var sampled = new NodeSampled(nodeId, live.Incarnation, schema, _live.Newest!, vitals)
        {
            AtMs = now,
            SkewMs = live.SentMs == 0 ? 0 : live.SentMs - now,
            FailedCollectors = live.FailedCollectors,
            Shed = Shed,
        };
        needs.Fleet.Tell(sampled, from);
        needs.Membership.Tell(sampled, from);
        needs.Alerts.Tell(sampled, from);
    }

    private void Ack(ulong incarnation)
    {
        if (_agent is { } admitted && admitted.Hello.Incarnation == incarnation)
        {
            admitted.Agent.Tell(new BlockAcked { Incarnation = incarnation, Sequence = store.Marks.Acked(incarnation) }, context.Self);
        }
    }

    /// <summary>Asks for a hello, at most once a second however much the agent sends.</summary>
    private void WantHello()
    {
        if (_helloWantedMs is not { } last || NowMs - last is >= AskAgainMs or < 0)
        {
            _helloWantedMs = NowMs;
            context.Sender.Tell(new HelloWanted { SeedIncarnation = settings.SeedIncarnation }, context.Self);
        }
    }

    /// <summary>The hello is answered, whether the journal is read or not.</summary>
    internal readonly record struct GreetingDue;

    /// <summary>The sample that had to wait may be shown.</summary>
    internal readonly record struct DelayedSampleDue;
}
