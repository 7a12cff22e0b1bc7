using System.ComponentModel;
using System.Diagnostics;
using System.Runtime.Versioning;
using Microsoft.Win32.SafeHandles;

namespace ClusterMonitor.NodeAgent.Collectors.Windows;

[SupportedOSPlatform("windows")]
internal sealed class WindowsProgramRunner : IProgramRunner
{
    private const string LinuxConfigPrefix = "/etc/clustermonitor/";

    private static readonly string SystemDirectory = Environment.SystemDirectory;

    /// <summary>Maps paths under /etc/clustermonitor to the ClusterMonitor directory in ProgramData.</summary>
    public string ResolvePath(string path) => path.StartsWith(LinuxConfigPrefix, StringComparison.Ordinal)
        ? Path.Combine(
            Environment.GetFolderPath(Environment.SpecialFolder.CommonApplicationData), "ClusterMonitor", path[LinuxConfigPrefix.Length..])
        : path;

    public SafeFileHandle OpenRead(string path) => File.OpenHandle(path, share: FileShare.ReadWrite | FileShare.Delete);

    public bool IsExecutable(string path) => CreateStartInfo(path) is not null;

    public RunningProgram Start(string path)
    {
        var startInfo = CreateStartInfo(path)
            ?? throw new ArgumentException($"{path} is not an executable or a supported script", nameof(path));
        startInfo.WorkingDirectory = "/";
        return Start(startInfo);
    }

    public RunningProgram StartShell(string command) => Start(CreateCmdStartInfo($"{command} 2>&1"));

    public IDisposable? Listen(string socketPath, int maxBytes, Action<ReadOnlyMemory<byte>, uint?> onMessage) =>
        new MessagePipe(socketPath, maxBytes, message => onMessage(message, null));

    public bool TrySend(string socketPath, byte[] message) => MessagePipe.TrySend(socketPath, message);

    private static ProcessStartInfo? CreateStartInfo(string path) => Path.GetExtension(path).ToLowerInvariant() switch
    {
        ".exe" => new(path) { CreateNoWindow = true },
        ".cmd" or ".bat" => CreateCmdStartInfo($"\"{path}\""),
        ".ps1" => new(
            Path.Combine(SystemDirectory, @"WindowsPowerShell\v1.0\powershell.exe"),
            ["-NoProfile", "-NonInteractive", "-ExecutionPolicy", "Bypass", "-File", path])
        { CreateNoWindow = true },
        _ => null,
    };

    private static RunningProgram Start(ProcessStartInfo startInfo)
    {
        startInfo.RedirectStandardInput = startInfo.RedirectStandardOutput = startInfo.RedirectStandardError = true;
        startInfo.Environment.Clear();
        foreach (var (name, value) in ChildProcessEnvironment.Variables)
        {
            startInfo.Environment[name] = value;
        }

        var process = ProcessLauncher.Start(startInfo);
        process.StandardInput.Close();
        var exited = GetExitCodeAsync(process);
        return new RunningProgram(
            CreateOutput(process.StandardOutput), CreateOutput(process.StandardError), exited, () => Kill(process), process);

        ProgramOutput CreateOutput(StreamReader pipe) => new(pipe.BaseStream, exited);
    }

    private static async Task<int> GetExitCodeAsync(Process process)
    {
        await process.WaitForExitAsync().ConfigureAwait(false);
        return process.ExitCode;
    }

    private static void Kill(Process process)
    {
        try
        {
            process.Kill(entireProcessTree: true);
        }
        catch (Exception e) when (e is InvalidOperationException or Win32Exception or AggregateException)
        {
            // The process has already exited, or a descendant is owned by another user.
        }
    }

    /// <summary>With /s, cmd.exe strips only the outer quotes and preserves the rest of the command.</summary>
    private static ProcessStartInfo CreateCmdStartInfo(string command) => new(Path.Combine(SystemDirectory, "cmd.exe"))
    {
        Arguments = $"/d /s /c \"{command}\"",
        CreateNoWindow = true,
    };
}
