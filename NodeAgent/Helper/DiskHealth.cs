using System.Text.Json.Nodes;

namespace ClusterMonitor.NodeAgent.Helper;

/// <summary>The SMART health of a disk.</summary>
/// <param name="Name">The kernel device name, without the /dev/ prefix.</param>
/// <param name="IsHealthy">The health status, or null if the disk is in standby and was not queried.</param>
/// <param name="RemainingLifePercent">The remaining SSD life in percent, or null if unknown.</param>
/// <param name="ErrorCount">The total number of bad sectors or blocks, or null if unknown.</param>
internal sealed record DiskHealth(string Name, bool? IsHealthy, long? RemainingLifePercent, long? ErrorCount)
{
    /// <summary>Gets the serial number, or null if the disk is in standby or unresponsive.</summary>
    public string? SerialNumber { get; init; }

    /// <summary>Gets whether the disk can be detached during normal operation, as with USB disks, SAN volumes and cloud volumes.</summary>
    public bool IsRemovable { get; init; }

    public bool IsUnresponsive { get; init; }

    /// <summary>Gets whether the output of smartctl could not be parsed, so that the health is unknown.</summary>
    public bool HasInvalidOutput { get; init; }

    public static DiskHealth CreateUnresponsive(string name) => new(name, false, null, null) { IsUnresponsive = true };

    public string ToJson() => new JsonObject
    {
        ["name"] = Name,
        ["healthy"] = IsHealthy,
        ["left"] = RemainingLifePercent,
        ["errors"] = ErrorCount,
        ["serial"] = SerialNumber,
        ["removable"] = IsRemovable,
        ["unresponsive"] = IsUnresponsive,
        ["invalid_output"] = HasInvalidOutput,
    }.ToJsonString();

    /// <exception cref="System.Text.Json.JsonException">The JSON is malformed.</exception>
    public static DiskHealth Parse(string json)
    {
        var fields = JsonNode.Parse(json);
        return new DiskHealth((string?)fields?["name"] ?? "", (bool?)fields?["healthy"], (long?)fields?["left"], (long?)fields?["errors"])
        {
            SerialNumber = (string?)fields?["serial"],
            IsRemovable = (bool?)fields?["removable"] ?? true, // Older versions of the helper omit this field.
            IsUnresponsive = (bool?)fields?["unresponsive"] ?? false,
            HasInvalidOutput = (bool?)fields?["invalid_output"] ?? false,
        };
    }
}
