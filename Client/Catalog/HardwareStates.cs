using System.Collections.Frozen;
using System.Collections.Immutable;

namespace ClusterMonitor.Client.Catalog;

/// <param name="Name">The value of the <c>state</c> attribute.</param>
/// <param name="Predicate">How the state reads after its subject.</param>
/// <param name="Severity">From 0 (healthy) to 3 (failed).</param>
internal sealed record HardwareStateInfo(string Name, string Label, string Predicate, int Severity);

/// <summary>The states of <c>hw.status</c> and <c>hw.printer.status</c>.</summary>
internal static class HardwareStates
{
    private static readonly Dictionary<string, string> SubjectsByType = new(StringComparer.Ordinal)
    {
        ["battery"] = "a battery",
        ["disk"] = "a disk",
        ["fan"] = "a fan",
        ["gpu"] = "a GPU",
        ["link"] = "a network link",
        ["memory"] = "memory",
        ["multipath"] = "a multipath device",
        ["pool"] = "a storage pool",
        ["raid"] = "a RAID array",
        ["snapshot"] = "a snapshot",
        ["temperature"] = "a sensor",
        ["ups"] = "a UPS",
    };

    /// <summary>Gets the states in descending order of severity. Specific ones, such as "recovering", precede general ones.</summary>
    public static ImmutableArray<HardwareStateInfo> All { get; } =
    [
        new("missing", "missing", "is missing", 3),
        new("failed", "failed", "has failed", 3),
        new("stalled", "I/O stalled", "has stopped completing I/O", 3),
        new("filesystem_error", "failing", "is failing", 3),
        new("full", "full", "is full", 3),
        new("uncorrectable", "uncorrectable errors", "has uncorrectable errors", 3),
        new("overheated", "overheated", "is overheated", 3),
        new("data_errors", "data errors", "has data errors", 2),
        new("corrupted", "corrupted", "is corrupted", 2),
        new("down", "down", "is down", 2),
        new("no_lacp_partner", "no LACP partner", "has no LACP partner", 2),
        new("slow", "slow", "is slower than before", 2),
        new("recovering", "degraded, rebuilding", "is degraded and being rebuilt", 2),
        new("degraded", "degraded", "is degraded", 2),
        new("rebuilding", "rebuilding", "is being rebuilt", 2),
        new("device_errors", "disk errors", "has had ZFS disk errors", 2),
        new("errors", "errors", "has had btrfs disk errors", 2),
        new("low", "low battery", "has a low battery", 2),
        new("no_toner", "no toner", "has no toner", 2),
        new("jammed", "paper jam", "has a paper jam", 2),
        new("service_requested", "needs service", "needs service", 2),
        new("discharging", "on battery", "is on battery", 1),
        new("no_paper", "no paper", "has no paper", 1),
        new("door_open", "door open", "has an open door", 1),
        new("low_toner", "low toner", "is low on toner", 1),
        new("unknown", "unknown", "is in an unknown state", 1),
        new("disconnected", "unplugged", "is unplugged", 0),
    ];

    /// <summary>Gets the subject for each component type and the predicate for each state.</summary>
    public static FrozenDictionary<string, string> Phrases { get; } = All
        .Select(state => KeyValuePair.Create(state.Name, state.Predicate))
        .Concat(SubjectsByType)
        .ToFrozenDictionary(StringComparer.Ordinal);
}
