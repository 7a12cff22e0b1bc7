using System.Runtime.InteropServices;

namespace ClusterMonitor.Seed.History.Archive;

/// <summary>Runs long-running work at low CPU priority.</summary>
internal static class LowPriorityThread
{
    /// <summary>A thread with this nice value gets about one tenth of the CPU share of a normal thread. See sched(7).</summary>
    private const int NiceValue = 10;

    /// <summary>
    /// Runs the work on a dedicated low-priority thread. The work must not hold locks that other threads need, to avoid priority inversion.
    /// </summary>
    public static Task<T> Run<T>(Func<T> work) => DedicatedThread.Run(
        () =>
        {
            if (OperatingSystem.IsLinux())
            {
                // On Linux, PRIO_PROCESS with ID 0 targets the calling thread; see setpriority(2). If the call fails, the work runs at
                // normal priority.
                _ = SetPriority(which: 0, user: 0, NiceValue);
            }
            else
            {
                Thread.CurrentThread.Priority = ThreadPriority.BelowNormal;
            }

            return work();
        });

    // All parameters are blittable, so no marshalling code needs to be generated.
#pragma warning disable SYSLIB1054
    [DllImport("libc", EntryPoint = "setpriority")]
    private static extern int SetPriority(int which, int user, int priority);
#pragma warning restore SYSLIB1054
}
