using ClusterMonitor.Seed.Nodes;

namespace ClusterMonitor.Seed.Sharding;

/// <summary>Sends the live samples and distances of this seed's nodes to the singleton, many in one message.</summary>
internal sealed class SampleSender : ReceiveActor, IWithTimers
{
    /// <summary>Agents sample on the second, so most samples come within a few of these. Each batch wakes two seeds.</summary>
    private static readonly TimeSpan Gather = TimeSpan.FromMilliseconds(100);

    /// <summary>Akka copies a message several times. Copies above 85,000 bytes cost collections of the whole heap.</summary>
    private const int SmallBatch = 32_000;

    private readonly IActorRef _singleton;
    private SampleStreamWriter _writer;

    /// <param name="mostBytes">Of a batch.</param>
    public SampleSender(IActorRef singleton, int mostBytes, Random dice)
    {
        _singleton = singleton;
        _writer = new SampleStreamWriter((ulong)dice.NextInt64());
        Receive<NodeSampled>(sampled =>
        {
            _writer.Add(sampled);
            Added(mostBytes);
        });
        Receive<ChecksSeen>(distances =>
        {
            _writer.Add(distances);
            Added(mostBytes);
        });
        Receive<Due>(_ => Send());
        Receive<StreamLost>(lost =>
        {
            if (lost.Stream == _writer.Stream)
            {
                _writer = new SampleStreamWriter(lost.Stream + 1);
            }
        });
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private void Added(int mostBytes)
    {
        if (_writer.Bytes > Math.Min(mostBytes, SmallBatch))
        {
            Send();
        }
        else if (!Timers.IsTimerActive(nameof(Due)))
        {
            Timers.StartSingleTimer(nameof(Due), new Due(), Gather);
        }
    }

    private void Send()
    {
        Timers.Cancel(nameof(Due));
        _singleton.Tell(_writer.Take(), Self);
    }

    private sealed record Due;
}

/// <summary>The actors of the singleton that get the samples of nodes.</summary>
internal sealed record SampleReaders(ICanTell Fleet, ICanTell Membership, ICanTell Alerts, ICanTell Checks);

/// <summary>In the singleton: passes on the samples from the <see cref="SampleSender"/> of each seed.</summary>
internal sealed class SampleReceiver : ReceiveActor
{
    public SampleReceiver(SampleReaders readers, SchemaPool schemas)
    {
        var streams = new Dictionary<Address, SampleStreamReader>();
        Receive<SampleBatch>(batch =>
        {
            foreach (var distances in batch.Distances)
            {
                readers.Checks.Tell(distances, Self);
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

            // One reader after the other: each wakes once for a batch.
            foreach (var reader in (ICanTell[])[readers.Membership, readers.Fleet, readers.Alerts])
            {
                foreach (var sampled in samples)
                {
                    reader.Tell(sampled, Self);
                }
            }
        });
    }
}
