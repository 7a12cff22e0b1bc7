using ClusterMonitor.NodeAgent.Collectors.Linux.Cgroups;

namespace ClusterMonitor.NodeAgent.Collectors.Linux;

/// <summary>The memory of all processes of a program.</summary>
/// <param name="ResidentPages">The sum of the resident sets, which counts a shared page once per process.</param>
/// <param name="LargestPages">The largest resident set.</param>
/// <param name="DistinctPages">The total that counts a shared page once.</param>
/// <param name="LifetimeTicks">How long the measurement is reused, which grows with its cost.</param>
internal readonly record struct ProgramMemory(long ResidentPages, long LargestPages, long DistinctPages, long LifetimeTicks);

/// <summary>Measures the memory of a program that has several processes. See proc_pid_statm(5) and proc_pid_smaps(5).</summary>
internal sealed class ProgramMemoryReader(string procPath, CgroupTree cgroups, ProcessScanner scanner)
{
    // The kernel walks the page tables to calculate a proportional set size (PSS), so walking more would delay the sample.
    private const long MaxWalkedPages = 1 << 20;

    // These values limit the measurements of one program to roughly 0.05 ms of CPU time per second.
    private const int MinLifetimeTicks = 45;
    private const int TicksPerWalkedProcess = 2;
    private const int WalkedPagesPerTick = 2_000;

    public ProgramMemory Read(ProgramUsage program)
    {
        long resident = 0;
        long largest = 0;
        long largestShared = 0;
        var anonymousByCgroup = new Dictionary<string, long>(StringComparer.Ordinal);
        foreach (ref var process in scanner.Processes)
        {
            if (process.Program == program)
            {
                (process.ResidentPages, var shared) = scanner.ReadMemoryPages(process);
                resident += process.ResidentPages;
                largest = Math.Max(largest, process.ResidentPages);
                largestShared = Math.Max(largestShared, shared);
                var cgroup = scanner.ReadCgroup(process, cgroups.IsV2 ? "0::/"u8 : ":memory:/"u8);
                anonymousByCgroup[cgroup] = anonymousByCgroup.GetValueOrDefault(cgroup) + process.ResidentPages - shared;
            }
        }

        var lifetimeTicks = MinLifetimeTicks + program.Count;
        if (resident > 0 && SumProportionalPages(program, resident) is { } proportional)
        {
            var walkTicks = (program.Count * TicksPerWalkedProcess) + (Math.Min(resident, MaxWalkedPages) / WalkedPagesPerTick);
            return new ProgramMemory(resident, largest, proportional, lifetimeTicks + walkTicks);
        }

        // Workers map the same files and shared memory. Anonymous pages that they still share after a fork are not visible in statm, so
        // their sum is limited to the anonymous memory of their cgroup, which counts each page once.
        var anonymous = anonymousByCgroup.Sum(pair => Math.Min(pair.Value, ReadAnonymousLimit(pair.Key)));
        return new ProgramMemory(resident, largest, anonymous + largestShared, lifetimeTicks);
    }

    /// <summary>
    /// Returns null if a PSS is unavailable. Reading that of another user's process requires CAP_SYS_PTRACE. The sum for a large program is
    /// extrapolated from some of its processes, whose PSS already accounts for the pages that they share with the others.
    /// </summary>
    private long? SumProportionalPages(ProgramUsage program, long residentPages)
    {
        var stride = (residentPages + MaxWalkedPages - 1) / MaxWalkedPages;
        long kibibytes = 0;
        long walkedPages = 0;
        var index = 0;
        foreach (ref var process in scanner.Processes)
        {
            // The first process is usually the parent, which is not typical of the workers.
            if (process.Program != program || process.ResidentPages == 0 || ++index % stride != 0
                || walkedPages + process.ResidentPages > MaxWalkedPages)
            {
                continue;
            }

            var size = scanner.ReadProportionalKibibytes(process);
            if (size == MetricValue.Missing)
            {
                return null;
            }

            kibibytes += size;
            walkedPages += process.ResidentPages;
        }

        // A sample that omits the largest processes would not represent the program.
        var isRepresentative = walkedPages > 0 && walkedPages * stride * 2 >= residentPages;
        return isRepresentative ? (long)Math.Round((double)ToPages(kibibytes) * residentPages / walkedPages) : null;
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
