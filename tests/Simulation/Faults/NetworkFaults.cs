namespace ClusterMonitor.Simulation.Faults;

internal static class NetworkFaults
{
    /// <summary>Resets an agent's connection. The agent can reconnect immediately.</summary>
    public static void ResetConnection(Fleet fleet)
    {
        var agent = fleet.PickAgent();
        fleet.Trace.Log(agent, "link reset");
        fleet.RecordFault(agent, TimeSpan.Zero);
        fleet.GetAgent(agent).System.Link.Close("connection reset by peer");
    }

    public static void AddLatency(Fleet fleet)
    {
        var (from, to) = PickDirection(fleet, out var agent);
        var extraLatencyMs = fleet.Rng.NextDouble() * 1500;
        fleet.Trace.Log(agent, $"{from} -> {to} latency increased by {extraLatencyMs:0} ms");
        fleet.Network.SetExtraLatency(from, to, extraLatencyMs);
        var duration = fleet.PickDuration(20);
        fleet.RecordFault(agent, duration);
        fleet.ScheduleFaultEnd(duration, () => fleet.Network.ClearExtraLatency(from, to));
    }

    public static void PartitionOneWay(Fleet fleet)
    {
        var (from, to) = PickDirection(fleet, out var agent);
        Partition(fleet, agent, fleet.PickDuration(40), (from, to));
    }

    public static void PartitionBothWays(Fleet fleet)
    {
        var agent = fleet.PickAgent();
        Partition(fleet, agent, fleet.PickDuration(60), (agent, Fleet.SeedHost), (Fleet.SeedHost, agent));
    }

    private static void Partition(Fleet fleet, string agent, TimeSpan duration, params (string From, string To)[] directions)
    {
        fleet.Trace.Log(agent, $"{string.Join(", ", directions.Select(w => $"{w.From} -> {w.To}"))} partitioned");
        foreach (var w in directions)
        {
            fleet.Network.Partition(w.From, w.To);
        }

        fleet.RecordFault(agent, duration);
        fleet.ScheduleFaultEnd(duration, () =>
        {
            fleet.Trace.Log(agent, "partition healed");
            foreach (var w in directions)
            {
                fleet.Network.Heal(w.From, w.To);
            }
        });
    }

    private static (string From, string To) PickDirection(Fleet fleet, out string agent)
    {
        agent = fleet.PickAgent();
        return fleet.Rng.Next(2) == 0 ? (agent, Fleet.SeedHost) : (Fleet.SeedHost, agent);
    }
}
