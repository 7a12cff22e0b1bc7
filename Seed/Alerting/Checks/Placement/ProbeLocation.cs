using ClusterMonitor.Seed.Fleet;

namespace ClusterMonitor.Seed.Alerting.Checks.Placement;

/// <summary>Represents a node whose agent can run checks.</summary>
/// <param name="Host">The agent's host name or address, or empty if unknown.</param>
internal sealed record ProbeLocation(
    string NodeId, string Name, ImmutableSortedDictionary<string, string> Labels, ulong Incarnation, string Host)
{
    public NodeStatus Status { get; init; } = new();

    /// <summary>Whether the node is a device, which can host the target of a check but cannot run checks.</summary>
    public bool IsDevice => DeviceNode.IsDeviceId(NodeId);

    /// <summary>Whether an agent without <see cref="CheckKinds"/> supports SNMP checks.</summary>
    public bool PollsDevices { get; init; }

    /// <summary>The <see cref="CheckKind"/> values that the agent announced. Empty for an agent that predates this list.</summary>
    public ImmutableArray<int> CheckKinds { get; init; } = [];

    /// <summary>The highest task version that the agent supports. See <see cref="CheckTask"/>.</summary>
    public int TaskVersion { get; init; }

    public bool CanProbe => Status.State is AvailabilityState.AvailabilityUp or AvailabilityState.AvailabilitySuspect;

    public bool IsUnavailable => Status.State is AvailabilityState.AvailabilityUnreachable or AvailabilityState.AvailabilityDown;

    public bool Supports(CheckKind kind) => CheckKinds.IsEmpty
        ? kind <= CheckKind.Version || (kind == CheckKind.Snmp && PollsDevices)
        : CheckKinds.Contains((int)kind);

    /// <summary>Returns false if the agent would ignore a setting of the task, and would therefore test a weaker condition.</summary>
    public bool Supports(CheckTask task) => Supports(task.Kind)
        && (TaskVersion >= 1 || !RequiresVersion1(task))
        && (TaskVersion >= 2 || !RequiresVersion2(task))
        && (TaskVersion >= 3 || !RequiresVersion3(task));

    private static bool RequiresVersion3(CheckTask task) => task.Http is { KumaCompatible: true };

    private static bool RequiresVersion2(CheckTask task) => task.Tls is { Insecure: true }
        || task.Exchange is { SendBytes.IsEmpty: false } or { ExpectBytes.IsEmpty: false }
        || task.Http?.JsonComparisons.Any(comparison => comparison.IsStructured || comparison.Function.Length > 0) is true;

    private static bool RequiresVersion1(CheckTask task) => task.IpFamily != IpFamily.Any || task.Exchange is not null
        || task.Tls is { CaPem.Length: > 0 } or { CertificatePem.Length: > 0 }
        || task.Http is { Body.Length: > 0 } or { ContentType.Length: > 0 } or { NotText.Length: > 0 } or { Regex.Length: > 0 }
            or { NotRegex.Length: > 0 } or { StatusRanges.Count: > 0 } or { JsonComparisons.Count: > 0 } or { User.Length: > 0 }
            or { Password.Length: > 0 } or { DisableRedirects: true };
}
