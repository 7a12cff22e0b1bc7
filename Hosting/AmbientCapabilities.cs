using System.Runtime.InteropServices;

namespace ClusterMonitor.Hosting;

/// <summary>
/// Keeps CAP_NET_RAW from child processes. The packaged Linux services have it for pings as an ambient capability, which every program
/// that they start would inherit (capabilities(7)).
/// </summary>
public static class AmbientCapabilities
{
    private const int PrCapAmbient = 47;
    private const nuint PrCapAmbientLower = 3;
    private const nuint CapNetRaw = 13;

    /// <summary>
    /// Removes CAP_NET_RAW from the ambient set of the calling thread, which can still use it. Capabilities are per thread, so call this
    /// directly before starting a process, with no <c>await</c> in between.
    /// </summary>
    public static void DropNetRaw()
    {
        if (OperatingSystem.IsLinux())
        {
            // Fails only on kernels before 4.3, which have no ambient capabilities.
            _ = Prctl(PrCapAmbient, PrCapAmbientLower, CapNetRaw, 0, 0);
        }
    }

    [DllImport("libc", EntryPoint = "prctl")]
    private static extern int Prctl(int option, nuint arg2, nuint arg3, nuint arg4, nuint arg5);
}
