using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace ClusterMonitor.NodeAgent.Helper.Actions;

/// <summary>
/// Ends a process: TERM, and KILL if it is still there after a while. It is named by its number and its start, as numbers are used again;
/// from then on pidfd_open(2) holds on to it.
/// </summary>
internal static partial class ProcessTerminator
{
    /// <summary>Time to end by itself.</summary>
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(10);

    /// <summary>Clocks are corrected, by less than it takes to use all numbers.</summary>
    private const long MostSkewMs = 1_000;

    private const int TicksPerSecond = 100;
    private const long KernelThread = 0x00200000; // PF_KTHREAD

    private const int Term = 15;
    private const int Kill = 9;
    private const int NoSuchProcess = 3;

    // The same on all architectures.
    private const long PidfdSendSignal = 424;
    private const long PidfdOpen = 434;

    public static async Task<(int ExitCode, string Text)> DoAsync(ActionRequest order, HelperRequest request)
    {
        if (!request.Rights.EndsProcesses)
        {
            throw new NotAllowedException(order.What, $"{ActionRights.Key}.{ActionVerbs.End}");
        }

        if (!int.TryParse(order.Target, NumberStyles.None, CultureInfo.InvariantCulture, out var pid) || pid <= 0)
        {
            throw new IOException($"a process has a number, not \"{order.Target}\"");
        }

        var descriptor = Call(PidfdOpen, pid, 0, 0, 0);
        if (descriptor < 0)
        {
            throw new IOException(Marshal.GetLastPInvokeError() == NoSuchProcess
                ? $"there is no process {pid}: it has ended"
                : $"this kernel can't hold on to a process: {Marshal.GetLastPInvokeErrorMessage()}");
        }

        using var process = new SafeFileHandle((nint)descriptor, ownsHandle: true);
        var name = CheckedName(pid, order.StartedMs, request);
        foreach (var (signal, text) in new[] { (Term, "has ended"), (Kill, "was killed, as it did not end within 10 s") })
        {
            if (Call(PidfdSendSignal, process.DangerousGetHandle(), signal, 0, 0) < 0 && Marshal.GetLastPInvokeError() != NoSuchProcess)
            {
                throw new IOException($"{name} can't be ended: {Marshal.GetLastPInvokeErrorMessage()}");
            }

            if (await HasEndedAsync(process, request).ConfigureAwait(false))
            {
                return (0, $"{name} {text}");
            }
        }

        return (1, $"{name} is still there: it waits for the kernel, perhaps for a disk");
    }

    /// <summary>Its name, if it is the process that was meant, and one that may be ended.</summary>
    private static string CheckedName(int pid, long startedMs, HelperRequest request)
    {
        var stat = File.ReadAllText($"{request.Root}/proc/{pid}/stat");
        var end = stat.LastIndexOf(')');
        var fields = stat[(end + 2)..].Split(' '); // from field 3 of proc_pid_stat(5)
        var flags = Number(fields[9 - 3]);
        var startTicks = Number(fields[22 - 3]);
        var name = $"{ControlCharEscaper.Escape(stat[(stat.IndexOf('(', StringComparison.Ordinal) + 1)..end])} ({pid})";
        if (pid == 1 || (flags & KernelThread) != 0)
        {
            throw new IOException($"{name} is part of the system and is never ended");
        }

        var upMs = (long)(double.Parse(File.ReadAllText($"{request.Root}/proc/uptime").Split(' ')[0], CultureInfo.InvariantCulture) * 1000);
        var started = request.Time.GetUtcNow().ToUnixTimeMilliseconds() - upMs + (startTicks * (1000 / TicksPerSecond));
        return Math.Abs(started - startedMs) <= MostSkewMs
            ? name
            : throw new IOException($"process {pid} has ended, and {name} has its number now: look again");
    }

    private static long Number(string field) => long.Parse(field, CultureInfo.InvariantCulture);

    /// <summary>A descriptor of a process can be read from when that has ended.</summary>
    private static Task<bool> HasEndedAsync(SafeFileHandle process, HelperRequest request) => Task.Run(
        () =>
        {
            var wait = new PollOne { Descriptor = (int)process.DangerousGetHandle(), Events = 1 };
            return Poll(ref wait, 1, (int)Grace.TotalMilliseconds) > 0;
        },
        request.Stop);

    [LibraryImport("libc", EntryPoint = "syscall", SetLastError = true)]
    private static partial long Call(long number, long first, long second, long third, long fourth);

    [LibraryImport("libc", EntryPoint = "poll", SetLastError = true)]
    private static partial int Poll(ref PollOne wait, nuint count, int milliseconds);

    private struct PollOne
    {
        public int Descriptor;
        public short Events;
        public short Found;
    }
}
