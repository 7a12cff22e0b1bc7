using ClusterMonitor.Seed.Fleet;
using ClusterMonitor.Seed.History;

namespace ClusterMonitor.Seed.Clustering.Sharding;

/// <summary>
/// Sends the live samples and latency measurements of this seed's nodes to the singleton in batches. Akka's send buffers have no limit, so
/// the sender uses a window. While the window is full, only the latest sample of each node is kept.
/// </summary>
internal sealed class SampleSender : ReceiveActor, IWithTimers
{
    /// <summary>The limit for unconfirmed batches. It holds more than a second of samples from 10,000 nodes.</summary>
    public const long WindowBytes = 4 << 20;

    /// <summary>
    /// Agents sample at the start of each second, so this delay collects most samples into a few batches. Fewer batches mean fewer wakeups
    /// on both seeds.
    /// </summary>
    private static readonly TimeSpan BatchDelay = TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// Keeps batches off the large object heap. Akka copies each message several times, and copies larger than 85,000 bytes cause full
    /// garbage collections.
    /// </summary>
    private const int MaxBatchBytes = 32_000;

    private static readonly TimeSpan ProbeRetryInterval = TimeSpan.FromSeconds(1);

    private readonly IActorRef _singleton;
    private readonly int _maxBatchBytes;
    private readonly Dictionary<string, NodeSampleReceived> _heldSamples = new(StringComparer.Ordinal);
    private readonly Dictionary<string, CheckResults> _heldLatencies = new(StringComparer.Ordinal);
    private SampleStreamWriter _writer;
    private long _sentBytes;
    private long _probedBytes;
    private long _confirmedBytes;
    private bool _hasReportedShedding;

    /// <param name="maxBytes">The batch size in bytes above which a batch is sent immediately.</param>
    public SampleSender(IActorRef singleton, int maxBytes, Random random)
    {
        _singleton = singleton;
        _maxBatchBytes = Math.Min(maxBytes, MaxBatchBytes);

        // Lower IDs are reserved for probes.
        _writer = new SampleStreamWriter((ulong)random.NextInt64(1L << 62, long.MaxValue));
        Receive<NodeSampleReceived>(Hold, _ => IsWindowFull);
        Receive<NodeSampleReceived>(Send);
        Receive<CheckResults>(latencies => _heldLatencies[latencies.NodeId] = latencies, _ => IsWindowFull);
        Receive<CheckResults>(Send);
        Receive<FlushTick>(_ => Flush());
        Receive<ProbeTick>(_ => SendProbe());
        Receive<StreamLost>(lost =>
        {
            if (lost.Stream == _writer.StreamId)
            {
                _writer = new SampleStreamWriter(lost.Stream + 1);
            }
            else if (lost.Stream <= (ulong)_sentBytes)
            {
                Confirm((long)lost.Stream);
            }
        });
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private bool IsWindowFull => _sentBytes - _confirmedBytes >= WindowBytes;

    private void Send(NodeSampleReceived sampled)
    {
        _writer.Add(sampled);
        FlushOrSchedule();
    }

    private void Send(CheckResults latencies)
    {
        _writer.Add(latencies);
        FlushOrSchedule();
    }

    private void Hold(NodeSampleReceived sampled)
    {
        if (_heldSamples.ContainsKey(sampled.NodeId) && !_hasReportedShedding)
        {
            _hasReportedShedding = true;
            Context.System.EventStream.Publish(new SamplesShed(_singleton.Path));
        }

        _heldSamples[sampled.NodeId] = sampled;
    }

    private void FlushOrSchedule()
    {
        if (_writer.EstimatedBytes > _maxBatchBytes)
        {
            Flush();
        }
        else if (!Timers.IsTimerActive(nameof(FlushTick)))
        {
            Timers.StartSingleTimer(nameof(FlushTick), new FlushTick(), BatchDelay);
        }
    }

    private void Flush()
    {
        Timers.Cancel(nameof(FlushTick));
        _sentBytes += _writer.EstimatedBytes;
        _singleton.Tell(_writer.CompleteBatch(), Self);
        if (_sentBytes - _probedBytes >= WindowBytes / 4)
        {
            SendProbe();
        }
    }

    /// <summary>
    /// Sends the byte count as the ID of an unknown stream, which the receiver echoes in <see cref="StreamLost"/>. The reply
    /// proves that earlier batches are no longer queued, whether they were processed or lost.
    /// </summary>
    private void SendProbe()
    {
        _probedBytes = _sentBytes;
        _hasReportedShedding = false;
        _singleton.Tell(new SampleBatch { Stream = (ulong)_sentBytes }, Self);
        Timers.StartSingleTimer(nameof(ProbeTick), new ProbeTick(), ProbeRetryInterval);
    }

    private void Confirm(long bytes)
    {
        _confirmedBytes = Math.Max(_confirmedBytes, bytes);
        if (_confirmedBytes >= _probedBytes)
        {
            Timers.Cancel(nameof(ProbeTick));
        }

        if (IsWindowFull)
        {
            return;
        }

        // All nodes are sent even if that exceeds the window, so that none of them is starved.
        foreach (var sampled in _heldSamples.Values)
        {
            Send(sampled);
        }

        foreach (var latencies in _heldLatencies.Values)
        {
            Send(latencies);
        }

        _heldSamples.Clear();
        _heldLatencies.Clear();
    }

    private sealed record FlushTick;

    private sealed record ProbeTick;
}

/// <summary>The actors in the singleton that consume node samples.</summary>
internal sealed record SampleConsumers(ICanTell Fleet, ICanTell Membership, ICanTell Alerts, ICanTell Checks);

/// <summary>Runs in the singleton and dispatches the samples from each seed's <see cref="SampleSender"/>.</summary>
internal sealed class SampleReceiver : ReceiveActor
{
    public SampleReceiver(SampleConsumers consumers, SchemaPool schemas)
    {
        var streams = new Dictionary<Address, SampleStreamReader>();
        Receive<SampleBatch>(batch =>
        {
            foreach (var latencies in batch.Distances)
            {
                consumers.Checks.Tell(latencies, Self);
            }

            if (!streams.TryGetValue(Sender.Path.Address, out var stream))
            {
                streams.Add(Sender.Path.Address, stream = new SampleStreamReader(schemas));
            }

            if (stream.Read(batch) is not { } samples)
            {
                Sender.Tell(new StreamLost { Stream = batch.Stream }, Self);
                return;
            }

            // Deliver the whole batch to one consumer at a time so that each is scheduled only once per batch.
            foreach (var consumer in (ICanTell[])[consumers.Membership, consumers.Fleet, consumers.Alerts])
            {
                foreach (var sampled in samples)
                {
                    consumer.Tell(sampled, Self);
                }
            }
        });
    }
}
