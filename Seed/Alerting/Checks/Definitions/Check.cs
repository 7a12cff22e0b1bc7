namespace ClusterMonitor.Seed.Alerting.Checks.Definitions;

/// <param name="Task">The task template. Each agent receives a copy with its own start offset.</param>
internal sealed record Check(string Name, CheckTask Task)
{
    public NodeSelector LocationSelector { get; init; } = NodeSelector.All;

    /// <summary>The number of locations that run the check.</summary>
    public int LocationCount { get; init; } = 3;

    /// <summary>
    /// The number of locations that must fail for the check to be down. If fewer locations run the check, all of them must fail.
    /// </summary>
    public int Quorum { get; init; } = 2;

    /// <summary>The response time above which a probe counts as failed, or 0 for no limit.</summary>
    public int MaxResponseTimeMs { get; init; }

    /// <summary>The response time above which the check has a warning but stays up, or 0 for no limit.</summary>
    public int SlowWarningMs { get; init; }

    /// <summary>Whether the check is being tested before it is saved.</summary>
    public bool IsDraft { get; init; }

    /// <summary>The configured name of the node that hosts the target, or empty to infer the node from the target address.</summary>
    public string HostNodeName { get; init; } = "";

    public ImmutableSortedDictionary<string, string> Labels { get; init; } = ImmutableSortedDictionary<string, string>.Empty;

    public string Title { get; init; } = "";

    public string Description { get; init; } = "";

    public string Group { get; init; } = "";

    /// <summary>The number of consecutive failures that do not count yet.</summary>
    public int Retries { get; init; } = 1;

    /// <summary>Whether a success counts as a failure, and a failure as a success.</summary>
    public bool IsInverted { get; init; }

    /// <summary>The settings of a push check, or null if agents run the check.</summary>
    public PushSettings? Push { get; init; }

    /// <summary>The target for display, with URL secrets redacted.</summary>
    public string DisplayTarget { get; init; } = CheckTarget.IsUrl(Task.Target)
        ? CheckTarget.RedactUrl(Task.Target)
        : CheckTarget.RedactCredentials(Task.Target);

    public string Host { get; init; } = "";

    /// <summary>Whether the check polls a device, which also appears as a node.</summary>
    public bool IsDevice => Task.Kind == CheckKind.Snmp;

    /// <summary>Whether the user turned off the vendor profile of the device.</summary>
    public bool IsProfileDisabled { get; init; }

    /// <summary>The name prefixes of the built-in metrics that the check's custom OIDs and profiles produce.</summary>
    public IReadOnlyList<string> CustomMetricPrefixes { get; init; } = [];

    /// <summary>The max result age: two intervals plus the timeout and a grace period for delivery.</summary>
    public long MaxResultAgeMs => (2L * Task.IntervalMs) + Task.TimeoutMs + 10_000;

    /// <summary>
    /// Returns whether the target runs on a device. Without <c>runs-on</c>, both the device's name and its address must match the target,
    /// because operators with a scope can choose the names of devices.
    /// </summary>
    public bool RunsOnDevice(string name, string host) => HostNodeName.Length > 0
        ? HostNodeName.Equals(name, StringComparison.OrdinalIgnoreCase)
        : !IsDevice && Host.Equals(host, StringComparison.OrdinalIgnoreCase)
            && $"{Host}.".StartsWith($"{name}.", StringComparison.OrdinalIgnoreCase);
}
