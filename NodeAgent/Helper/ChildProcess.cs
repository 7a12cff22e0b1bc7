using System.ComponentModel;
using System.IO.Pipes;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace ClusterMonitor.NodeAgent.Helper;

/// <summary>How a child process ended.</summary>
/// <param name="Code">The exit code, or 128 plus the signal number, as shells report it.</param>
/// <param name="Signal">The signal that terminated the process, or 0.</param>
internal readonly record struct ChildExit(int Code, int Signal);

/// <summary>
/// A Linux child process, started with posix_spawn(3). <c>Process.Start</c> searches the current directory before PATH, leaves SIGPIPE
/// ignored, re-encodes arguments and cannot create a process group.
/// </summary>
internal sealed unsafe partial class ChildProcess : IDisposable
{
    /// <summary>ENOENT.</summary>
    public const int NotFound = 2;

    /// <summary>ENOEXEC.</summary>
    public const int BadFormat = 8;

    public const int SigKill = 9;
    public const int SigTerm = 15;

    private const int Interrupted = 4; // EINTR
    private const int AccessDenied = 13; // EACCES
    private const int NotADirectory = 20; // ENOTDIR
    private const int CloseOnExec = 0x80000; // O_CLOEXEC
    private const int ReadWrite = 2; // O_RDWR
    private const short SetProcessGroup = 2; // POSIX_SPAWN_SETPGROUP
    private const short SetSignalDefaults = 4; // POSIX_SPAWN_SETSIGDEF
    private const short SetSignalMask = 8; // POSIX_SPAWN_SETSIGMASK

    // SIGPIPE, and signals 32 and 33, which glibc's posix_spawn would leave ignored. Signal N is bit N - 1.
    private const ulong AlwaysReset = (1UL << 12) | (1UL << 31) | (1UL << 32);

    // Room for posix_spawnattr_t (336 bytes in glibc and musl), posix_spawn_file_actions_t (80) or sigset_t (128).
    private const int OpaqueWords = 64;
    private const int WaiterStackBytes = 256 * 1024;

    // Missing before glibc 2.29.
    private static readonly bool CanChangeDirectory =
        NativeLibrary.TryGetExport(NativeLibrary.GetMainProgramHandle(), "posix_spawn_file_actions_addchdir_np", out _);

    private readonly TaskCompletionSource<ChildExit> _exit = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly PipeStream?[] _pipes = new PipeStream?[3];
    private readonly bool _isGroupLeader;

    private ChildProcess(bool isGroupLeader) => _isGroupLeader = isGroupLeader;

    public int Id { get; private set; }

    /// <summary>Completes when the process exits, even if its descendants still hold its pipes.</summary>
    public Task<ChildExit> Exited => _exit.Task;

    public PipeStream StandardInput => _pipes[0] ?? throw new InvalidOperationException("Standard input is not a pipe.");

    public PipeStream StandardOutput => _pipes[1] ?? throw new InvalidOperationException("Standard output is not a pipe.");

    public PipeStream StandardError => _pipes[2] ?? throw new InvalidOperationException("Standard error is not a pipe.");

    /// <exception cref="Win32Exception">The program cannot be started. The native error code is the errno.</exception>
    public static ChildProcess Start(ChildStartInfo start)
    {
        var child = new ChildProcess(start.NewProcessGroup);
        var started = new TaskCompletionSource();

        // As PID 1 the runtime reaps every child on SIGCHLD. Spawning on the thread that waits puts our waitpid ahead of that.
        new Thread(() => child.Run(start, started), WaiterStackBytes) { IsBackground = true, Name = "Child process" }.Start();
        started.Task.GetAwaiter().GetResult();
        return child;
    }

    /// <summary>Signals the process if it is running. If it has its own process group, signals all that remains of the group.</summary>
    public void Signal(int signal)
    {
        if (_isGroupLeader || !Exited.IsCompleted)
        {
            _ = kill(_isGroupLeader ? -Id : Id, signal);
        }
    }

    /// <summary>Closes the pipes. The process keeps running, and is reaped when it exits.</summary>
    public void Dispose()
    {
        foreach (var pipe in _pipes)
        {
            pipe?.Dispose();
        }
    }

    private void Run(ChildStartInfo start, TaskCompletionSource started)
    {
        try
        {
            if (!start.InheritNetRaw)
            {
                AmbientCapabilities.DropNetRaw();
            }

            Id = Spawn(start);
        }
#pragma warning disable CA1031 // Start rethrows it on the caller's thread.
        catch (Exception e)
#pragma warning restore CA1031
        {
            Dispose();
            started.SetException(e);
            return;
        }

        started.SetResult();
        int status;
        while (waitpid(Id, &status, 0) < 0)
        {
            if (Marshal.GetLastPInvokeError() is not Interrupted and var error)
            {
                _exit.SetException(new Win32Exception(error, $"failed to read the exit status: {Marshal.GetPInvokeErrorMessage(error)}"));
                return;
            }
        }

        var signal = status & 0x7f;
        _exit.SetResult(new ChildExit(signal == 0 ? (status >> 8) & 0xff : 128 + signal, signal));
    }

    private int Spawn(ChildStartInfo start)
    {
        var actions = stackalloc ulong[OpaqueWords];
        var attributes = stackalloc ulong[OpaqueWords];
        var childEnds = new List<SafeHandle>();
        Check(posix_spawn_file_actions_init(actions));
        try
        {
            // In glibc and musl the attributes own no memory, so they need no destroy call.
            SetAttributes(attributes, start);
            Redirect(actions, start, childEnds);
            if (start.WorkingDirectory is { } directory && CanChangeDirectory)
            {
                Check(posix_spawn_file_actions_addchdir_np(actions, directory));
            }
            else if (start.WorkingDirectory is not null)
            {
                string[] shell = ["/bin/sh", "-c", "cd \"$0\" && exec \"$@\"", start.WorkingDirectory];
                start = start with { Command = [.. shell.Select(Encoding.UTF8.GetBytes), .. start.Command] };
            }

            return Search(start, actions, attributes);
        }
        finally
        {
            _ = posix_spawn_file_actions_destroy(actions);
            childEnds.ForEach(end => end.Dispose());
        }
    }

    private static void SetAttributes(ulong* attributes, ChildStartInfo start)
    {
        Check(posix_spawnattr_init(attributes));
        var signals = stackalloc ulong[OpaqueWords];
        new Span<ulong>(signals, OpaqueWords).Clear();
        Check(posix_spawnattr_setsigmask(attributes, signals));
        signals[0] = start.InheritSignals ? AlwaysReset : ulong.MaxValue;
        Check(posix_spawnattr_setsigdefault(attributes, signals));
        var flags = SetSignalDefaults | (start.InheritSignals ? 0 : SetSignalMask) | (start.NewProcessGroup ? SetProcessGroup : 0);
        Check(posix_spawnattr_setflags(attributes, (short)flags));
    }

    private void Redirect(ulong* actions, ChildStartInfo start, List<SafeHandle> childEnds)
    {
        var ends = stackalloc int[2];
        ChildStream[] streams = [start.Input, start.Output, start.Error];
        for (var fd = 0; fd < streams.Length; fd++)
        {
            if (fd == 0 && start.InputHandle is { } input)
            {
                Check(posix_spawn_file_actions_adddup2(actions, (int)input.DangerousGetHandle(), fd));
            }
            else if (streams[fd] == ChildStream.Null)
            {
                Check(posix_spawn_file_actions_addopen(actions, fd, "/dev/null", ReadWrite, 0));
            }
            else if (streams[fd] == ChildStream.Output)
            {
                Check(posix_spawn_file_actions_adddup2(actions, 1, fd));
            }
            else if (streams[fd] == ChildStream.Pipe)
            {
                Check(pipe2(ends, CloseOnExec) == 0 ? 0 : Marshal.GetLastPInvokeError());
                var (ours, theirs, direction) = fd == 0 ? (ends[1], ends[0], PipeDirection.Out) : (ends[0], ends[1], PipeDirection.In);
                childEnds.Add(new SafePipeHandle(theirs, ownsHandle: true));
                _pipes[fd] = new AnonymousPipeClientStream(direction, new SafePipeHandle(ours, ownsHandle: true));
                Check(posix_spawn_file_actions_adddup2(actions, theirs, fd));
            }
        }
    }

    /// <summary>Follows execvp(3): a file that is not executable is skipped, and is the error only if no other one is found.</summary>
    private static int Search(ChildStartInfo start, ulong* actions, ulong* attributes)
    {
        var failure = NotFound;
        foreach (var path in Candidates(start))
        {
            var error = SpawnFile(path, start.Command, start.Environment, actions, attributes, out var id);
            if (error == BadFormat && start.ShellFallback)
            {
                var shell = "/bin/sh"u8.ToArray();
                error = SpawnFile(shell, [shell, path, .. start.Command.Skip(1)], start.Environment, actions, attributes, out id);
            }

            if (error is not (NotFound or NotADirectory or AccessDenied))
            {
                Check(error);
                return id;
            }

            failure = failure == AccessDenied ? failure : error;
        }

        throw new Win32Exception(failure);
    }

    private static List<byte[]> Candidates(ChildStartInfo start)
    {
        var name = start.Command[0];
        if (name.Length == 0 || name.Contains((byte)'/'))
        {
            return [name];
        }

        var variable = start.Environment.FirstOrDefault(entry => entry.AsSpan().StartsWith("PATH="u8));
        var path = variable is null ? "/bin:/usr/bin"u8 : variable.AsSpan("PATH=".Length);
        var candidates = new List<byte[]>();
        foreach (var range in path.Split((byte)':'))
        {
            // POSIX: an empty entry is the current directory.
            candidates.Add([.. path[range].IsEmpty ? "."u8 : path[range], (byte)'/', .. name]);
        }

        return candidates;
    }

    private static int SpawnFile(
        byte[] path, IReadOnlyList<byte[]> arguments, IReadOnlyList<byte[]> environment, ulong* actions, ulong* attributes, out int id)
    {
        // One block of C strings, and one table: the path, the arguments, NULL, the environment, NULL.
        byte[]?[] strings = [path, .. arguments, null, .. environment, null];
        var block = new byte[strings.Sum(s => (s?.Length ?? 0) + 1)];
        var table = new nint[strings.Length];
        fixed (byte* text = block)
        fixed (nint* pointers = table)
        {
            for (int i = 0, offset = 0; i < strings.Length; i++)
            {
                if (strings[i] is { } bytes)
                {
                    bytes.CopyTo(block, offset);
                    pointers[i] = (nint)(text + offset);
                    offset += bytes.Length + 1;
                }
            }

            return posix_spawn(out id, text, actions, attributes, pointers + 1, pointers + arguments.Count + 2);
        }
    }

    private static void Check(int error)
    {
        if (error != 0)
        {
            throw new Win32Exception(error);
        }
    }

    [LibraryImport("libc")]
    private static partial int posix_spawn(out int id, byte* path, ulong* actions, ulong* attributes, nint* arguments, nint* environment);

    [LibraryImport("libc")]
    private static partial int posix_spawnattr_init(ulong* attributes);

    [LibraryImport("libc")]
    private static partial int posix_spawnattr_setflags(ulong* attributes, short flags);

    [LibraryImport("libc")]
    private static partial int posix_spawnattr_setsigdefault(ulong* attributes, ulong* signals);

    [LibraryImport("libc")]
    private static partial int posix_spawnattr_setsigmask(ulong* attributes, ulong* signals);

    [LibraryImport("libc")]
    private static partial int posix_spawn_file_actions_init(ulong* actions);

    [LibraryImport("libc")]
    private static partial int posix_spawn_file_actions_destroy(ulong* actions);

    [LibraryImport("libc")]
    private static partial int posix_spawn_file_actions_adddup2(ulong* actions, int from, int to);

    // musl and glibc (since 2.20) copy the paths of these two.
    [LibraryImport("libc", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int posix_spawn_file_actions_addopen(ulong* actions, int fd, string path, int flags, int mode);

    [LibraryImport("libc", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int posix_spawn_file_actions_addchdir_np(ulong* actions, string path);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int pipe2(int* ends, int flags);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int waitpid(int id, int* status, int options);

    [LibraryImport("libc")]
    private static partial int kill(int id, int signal);
}
