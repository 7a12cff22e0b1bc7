using System.Security.Cryptography;
using ClusterMonitor.Seed.History;

namespace ClusterMonitor.Seed.Fleet;

/// <summary>Defines the identity of the node that represents an SNMP device.</summary>
internal static class DeviceNode
{
    /// <summary>A device has no agent process, so all of its samples use the same incarnation.</summary>
    public const ulong Incarnation = 1;

    /// <summary>Appended to a device name that conflicts with an agent's node name. Check names cannot contain '~'.</summary>
    public const string ConflictSuffix = "~snmp";

    private const string IdPrefix = "snmp-";
    private const int HashBytes = 12;
    private const int MaxMessages = 16;

    /// <summary>Derives the node ID from the check name, so that independent seeds agree on it without coordination.</summary>
    public static string GetId(string checkName) =>
        IdPrefix + Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(checkName)), 0, HashBytes);

    /// <summary>Limits the number and length of a reading's errors or warnings, because they are sent every second.</summary>
    public static string[] LimitMessages(IEnumerable<string> messages) =>
        [.. messages.Take(MaxMessages).Select(FreeTextTruncator.Truncate)];

    public static CollectorError[] LimitErrors(IEnumerable<CollectorError> errors) =>
    [
        .. errors.Take(MaxMessages).Select(error => new CollectorError
        {
            Source = FreeTextTruncator.Truncate(error.Source),
            Text = FreeTextTruncator.Truncate(error.Text),
        }),
    ];

    /// <summary>Returns true if the ID is reserved for devices.</summary>
    public static bool IsDeviceId(string nodeId) =>
        nodeId.Length == IdPrefix.Length + (2 * HashBytes) && nodeId.StartsWith(IdPrefix, StringComparison.Ordinal);
}

/// <summary>Sent to the membership actor periodically, and when a device check changes state or produces a reading.</summary>
/// <param name="Name">The name of the check.</param>
/// <param name="Address">The HOST:PORT of the device.</param>
internal sealed record DeviceStatusChanged(
    string Name, string Address, IReadOnlyDictionary<string, string> Labels, AvailabilityState State, string Reason)
{
    public string NodeId { get; } = DeviceNode.GetId(Name);

    public DeviceValues? Values { get; init; }

    /// <summary>A correction that overrides the recorded state for a period ending at this change.</summary>
    public StateInterval? Correction { get; init; }

    /// <summary>The outages that ended while the device was not observed.</summary>
    public ImmutableList<StateInterval> MissedOutages { get; init; } = [];
}

/// <summary>Lists the IDs of the devices that have an enabled check. All other devices enter the <c>left</c> state.</summary>
/// <param name="InactiveReasons">The reason why each paused, renamed or removed check is inactive, keyed by device ID.</param>
internal sealed record DevicesConfigured(IReadOnlySet<string> ActiveIds, IReadOnlyDictionary<string, string> InactiveReasons);

/// <summary>Passes a reading to the node registry after the device has been registered.</summary>
internal sealed record DeviceValuesReceived(string NodeId, DeviceValues Values);
