using ClusterMonitor.Seed.History;

namespace ClusterMonitor.Seed.Fleet;

/// <summary>Requests admission of an agent. The response is <see cref="AgentAdmitted"/> or <see cref="AgentRejected"/>.</summary>
/// <param name="Agent">The sender of the hello message. Its actor path contains the node's address.</param>
internal sealed record AdmitAgent(NodeHello Hello, IActorRef Agent);

/// <summary>Indicates that the agent is allowed to stream samples.</summary>
internal sealed record AgentAdmitted(NodeHello Hello, IActorRef Agent)
{
    public TimeSpan JoinDelay { get; init; }

    public ImmutableSortedDictionary<string, string> AssignedLabels { get; init; } = Fleet.AssignedLabels.NoLabels;
}

/// <summary>Indicates that the agent was rejected. <paramref name="Refusal"/> is forwarded to the agent unchanged.</summary>
internal sealed record AgentRejected(HelloRefused Refusal, IActorRef Agent);

/// <summary>Published to the fleet, membership and alerts actors when a live sample arrives. The sender is the agent.</summary>
/// <param name="Sample">The sample. The instance is shared and must not be modified.</param>
internal sealed record NodeSampleReceived(string NodeId, ulong Incarnation, MetricSchema Schema, Sample Sample, NodeSummary SummaryMetrics)
    : ISheddable
{
    /// <summary>The arrival time according to the seed's clock, in Unix milliseconds.</summary>
    public long ReceivedAtMs { get; init; }

    /// <summary>The offset of the agent's clock from the seed's clock. Positive if the agent is ahead.</summary>
    public long ClockSkewMs { get; init; }

    /// <summary>The message delay from the seed to the agent and back, including all queues, or null if unknown.</summary>
    public long? RoundTripMs { get; init; }

    /// <summary>Identifies the seed that hosts the node if several seeds share a database; otherwise, 0.</summary>
    public ulong StreamId { get; init; }

    public IReadOnlyList<CollectorError> CollectorErrors { get; init; } = [];

    /// <summary>The number of live samples dropped by rate limiting since the aggregate started.</summary>
    public long DroppedSamples { get; init; }

    /// <summary>The number of the sample among those of its aggregate, or 0 if unknown.</summary>
    public long Sequence { get; init; }

    public long EstimatedBytes => SampleSize.Estimate(Sample.Values.Length);

    /// <summary>Just above the burst that the rate limit allows, because queued samples delay member events and health probes.</summary>
    public int MaxQueued => 12;

    object ISheddable.Source => NodeId;

    /// <summary>Returns whether the seed has dropped samples since the previous one that the caller received.</summary>
    public bool FollowsGap(NodeSampleReceived previous) =>
        Sequence > previous.Sequence + 1 && Sample.TimeMs > previous.Sample.TimeMs + TimeSpan.MillisecondsPerSecond;
}

/// <summary>A period without a gap in the samples of an agent, in Unix milliseconds.</summary>
internal readonly record struct SampledPeriod(long FromMs, long ToMs);

/// <summary>Tells membership that the samples which did not arrive live have been stored. Times are on the agent's clock.</summary>
internal sealed record BackfillStored(string NodeId, IReadOnlyList<SampledPeriod> Periods);

/// <summary>Lists known nodes so that an aggregate is started for each one. Sent after recovery and when a node is added.</summary>
internal sealed record EnsureNodesStarted(IReadOnlyList<NodeHello> Nodes);

/// <summary>
/// Indicates that an agent is down, has left or was replaced by a newer incarnation. The remaining live samples must be sealed.
/// </summary>
internal sealed record AgentTerminated(string NodeId, ulong Incarnation);

/// <summary>
/// Indicates that the connection to an agent was lost. The latest live samples are sealed immediately so that they survive a seed shutdown.
/// If the agent reconnects, the blocks that it sends replace the sealed samples.
/// </summary>
internal sealed record AgentDisconnected(string NodeId, ulong Incarnation);

/// <summary>Indicates whether the membership journal is writable. Sent on every change so that nodes can retry failed writes.</summary>
internal sealed record JournalWritabilityChanged(bool IsWritable);

/// <summary>
/// Checks whether agents can be admitted and their data stored, using the same path as an agent's hello message. The response is
/// <see cref="JournalWritabilityChanged"/> or <see cref="SeedNotReady"/>.
/// </summary>
internal sealed record ReadinessQuery;

internal sealed record SeedNotReady(string Reason);

/// <summary>Stops the aggregate of a retired node after its journal has been archived.</summary>
internal sealed record StopNode(string NodeId);

/// <summary>Indicates that the node's journal has been recovered and its history can be queried.</summary>
internal sealed record NodeHistoryRecovered(string NodeId);

/// <summary>
/// Requests the current values of a node. The response is a <see cref="NodeDetail"/> that contains only the aggregate's fields.
/// </summary>
internal sealed record AggregateQuery(string NodeId);
