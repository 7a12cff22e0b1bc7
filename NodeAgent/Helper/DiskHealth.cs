using System.Text.Json.Nodes;

namespace ClusterMonitor.NodeAgent.Helper;

/// <summary>The health of a disk.</summary>
/// <param name="Name">As the kernel has it, without /dev/.</param>
/// <param name="IsHealthy">Null: it sleeps, and was not asked.</param>
/// <param name="PercentLeft">The share of its life that an SSD has left; null: unknown.</param>
/// <param name="Errors">Sectors or blocks that were lost so far; null: unknown.</param>
internal sealed record DiskHealth(string Name, bool? IsHealthy, long? PercentLeft, long? Errors)
{
    /// <summary>Null if the disk sleeps or does not respond.</summary>
    public string? Serial { get; init; }

    /// <summary>Whether it is detached in normal operation, like USB disks, SAN volumes and cloud volumes.</summary>
    public bool IsRemovable { get; init; }

    public bool IsUnresponsive { get; init; }

    public static DiskHealth Unresponsive(string name) => new(name, false, null, null) { IsUnresponsive = true };

    public string ToJson() => new JsonObject
    {
        ["name"] = Name,
        ["healthy"] = IsHealthy,
        ["left"] = PercentLeft,
        ["errors"] = Errors,
        ["serial"] = Serial,
        ["removable"] = IsRemovable,
        ["unresponsive"] = IsUnresponsive,
    }.ToJsonString();

    /// <exception cref="System.Text.Json.JsonException">It is malformed.</exception>
    public static DiskHealth Parse(string json)
    {
        var fields = JsonNode.Parse(json);
        return new DiskHealth((string?)fields?["name"] ?? "", (bool?)fields?["healthy"], (long?)fields?["left"], (long?)fields?["errors"])
        {
            Serial = (string?)fields?["serial"],
            IsRemovable = (bool?)fields?["removable"] ?? true, // an older helper does not say
            IsUnresponsive = (bool?)fields?["unresponsive"] ?? false,
        };
    }
}
