namespace ClusterMonitor.Simulation.World;

/// <summary>
/// Simulates each direction between two hosts independently. Overlapping partitions are reference counted, so a direction reopens when the
/// last partition ends.
/// </summary>
internal sealed class SimulatedNetwork(int seed)
{
    private readonly Dictionary<(string From, string To), int> _partitionCounts = [];
    private readonly Dictionary<(string From, string To), Random> _randoms = [];
    private readonly Dictionary<(string From, string To), double> _extraLatencyMs = [];

    /// <summary>The minimum one-way latency, in milliseconds. Jitter adds up to 50%.</summary>
    public double BaseLatencyMs { get; init; } = 0.5;

    public void Partition(string from, string to) => _partitionCounts[(from, to)] = _partitionCounts.GetValueOrDefault((from, to)) + 1;

    public void Heal(string from, string to) => _partitionCounts[(from, to)]--;

    public bool IsOpen(string from, string to) => _partitionCounts.GetValueOrDefault((from, to)) == 0;

    public void SetExtraLatency(string from, string to, double ms) => _extraLatencyMs[(from, to)] = ms;

    public void ClearExtraLatency(string from, string to) => _extraLatencyMs.Remove((from, to));

    /// <summary>
    /// Each direction has its own random number generator so that traffic between one pair of hosts does not affect other pairs.
    /// </summary>
    public Random GetRandom(string from, string to) =>
        _randoms.TryGetValue((from, to), out var random)
            ? random
            : _randoms[(from, to)] = new Random(seed ^ StableHash.Compute($"{from}>{to}"));

    public TimeSpan NextLatency(string from, string to) =>
        TimeSpan.FromMilliseconds(
            (BaseLatencyMs + _extraLatencyMs.GetValueOrDefault((from, to))) * (1 + (GetRandom(from, to).NextDouble() / 2)));
}
