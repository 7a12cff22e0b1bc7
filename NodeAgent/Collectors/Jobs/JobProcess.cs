using System.ComponentModel;
using System.Runtime.InteropServices;
using System.Text.Unicode;
using ClusterMonitor.NodeAgent.Helper;

namespace ClusterMonitor.NodeAgent.Collectors.Jobs;

/// <summary>
/// Runs the command of <c>NodeAgent job</c> on Linux as env(1) would, except that its standard error passes through this process.
/// Takes over this process's signals until it is disposed.
/// </summary>
internal sealed unsafe partial class JobProcess : IDisposable
{
    private const int SigInt = 2;
    private const int SigQuit = 3;
    private const int SigChld = 17;
    private const int StandardError = 2;
    private const int Interrupted = 4; // EINTR
    private const int TryAgain = 11; // EAGAIN
    private const int GetDescriptorFlags = 1; // F_GETFD
    private const int SetDescriptorFlags = 2; // F_SETFD
    private const int CloseOnExec = 1; // FD_CLOEXEC
    private const int EventCloseOnExec = 0x80000; // EFD_CLOEXEC
    private const int SetDumpable = 4; // PR_SET_DUMPABLE
    private const short Readable = 0x1; // POLLIN
    private const short Writable = 0x4; // POLLOUT
    private const short HungUp = 0x10; // POLLHUP

    // The default of /proc/sys/fs/pipe-max-size, so that one read empties the pipe.
    private const int BufferBytes = 1 << 20;

    // Lives until the last writer closes the pipe, and keeps draining it if standard error fails.
    private const string Relay = "trap '' HUP INT QUIT TERM PIPE TTOU; cat >&2; exec cat >/dev/null";

    // HUP, INT, QUIT, USR1, USR2, ALRM, TERM. The runtime leaves a signal alone that was ignored at startup.
    private static readonly int[] Forwarded = [1, SigInt, SigQuit, 10, 12, 14, 15];

    private readonly Lock _lock = new();
    private readonly List<int> _pending = [];
    private readonly PosixSignalRegistration[] _registrations;
    private ChildProcess? _child;

    public JobProcess()
    {
        _registrations = [.. Forwarded.Select(number => PosixSignalRegistration.Create((PosixSignal)number, context =>
        {
            context.Cancel = true;
            Forward(number);
        }))];

        // If SIGCHLD is ignored the kernel discards the exit status, and as PID 1 the runtime's handler would collect it.
        _ = signal(SigChld, 0);
    }

    /// <summary>False after <c>2&gt;&amp;-</c>. The descriptor then belongs to a file that the runtime has opened.</summary>
    public static bool HasStandardError => fcntl(StandardError, GetDescriptorFlags, 0) == 0;

    /// <summary>Terminates this process with a signal, so that its parent sees how the command ended. Writes no core dump.</summary>
    public static void Raise(int number)
    {
        _ = prctl(SetDumpable, 0, 0, 0, 0);
        _ = signal(number, 0);
        _ = raise(number);
    }

    /// <summary>Returns when the command exits, even if it leaves processes behind.</summary>
    /// <param name="assignments">The number of leading <c>NAME=value</c> arguments, which go into the environment.</param>
    /// <exception cref="Win32Exception">The command cannot be started.</exception>
    public ChildExit Run(string[] command, int assignments, IReadOnlyDictionary<string, string> environment, JobOutput errors)
    {
        // The runtime and this program change the environment, and .NET strings lose bytes that are not UTF-8.
        var managed = ChildStartInfo.Create(command, environment);
        var arguments = RawCommand(managed.Command);
        var variables = ReadProcList("environ") ?? [.. managed.Environment];
        foreach (var assignment in arguments.Take(assignments))
        {
            var prefix = assignment[..(Array.IndexOf(assignment, (byte)'=') + 1)];
            variables.RemoveAll(variable => variable.AsSpan().StartsWith(prefix));
            variables.Add(assignment);
        }

        var start = new ChildStartInfo(arguments[assignments..], variables)
        {
            Input = ChildStream.Inherit,
            Output = ChildStream.Inherit,
            Error = ChildStream.Pipe,
            ShellFallback = true,
            InheritSignals = true,
            InheritNetRaw = true,
        };
        using var child = ChildProcess.Start(start);
        lock (_lock)
        {
            _child = child;
            _pending.ForEach(child.Signal);
        }

        if (!CopyErrors(child, errors))
        {
            StartRelay(child.StandardError.SafePipeHandle);
        }

        return child.Exited.GetAwaiter().GetResult();
    }

    public void Dispose() => Array.ForEach(_registrations, registration => registration.Dispose());

    private static List<byte[]> RawCommand(IReadOnlyList<byte[]> decoded)
    {
        var raw = ReadProcList("cmdline")?.TakeLast(decoded.Count).ToList();
        return raw?.Count == decoded.Count && raw.Zip(decoded).All(a => !Utf8.IsValid(a.First) || a.First.SequenceEqual(a.Second))
            ? raw
            : [.. decoded];
    }

    /// <summary>The NUL-terminated entries of a file in /proc/self; null if /proc is not available.</summary>
    private static List<byte[]>? ReadProcList(string name)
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

    /// <summary>Copies until the command exits. Returns false if another process still has the pipe open.</summary>
    private static bool CopyErrors(ChildProcess child, JobOutput errors)
    {
        // Closed when this process exits, because the continuation may run after this method has returned.
        var exited = eventfd(0, EventCloseOnExec);
        _ = child.Exited.ContinueWith(_ => eventfd_write(exited, 1), TaskScheduler.Default);
        var pipe = (int)child.StandardError.SafePipeHandle.DangerousGetHandle();
        var buffer = new byte[BufferBytes];
        var files = stackalloc PollFile[] { new(pipe, Readable), new(exited, Readable) };
        for (var hasExited = false; !hasExited;)
        {
            // Checked before the poll, so that the last pass sees everything that the command wrote.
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

                    errors.Append(buffer.AsSpan(0, Math.Max(0, length)));
                    WriteError(bytes, length);
                }
            }
        }

        return Poll(files, 1, 0) > 0 && files[0].Returned == HungUp;
    }

    /// <summary>Drops what cannot be written, as on a full disk. The command's result must still be reported.</summary>
    private static void WriteError(byte* bytes, nint length)
    {
        var output = new PollFile(StandardError, Writable);
        while (length > 0 && HasStandardError)
        {
            var written = write(StandardError, bytes, length);
            if (written >= 0)
            {
                bytes += written;
                length -= written;
            }
            else if (Marshal.GetLastPInvokeError() is not (Interrupted or TryAgain) || Poll(&output, 1, -1) < 0)
            {
                return;
            }
        }
    }

    /// <summary>Hands the pipe to a process that outlives this one. Without a reader, a background process would die of SIGPIPE.</summary>
    private static void StartRelay(SafeHandle pipe)
    {
        // It must not keep inherited files open, such as the lock of flock(1).
        foreach (var path in Directory.Exists("/proc/self/fd") ? Directory.GetFileSystemEntries("/proc/self/fd") : [])
        {
            if (int.Parse(Path.GetFileName(path), CultureInfo.InvariantCulture) is > StandardError and var file)
            {
                _ = fcntl(file, SetDescriptorFlags, CloseOnExec);
            }
        }

        var start = ChildStartInfo.Create(["/bin/sh", "-c", Relay], [new("PATH", "/usr/bin:/bin")]) with
        {
            InputHandle = pipe,
            Error = HasStandardError ? ChildStream.Inherit : ChildStream.Null,
            WorkingDirectory = "/",
            NewProcessGroup = true,
        };
        try
        {
            ChildProcess.Start(start).Dispose();
        }
        catch (Win32Exception e)
        {
            var warning = Encoding.UTF8.GetBytes($"NodeAgent: background processes of the job lose their standard error: {e.Message}\n");
            fixed (byte* bytes = warning)
            {
                WriteError(bytes, warning.Length);
            }
        }
    }

    private static int Poll(PollFile* files, nuint count, int timeoutMs)
    {
        int ready;
        do
        {
            ready = poll(files, count, timeoutMs);
        }
        while (ready < 0 && Marshal.GetLastPInvokeError() == Interrupted);

        return ready;
    }

    /// <summary>Whether this process group is in the foreground of a terminal: fields pgrp and tpgid of proc_pid_stat(5).</summary>
    private static bool IsInForeground() => ReadProcList("stat") is [var stat]
        && Encoding.UTF8.GetString(stat).Split(") ")[^1].Split(' ') is [_, _, var group, _, _, var foreground, ..]
        && group == foreground;

    private void Forward(int number)
    {
        lock (_lock)
        {
            if (_child is null)
            {
                _pending.Add(number);
            }
            else if (number is not (SigInt or SigQuit) || !IsInForeground())
            {
                // A terminal sends Ctrl+C to the whole group, and many programs take a second one as "abort without cleanup".
                _child.Signal(number);
            }
        }
    }

    [LibraryImport("libc", SetLastError = true)]
    private static partial int poll(PollFile* files, nuint count, int timeoutMs);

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

    // struct pollfd.
    private readonly record struct PollFile(int File, short Events, short Returned = 0);
}
