using System.ComponentModel;
using System.IO.Pipes;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace ClusterMonitor.NodeAgent.Helper;

/// <summary>The exit status of a child process.</summary>
/// <param name="Code">The exit code, or 128 plus the signal number, as reported by shells.</param>
/// <param name="Signal">The signal that terminated the process, or 0 if it exited normally.</param>
internal readonly record struct ChildExitStatus(int Code, int Signal);

/// <summary>
/// A Linux child process started with posix_spawn(3). <c>Process.Start</c> is not used because it searches the current directory before
/// PATH, leaves SIGPIPE ignored, re-encodes arguments and cannot create a process group.
/// </summary>
internal sealed unsafe partial class ChildProcess : IDisposable
{
    /// <summary>The errno value ENOENT.</summary>
    public const int FileNotFoundErrno = 2;

    /// <summary>The errno value ENOEXEC.</summary>
    public const int ExecFormatErrno = 8;

    public const int SigKill = 9;
    public const int SigTerm = 15;

    private const int InterruptedErrno = 4; // EINTR
    private const int AccessDeniedErrno = 13; // EACCES
    private const int NotADirectoryErrno = 20; // ENOTDIR
    private const int CloseOnExec = 0x80000; // O_CLOEXEC
    private const int ReadWrite = 2; // O_RDWR
    private const short PosixSpawnSetPgroup = 2; // POSIX_SPAWN_SETPGROUP
    private const short PosixSpawnSetSigDef = 4; // POSIX_SPAWN_SETSIGDEF
    private const short PosixSpawnSetSigMask = 8; // POSIX_SPAWN_SETSIGMASK

    // Resets SIGPIPE and signals 32 and 33, which posix_spawn in glibc would leave ignored. Signal N corresponds to bit N - 1.
    private const ulong AlwaysResetSignalMask = (1UL << 12) | (1UL << 31) | (1UL << 32);

    // Large enough for posix_spawnattr_t (336 bytes in glibc and musl), posix_spawn_file_actions_t (80 bytes) or sigset_t (128 bytes).
    private const int SpawnStructSizeInWords = 64;
    private const int WaitThreadStackBytes = 256 * 1024;

    // posix_spawn_file_actions_addchdir_np requires glibc 2.29 or later.
    private static readonly bool CanChangeDirectory =
        NativeLibrary.TryGetExport(NativeLibrary.GetMainProgramHandle(), "posix_spawn_file_actions_addchdir_np", out _);

    private readonly TaskCompletionSource<ChildExitStatus> _exit = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly PipeStream?[] _pipes = new PipeStream?[3];
    private readonly bool _isGroupLeader;

    private ChildProcess(bool isGroupLeader) => _isGroupLeader = isGroupLeader;

    public int Id { get; private set; }

    /// <summary>Gets a task that completes when the process exits, even if descendants still hold its pipes open.</summary>
    public Task<ChildExitStatus> Exited => _exit.Task;

    public PipeStream StandardInput => _pipes[0] ?? throw new InvalidOperationException("Standard input is not a pipe.");

    public PipeStream StandardOutput => _pipes[1] ?? throw new InvalidOperationException("Standard output is not a pipe.");

    public PipeStream StandardError => _pipes[2] ?? throw new InvalidOperationException("Standard error is not a pipe.");

    /// <exception cref="Win32Exception">The program cannot be started. The native error code is the errno value.</exception>
    public static ChildProcess Start(ChildStartInfo startInfo)
    {
        var child = new ChildProcess(startInfo.CreateNewProcessGroup);
        var started = new TaskCompletionSource();

        // When running as PID 1, the .NET runtime reaps all child processes on SIGCHLD. Spawn the child on the thread that waits for it, so
        // that waitpid gets the exit status before the runtime does.
        new Thread(() => child.SpawnAndWait(startInfo, started), WaitThreadStackBytes) { IsBackground = true, Name = "Child process" }
            .Start();
        started.Task.GetAwaiter().GetResult();
        return child;
    }

    /// <summary>
    /// Sends a signal to the process if it is running. If the process was started in its own group, the signal is sent to all remaining
    /// group members.
    /// </summary>
    public void SendSignal(int signal)
    {
        if (_isGroupLeader || !Exited.IsCompleted)
        {
            _ = kill(_isGroupLeader ? -Id : Id, signal);
        }
    }

    /// <summary>Closes the pipes. The process continues to run and is reaped when it exits.</summary>
    public void Dispose()
    {
        foreach (var pipe in _pipes)
        {
            pipe?.Dispose();
        }
    }

    private void SpawnAndWait(ChildStartInfo startInfo, TaskCompletionSource started)
    {
        try
        {
            if (!startInfo.InheritNetRawCapability)
            {
                AmbientCapabilities.DropNetRaw();
            }

            Id = Spawn(startInfo);
        }
#pragma warning disable CA1031 // Start rethrows the exception on the calling thread.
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
            if (Marshal.GetLastPInvokeError() is not InterruptedErrno and var error)
            {
                _exit.SetException(new Win32Exception(error, $"failed to read the exit status: {Marshal.GetPInvokeErrorMessage(error)}"));
                return;
            }
        }

        var signal = status & 0x7f;
        _exit.SetResult(new ChildExitStatus(signal == 0 ? (status >> 8) & 0xff : 128 + signal, signal));
    }

    private int Spawn(ChildStartInfo startInfo)
    {
        var actions = stackalloc ulong[SpawnStructSizeInWords];
        var attributes = stackalloc ulong[SpawnStructSizeInWords];
        var childHandles = new List<SafeHandle>();
        ThrowIfError(posix_spawn_file_actions_init(actions));
        try
        {
            // In glibc and musl, spawn attributes do not allocate memory, so posix_spawnattr_destroy is not needed.
            SetAttributes(attributes, startInfo);
            RedirectStreams(actions, startInfo, childHandles);
            if (startInfo.WorkingDirectory is { } directory && CanChangeDirectory)
            {
                ThrowIfError(posix_spawn_file_actions_addchdir_np(actions, directory));
            }
            else if (startInfo.WorkingDirectory is not null)
            {
                string[] shell = ["/bin/sh", "-c", "cd \"$0\" && exec \"$@\"", startInfo.WorkingDirectory];
                startInfo = startInfo with { Command = [.. shell.Select(Encoding.UTF8.GetBytes), .. startInfo.Command] };
            }

            return SpawnFromPath(startInfo, actions, attributes);
        }
        finally
        {
            _ = posix_spawn_file_actions_destroy(actions);
            foreach (var handle in childHandles)
            {
                handle.Dispose();
            }
        }
    }

    private static void SetAttributes(ulong* attributes, ChildStartInfo startInfo)
    {
        ThrowIfError(posix_spawnattr_init(attributes));
        var signals = stackalloc ulong[SpawnStructSizeInWords];
        new Span<ulong>(signals, SpawnStructSizeInWords).Clear();
        ThrowIfError(posix_spawnattr_setsigmask(attributes, signals));
        signals[0] = startInfo.InheritSignals ? AlwaysResetSignalMask : ulong.MaxValue;
        ThrowIfError(posix_spawnattr_setsigdefault(attributes, signals));
        var flags = PosixSpawnSetSigDef | (startInfo.InheritSignals ? 0 : PosixSpawnSetSigMask) | (startInfo.CreateNewProcessGroup
            ? PosixSpawnSetPgroup
            : 0);
        ThrowIfError(posix_spawnattr_setflags(attributes, (short)flags));
    }

    private void RedirectStreams(ulong* actions, ChildStartInfo startInfo, List<SafeHandle> childHandles)
    {
        var pipeFds = stackalloc int[2];
        ChildStreamMode[] streams = [startInfo.Input, startInfo.Output, startInfo.Error];
        for (var fd = 0; fd < streams.Length; fd++)
        {
            if (fd == 0 && startInfo.InputHandle is { } input)
            {
                ThrowIfError(posix_spawn_file_actions_adddup2(actions, (int)input.DangerousGetHandle(), fd));
            }
            else if (streams[fd] == ChildStreamMode.Null)
            {
                ThrowIfError(posix_spawn_file_actions_addopen(actions, fd, "/dev/null", ReadWrite, 0));
            }
            else if (streams[fd] == ChildStreamMode.Output)
            {
                ThrowIfError(posix_spawn_file_actions_adddup2(actions, 1, fd));
            }
            else if (streams[fd] == ChildStreamMode.Pipe)
            {
                ThrowIfError(pipe2(pipeFds, CloseOnExec) == 0 ? 0 : Marshal.GetLastPInvokeError());
                var (parentFd, childFd, direction) = fd == 0
                    ? (pipeFds[1], pipeFds[0], PipeDirection.Out)
                    : (pipeFds[0], pipeFds[1], PipeDirection.In);
                childHandles.Add(new SafePipeHandle(childFd, ownsHandle: true));
                _pipes[fd] = new AnonymousPipeClientStream(direction, new SafePipeHandle(parentFd, ownsHandle: true));
                ThrowIfError(posix_spawn_file_actions_adddup2(actions, childFd, fd));
            }
        }
    }

    /// <summary>
    /// Searches PATH like execvp(3): non-executable files are skipped, and EACCES is reported only if no executable is found.
    /// </summary>
    private static int SpawnFromPath(ChildStartInfo startInfo, ulong* actions, ulong* attributes)
    {
        var lastError = FileNotFoundErrno;
        foreach (var path in GetCandidatePaths(startInfo))
        {
            var error = SpawnFile(path, startInfo.Command, startInfo.Environment, actions, attributes, out var id);
            if (error == ExecFormatErrno && startInfo.UseShellFallback)
            {
                var shell = "/bin/sh"u8.ToArray();
                error = SpawnFile(shell, [shell, path, .. startInfo.Command.Skip(1)], startInfo.Environment, actions, attributes, out id);
            }

            if (error is not (FileNotFoundErrno or NotADirectoryErrno or AccessDeniedErrno))
            {
                ThrowIfError(error);
                return id;
            }

            if (lastError != AccessDeniedErrno)
            {
                lastError = error;
            }
        }

        throw new Win32Exception(lastError);
    }

    private static List<byte[]> GetCandidatePaths(ChildStartInfo startInfo)
    {
        var name = startInfo.Command[0];
        if (name.Length == 0 || name.Contains((byte)'/'))
        {
            return [name];
        }

        var pathVariable = startInfo.Environment.FirstOrDefault(entry => entry.AsSpan().StartsWith("PATH="u8));
        var path = pathVariable is null ? "/bin:/usr/bin"u8 : pathVariable.AsSpan("PATH=".Length);
        var candidates = new List<byte[]>();
        foreach (var range in path.Split((byte)':'))
        {
            // POSIX treats an empty entry as the current directory, which a stray colon would add by accident.
            if (path[range] is not ([] or [(byte)'.']))
            {
                candidates.Add([.. path[range], (byte)'/', .. name]);
            }
        }

        return candidates;
    }

    private static int SpawnFile(
        byte[] path, IReadOnlyList<byte[]> arguments, IReadOnlyList<byte[]> environment, ulong* actions, ulong* attributes, out int id)
    {
        // Pack all strings into one buffer and build a single pointer table: path, arguments, NULL, environment, NULL.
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

    private static void ThrowIfError(int error)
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

    // musl and glibc 2.20 or later copy the path argument of these two functions, so a temporary marshalled string is safe.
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
