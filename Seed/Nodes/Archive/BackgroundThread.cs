using System.Runtime.InteropServices;

namespace ClusterMonitor.Seed.Nodes.Archive;

/// <summary>For work of some length that nobody waits for.</summary>
internal static class BackgroundThread
{
    /// <summary>A tenth of the share of an ordinary thread that wants the same core (sched(7)).</summary>
    private const int Nice = 10;

    /// <summary>
    /// Does it on a thread of its own, to which the kernel gives the processor after all others. It must hold no lock that those need.
    /// </summary>
    public static Task<T> Run<T>(Func<T> work) => DedicatedThread.Run(
        () =>
        {
            if (OperatingSystem.IsLinux())
            {
                // PRIO_PROCESS of 0 is the calling thread there (setpriority(2), notes). If it is refused the work is merely less patient.
                _ = SetPriority(which: 0, who: 0, Nice);
            }

            return work();
        });

    // Blittable throughout.
#pragma warning disable SYSLIB1054
    [DllImport("libc", EntryPoint = "setpriority")]
    private static extern int SetPriority(int which, int who, int priority);
#pragma warning restore SYSLIB1054
}
