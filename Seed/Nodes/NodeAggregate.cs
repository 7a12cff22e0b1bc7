using ClusterMonitor.Seed.Nodes.Archive;
using ClusterMonitor.Seed.Nodes.History;

namespace ClusterMonitor.Seed.Nodes;

/// <summary>
/// The actor of one node. <see cref="NodeStream"/> takes what its agent sends, <see cref="NodeStore"/> keeps it; this brings them the
/// messages, and answers questions about the node. The store's journal is a child actor: while that fails or is being read, live samples
/// are shown all the same. History is read by other threads, so that a long question never delays a sample.
/// </summary>
internal sealed class NodeAggregate : ReceiveActor, IWithTimers, IWithUnboundedStash
{
    private readonly string _nodeId;
    private readonly NodesDependencies _needs;
    private readonly HistoryReader _history;
    private readonly NodeStore _store;
    private readonly PendingAgentRequests _asks = new();
    private readonly NodeStream _stream;
    private readonly ILoggingAdapter _log = Context.GetLogger();

    /// <summary>Makes the aggregate of a node.</summary>
    /// <param name="nodeId">The node's id.</param>
    /// <param name="needs">The actors that it talks to.</param>
    /// <param name="history">Reads the history of any node.</param>
    /// <param name="schemas">The schemas of all nodes; machines of one kind share theirs.</param>
    public NodeAggregate(string nodeId, NodesSettings settings, NodesDependencies needs, HistoryReader history, SchemaPool schemas)
    {
        _nodeId = nodeId;
        _needs = needs;
        _history = history;
        _store = new NodeStore(nodeId, settings, needs, schemas, Context, this) { Name = nodeId };
        _stream = new NodeStream(nodeId, settings, needs, _store, Context, this);
        Streaming();
        Storing();
        Answering();
    }

    /// <inheritdoc/>
    public ITimerScheduler Timers { get; set; } = null!;

    /// <inheritdoc/>
    public IStash Stash { get; set; } = null!;

    private long NowMs => _needs.Clock.GetUtcNow().ToUnixTimeMilliseconds();

    /// <inheritdoc/>
    protected override SupervisorStrategy SupervisorStrategy() => new OneForOneStrategy(e =>
    {
        _log.Error(e, "The journal of node {Node} failed: {Why}", _store.Name, e.Message);
        _store.Failed(new BlockJournalFailed(Writing: false, e.Message));
        return Directive.Stop;
    });

    /// <inheritdoc/>
    protected override void PreStart() => _store.Open();

    private void Streaming()
    {
        Receive<AgentAdmitted>(_stream.Admit);
        Receive<NodeStream.GreetingDue>(_ => _stream.Greet());
        Receive<SchemaAnnounced>(_store.Learn);
        Receive<LiveSample>(_stream.TakeLive);
        Receive<NodeStream.DelayedSampleDue>(_ => _stream.TakeDelayed());
        Receive<BlockOffered>(_stream.TakeBlock);
        Receive<BlocksAbandoned>(_stream.PassOver);
        Receive<AgentRequest>(asked => _asks.Ask(asked, _stream.Agent, _stream.Hello, Sender, Self));
        Receive<ProcessesSeen>(seen => _asks.Answer(seen.Ask, seen.List ?? new ProcessList(), Self));
        Receive<WorkloadsSeen>(seen => _asks.Answer(seen.Ask, seen.List ?? new WorkloadList(), Self));
        Receive<JobTaken>(taken => _asks.Answer(
            taken.Ask,
            taken.Problem.Length == 0 ? new OperatorDone { Text = "taken" } : new QueryRefused { Text = taken.Problem },
            Self));
        Receive<ActionAnswered>(answered => _asks.Answer(
            answered.Ask,
            answered.Allowed ?? answered.Output ?? (IMessage)new QueryRefused { Text = answered.Refused },
            Self));
        Receive<ChecksSeen>(_stream.PassOn);
        Receive<AgentGone>(gone => _stream.AgentGone(gone.Incarnation));
        Receive<AgentCutOff>(cutOff => _stream.SealTail(cutOff.Incarnation));
    }

    private void Storing()
    {
        Receive<NodeNamed>(named => _store.Name = named.Name);
        Receive<NodeRecovered>(
            recovered =>
            {
                _store.Recovered(recovered);
                _stream.Covered(recovered.Behind);
                JournalChanged();
            },
            _ => _store.IsJournal(Sender));
        Receive<EventWritten>(
            written =>
            {
                _store.Written(written);
                _stream.Written(written.Event);
            },
            _ => _store.IsJournal(Sender));
        Receive<BlockJournalFailed>(_store.Failed, _ => _store.IsJournal(Sender));
        Receive<Terminated>(
            _ =>
            {
                _store.JournalEnded();
                if (_store.Phase == StorePhase.Removed)
                {
                    Context.Stop(Self);
                }
                else
                {
                    JournalChanged();
                }
            },
            ended => _store.IsJournal(ended.ActorRef));
        Receive<NodeStore.OpeningDue>(_ => _store.Open());
        Receive<JournalWritable>(writable => _store.OthersCanWrite(writable.Now));
        Receive<NodeRemoved>(_ => _store.Remove());
        Receive<GetCompactionLimit>(wanted => _store.WantCompaction(wanted.BoundaryMs, Sender));
        Receive<Compacted>(_store.Compacted);
        Receive<SaveSnapshotSuccess>(_store.Saved);
        Receive<SaveSnapshotFailure>(_store.NotSaved);
    }

    /// <summary>
    /// The journal was opened or is gone: the agent hears how many blocks it may send, and who asked for history gets an answer.
    /// </summary>
    private void JournalChanged()
    {
        _stream.Greet();
        Stash.UnstashAll();
    }
    private void Answering()
    {
        Receive<AggregateQuery>(_ =>
        {
            var detail = new NodeDetail
            {
                SeedShedSamples = _stream.Shed,
                TimeMs = NowMs,
                BlocksStored = _store.Index.Blocks,
                BytesStored = _store.Index.Bytes,
            };
            _stream.Live.Describe(detail);
            Sender.Tell(detail, Self);
        });
        Receive<HistoryQuery>(query => WithHistory(() => AnswerHistory(query)));
        Receive<GetHistoryContext>(wanted => WithHistory(() => Sender.Tell(ContextOf(wanted.FromMs, wanted.ToMs), Self)));
    }

    /// <summary>Runs the answer once the journal has been read for the first time.</summary>
    private void WithHistory(Action answer)
    {
        if (_store.IsKnown)
        {
            answer();
        }
        else if (_store.Phase == StorePhase.Reading)
        {
            Stash.Stash();
        }
        else
        {
            Sender.Tell(
                new QueryRefused
                {
                    Text = $"the journal of node {_store.Name} can't be read: the reason is in the seed's log, and it retries",
                },
                Self);
        }
    }

    private void AnswerHistory(HistoryQuery query)
    {
        var name = _store.Name;
        _history.Answer(query, ContextOf(query.FromMs, query.ToMs))
            .PipeTo(Sender, Self, null, e => new QueryRefused { Text = $"the history of {name} can't be read: {e.Message}" });
    }

    /// <summary>The node's data that a reader of this span needs.</summary>
    private HistoryContext ContextOf(long fromMs, long toMs)
    {
        var index = _store.Index;
        var live = _stream.Live;
        var tail = live.Tail.Entries;
        var from = fromMs < long.MinValue + CounterRate.LongestGapMs ? fromMs : fromMs - CounterRate.LongestGapMs;
        return new HistoryContext(_nodeId, _store.Name, _store.Schemas.All, live.Schema, index.Find(from, toMs, _store.NewestNr), [.. tail])
        {
            OldestMs = Math.Min(index.FirstMs, tail.Count == 0 ? long.MaxValue : tail.Min(e => e.Sample.TimeMs)),
            NewestMs = Math.Max(index.LastMs, tail.Count == 0 ? long.MinValue : tail.Max(e => e.Sample.TimeMs)),
            NowMs = NowMs,
        };
    }
}
