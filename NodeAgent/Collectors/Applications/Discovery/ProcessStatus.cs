using ClusterMonitor.NodeAgent.Collectors.Linux.Cgroups;

namespace ClusterMonitor.NodeAgent.Collectors.Applications.Discovery;

/// <summary>A subset of the fields in /proc/PID/status. See proc_pid_status(5).</summary>
/// <param name="UserId">The file system user ID, which the kernel assigns to new sockets.</param>
internal sealed record ProcessStatus(int Pid, int ParentPid, string Name, long UserId, bool IsSuspended)
{
    /// <summary>Returns null if the process has exited.</summary>
    public static ProcessStatus? Read(CgroupProcessReader reader, int pid)
    {
        var fields = StatusFields.Parse(reader.ReadText(pid, "status"));
        return fields.GetText("Uid")?.Split('\t') is [.., var userId]
            ? new ProcessStatus(
                pid,
                (int)fields.GetNumber("PPid"),
                fields.GetText("Name") ?? "",
                long.Parse(userId, CultureInfo.InvariantCulture),
                fields.GetText("State") is ['T', ..])
            : null;
    }

    public bool IsWorkerOf(ProcessStatus main) => ParentPid == main.Pid && Name == main.Name;
}
