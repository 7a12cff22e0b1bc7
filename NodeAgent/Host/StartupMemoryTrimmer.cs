using System.Runtime.InteropServices;

namespace ClusterMonitor.NodeAgent.Host;

/// <summary>Releases memory that is only needed during startup, to minimize the footprint of the long-running agent.</summary>
internal static partial class StartupMemoryTrimmer
{
    private const string SmapsPath = "/proc/self/smaps";
    private const int MadvDontNeed = 4;

    /// <summary>
    /// Returns unused memory to the operating system. Blocks for several milliseconds, so this method should not be called periodically.
    /// </summary>
    public static void Release()
    {
        MemoryTrimmer.TrimAll();
        if (OperatingSystem.IsLinux())
        {
            UnmapStartupPages();
        }
    }

    /// <summary>Removes the executable's pages from the resident set. The kernel faults them back in on demand.</summary>
    private static void UnmapStartupPages()
    {
        // Kernels without CONFIG_PROC_PAGE_MONITOR have no smaps file.
        if (Environment.ProcessPath is not { } path || !File.Exists(SmapsPath))
        {
            return;
        }

        foreach (var (address, length) in ExecutableMappings.FindUnmodified(File.ReadLines(SmapsPath), path).ToList())
        {
            // The call is advisory. If it fails, the pages stay resident.
            _ = Advise(address, length, MadvDontNeed);
        }
    }

    [LibraryImport("libc", EntryPoint = "madvise")]
    private static partial int Advise(nuint address, nuint length, int advice);
}
