using ClusterMonitor.NodeAgent.Helper;

namespace ClusterMonitor.NodeAgent.Collectors.Linux;

/// <summary>The state of a device-mapper device, as reported by <see cref="ReadDeviceMapperTask"/>.</summary>
/// <param name="Type">The component type, such as raid.</param>
/// <param name="State">The health of the device, or null if it is unknown.</param>
internal closed record DeviceMapperStatus(string Type, string Name, HardwareState? State)
{
    /// <summary>Gets the reason why the state is unknown.</summary>
    public string? Error { get; init; }

    /// <exception cref="FormatException">The line has an unexpected format.</exception>
    public static DeviceMapperStatus Parse(string line)
    {
        if (line.Split(' ', StringSplitOptions.RemoveEmptyEntries) is not [var label, .. var fields])
        {
            throw new FormatException("the helper returned an empty line");
        }

        var name = NameSanitizer.Sanitize(label.TrimEnd(':'));
        DeviceMapperStatus? status = fields switch
        {
            [ReadDeviceMapperTask.UnknownStatus, var target, .. var reason] => CreateUnknown(name, target, string.Join(' ', reason)),
            [_, _, "thin-pool", .. var arguments] => ThinPoolStatus.Parse(name, arguments),
            [_, _, var target, .. var arguments] => MappedVolumeParser.Parse(name, target, arguments),
            _ => null,
        };
        return status ?? throw new FormatException($"unexpected output from dmsetup: {line}");
    }

    private static DeviceMapperStatus CreateUnknown(string name, string target, string error) => target == "thin-pool"
        ? new ThinPoolStatus(name, State: null) { Error = error }
        : new MappedVolumeStatus(MappedVolumeParser.GetComponentType(target), name, State: null) { Error = error };
}
