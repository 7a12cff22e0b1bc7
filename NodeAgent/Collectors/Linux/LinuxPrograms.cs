using System.ComponentModel;
using System.Diagnostics;
using System.IO.Pipes;
using System.Runtime.InteropServices;
using ClusterMonitor.NodeAgent.Helper;
using Microsoft.Win32.SafeHandles;

namespace ClusterMonitor.NodeAgent.Collectors.Linux;

/// <param name="root">Mount point of the machine's root, without a slash at the end.</param>
internal sealed partial class LinuxPrograms(string root) : ILocalPrograms
{
    private const UnixFileMode Executable = UnixFileMode.UserExecute | UnixFileMode.GroupExecute | UnixFileMode.OtherExecute;

    // When memory is short, the kernel kills the program instead of the agent: see oom_score_adj in proc(5).
    private const string OomScoreAdjustment = "500";

    public string Locate(string path) => root + path;

    /// <summary>A pipe without a writer doesn't hold anybody up.</summary>
    public SafeFileHandle Open(string path) => Native.OpenUnlocked(path, neverWait: true);

    /// <summary>Executable files, scripts that lack the execute permission, and broken links.</summary>
    public bool IsProgram(string path)
    {
        try
        {
            return FileModes.Grants(path, Executable) || HasShebang(path);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or NotSupportedException)
        {
            // Other such entries are pipes, sockets, unreadable files, or files that were renamed after the listing.
            return new FileInfo(path).LinkTarget is not null && FileStamp.Of(path) == default;
        }
    }

    public RunningProgram Start(string path) => Start([path], "/");

    public RunningProgram StartShell(string command) => Start(["/bin/sh", "-c", $"exec 2>&1\n{command}"], null);

    /// <summary>An agent that runs without a service has no folder for its sockets.</summary>
    public IDisposable? Listen(string place, int mostBytes, Action<ReadOnlyMemory<byte>, uint?> take) =>
        Directory.Exists(Path.GetDirectoryName(place)) ? new MessageSocket(place, mostBytes, take) : null;

    public bool Send(string place, byte[] message) => MessageSocket.Send(place, message);

    private static RunningProgram Start(string[] command, string? workingDirectory)
    {
        var child = ChildProcess.Start(ChildStartInfo.Create(command, PlainEnvironment.Variables) with
        {
            Output = ChildStream.Pipe,
            Error = ChildStream.Pipe,
            WorkingDirectory = workingDirectory,
            NewProcessGroup = true,
        });
        RaiseOomScore(child.Id);
        return new RunningProgram(Read(child.StandardOutput), Read(child.StandardError), ExitCodeAsync(child), () => Kill(child), child);

        ProgramOutput Read(PipeStream pipe) => new(pipe, child.Exited, () => IsReadable(pipe));
    }

    private static unsafe bool IsReadable(PipeStream pipe)
    {
        // struct pollfd: the descriptor, then the short POLLIN. A closed pipe is always reported.
        var request = stackalloc int[] { (int)pipe.SafePipeHandle.DangerousGetHandle(), 1 };
        return poll(request, 1, 0) > 0;
    }

    [LibraryImport("libc")]
    private static unsafe partial int poll(int* requests, nuint count, int timeoutMs);

    private static async Task<int> ExitCodeAsync(ChildProcess child) => (await child.Exited.ConfigureAwait(false)).Code;

    /// <summary>Kills both the tree and the group: timeout(1) leaves the group, and an orphan leaves the tree.</summary>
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
            // It has just exited, or a descendant belongs to another user.
        }

        child.Signal(ChildProcess.SigKill);
    }

    private static void RaiseOomScore(int pid)
    {
        try
        {
            File.WriteAllText(string.Create(CultureInfo.InvariantCulture, $"/proc/{pid}/oom_score_adj"), OomScoreAdjustment);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // It has exited already, or belongs to another user (setuid).
        }
    }

    private bool HasShebang(string path)
    {
        Span<byte> start = stackalloc byte[2];
        using var file = Open(path);
        return start[..RandomAccess.Read(file, start, 0)].SequenceEqual("#!"u8);
    }
}
