namespace ClusterMonitor.Client;

/// <summary>What takes a walk through all nodes to know. It holds until a node comes, goes, or changes its identity or state.</summary>
internal sealed class FleetCounts
{
    private readonly int[] _counts = new int[16];

    public FleetCounts(FleetState fleet)
    {
        FleetRow? first = null;
        foreach (var row in fleet.Rows)
        {
            _counts[(int)row.State & 15]++;
            Strangers += Release.Differs(row.Identity.AgentVersion, fleet.Seed.Version) ? 1 : 0;
            if (row.IsAway)
            {
                Away++;
                SinceMs = first is null ? row.Standing.SinceMs : Math.Min(SinceMs, row.Standing.SinceMs);
                first ??= row;
            }
        }

        One = Away == 1 ? first!.Name : "";
        Where = Away > 1 ? Common(first!, fleet) : default;
    }

    /// <summary>Nodes that are down or unreachable.</summary>
    public int Away { get; }

    /// <summary>Nodes whose agent is of another release than the seed.</summary>
    public int Strangers { get; }

    /// <summary>The name of the only node that is away.</summary>
    public string One { get; }

    /// <summary>A label that all absent nodes share.</summary>
    public (string? Key, string? Value) Where { get; }

    /// <summary>Time of the first absence, Unix milliseconds; 0: none is away.</summary>
    public long SinceMs { get; }

    public int CountOf(AvailabilityState state) => _counts[(int)state & 15];

    /// <summary>The first label that all nodes share that are away, and that a node that is there does not have.</summary>
    private static (string? Key, string? Value) Common(FleetRow first, FleetState fleet)
    {
        foreach (var (key, value) in first.Identity.Labels)
        {
            var shared = true;
            var telling = false;
            foreach (var row in fleet.Rows)
            {
                var same = row.Identity.Labels.TryGetValue(key, out var other) && other == value;
                shared &= same || !row.IsAway;
                telling |= !same;
            }

            if (shared && telling)
            {
                return (key, value);
            }
        }

        return default;
    }
}
