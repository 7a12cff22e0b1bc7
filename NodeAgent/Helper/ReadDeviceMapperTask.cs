namespace ClusterMonitor.NodeAgent.Helper;

/// <summary>
/// Writes a line for each device-mapper target that reports its health: either "NAME: STATUS", as printed by dmsetup(8), or
/// "NAME: unknown TARGET REASON". The status of a RAID target does not identify its devices, so "table TABLE" is appended to it. See
/// <see cref="DeviceMapperNames"/> for the name.
/// </summary>
internal static class ReadDeviceMapperTask
{
    /// <summary>The name is used in config files, and predates the other targets.</summary>
    public const string Name = "thin-pools";
    public const string UnknownStatus = "unknown";
    public const string TableSeparator = "table";

    private static readonly TimeSpan ListTimeout = TimeSpan.FromSeconds(25);
    private static readonly string[] TargetTypes = ["thin-pool", "raid", "mirror", "multipath", "snapshot", "snapshot-merge"];

    // Unlike `dmsetup status`, `dmsetup table` works while a pool's metadata device is hung. It masks encryption keys.
    private static readonly string[] ListArguments = ["table"];

    // Without --noflush, the kernel commits the metadata of a thin pool first.
    private static readonly string[] StatusArguments = ["status", "--noflush", "--"];

    public static async Task RunAsync(HelperRequest request)
    {
        if (SystemTool.Find(request.Root, "dmsetup") is not { } dmsetup)
        {
            return;
        }

        var devices = await ListDevicesAsync(dmsetup, request.CancellationToken).ConfigureAwait(false);
        var displayNames = DeviceMapperNames.ReadAll($"{request.Root}/sys");
        var results = await PoolCommandRunner.RunAsync(dmsetup, StatusArguments, devices.Select(device => device.Name), request)
            .ConfigureAwait(false);
        if (results.Values.Any(result => result.Error is not null))
        {
            // A device may have been removed since it was listed.
            var remaining = await ListDevicesAsync(dmsetup, request.CancellationToken).ConfigureAwait(false);
            devices = [.. devices.IntersectBy(remaining.Select(device => device.Name), device => device.Name)];
        }

        foreach (var device in devices)
        {
            foreach (var status in FormatStatus(device, results[device.Name]))
            {
                await request.WriteLineAsync($"{displayNames.GetValueOrDefault(device.Name, device.Name)}: {status}").ConfigureAwait(false);
            }
        }
    }

    /// <summary>A device can have several targets, such as the mirrored and linear segments of a volume that is being moved.</summary>
    private static IEnumerable<string> FormatStatus(Device device, PoolCommandResult result)
    {
        if (result.Error is not null)
        {
            return [$"{UnknownStatus} {GetTargetType(device.Table)} {result.Error}"];
        }

        return result.Output.Split('\n', StringSplitOptions.TrimEntries)
            .Where(ReportsHealth)
            .Select(status => GetTargetType(status) == "raid" ? $"{status} {TableSeparator} {device.Table}" : status);
    }

    private static async Task<List<Device>> ListDevicesAsync(SystemTool dmsetup, CancellationToken cancellationToken)
    {
        // dmsetup fails if any device is removed while it runs.
        var (exitCode, output) = await dmsetup.RunAsync(ListArguments, ListTimeout, cancellationToken).ConfigureAwait(false);
        if (exitCode != 0)
        {
            (exitCode, output) = await dmsetup.RunAsync(ListArguments, ListTimeout, cancellationToken).ConfigureAwait(false);
        }

        if (exitCode != 0)
        {
            throw new IOException(string.Create(CultureInfo.InvariantCulture, $"dmsetup table exited with code {exitCode}"));
        }

        var devices = new List<Device>();
        foreach (var line in output.Split('\n'))
        {
            if (line.Split(": ", 2) is [var name, var table] && ReportsHealth(table))
            {
                devices.Add(new Device(name, table));
            }
        }

        return [.. devices.DistinctBy(device => device.Name)];
    }

    private static bool ReportsHealth(string target) => TargetTypes.Contains(GetTargetType(target));

    /// <param name="target">A line of a table or a status: "START LENGTH TYPE ARGUMENTS".</param>
    private static string GetTargetType(string target) => target.Split(' ', 4) is [_, _, var type, ..] ? type : "";

    private sealed record Device(string Name, string Table);
}
