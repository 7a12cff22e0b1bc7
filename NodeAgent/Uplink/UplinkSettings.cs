namespace ClusterMonitor.NodeAgent;

/// <param name="Registries">Paths of the seed's registry of nodes, by each of its addresses, in order of preference.</param>
internal sealed record UplinkSettings(IReadOnlyList<string> Registries, string SelfAddress)
{
    /// <summary>
    /// Which seed: its key among <see cref="AgentState.Seeds"/>, and its lane of the outbox. Empty: the one in this process.
    /// </summary>
    public string Seed { get; init; } = "";

    /// <summary>Microseconds to the seed and back, as they were measured last; 0: they were not.</summary>
    public Func<long> RoundTripUs { get; init; } = () => 0;

    /// <summary>Asks the seed for a sign of life: milliseconds since the last one; null: there is no link.</summary>
    public Func<long?> AskSeed { get; init; } = () => null;

    /// <summary>An earlier link has told of other seeds with the same data.</summary>
    public bool HasOthers { get; init; }

    /// <summary>A seed that is silent for longer is left, if there are others with the same data.</summary>
    public TimeSpan MostSilent { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>Joins the cluster: called once, when the seed has accepted and the time has come that it gives.</summary>
    public Action Join { get; init; } = () => { };

    /// <summary>Called with another address of the seed, to which it asks the agent to move.</summary>
    public Action<HostPort> Move { get; init; } = _ => { };

    /// <summary>Between hellos without an answer.</summary>
    public TimeSpan HelloEvery { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>So many hellos without an answer, and the next address is tried.</summary>
    public int HellosPerAddress { get; init; } = 3;

    public TimeSpan RefusedPause { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>After this long without an ack for blocks on their way, the seed counts as gone.</summary>
    public TimeSpan AckPatience { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>A backlog is sent in portions of this many blocks…</summary>
    public int BacklogPortion { get; init; } = 5;

    /// <summary>…each so often: 50 blocks a second, 500 times as fast as they come into being.</summary>
    public TimeSpan BacklogEvery { get; init; } = TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// A seed that is only overloaded would never catch up with hellos and blocks that come again and again, so the next wait is longer.
    /// </summary>
    /// <param name="sinceGivenUp">Since the last wait for an ack ended without one; null: none has.</param>
    public TimeSpan AckPatienceAfter(TimeSpan? sinceGivenUp) => sinceGivenUp < 12 * AckPatience ? 4 * AckPatience : AckPatience;
}
