using ClusterMonitor.Seed.Metrics;

namespace ClusterMonitor.Seed.Clustering.Sharding;

/// <summary>Sends the live samples and latency measurements of this seed's nodes to the singleton in batches.</summary>
internal sealed class SampleSender : ReceiveActor, IWithTimers
{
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

    private readonly IActorRef _singleton;
    private SampleStreamWriter _writer;

    /// <param name="maxBytes">The batch size in bytes above which a batch is sent immediately.</param>
    /// <param name="supportsSchemaDeltas">Returns false while the singleton may run an earlier release.</param>
    public SampleSender(IActorRef singleton, int maxBytes, Random random, Func<bool> supportsSchemaDeltas)
    {
        _singleton = singleton;
        _writer = new SampleStreamWriter((ulong)random.NextInt64());
        Receive<NodeSampleReceived>(sampled =>
        {
            _writer.Add(sampled, supportsSchemaDeltas());
            FlushOrSchedule(maxBytes);
        });
        Receive<ChecksSeen>(latencies =>
        {
            _writer.Add(latencies);
            FlushOrSchedule(maxBytes);
        });
        Receive<FlushTick>(_ => Flush());
        Receive<StreamLost>(lost =>
        {
            if (lost.Stream == _writer.StreamId)
            {
                _writer = new SampleStreamWriter(lost.Stream + 1);
            }
        });
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private void FlushOrSchedule(int maxBytes)
    {
        if (_writer.EstimatedBytes > Math.Min(maxBytes, MaxBatchBytes))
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
        _singleton.Tell(_writer.CompleteBatch(), Self);
    }

    private sealed record FlushTick;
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
