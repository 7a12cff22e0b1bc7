using System.Runtime.InteropServices;

namespace ClusterMonitor.NodeAgent.Host;

/// <summary>Releases memory that is only needed during startup, to minimize the footprint of the long-running agent.</summary>
internal static partial class StartupMemoryTrimmer
{
    /// <summary>
    /// Returns unused memory to the operating system. Blocks for several milliseconds, so this method should not be called periodically.
    /// </summary>
    public static void Release()
    {
        GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
        if (OperatingSystem.IsLinux())
        {
            TrimHeap();
        }
    }

    private static void TrimHeap()
    {
        try
        {
            _ = OperatingSystem.IsLinux() ? TrimHeap(0) : 0;
        }
        catch (EntryPointNotFoundException)
        {
            // malloc_trim is specific to glibc. Other C libraries do not need trimming.
        }
    }

    [LibraryImport("libc", EntryPoint = "malloc_trim")]
    private static partial int TrimHeap(nuint pad);
}
