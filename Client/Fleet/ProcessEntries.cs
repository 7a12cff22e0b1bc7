namespace ClusterMonitor.Client.Fleet;

internal static class ProcessEntries
{
    /// <summary>Converts a stored list to the top processes of a node's details.</summary>
    public static List<ProcessEntry> From(ProcessList list) =>
    [
        .. list.Processes.Select(process => new ProcessEntry
        {
            Pid = process.Pid,
            Name = process.Name,
            Script = process.Script,
            Count = process.Count,
            User = process.User,
            CpuPermyriad = process.CpuPermyriad,
            ResidentBytes = process.ResidentBytes,
            IsMemoryEstimated = process.IsMemoryEstimated,
            Threads = process.Threads,
        }),
    ];
}
