using ClusterMonitor.NodeAgent.Sampling;

namespace ClusterMonitor.NodeAgent.Uplink;

/// <param name="RegistryPaths">The actor path of the seed's node registry at each of its addresses, in order of preference.</param>
internal sealed record UplinkSettings(IReadOnlyList<string> RegistryPaths, string SelfAddress)
{
    /// <summary>The key of the seed in <see cref="AgentState.Seeds"/> and in the outbox. Empty for the in-process seed.</summary>
    public string SeedKey { get; init; } = "";

    /// <summary>The address that the agent dialed, which can differ from the actor address. Null for the in-process seed.</summary>
    public HostPort? DialedAddress { get; init; }

    /// <summary>Returns the last measured round-trip time to the seed in microseconds, or 0 if it has not been measured.</summary>
    public Func<long> GetRoundTripUs { get; init; } = () => 0;

    /// <summary>
    /// Requests a heartbeat from the seed if the link is idle. Returns the milliseconds since the last received frame, or null if there is
    /// no link.
    /// </summary>
    public Func<long?> PingSeed { get; init; } = () => null;

    /// <summary>Returns the milliseconds for which the seed has left a request for a heartbeat unanswered.</summary>
    public Func<long> GetReadDelayMs { get; init; } = () => 0;

    /// <summary>Returns whether the seed has recently reported that it is behind.</summary>
    public Func<bool> IsSeedBehind { get; init; } = () => false;

    /// <summary>Whether a previous connection reported other seeds that share the same database.</summary>
    public bool HasPeerSeeds { get; init; }

    /// <summary>How long a seed may be unresponsive before the agent fails over to another seed with the same database.</summary>
    public TimeSpan FailoverTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>Joins the cluster. Invoked once, after the delay that the seed specifies on acceptance.</summary>
    public Action JoinCluster { get; init; } = () => { };

    /// <summary>Invoked when the seed redirects the agent to another address.</summary>
    public Action<HostPort> OnRedirect { get; init; } = _ => { };

    /// <summary>The retry interval for an unanswered hello message.</summary>
    public TimeSpan HelloInterval { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>The number of unanswered hello messages after which the next address is tried.</summary>
    public int MaxHelloAttemptsPerAddress { get; init; } = 3;

    /// <summary>The number of retry intervals between hello messages to a seed that is busy.</summary>
    public int BusySeedBackoffFactor { get; init; } = 8;

    /// <summary>How long a seed may be silent and still count as busy rather than unreachable.</summary>
    public TimeSpan MaxBusySeedSilence { get; init; } = TimeSpan.FromSeconds(20);

    public TimeSpan RefusedRetryDelay { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>How long to wait for in-flight blocks to be acknowledged before the seed is considered lost.</summary>
    public TimeSpan AckTimeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>The maximum number of backlog blocks sent per interval.</summary>
    public int BacklogBatchSize { get; init; } = 5;

    /// <summary>
    /// The interval between backlog batches. The defaults allow 50 blocks per second, 500 times the rate at which blocks are produced.
    /// </summary>
    public TimeSpan BacklogInterval { get; init; } = TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// Returns the acknowledgment timeout. The value is increased if the seed is behind or a timeout occurred recently, so that the seed
    /// can catch up without being slowed by retries.
    /// </summary>
    /// <param name="sinceLastTimeout">The time since the last timeout, or null if none has occurred.</param>
    public TimeSpan GetAckTimeout(TimeSpan? sinceLastTimeout) =>
        sinceLastTimeout < 12 * AckTimeout || IsSeedBehind() ? 4 * AckTimeout : AckTimeout;
}
