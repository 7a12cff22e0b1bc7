using System.ComponentModel;
using System.Runtime.InteropServices;
using System.Text.Unicode;
using ClusterMonitor.NodeAgent.Helper;

namespace ClusterMonitor.NodeAgent.Collectors.Jobs;

/// <summary>
/// Runs the command of <c>agent job</c> on Linux like env(1), but pipes its standard error through this process. Intercepts this
/// process's signals until it is disposed.
/// </summary>
internal sealed unsafe partial class JobProcess : IDisposable
{
    private const int SigInt = 2;
    private const int SigQuit = 3;
    private const int SigChld = 17;
    private const int StandardErrorFd = 2;
    private const int InterruptedErrno = 4; // EINTR
    private const int TryAgainErrno = 11; // EAGAIN
    private const int FcntlGetFd = 1; // F_GETFD
    private const int FcntlSetFd = 2; // F_SETFD
    private const int CloseOnExec = 1; // FD_CLOEXEC
    private const int EventFdCloseOnExec = 0x80000; // EFD_CLOEXEC
    private const int PrSetDumpable = 4; // PR_SET_DUMPABLE
    private const short PollIn = 0x1; // POLLIN
    private const short PollOut = 0x4; // POLLOUT
    private const short PollHup = 0x10; // POLLHUP

    // This matches the default /proc/sys/fs/pipe-max-size, so one read drains the pipe.
    private const int BufferBytes = 1 << 20;

    // The relay runs until the last writer closes the pipe, and keeps draining the pipe if writing to standard error fails.
    private const string RelayScript = "trap '' HUP INT QUIT TERM PIPE TTOU; cat >&2; exec cat >/dev/null";

    // SIGHUP, SIGINT, SIGQUIT, SIGUSR1, SIGUSR2, SIGALRM and SIGTERM. The runtime does not handle signals that were ignored at startup.
    private static readonly int[] ForwardedSignals = [1, SigInt, SigQuit, 10, 12, 14, 15];

    private readonly Lock _lock = new();
    private readonly List<int> _pendingSignals = [];
    private readonly PosixSignalRegistration[] _registrations;
    private ChildProcess? _child;

    public JobProcess()
    {
        _registrations = [.. ForwardedSignals.Select(number => PosixSignalRegistration.Create((PosixSignal)number, context =>
        {
            context.Cancel = true;
            ForwardSignal(number);
        }))];

        // Restore the default SIGCHLD disposition. If the signal is ignored, the kernel discards the exit status. If this process is PID 1,
        // the runtime's handler would reap the child.
        _ = signal(SigChld, 0);
    }

    /// <summary>
    /// Gets a value indicating whether standard error is open. After <c>2&gt;&amp;-</c>, descriptor 2 refers to a file opened by the
    /// runtime.
    /// </summary>
    public static bool HasStandardError => fcntl(StandardErrorFd, FcntlGetFd, 0) == 0;

    /// <summary>Terminates this process with a signal, without a core dump, so that the parent sees how the command exited.</summary>
    public static void RaiseSignal(int signalNumber)
    {
        _ = prctl(PrSetDumpable, 0, 0, 0, 0);
        _ = signal(signalNumber, 0);
        _ = raise(signalNumber);
    }

    /// <summary>Runs the command and returns when it exits, even if its background processes are still running.</summary>
    /// <param name="assignmentCount">The number of leading <c>NAME=value</c> arguments to add to the environment.</param>
    /// <exception cref="Win32Exception">The command cannot be started.</exception>
    public ChildExitStatus Run(
        string[] command, int assignmentCount, IReadOnlyDictionary<string, string> environment, JobOutputBuffer stderr)
    {
        // Read the original values from /proc, because the environment is modified at startup and .NET strings lose bytes that are not
        // valid UTF-8.
        var managed = ChildStartInfo.Create(command, environment);
        var arguments = GetRawArguments(managed.Command);
        var variables = ReadProcSelfEntries("environ") ?? [.. managed.Environment];
        foreach (var assignment in arguments.Take(assignmentCount))
        {
            var prefix = assignment[..(Array.IndexOf(assignment, (byte)'=') + 1)];
            variables.RemoveAll(variable => variable.AsSpan().StartsWith(prefix));
            variables.Add(assignment);
        }

        var startInfo = new ChildStartInfo(arguments[assignmentCount..], variables)
        {
            Input = ChildStreamMode.Inherit,
            Output = ChildStreamMode.Inherit,
            Error = ChildStreamMode.Pipe,
            UseShellFallback = true,
            InheritSignals = true,
            InheritNetRawCapability = true,
        };
        using var child = ChildProcess.Start(startInfo);
        lock (_lock)
        {
            _child = child;
            foreach (var signal in _pendingSignals)
            {
                child.SendSignal(signal);
            }
        }

        if (!CopyStandardError(child, stderr))
        {
            StartRelay(child.StandardError.SafePipeHandle);
        }

        return child.Exited.GetAwaiter().GetResult();
    }

    public void Dispose()
    {
        foreach (var registration in _registrations)
        {
            registration.Dispose();
        }
    }

    private static List<byte[]> GetRawArguments(IReadOnlyList<byte[]> decoded)
    {
        var raw = ReadProcSelfEntries("cmdline")?.TakeLast(decoded.Count).ToList();
        return raw?.Count == decoded.Count && raw.Zip(decoded).All(a => !Utf8.IsValid(a.First) || a.First.SequenceEqual(a.Second))
            ? raw
            : [.. decoded];
    }

    /// <summary>Returns the NUL-terminated entries of a file in /proc/self, or null if /proc is unavailable.</summary>
    private static List<byte[]>? ReadProcSelfEntries(string name)
    {
        try
        {
            var bytes = File.ReadAllBytes($"/proc/self/{name}");
            var entries = new List<byte[]>();
            foreach (var range in bytes.AsSpan().Split((byte)0))
            {
                entries.Add(bytes[range]);
            }

            return entries[^1].Length == 0 ? entries[..^1] : entries;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    /// <summary>Copies standard error until the command exits. Returns false if another process still has the pipe open.</summary>
    private static bool CopyStandardError(ChildProcess child, JobOutputBuffer stderr)
    {
        // The descriptor stays open until this process exits, because the continuation may run after this method returns.
        var exitEventFd = eventfd(0, EventFdCloseOnExec);
        _ = child.Exited.ContinueWith(_ => eventfd_write(exitEventFd, 1), TaskScheduler.Default);
        var pipe = (int)child.StandardError.SafePipeHandle.DangerousGetHandle();
        var buffer = new byte[BufferBytes];
        var files = stackalloc PollFd[] { new(pipe, PollIn), new(exitEventFd, PollIn) };
        for (var hasExited = false; !hasExited;)
        {
            // Check before polling so that the last iteration reads all of the command's output.
            hasExited = child.Exited.IsCompleted;
            if (Poll(files, 2, hasExited ? 0 : -1) > 0 && files[0].Returned != 0)
            {
                fixed (byte* bytes = buffer)
                {
                    var length = (int)read(pipe, bytes, buffer.Length);
                    if (length == 0)
                    {
                        return true;
                    }

                    stderr.Append(buffer.AsSpan(0, Math.Max(0, length)));
                    WriteStandardError(bytes, length);
                }
            }
        }

        return Poll(files, 1, 0) > 0 && files[0].Returned == PollHup;
    }

    /// <summary>
    /// Writes to standard error. If the write fails, for example because the disk is full, the data is discarded so that the command's
    /// result is still reported.
    /// </summary>
    private static void WriteStandardError(byte* bytes, nint length)
    {
        var output = new PollFd(StandardErrorFd, PollOut);
        while (length > 0 && HasStandardError)
        {
            var written = write(StandardErrorFd, bytes, length);
            if (written >= 0)
            {
                bytes += written;
                length -= written;
            }
            else if (Marshal.GetLastPInvokeError() is not (InterruptedErrno or TryAgainErrno) || Poll(&output, 1, -1) < 0)
            {
                return;
            }
        }
    }

    /// <summary>
    /// Passes the pipe to a process that outlives this one. Without a reader, background processes would be killed by SIGPIPE.
    /// </summary>
    private static void StartRelay(SafeHandle pipe)
    {
        // The relay must not hold inherited descriptors, such as a flock(1) lock.
        if (Directory.Exists("/proc/self/fd"))
        {
            foreach (var path in Directory.GetFileSystemEntries("/proc/self/fd"))
            {
                if (int.Parse(Path.GetFileName(path), CultureInfo.InvariantCulture) is > StandardErrorFd and var descriptor)
                {
                    _ = fcntl(descriptor, FcntlSetFd, CloseOnExec);
                }
            }
        }

        var startInfo = ChildStartInfo.Create(["/bin/sh", "-c", RelayScript], [new("PATH", "/usr/bin:/bin")]) with
        {
            InputHandle = pipe,
            Error = HasStandardError ? ChildStreamMode.Inherit : ChildStreamMode.Null,
            WorkingDirectory = "/",
            CreateNewProcessGroup = true,
        };
        try
        {
            ChildProcess.Start(startInfo).Dispose();
        }
        catch (Win32Exception e)
        {
            var warning = Encoding.UTF8.GetBytes(
                $"NodeAgent: cannot forward standard error for the job's background processes: {e.Message}\n");
            fixed (byte* bytes = warning)
            {
                WriteStandardError(bytes, warning.Length);
            }
        }
    }

    private static int Poll(PollFd* files, nuint count, int timeoutMs)
    {
        int readyCount;
        do
        {
            readyCount = poll(files, count, timeoutMs);
        }
        while (readyCount < 0 && Marshal.GetLastPInvokeError() == InterruptedErrno);

        return readyCount;
    }

    /// <summary>
    /// Determines whether this process group is in the foreground of a terminal by comparing the pgrp and tpgid fields of proc_pid_stat(5).
    /// </summary>
    private static bool IsInForeground() => ReadProcSelfEntries("stat") is [var stat]
        && Encoding.UTF8.GetString(stat).Split(") ")[^1].Split(' ') is [_, _, var processGroup, _, _, var foregroundGroup, ..]
        && processGroup == foregroundGroup;

    private void ForwardSignal(int signalNumber)
    {
        lock (_lock)
        {
            if (_child is null)
            {
                _pendingSignals.Add(signalNumber);
            }
            else if (signalNumber is not (SigInt or SigQuit) || !IsInForeground())
            {
                // Signals from the terminal are not forwarded. The terminal already sends Ctrl+C to the whole process group, and many
                // programs skip cleanup if they receive it twice.
                _child.SendSignal(signalNumber);
            }
        }
    }

    [LibraryImport("libc", SetLastError = true)]
    private static partial int poll(PollFd* files, nuint count, int timeoutMs);

    [LibraryImport("libc")]
    private static partial nint read(int file, byte* buffer, nint count);

    [LibraryImport("libc", SetLastError = true)]
    private static partial nint write(int file, byte* buffer, nint count);

    [LibraryImport("libc")]
    private static partial int fcntl(int file, int command, nint argument);

    [LibraryImport("libc")]
    private static partial int eventfd(uint value, int flags);

    [LibraryImport("libc")]
    private static partial int eventfd_write(int file, ulong value);

    [LibraryImport("libc")]
    private static partial nint signal(int number, nint handler);

    [LibraryImport("libc")]
    private static partial int raise(int number);

    [LibraryImport("libc")]
    private static partial int prctl(int option, nuint a, nuint b, nuint c, nuint d);

    // Matches the layout of struct pollfd.
    private readonly record struct PollFd(int File, short Events, short Returned = 0);
}
