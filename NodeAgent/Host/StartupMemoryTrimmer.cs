using System.Runtime.InteropServices;

namespace ClusterMonitor.NodeAgent;

/// <summary>An agent runs for months on a machine that is there for something else: it keeps nothing that only its start needed.</summary>
internal static partial class StartupMemoryTrimmer
{
    /// <summary>Gives back what is free. Takes some milliseconds: for once, not for ever again.</summary>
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
            // Only glibc hoards what it was given back.
        }
    }

    [LibraryImport("libc", EntryPoint = "malloc_trim")]
    private static partial int TrimHeap(nuint pad);
}
