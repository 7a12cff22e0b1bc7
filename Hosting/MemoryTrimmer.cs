using System.Runtime.InteropServices;

namespace ClusterMonitor.Hosting;

/// <summary>Returns unused memory to the operating system.</summary>
public static class MemoryTrimmer
{
    /// <summary>Compacts the managed heap and trims the native heap. Pauses all threads, so it should be called rarely.</summary>
    public static void TrimAll()
    {
        GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
        TrimNativeHeap();
    }

    /// <summary>Releases the pages that the JIT compiler, OpenSSL and SQLite have freed, which glibc would otherwise retain.</summary>
    public static void TrimNativeHeap()
    {
        try
        {
            if (OperatingSystem.IsLinux())
            {
                _ = Trim(0);
            }
        }
        catch (EntryPointNotFoundException)
        {
            // malloc_trim is specific to glibc. Other C libraries do not need trimming.
        }
    }

    // All parameters are blittable, so no marshalling code needs to be generated.
#pragma warning disable SYSLIB1054
    [DllImport("libc", EntryPoint = "malloc_trim")]
    private static extern int Trim(nuint pad);
#pragma warning restore SYSLIB1054
}
