using System.Runtime.InteropServices;

namespace ClusterMonitor.Hosting;

/// <summary>
/// Keeps the capabilities of a Linux service from its child processes. The packaged services have CAP_NET_RAW for pings as an ambient
/// capability, which every program that they start would inherit (capabilities(7)).
/// </summary>
public static class AmbientCapabilities
{
    private const int PrCapAmbient = 47;
    private const nuint PrCapAmbientClearAll = 4;

    /// <summary>
    /// Clears the ambient set of the calling thread, which keeps its own privileges. Capabilities are per thread, so call this directly
    /// before starting a process, with no <c>await</c> in between.
    /// </summary>
    public static void Clear()
    {
        if (OperatingSystem.IsLinux())
        {
            // Fails only on kernels before 4.3, which have no ambient capabilities.
            _ = Prctl(PrCapAmbient, PrCapAmbientClearAll, 0, 0, 0);
        }
    }

    [DllImport("libc", EntryPoint = "prctl")]
    private static extern int Prctl(int option, nuint arg2, nuint arg3, nuint arg4, nuint arg5);
}
