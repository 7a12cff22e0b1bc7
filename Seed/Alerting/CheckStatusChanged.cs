namespace ClusterMonitor.Seed.Alerting;

/// <summary>Published whenever the state of a check changes.</summary>
/// <param name="HostNodeId">The ID of the node that hosts the target, or empty if unknown.</param>
internal sealed record CheckStatusChanged(string Name, IReadOnlyDictionary<string, string> Labels, string HostNodeId, NodeStatus Status)
{
    /// <summary>
    /// The check's current warning. The value is empty if the check has no warning, and null if the warning status is unknown.
    /// </summary>
    public CheckWarning? Warning { get; init; }

    /// <summary>
    /// Describes the intermittent failures of the check. Empty if there are none, and null if there are too few results to tell.
    /// </summary>
    public string? FlappingWarning { get; init; }

    /// <summary>The first failed probe of the current outage in Unix milliseconds, or null if there is none.</summary>
    public long? FailingSinceMs { get; init; }

    /// <summary>The title of the check, or its name if it has none.</summary>
    public string Title { get; init; } = Name;

    /// <summary>The URL or address without secrets. Empty for a push check.</summary>
    public string Target { get; init; } = "";

    /// <summary>Describes a response time above the warning threshold. Empty if there is none, and null if unknown.</summary>
    public string? SlowWarning { get; init; }

    /// <summary>True if no agent can determine the check's state. False if eligible agents are offline, which node rules report.</summary>
    public bool IsUnassigned { get; init; }

    /// <summary>True if the job of a push check has reported a failure that exceeds its retries.</summary>
    public bool IsFailureReported { get; init; }

    /// <summary>True if the run of a push check was due while no seed was running, and no push has arrived since.</summary>
    public bool IsRunUnconfirmed { get; init; }

    /// <summary>A seed problem that may have caused the check's outage, or empty.</summary>
    public string SeedImpairment { get; init; } = "";

    /// <summary>True if the check polls a device. Rules then apply to the device's node only, so that an outage raises one alert.</summary>
    public bool IsDevice { get; init; }

    /// <summary>The name prefixes of the device metrics that are not polled because their MIB is excluded.</summary>
    public IReadOnlyList<string> ExcludedMetricPrefixes { get; init; } = [];
}
