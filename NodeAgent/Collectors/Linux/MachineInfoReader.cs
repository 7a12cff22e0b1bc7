using System.Runtime.InteropServices;

namespace ClusterMonitor.NodeAgent.Collectors.Linux;

/// <summary>Reads a <see cref="MachineInfo"/> from the files of /etc and /proc.</summary>
internal static class MachineInfoReader
{
    /// <param name="root">Mount point of the machine's root, without a slash at the end.</param>
    public static MachineInfo Read(TimeProvider time, string root = "") => new(
        Tried(() => ParseOsRelease(File.ReadAllLines($"{root}/etc/os-release"))) ?? RuntimeInformation.OSDescription,
        Tried(() => SafeName.Of(File.ReadAllBytes($"{root}/proc/sys/kernel/osrelease").AsSpan().Trim((byte)'\n')))
            ?? Environment.OSVersion.Version.ToString(),
        Tried(() => (int?)CountCores(File.ReadAllBytes($"{root}/proc/stat"))) ?? Environment.ProcessorCount,
        Tried(() => (long?)MeminfoCollector.Total(File.ReadAllBytes($"{root}/proc/meminfo"))) ?? 0,
        Tried(() => (long?)BootTimeMs(File.ReadAllBytes($"{root}/proc/uptime"), time)) ?? 0);

    /// <summary>PRETTY_NAME of os-release(5), without its quotes; null when it has none.</summary>
    public static string? ParseOsRelease(IEnumerable<string> lines)
    {
        const string Key = "PRETTY_NAME=";
        var line = lines.FirstOrDefault(l => l.StartsWith(Key, StringComparison.Ordinal));
        return line is null
            ? null
            : SafeName.Of(Encoding.UTF8.GetBytes(line[Key.Length..].Trim().Trim('"', '\'')), 100);
    }

    private static long BootTimeMs(ReadOnlySpan<byte> uptime, TimeProvider time) =>
        time.GetUtcNow().ToUnixTimeMilliseconds() - (new KernelText(uptime).NextDecimal(2) * 10);

    /// <summary>The lines "cpu0 …", "cpu1 …" of /proc/stat: the kernel has one for each core that is switched on.</summary>
    private static int CountCores(ReadOnlySpan<byte> stat)
    {
        var snapshot = new StatSnapshot();
        StatCollector.Parse(stat, snapshot);
        return snapshot.Rows.Count(core => core != StatSnapshot.AllCores);
    }

    // Each of these is nice to know, and none is worth failing for.
    private static T? Tried<T>(Func<T?> read)
    {
        try
        {
            return read();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return default;
        }
    }
}
