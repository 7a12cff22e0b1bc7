using ClusterMonitor.NodeAgent.Collectors.Linux.Cgroups;

namespace ClusterMonitor.NodeAgent.Collectors.Linux.Processes;

/// <summary>Estimates the memory of several processes from files that every user can read. See proc_pid_statm(5).</summary>
internal sealed class PoolEstimator(string procPath, CgroupTree cgroups)
{
    /// <summary>
    /// Updates the resident size of a process. The value in /proc/PID/stat can be off by hundreds of pages per core, and is not updated
    /// while the process sleeps.
    /// </summary>
    /// <returns>The resident pages that belong to files or shared memory.</returns>
    public static long RefreshResidentPages(TrackedProcess process)
    {
        Span<byte> buffer = stackalloc byte[768];
        var length = Encoding.UTF8.GetBytes(process.Directory, buffer);
        "/statm\0"u8.CopyTo(buffer[length..]);
        var fd = NativeMethods.Open(buffer);
        if (fd < 0)
        {
            return 0;
        }

        length = NativeMethods.Read(fd, buffer);
        NativeMethods.Close(fd);
        if (length <= 0)
        {
            return 0;
        }

        var reader = new KernelTextReader(buffer[..length]);
        if (reader.ReadInt64() == 0)
        {
            return 0; // The process has no address space, because it has exited since the scan.
        }

        process.ResidentPages = Math.Min(reader.ReadInt64(), 1L << 42);
        return Math.Min(reader.ReadInt64(), process.ResidentPages);
    }

    /// <summary>Updates the resident sizes, and returns the number of pages if each shared one is counted once.</summary>
    public long EstimateDistinctPages(List<TrackedProcess> processes)
    {
        long largestShared = 0;
        var anonymousByCgroup = new Dictionary<string, long>(StringComparer.Ordinal);
        foreach (var process in processes)
        {
            var shared = RefreshResidentPages(process);
            largestShared = Math.Max(largestShared, shared);
            var cgroup = ProcessCgroups.ReadPath(process.Directory, cgroups.IsV2 ? "0::/"u8 : ":memory:/"u8);
            anonymousByCgroup[cgroup] = anonymousByCgroup.GetValueOrDefault(cgroup) + process.ResidentPages - shared;
        }

        // Workers map the same files and shared memory. Anonymous pages that they still share after a fork are not visible in statm, so
        // their sum is limited to the anonymous memory of their cgroup, which counts each page once.
        return anonymousByCgroup.Sum(pair => Math.Min(pair.Value, ReadAnonymousLimit(pair.Key))) + largestShared;
    }

    private long ReadAnonymousLimit(string cgroup)
    {
        // The path leads out of the hierarchy if the process is in another cgroup namespace.
        if (cgroup.Length > 0 && !cgroup.StartsWith("..", StringComparison.Ordinal))
        {
            var path = $"{cgroups.GetDirectory(cgroup, "memory")}/memory.stat";
            if (ReadNumber(path, cgroups.IsV2 ? "anon "u8 : "\nrss "u8) is > 0 and var bytes)
            {
                return bytes / Environment.SystemPageSize;
            }
        }

        return ReadNumber($"{procPath}/meminfo", "\nAnonPages:"u8) is > 0 and var kibibytes ? ToPages(kibibytes) : long.MaxValue;
    }

    private static long ReadNumber(string path, ReadOnlySpan<byte> key)
    {
        using var file = new CgroupFile(path);
        return KernelTextReader.FindNumber(file.Read(stackalloc byte[4096]), key);
    }

    private static long ToPages(long kibibytes) => kibibytes / (Environment.SystemPageSize / 1024);
}
