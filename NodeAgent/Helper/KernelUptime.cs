using System.Runtime.InteropServices;

namespace ClusterMonitor.NodeAgent.Helper;

/// <summary>Reads the clock that process start times refer to. In an LXC guest, /proc/uptime starts with the guest instead.</summary>
internal static partial class KernelUptime
{
    private const int ClockBoottime = 7;

    public static long ReadMs(string procPath)
    {
        if (procPath == "/proc" && GetClockTime(ClockBoottime, out var time) == 0)
        {
            return (time.Seconds * 1000L) + (time.Nanoseconds / 1_000_000);
        }

        var seconds = File.ReadAllText($"{procPath}/uptime").Split(' ')[0];
        return (long)Math.Round(double.Parse(seconds, CultureInfo.InvariantCulture) * 1000);
    }

    [LibraryImport("libc", EntryPoint = "clock_gettime")]
    private static partial int GetClockTime(int clock, out Timespec time);

    [StructLayout(LayoutKind.Sequential)]
    private readonly record struct Timespec(nint Seconds, nint Nanoseconds);
}
