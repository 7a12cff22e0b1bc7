namespace ClusterMonitor.Simulation.World;

/// <summary>The state of an agent's host that outlives the agent process.</summary>
internal sealed class SimulatedMachine
{
    /// <summary>The simulated time of the last boot.</summary>
    public TimeSpan BootedAt { get; set; }

    public AgentRun? LastRun { get; set; }
}
