namespace ClusterMonitor.NodeAgent.Helper;

/// <summary>Reads the host names of Proxmox containers from their config files, see pct.conf(5). Only root can read them.</summary>
internal static class ProxmoxGuests
{
    private const string HostnameKey = "hostname:";

    public static bool IsProxmox(string root) => Directory.Exists($"{root}/etc/pve");

    /// <summary>Host names by guest id. A guest whose file can't be read is left out, and keeps its id as its name.</summary>
    public static Dictionary<string, string> Read(string root)
    {
        var folder = $"{root}/etc/pve/lxc";
        var names = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var file in Directory.Exists(folder) ? Directory.GetFiles(folder, "*.conf", new EnumerationOptions()) : [])
        {
            if (ReadHostname(file) is { Length: > 0 } name)
            {
                names[Path.GetFileNameWithoutExtension(file)] = name;
            }
        }

        return names;
    }

    private static string? ReadHostname(string file)
    {
        try
        {
            // Sections in brackets describe snapshots.
            return File.ReadLines(file)
                .TakeWhile(line => !line.StartsWith('['))
                .FirstOrDefault(line => line.StartsWith(HostnameKey, StringComparison.Ordinal))?[HostnameKey.Length..].Trim();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null; // migrated or removed since the listing
        }
    }
}
