namespace ClusterMonitor.NodeAgent.Helper;

/// <summary>Reads the host names of Proxmox containers from their config files, which requires root. See pct.conf(5).</summary>
internal static class ProxmoxGuestReader
{
    private const string HostnameKey = "hostname:";

    public static bool IsProxmox(string root) => Directory.Exists($"{root}/etc/pve");

    /// <summary>
    /// Returns the host names keyed by guest ID. Guests with an unreadable config file are omitted and keep their ID as their name.
    /// </summary>
    public static Dictionary<string, string> ReadHostnames(string root)
    {
        var directory = $"{root}/etc/pve/lxc";
        var names = new Dictionary<string, string>(StringComparer.Ordinal);
        if (Directory.Exists(directory))
        {
            foreach (var file in Directory.GetFiles(directory, "*.conf", new EnumerationOptions()))
            {
                if (ReadHostname(file) is { Length: > 0 } name)
                {
                    names[Path.GetFileNameWithoutExtension(file)] = name;
                }
            }
        }

        return names;
    }

    private static string? ReadHostname(string file)
    {
        try
        {
            // Stop at the first bracketed section, because sections describe snapshots.
            return File.ReadLines(file)
                .TakeWhile(line => !line.StartsWith('['))
                .FirstOrDefault(line => line.StartsWith(HostnameKey, StringComparison.Ordinal))?[HostnameKey.Length..].Trim();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null; // The guest was migrated or removed.
        }
    }
}
