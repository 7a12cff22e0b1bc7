using ClusterMonitor.Seed.History;
using ClusterMonitor.Seed.History.Archive;

namespace ClusterMonitor.Seed.Fleet.Nodes;

/// <summary>
/// Implements the agent protocol for one node: the handshake, live samples, blocks and acknowledgments. Must only be used from within
/// <see cref="NodeAggregate"/>.
/// </summary>
/// <param name="context">The actor context of the owning aggregate.</param>
/// <param name="timers">The timers of the owning aggregate.</param>
internal sealed class AgentProtocolHandler(
    string nodeId,
    NodeRegistrySettings settings,
    NodeAggregateDependencies dependencies,
    NodeStore store,
    IActorContext context,
    IWithTimers timers)
{
    private const long HelloRequestIntervalMs = 1000;

    // Shorter than the sample interval, so that a lost resync request is retried on the next sample.
    private const long ResyncIntervalMs = 500;

    private readonly DeltaDecoder _decoder = new();
    private readonly BackfillTracker _backfill = new();
    private readonly LiveSampleBuffer _sampleBuffer = new(settings.TailBudget, settings.BlockSeconds);
    private readonly ILoggingAdapter _log = context.GetLogger();
    private AgentAdmitted? _admission;
    private bool _isAgentDisconnected;
    private bool _wasStoreFull;
    private bool _hasExtendedBlocks;
    private (DecodedSample Sample, IActorRef From)? _delayedSample;
    private long? _lastHelloRequestMs;
    private long? _lastResyncMs;
    private long _sampleSequence;

    public LiveSampleBuffer SampleBuffer => _sampleBuffer;

    /// <summary>The handshake message of the admitted agent, or null if no agent has been admitted.</summary>
    public NodeHello? Hello => _admission?.Hello;

    public IActorRef? Agent => _isAgentDisconnected ? null : _admission?.Agent;

    public IReadOnlyList<string> CollectorErrors => _isAgentDisconnected ? [] : _sampleBuffer.CollectorErrors;

    /// <summary>The number of live samples dropped by rate limiting.</summary>
    public long DroppedCount => _sampleBuffer.DroppedCount;

    /// <summary>The incarnation of the admitted agent, or 0 if no agent has been admitted.</summary>
    private ulong Incarnation => _admission?.Hello.Incarnation ?? 0;

    private long NowMs => dependencies.Clock.GetUtcNow().ToUnixTimeMilliseconds();

    public void Admit(AgentAdmitted admission)
    {
        var hello = admission.Hello;
        if (hello.Incarnation != Incarnation)
        {
            SealTail(Incarnation);
            _sampleBuffer.BeginIncarnation();
        }

        _admission = admission;
        _isAgentDisconnected = false;
        if (store.Journal.State == NodeStoreState.Recovering)
        {
            // Wait briefly for recovery to find the last stored block, but do not block live samples for longer than the timeout.
            timers.Timers.StartSingleTimer(nameof(HandshakeTimerElapsed), default(HandshakeTimerElapsed), settings.MaxHandshakeDelay);
        }
        else
        {
            SendHelloAccepted();
        }
    }

    /// <summary>
    /// Sends the acknowledged sequence numbers and the send window to the agent. Called in response to a handshake and whenever the window
    /// changes.
    /// </summary>
    public void SendHelloAccepted()
    {
        timers.Timers.Cancel(nameof(HandshakeTimerElapsed));
        if (_admission is not { } admission || _isAgentDisconnected)
        {
            return;
        }

        var hello = admission.Hello;
        if (store.Journal.IsOpen && hello.OldestUnackedSequence > 1)
        {
            // The agent has already discarded all earlier blocks.
            store.Watermarks.Abandon(hello.Incarnation, hello.OldestUnackedSequence - 1);
        }

        var accepted = new HelloAccepted
        {
            SeedIncarnation = settings.SeedIncarnation,
            SeedName = settings.SeedName,
            Window = store.Journal.IsOpen && !store.IsFull ? settings.SendWindow : 0,
            ClockMs = NowMs,
            JoinAfterMs = (int)admission.JoinDelay.TotalMilliseconds,
            SupportsDeltas = true,
            SupportsSchemaDeltas = true,
            BlockSeconds = settings.IsSeedBehind() ? BlockLength.MaxSeconds : settings.BlockSeconds,
        };
        _hasExtendedBlocks = accepted.BlockSeconds != settings.BlockSeconds;
        _wasStoreFull = store.IsFull;
        accepted.Acked.Add(store.Watermarks.All.Select(m => new AckedUpTo { Incarnation = m.Incarnation, Sequence = m.AckedSequence }));
        context.Parent.Tell(new AgentHandshakeCompleted(admission.Agent), context.Self);
        admission.Agent.Tell(accepted, context.Self);
    }

    /// <summary>Processes a live sample. If the agent exceeds the rate limit, only its most recent sample is published.</summary>
    public void HandleLiveSample(LiveSample live)
    {
        if (live.Incarnation != Incarnation)
        {
            RequestHello();
            return;
        }

        // Decode before rate limiting, because the next delta depends on this sample even if it is not published.
        var sample = _decoder.Decode(live);
        if (sample is not null && !store.Schemas.Log.Contains(sample.SchemaHash))
        {
            RequestHello();
            return;
        }

        if (!ArchiveIntervals.IsValidTimestamp(live.TimeMs))
        {
            return;
        }

        if (_isAgentDisconnected)
        {
            // The agent was only temporarily unreachable and may have missed a window update.
            _isAgentDisconnected = false;
            SendHelloAccepted();
        }

        UpdateWindow();
        if (sample is null)
        {
            // The base of the delta was dropped. Skipping a number tells the rules that samples are missing.
            _sampleSequence++;
            RequestResync();
            return;
        }

        var now = NowMs;
        if (_delayedSample is not null)
        {
            _sampleBuffer.RecordDropped();
        }
        else if (_sampleBuffer.TryAcquire(now))
        {
            PublishSample(sample, context.Sender);
            return;
        }
        else
        {
            timers.Timers.StartSingleTimer(
                nameof(DelayedSampleDue),
                default(DelayedSampleDue),
                TimeSpan.FromMilliseconds(Math.Max(1, _sampleBuffer.NextTokenAvailableAtMs - now)));
        }

        _delayedSample = (sample, context.Sender);
    }

    public void PublishDelayedSample()
    {
        if (_delayedSample is { } delayed)
        {
            _delayedSample = null;
            if (delayed.Sample.Message.Incarnation == Incarnation)
            {
                PublishSample(delayed.Sample, delayed.From);
            }
        }
    }

    public void ForwardCheckResults(CheckResults results)
    {
        if (results.Incarnation == Incarnation)
        {
            dependencies.Checks.Tell(results, context.Self);
        }
    }

    public void HandleBlock(BlockOffered block)
    {
        UpdateWindow();
        if (!store.Journal.IsOpen || store.IsFull)
        {
            // The agent retains unacknowledged blocks and resends them when the window reopens.
            return;
        }

        if (block.Incarnation == Incarnation && !block.BlockHash.IsEmpty)
        {
            HandleBlockReference(block);
        }
        else if (block.Incarnation != Incarnation || store.Schemas.Find(block.SchemaHash) is not { } schema)
        {
            RequestHello();
        }
        else if (store.Offer(block, schema) is BlockDecision.Acked or BlockDecision.OutOfOrder)
        {
            SendAck(block.Incarnation);
        }
    }

    /// <summary>Advances the sequence past blocks that the agent has discarded.</summary>
    public void HandleAbandonedBlocks(BlocksAbandoned abandoned)
    {
        if (abandoned.Incarnation != Incarnation || !store.Journal.IsOpen)
        {
            return;
        }

        if (abandoned.Samples > 0)
        {
            _log.Warning("Node {Node} dropped {Count} samples because its outbox was full", store.Name, abandoned.Samples);
        }

        if (!store.TrySkipAbandonedBlocks(abandoned))
        {
            // An earlier block is missing. The acknowledgment causes the agent to resend it.
            SendAck(abandoned.Incarnation);
        }
    }

    /// <summary>Acknowledges a committed block and removes its samples from the live tail.</summary>
    public void OnEventWritten(object journalEvent)
    {
        switch (journalEvent)
        {
            case BlockStored stored:
                var block = stored.Offered;
                var liveCount = _sampleBuffer.Tail.MarkStored(block.Incarnation, block.FirstMs, block.LastMs);

                // The start of a long block is old even if each of its samples arrived on time.
                settings.LateSamples.OnBlockStored(liveCount < block.Samples ? block.FirstMs : block.LastMs, NowMs);

                // A sealed tail overtakes the blocks in the agent's outbox. A device has no outbox.
                if (!stored.SealedBySeed || DeviceNode.IsDeviceId(nodeId))
                {
                    _sampleBuffer.Tail.MarkDelivered(block.LastMs);
                }

                if (!stored.SealedBySeed)
                {
                    SendAck(block.Incarnation);
                    if (_backfill.Add(block, liveCount) is { Count: > 0 } periods)
                    {
                        context.Parent.Tell(new BackfillStored(nodeId, periods), context.Self);
                    }
                }

                break;
            case BlockOffered invalidBlock:
                SendAck(invalidBlock.Incarnation);
                break;
            case BlocksAbandoned abandoned:
                SendAck(abandoned.Incarnation);
                break;
            default:
                break;
        }
    }

    /// <summary>Removes the samples of recovered blocks from the live tail.</summary>
    public void MarkBlocksStored(IReadOnlyList<BlockTimeRange> blocks)
    {
        if (_sampleBuffer.Tail.Count > 0)
        {
            foreach (var block in blocks)
            {
                _sampleBuffer.Tail.MarkStored(block.Incarnation, block.FirstTimestampMs, block.LastTimestampMs);
            }
        }
    }

    /// <summary>Handles an agent process that went down, shut down or was replaced.</summary>
    public void OnAgentTerminated(ulong incarnation)
    {
        SealTail(incarnation);
        _isAgentDisconnected |= incarnation == Incarnation;
    }

    /// <summary>
    /// Stores the remaining live samples as blocks. These samples are the only record of the last seconds before a disconnect.
    /// </summary>
    public void SealTail(ulong incarnation)
    {
        _backfill.OnContactLost();

        // While the agent sends a backlog, a live sample can outlast the registration of its schema.
        foreach (var schema in _sampleBuffer.Tail.ToArray().Select(entry => entry.Schema).Distinct())
        {
            store.AddSchema(schema);
        }

        store.StoreTailBlocks(_sampleBuffer.Tail.SealIntoBlocks(nodeId, incarnation));
        _sampleBuffer.Tail.RemoveIncarnation(incarnation);
    }

    /// <summary>Adds a sample to the live tail and sends it to the subscribers.</summary>
    public void PublishSample(DecodedSample decoded, IActorRef sender)
    {
        var (sample, schemaHash, values) = decoded;
        if (store.UseSchema(schemaHash) is not { } schema
            || _sampleBuffer.Add(sample, values, schema, NodeSummaryReader.ForSchema(schema)) is not { } summary)
        {
            return;
        }

        if (sample.SentMs != 0 && Hello is { } hello)
        {
            dependencies.Clock.RecordAgentTime(hello.Name, sample.SentMs);
        }

        var now = NowMs;
        summary.LatencyMs = now - sample.TimeMs;
        var sampled = new NodeSampleReceived(nodeId, sample.Incarnation, schema, _sampleBuffer.LatestSample!, summary)
        {
            ReceivedAtMs = now,
            ClockSkewMs = GetClockSkewMs(sample, now),
            RoundTripMs = GetRoundTripMs(sample, now),
            CollectorErrors = sample.CollectorErrors,
            DroppedSamples = DroppedCount,
            Sequence = ++_sampleSequence,
        };
        foreach (var subscriber in dependencies.SampleSubscribers)
        {
            subscriber.Tell(sampled, sender);
        }
    }

    /// <summary>
    /// Returns the smallest skew that is certain. A delayed sample looks like a clock that is behind, which only the agent's upper bound
    /// can rule out.
    /// </summary>
    private static long GetClockSkewMs(LiveSample sample, long nowMs)
    {
        var minSkewMs = sample.SentMs == 0 ? 0 : sample.SentMs - nowMs;
        return sample.HasMaxSkewMs ? Math.Max(minSkewMs, Math.Min(0, sample.MaxSkewMs)) : minSkewMs;
    }

    /// <summary>Without the upper bound, only a sample that is on time reveals its delay.</summary>
    private static long? GetRoundTripMs(LiveSample sample, long nowMs)
    {
        const long OnTimeMs = 1000;
        var minSkewMs = sample.SentMs - nowMs;
        return sample.HasMaxSkewMs ? Math.Max(0, sample.MaxSkewMs - minSkewMs) : minSkewMs is > -OnTimeMs and < OnTimeMs ? 0 : null;
    }

    // Block references count toward the sample rate limit, because each one requires encoding a full block.
    private void HandleBlockReference(BlockOffered reference)
    {
        if (_sampleBuffer.TryAcquire(NowMs) && DeltaDecoder.RebuildBlock(reference, _sampleBuffer.Tail) is { } block)
        {
            HandleBlock(block);
        }
        else
        {
            RequestResync();
        }
    }

    private void UpdateWindow()
    {
        if (_wasStoreFull != store.IsFull || (_hasExtendedBlocks && !settings.IsSeedBehind()))
        {
            SendHelloAccepted();
        }
    }

    private void SendAck(ulong incarnation)
    {
        if (_admission is { } admission && admission.Hello.Incarnation == incarnation)
        {
            var sequence = store.Watermarks.GetAckedSequence(incarnation);
            admission.Agent.Tell(new BlockAcked { Incarnation = incarnation, Sequence = sequence, ClockMs = NowMs }, context.Self);
        }
    }

    /// <summary>Asks the agent to repeat the handshake, at most once per second.</summary>
    private void RequestHello()
    {
        if (TryStartInterval(ref _lastHelloRequestMs, HelloRequestIntervalMs))
        {
            context.Sender.Tell(new HelloRequest { SeedIncarnation = settings.SeedIncarnation }, context.Self);
        }
    }

    /// <summary>Asks the agent to resend its last live sample and its unacknowledged blocks in full.</summary>
    private void RequestResync()
    {
        if (TryStartInterval(ref _lastResyncMs, ResyncIntervalMs))
        {
            SendHelloAccepted();
        }
    }

    private bool TryStartInterval(ref long? startMs, long intervalMs)
    {
        var now = NowMs;
        if (now - startMs is >= 0 and var elapsedMs && elapsedMs < intervalMs)
        {
            return false;
        }

        startMs = now;
        return true;
    }

    /// <summary>The timer message that completes the handshake even if journal recovery is still in progress.</summary>
    internal readonly record struct HandshakeTimerElapsed;

    /// <summary>The timer message that releases a rate-limited sample.</summary>
    internal readonly record struct DelayedSampleDue;
}
