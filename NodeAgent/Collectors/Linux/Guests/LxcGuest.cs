namespace ClusterMonitor.NodeAgent.Collectors.Linux.Guests;

/// <summary>Detects whether the monitored machine is an LXC guest, in which most of /proc and /sys describes the host.</summary>
internal static class LxcGuest
{
    /// <summary>Examines the monitored root, so an agent that monitors its host from a container is not a guest.</summary>
    public static bool IsGuest(string root) =>
        KernelFile.ReadTextOrNull($"{root}/run/systemd/container") is "lxc" or "lxc-libvirt" || IsVirtualized($"{root}/proc", "meminfo");

    /// <summary>Returns true if a FUSE file system, such as lxcfs, has replaced a file in /proc with the guest's own version.</summary>
    public static bool IsVirtualized(string procPath, string name)
    {
        using var mounts = new KernelFile($"{procPath}/self/mountinfo");
        if (!File.Exists(mounts.Path))
        {
            return false;
        }

        var mountPoint = Encoding.UTF8.GetBytes($"{procPath}/{name}");
        var lines = new KernelTextReader(mounts.Read());
        while (lines.TryReadLine(out var line))
        {
            line.Skip(4);
            if (line.ReadToken().SequenceEqual(mountPoint) && line.Remaining.IndexOf(" - fuse"u8) >= 0)
            {
                return true;
            }
        }

        return false;
    }
}
