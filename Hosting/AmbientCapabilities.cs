using System.Runtime.InteropServices;

namespace ClusterMonitor.Hosting;

/// <summary>
/// Prevents child processes from inheriting CAP_NET_RAW. The packaged Linux services hold it as an ambient capability for ICMP, and ambient
/// capabilities are inherited across exec. See capabilities(7).
/// </summary>
public static class AmbientCapabilities
{
    private const int PrCapAmbient = 47;
    private const nuint PrCapAmbientLower = 3;
    private const nuint CapNetRaw = 13;

    /// <summary>
    /// Removes CAP_NET_RAW from the ambient set of the calling thread. The thread itself keeps the capability. Capabilities are per thread,
    /// so call this method immediately before starting a process, with no <c>await</c> in between.
    /// </summary>
    public static void DropNetRaw()
    {
        if (OperatingSystem.IsLinux())
        {
            // This call fails only on kernels older than 4.3, which do not support ambient capabilities.
            _ = Prctl(PrCapAmbient, PrCapAmbientLower, CapNetRaw, 0, 0);
        }
    }

    [DllImport("libc", EntryPoint = "prctl")]
    private static extern int Prctl(int option, nuint arg2, nuint arg3, nuint arg4, nuint arg5);
}
