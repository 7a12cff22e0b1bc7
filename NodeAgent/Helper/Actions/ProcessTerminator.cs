using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace ClusterMonitor.NodeAgent.Helper.Actions;

/// <summary>
/// Terminates a process with SIGTERM, followed by SIGKILL after a grace period. Because PIDs are reused, the process is identified by PID
/// and start time and then referenced through pidfd_open(2).
/// </summary>
internal static partial class ProcessTerminator
{
    /// <summary>The time allowed for the process to exit after each signal.</summary>
    private static readonly TimeSpan GracePeriod = TimeSpan.FromSeconds(10);

    /// <summary>
    /// The maximum difference between the expected and actual process start time. The value is large enough to tolerate clock adjustments,
    /// but too small for PIDs to wrap around in that time.
    /// </summary>
    private const long MaxClockSkewMs = 1_000;

    private const int ClockTicksPerSecond = 100;
    private const long KernelThreadFlag = 0x00200000; // PF_KTHREAD

    private const int SigTerm = 15;
    private const int SigKill = 9;
    private const int NoSuchProcessErrno = 3;

    // These system call numbers are the same on all architectures.
    private const long SysPidfdSendSignal = 424;
    private const long SysPidfdOpen = 434;

    public static async Task<(int ExitCode, string Text)> ExecuteAsync(ActionRequest actionRequest, HelperRequest request)
    {
        if (!request.Permissions.CanKillProcesses)
        {
            throw new NotAllowedException(actionRequest.Description, $"{ActionPermissions.ConfigKey}.{ActionVerbs.KillDisplayName}");
        }

        if (!int.TryParse(actionRequest.Target, NumberStyles.None, CultureInfo.InvariantCulture, out var pid) || pid <= 0)
        {
            throw new IOException($"invalid process ID \"{actionRequest.Target}\"");
        }

        var pidfd = Call(SysPidfdOpen, pid, 0, 0, 0);
        if (pidfd < 0)
        {
            throw new IOException(Marshal.GetLastPInvokeError() == NoSuchProcessErrno
                ? $"process {pid} not found; it might have already exited"
                : $"pidfd_open failed: {Marshal.GetLastPInvokeErrorMessage()}");
        }

        using var process = new SafeFileHandle((nint)pidfd, ownsHandle: true);
        var name = ValidateProcess(pid, actionRequest.StartedMs, request);
        foreach (var (signal, outcome) in new[] { (SigTerm, "terminated"), (SigKill, "was killed because it did not exit within 10s") })
        {
            if (Call(SysPidfdSendSignal, process.DangerousGetHandle(), signal, 0, 0) < 0
                && Marshal.GetLastPInvokeError() != NoSuchProcessErrno)
            {
                throw new IOException($"cannot terminate {name}: {Marshal.GetLastPInvokeErrorMessage()}");
            }

            if (await WaitForExitAsync(process, request).ConfigureAwait(false))
            {
                return (0, $"{name} {outcome}");
            }
        }

        return (1, $"{name} did not exit after SIGKILL; it might be blocked in the kernel on disk I/O");
    }

    /// <summary>
    /// Verifies that the PID still refers to the requested process and is not a system process. Returns the display name.
    /// </summary>
    private static string ValidateProcess(int pid, long startedMs, HelperRequest request)
    {
        var stat = File.ReadAllText($"{request.Root}/proc/{pid}/stat");
        var nameEnd = stat.LastIndexOf(')');
        var fields = stat[(nameEnd + 2)..].Split(' '); // The array starts at field 3 of /proc/PID/stat. See proc_pid_stat(5).
        var flags = ParseInt64(fields[9 - 3]);
        var startTicks = ParseInt64(fields[22 - 3]);
        var name = $"{ControlCharEscaper.Escape(stat[(stat.IndexOf('(', StringComparison.Ordinal) + 1)..nameEnd])} ({pid})";
        if (pid == 1 || (flags & KernelThreadFlag) != 0)
        {
            throw new IOException($"cannot terminate system process {name}");
        }

        var uptimeMs = KernelUptime.ReadMs($"{request.Root}/proc");
        var actualStartMs = request.Time.GetUtcNow().ToUnixTimeMilliseconds() - uptimeMs + (startTicks * (1000 / ClockTicksPerSecond));
        return Math.Abs(actualStartMs - startedMs) <= MaxClockSkewMs
            ? name
            : throw new IOException($"process {pid} has exited and its PID was reused by {name}; refresh the process list");
    }

    private static long ParseInt64(string field) => long.Parse(field, CultureInfo.InvariantCulture);

    /// <summary>Waits up to the grace period for the process to exit. A pidfd becomes readable when its process exits.</summary>
    private static Task<bool> WaitForExitAsync(SafeFileHandle process, HelperRequest request) => Task.Run(
        () =>
        {
            var pollFd = new PollFd { Descriptor = (int)process.DangerousGetHandle(), Events = 1 };
            return Poll(ref pollFd, 1, (int)GracePeriod.TotalMilliseconds) > 0;
        },
        request.CancellationToken);

    [LibraryImport("libc", EntryPoint = "syscall", SetLastError = true)]
    private static partial long Call(long number, long first, long second, long third, long fourth);

    [LibraryImport("libc", EntryPoint = "poll", SetLastError = true)]
    private static partial int Poll(ref PollFd pollFd, nuint count, int milliseconds);

    private struct PollFd
    {
        public int Descriptor;
        public short Events;
        public short Found;
    }
}
