namespace ClusterMonitor.Seed.ControlPlane.Auth;

/// <summary>The operations that a caller may perform. Each request type requires exactly one permission.</summary>
[Flags]
internal enum Permission
{
    None = 0,

    /// <summary>Read current and historical metrics, including <c>/metrics</c>.</summary>
    ReadMetrics = 1,

    /// <summary>Read alerts, checks, events, workloads, reports and monitoring configuration.</summary>
    Read = 2,

    ReportJobs = 4,

    /// <summary>Acknowledge and mute alerts, and manage maintenance and incidents.</summary>
    Operate = 8,

    /// <summary>Run actions and read logs on nodes.</summary>
    RunActions = 16,

    /// <summary>Change checks, rules, receivers and routes.</summary>
    Configure = 32,

    /// <summary>Manage users, tokens, status pages, outputs and monitor-wide settings.</summary>
    Administer = 64,

    /// <summary>Create join tokens and remove nodes.</summary>
    ManageNodes = 128,

    /// <summary>Add marks, such as deployments, to the event list.</summary>
    AddEvents = 256,
}
