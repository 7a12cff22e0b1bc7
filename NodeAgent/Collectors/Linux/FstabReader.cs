namespace ClusterMonitor.NodeAgent.Collectors.Linux;

/// <summary>A file system that is mounted at boot.</summary>
/// <param name="IsOptional">Whether the entry has the <c>nofail</c> option.</param>
internal sealed record FstabEntry(string Mountpoint, bool IsOptional);

/// <summary>Parses /etc/fstab. See fstab(5).</summary>
internal static class FstabReader
{
    private static readonly string[] DevicePrefixes = ["/dev/", "UUID=", "LABEL=", "PARTUUID=", "PARTLABEL="];

    private static readonly string[] BootTargets =
        ["local-fs.target", "remote-fs.target", "sysinit.target", "basic.target", "multi-user.target", "default.target"];

    /// <param name="isContainer">Whether to skip the entries of block devices, as systemd does in a container.</param>
    public static List<FstabEntry> Parse(ReadOnlySpan<byte> text, bool isContainer = false)
    {
        var entries = new List<FstabEntry>();
        var lines = new KernelTextReader(text);
        while (lines.TryReadLine(out var line))
        {
            var source = Encoding.UTF8.GetString(line.ReadToken());
            var path = NameSanitizer.Sanitize(MountTable.Unescape(line.ReadToken()).AsSpan(..^1));
            var type = line.ReadToken();
            var options = Encoding.UTF8.GetString(line.ReadToken()).TrimEnd('\r').Split(',');
            if (source.StartsWith('#') || !path.StartsWith('/') || type.SequenceEqual("swap"u8) || type.SequenceEqual("ignore"u8)
                || !IsMountedAtBoot(options)
                || (isContainer && DevicePrefixes.Any(prefix => source.StartsWith(prefix, StringComparison.Ordinal))))
            {
                continue;
            }

            // The root is always mounted, and the agent's sandbox can hide the mounts of the kernel's own file systems.
            var names = path.Split('/', StringSplitOptions.RemoveEmptyEntries);
            if (names is [not ("proc" or "sys" or "dev"), ..])
            {
                entries.Add(new FstabEntry("/" + string.Join('/', names), options.Contains("nofail")));
            }
        }

        return entries;
    }

    /// <summary>systemd mounts an entry that names its dependents only when one of those units starts. See systemd.mount(5).</summary>
    private static bool IsMountedAtBoot(string[] options)
    {
        var dependents = options.Select(option => option.Split('=', 2))
            .Where(option => option is ["x-systemd.wanted-by" or "x-systemd.required-by", _])
            .Select(option => option[1])
            .ToList();
        return !options.Contains("noauto") && (dependents.Count == 0 || dependents.Exists(BootTargets.Contains));
    }
}
