namespace ClusterMonitor.Seed.Fleet.Nodes;

/// <summary>The state of a registered node. Its aggregate actor may not be running.</summary>
internal sealed class NodeRegistryEntry
{
    public string Name { get; set; } = "";

    public IActorRef? Aggregate { get; set; }

    public AgentAdmitted? Admission { get; set; }

    /// <summary>The latest reading of a device, which is resent if its aggregate moves to another seed.</summary>
    public DeviceValues? DeviceValues { get; set; }

    public WatchProcesses ProcessWatches { get; set; } = new();

    /// <summary>The checks last sent to the agent, or null if none have been sent.</summary>
    public ChecksAssigned? Checks { get; set; }

    /// <summary>The current storage error, or null if storage is healthy.</summary>
    public string? StorageError { get; set; }

    public bool HasWriteFailure { get; set; }

    /// <summary>The number of times that the aggregate has failed since it last stored a block.</summary>
    public int RestartCount { get; set; }
}
