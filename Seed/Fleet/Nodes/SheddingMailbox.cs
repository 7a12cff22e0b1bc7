using Akka.Dispatch;
using Akka.Dispatch.MessageQueues;
using ClusterMonitor.Seed.History;
using ClusterMonitor.Seed.History.Query;

namespace ClusterMonitor.Seed.Fleet.Nodes;

/// <summary>The mailbox type of all actors of a seed. Akka's bounded mailboxes would also drop blocks and member events.</summary>
internal sealed class SheddingMailbox(Akka.Actor.Settings settings, Config config)
    : MailboxType(settings, config), IProducesMessageQueue<SheddingMessageQueue>
{
    /// <summary>Gets the configuration that selects this mailbox for actors with and without a stash.</summary>
    public static Config DefaultConfig => ConfigurationFactory.ParseString($"""
        akka.actor.default-mailbox.mailbox-type = "{typeof(SheddingMailbox).FullName}, Seed"
        akka.actor.mailbox.unbounded-deque-based.mailbox-type = "{typeof(SheddingMailbox).FullName}, Seed"
        """);

    public override IMessageQueue Create(IActorRef owner, ActorSystem system) =>
        new SheddingMessageQueue(system, static () => SeedMemory.HeapBytes / 16);
}

/// <summary>
/// Drops new live samples, check results and requests for a node while too many are queued, and accepts all other messages. A node that has
/// none queued is always accepted, so a slow actor sees every node at a lower rate. The counts belong to the queue, so they remain correct
/// if its actor restarts or stops.
/// </summary>
/// <param name="getMaxBytes">Returns the limit for the queued samples of all nodes.</param>
internal sealed class SheddingMessageQueue(ActorSystem system, Func<long> getMaxBytes)
    : IMessageQueue, IUnboundedDequeBasedMessageQueueSemantics
{
    /// <summary>The limit per agent before rate limiting. It exceeds the burst that follows a short network outage.</summary>
    public const int MaxAgentSamples = 60;

    /// <summary>The limit per node, which only a hung actor reaches. The sender of a dropped request reports a timeout.</summary>
    public const int MaxRequests = 1_000;

    /// <summary>The limit per node. An agent repeats its handshake until it is accepted.</summary>
    public const int MaxHandshakes = 60;

    private const int MaxDeviceReadings = 12;

    /// <summary>An estimate of the memory of a parsed message per serialized byte. Strings alone double in size.</summary>
    private const long ParsedSizeFactor = 4;

    private static readonly TimeSpan ReportInterval = TimeSpan.FromSeconds(1);

    // A node has ten actors, and the lock-free queue of Akka takes more than a kilobyte for each of them even if it is empty.
    private readonly Queue<Envelope> _messages = new();
    private readonly Lock _lock = new();
    private readonly Dictionary<object, int> _countsBySource = [];
    private Stack<Envelope>? _unstashed;
    private volatile int _count;
    private long _bytes;
    private TimeSpan _nextReportTime;

    public bool HasMessages => _count > 0;

    public int Count => _count;

    public void Enqueue(IActorRef receiver, Envelope envelope)
    {
        if (!TryAdd(envelope, GetCost(envelope)) && TryStartReportInterval())
        {
            system.EventStream.Publish(new SamplesShed(receiver.Path));
        }
    }

    public void EnqueueFirst(Envelope envelope)
    {
        var cost = GetCost(envelope);
        lock (_lock)
        {
            if (cost is not null)
            {
                Add(cost.Value);
            }

            (_unstashed ??= new()).Push(envelope);
            _count++;
        }
    }

    public bool TryDequeue(out Envelope envelope)
    {
        if (_count == 0)
        {
            envelope = default;
            return false;
        }

        lock (_lock)
        {
            if (_unstashed is { Count: > 0 })
            {
                envelope = _unstashed.Pop();
            }
            else if (!_messages.TryDequeue(out envelope))
            {
                return false;
            }

            _count--;
            if (GetCost(envelope) is { } cost)
            {
                Remove(cost);
            }
        }

        return true;
    }

    public void CleanUp(IActorRef owner, IMessageQueue deadletters)
    {
        while (TryDequeue(out var envelope))
        {
            deadletters.Enqueue(owner, envelope);
        }
    }

    /// <summary>Returns null for a message that must not be dropped.</summary>
    private static Cost? GetCost(Envelope envelope) => envelope.Message switch
    {
        ISheddable message => new Cost(message.Source, message.MaxQueued, message.EstimatedBytes),
        LiveSample sample => GetCost(sample, envelope.Sender),
        DeviceValues values => new Cost(typeof(DeviceValues), MaxDeviceReadings, EstimateBytes(values)),

        // Only the size is limited, because an agent sends one message for each device that it polls.
        CheckResults results => new Cost((typeof(CheckResults), results.NodeId), int.MaxValue, EstimateBytes(results)),

        // Samples pass through the shard region in an envelope.
        IWrappedMessage { Message: LiveSample sample } and not AllDeadLetters => GetCost(sample, envelope.Sender),
        AgentAdmitted admitted => new Cost((typeof(AgentAdmitted), admitted.Hello.NodeId), MaxHandshakes, Bytes: null),
        AgentRequest request => GetRequestCost(request.NodeId),
        AggregateQuery query => GetRequestCost(query.NodeId),
        HistoryQuery query => GetRequestCost(query.Node),
        GetHistoryContext query => GetRequestCost(query.NodeId),
        _ => null,
    };

    private static Cost GetRequestCost(string node) => new((typeof(AgentRequest), node), MaxRequests, Bytes: null);

    private static Cost GetCost(LiveSample sample, IActorRef? agent) =>
        new(agent ?? ActorRefs.Nobody, MaxAgentSamples, SampleSize.Estimate(sample.Values.Count) + sample.Delta.Length);

    private static long EstimateBytes(IMessage message) => ParsedSizeFactor * message.CalculateSize();

    private bool TryAdd(Envelope envelope, Cost? optionalCost)
    {
        lock (_lock)
        {
            if (optionalCost is { } cost)
            {
                if (_countsBySource.TryGetValue(cost.Source, out var count)
                    && (count >= cost.MaxQueued || (cost.Bytes is not null && _bytes >= getMaxBytes())))
                {
                    return false;
                }

                Add(cost);
            }

            _messages.Enqueue(envelope);
            _count++;
            return true;
        }
    }

    private void Add(Cost cost)
    {
        _bytes += cost.Bytes ?? 0;
        _countsBySource[cost.Source] = _countsBySource.GetValueOrDefault(cost.Source) + 1;
    }

    private void Remove(Cost cost)
    {
        _bytes -= cost.Bytes ?? 0;
        if (_countsBySource.Remove(cost.Source, out var count) && count > 1)
        {
            _countsBySource.Add(cost.Source, count - 1);
        }
    }

    private bool TryStartReportInterval()
    {
        lock (_lock)
        {
            var now = system.Scheduler.MonotonicClock;
            if (now < _nextReportTime)
            {
                return false;
            }

            _nextReportTime = now + ReportInterval;
            return true;
        }
    }

    /// <param name="Bytes">The estimated size, or null if the memory limit does not apply.</param>
    private readonly record struct Cost(object Source, int MaxQueued, long? Bytes);
}
