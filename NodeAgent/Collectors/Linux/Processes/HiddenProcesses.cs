namespace ClusterMonitor.NodeAgent.Collectors.Linux.Processes;

/// <summary>Explains why the processes of other users cannot be read. See the mount options in proc(5).</summary>
internal static class HiddenProcesses
{
    /// <summary>Returns the cause and the remedy, or null if /proc is not mounted with hidepid.</summary>
    public static string? FindReason(string procPath)
    {
        // The fifth field of a line is the mount point, and the last one has the options of the file system.
        var options = Encoding.UTF8.GetString(ReadMountTable(procPath)).Split('\n')
            .Select(line => line.Split(' '))
            .LastOrDefault(fields => fields.Length > 5 && fields[4] == procPath)?[^1].Split(',');
        if (options is null || !Array.Exists(options, option => option.StartsWith("hidepid=", StringComparison.Ordinal)))
        {
            return null;
        }

        var remedy = Array.Find(options, option => option.StartsWith("gid=", StringComparison.Ordinal)) is { } group
            ? $"add the agent's account to group {group["gid=".Length..]}"
            : "add the option gid=GROUP with the agent's group to that mount";
        return $"the processes of other users are hidden, because /proc is mounted with hidepid; {remedy}, and restart the agent";
    }

    private static byte[] ReadMountTable(string procPath)
    {
        var path = $"{procPath}/self/mountinfo";
        return File.Exists(path) ? KernelFile.ReadAllBytes(path) : [];
    }
}
