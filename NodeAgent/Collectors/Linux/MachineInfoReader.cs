using System.Runtime.InteropServices;

namespace ClusterMonitor.NodeAgent.Collectors.Linux;

/// <summary>Reads a <see cref="MachineInfo"/> from /etc and /proc.</summary>
internal static class MachineInfoReader
{
    /// <param name="root">The mount point of the host root file system, without a trailing slash.</param>
    public static MachineInfo Read(TimeProvider time, string root = "") => new(
        ReadOrDefault(() => ParseOsRelease(File.ReadAllLines($"{root}/etc/os-release"))) ?? RuntimeInformation.OSDescription,
        ReadOrDefault(() => NameSanitizer.Sanitize(File.ReadAllBytes($"{root}/proc/sys/kernel/osrelease").AsSpan().Trim((byte)'\n')))
            ?? Environment.OSVersion.Version.ToString(),
        ReadOrDefault(() => (int?)CountCores(KernelFile.ReadAllBytes($"{root}/proc/stat"))) ?? Environment.ProcessorCount,
        ReadOrDefault(() => (long?)MeminfoCollector.ParseTotalBytes(KernelFile.ReadAllBytes($"{root}/proc/meminfo"))) ?? 0,
        ReadOrDefault(() => (long?)GetBootTimeMs(KernelFile.ReadAllBytes($"{root}/proc/uptime"), time)) ?? 0)
    {
        BootId = ReadOrDefault(() => File.ReadAllText($"{root}/proc/sys/kernel/random/boot_id").Trim()) ?? "",
    };

    /// <summary>Returns the unquoted PRETTY_NAME value from os-release(5), or null if the key is not present.</summary>
    public static string? ParseOsRelease(IEnumerable<string> lines)
    {
        const string PrettyNamePrefix = "PRETTY_NAME=";
        var line = lines.FirstOrDefault(l => l.StartsWith(PrettyNamePrefix, StringComparison.Ordinal));
        return line is null
            ? null
            : NameSanitizer.Sanitize(Encoding.UTF8.GetBytes(line[PrettyNamePrefix.Length..].Trim().Trim('"', '\'')), 100);
    }

    /// <summary>Counts the "cpuN" lines in /proc/stat. The kernel writes one line per online core.</summary>
    public static int CountCores(ReadOnlySpan<byte> stat)
    {
        var snapshot = new StatSnapshot();
        StatCollector.Parse(stat, snapshot);
        return snapshot.Rows.Count(core => core != StatSnapshot.AllCores);
    }

    private static long GetBootTimeMs(ReadOnlySpan<byte> uptime, TimeProvider time) =>
        time.GetUtcNow().ToUnixTimeMilliseconds() - (new KernelTextReader(uptime).ReadFixedPoint(2) * 10);

    // All of these values are informational, so read errors are ignored.
    private static T? ReadOrDefault<T>(Func<T?> read)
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
