namespace ClusterMonitor.NodeAgent.Collectors.Linux;

/// <summary>A file system that is mounted at boot.</summary>
/// <param name="IsOptional">Whether the entry has the <c>nofail</c> option.</param>
internal sealed record FstabEntry(string Mountpoint, bool IsOptional);

/// <summary>Parses /etc/fstab. See fstab(5).</summary>
internal static class FstabReader
{
    public static List<FstabEntry> Parse(ReadOnlySpan<byte> text)
    {
        var entries = new List<FstabEntry>();
        var lines = new KernelTextReader(text);
        while (lines.TryReadLine(out var line))
        {
            var source = line.ReadToken();
            var path = NameSanitizer.Sanitize(MountTable.Unescape(line.ReadToken()).AsSpan(..^1));
            var type = line.ReadToken();
            var options = Encoding.UTF8.GetString(line.ReadToken()).TrimEnd('\r').Split(',');
            if (source.StartsWith("#"u8) || !path.StartsWith('/') || type.SequenceEqual("swap"u8) || type.SequenceEqual("ignore"u8)
                || options.Contains("noauto"))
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
}
