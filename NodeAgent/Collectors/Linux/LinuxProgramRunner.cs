using System.ComponentModel;
using System.Diagnostics;
using System.IO.Pipes;
using System.Runtime.InteropServices;
using ClusterMonitor.NodeAgent.Helper;
using Microsoft.Win32.SafeHandles;

namespace ClusterMonitor.NodeAgent.Collectors.Linux;

/// <param name="root">The mount point of the host root file system, without a trailing slash.</param>
internal sealed partial class LinuxProgramRunner(string root) : IProgramRunner
{
    private const UnixFileMode AnyExecute = UnixFileMode.UserExecute | UnixFileMode.GroupExecute | UnixFileMode.OtherExecute;

    private const int AccessDenied = 13; // EACCES

    // Makes the OOM killer prefer the child process over the agent. See oom_score_adj in proc(5).
    private const string OomScoreAdjustment = "500";

    public string ResolvePath(string path) => root + path;

    /// <summary>Opens the file in non-blocking mode so that a FIFO without a writer does not block the caller.</summary>
    public SafeFileHandle OpenRead(string path) => NativeMethods.OpenUnlocked(path, nonBlocking: true);

    /// <summary>
    /// Returns true for executable files, and for those that may be meant as programs, so that their errors are reported: scripts that lack
    /// the execute permission, files that the agent cannot read, and broken symbolic links.
    /// </summary>
    public bool IsExecutable(string path)
    {
        try
        {
            return FileModes.GrantsAnyPermission(path, AnyExecute) || HasShebang(path);
        }
        catch (Exception e) when (e is UnauthorizedAccessException or IOException { HResult: AccessDenied })
        {
            return true;
        }
        catch (Exception e) when (e is IOException or NotSupportedException)
        {
            // Check explicitly for a broken symbolic link. These exceptions are also thrown for pipes, sockets and files that were renamed
            // after the directory was listed.
            return new FileInfo(path).LinkTarget is not null && FileStamp.FromPath(path).LastWriteTicks <= 0;
        }
    }

    public RunningProgram Start(string path) => Start([path], "/");

    public RunningProgram StartShell(string command) => Start(["/bin/sh", "-c", $"exec 2>&1\n{command}"], null);

    /// <summary>Returns null if the socket directory does not exist, which is the case when the agent does not run as a service.</summary>
    public IDisposable? Listen(string socketPath, int maxBytes, Action<ReadOnlyMemory<byte>, uint?> onMessage) =>
        Directory.Exists(Path.GetDirectoryName(socketPath)) ? new MessageSocket(socketPath, maxBytes, onMessage) : null;

    public bool TrySend(string socketPath, byte[] message) => MessageSocket.TrySend(socketPath, message);

    private static RunningProgram Start(string[] command, string? workingDirectory)
    {
        var child = ChildProcess.Start(ChildStartInfo.Create(command, ChildProcessEnvironment.Variables) with
        {
            Output = ChildStreamMode.Pipe,
            Error = ChildStreamMode.Pipe,
            WorkingDirectory = workingDirectory,
            CreateNewProcessGroup = true,
        });
        RaiseOomScore(child.Id);
        return new RunningProgram(
            CreateOutput(child.StandardOutput), CreateOutput(child.StandardError), GetExitCodeAsync(child), () => Kill(child), child);

        ProgramOutput CreateOutput(PipeStream pipe) => new(pipe, child.Exited, () => IsReadable(pipe));
    }

    private static unsafe bool IsReadable(PipeStream pipe)
    {
        // The layout matches struct pollfd: the descriptor, then POLLIN as a short. poll(2) always reports a closed pipe.
        var pollFd = stackalloc int[] { (int)pipe.SafePipeHandle.DangerousGetHandle(), 1 };
        return poll(pollFd, 1, 0) > 0;
    }

    [LibraryImport("libc")]
    private static unsafe partial int poll(int* requests, nuint count, int timeoutMs);

    private static async Task<int> GetExitCodeAsync(ChildProcess child) => (await child.Exited.ConfigureAwait(false)).Code;

    /// <summary>
    /// Kills both the process tree and the process group. Both are needed because timeout(1) moves to another process group, and orphaned
    /// processes are no longer in the tree.
    /// </summary>
    private static void Kill(ChildProcess child)
    {
        try
        {
            if (!child.Exited.IsCompleted)
            {
                using var process = Process.GetProcessById(child.Id);
                process.Kill(entireProcessTree: true);
            }
        }
        catch (Exception e) when (e is ArgumentException or InvalidOperationException or Win32Exception or AggregateException)
        {
            // The process has already exited, or a descendant is owned by another user.
        }

        child.SendSignal(ChildProcess.SigKill);
    }

    private static void RaiseOomScore(int pid)
    {
        try
        {
            File.WriteAllText(string.Create(CultureInfo.InvariantCulture, $"/proc/{pid}/oom_score_adj"), OomScoreAdjustment);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The process has already exited or is owned by another user (setuid).
        }
    }

    private bool HasShebang(string path)
    {
        Span<byte> header = stackalloc byte[2];
        using var file = OpenRead(path);
        return header[..RandomAccess.Read(file, header, 0)].SequenceEqual("#!"u8);
    }
}
