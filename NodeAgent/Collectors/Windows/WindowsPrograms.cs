using System.ComponentModel;
using System.Diagnostics;
using System.Runtime.Versioning;
using Microsoft.Win32.SafeHandles;

namespace ClusterMonitor.NodeAgent.Collectors.Windows;

[SupportedOSPlatform("windows")]
internal sealed class WindowsPrograms : ILocalPrograms
{
    private const string OnLinux = "/etc/clustermonitor/";

    private static readonly string s_system = Environment.SystemDirectory;

    /// <summary>All files of this program are in one folder.</summary>
    public string Locate(string path) => path.StartsWith(OnLinux, StringComparison.Ordinal)
        ? Path.Combine(
            Environment.GetFolderPath(Environment.SpecialFolder.CommonApplicationData), "ClusterMonitor", path[OnLinux.Length..])
        : path;

    public SafeFileHandle Open(string path) => File.OpenHandle(path, share: FileShare.ReadWrite | FileShare.Delete);

    public bool IsProgram(string path) => StartInfoFor(path) is not null;

    public RunningProgram Start(string path)
    {
        var start = StartInfoFor(path) ?? throw new ArgumentException($"{path} is not a program", nameof(path));
        start.WorkingDirectory = "/";
        return Start(start);
    }

    public RunningProgram StartShell(string command) => Start(Cmd($"{command} 2>&1"));

    public IDisposable? Listen(string place, int mostBytes, Action<ReadOnlyMemory<byte>, uint?> take) =>
        new MessagePipe(place, mostBytes, message => take(message, null));

    public bool Send(string place, byte[] message) => MessagePipe.Send(place, message);

    private static ProcessStartInfo? StartInfoFor(string path) => Path.GetExtension(path).ToLowerInvariant() switch
    {
        ".exe" => new(path) { CreateNoWindow = true },
        ".cmd" or ".bat" => Cmd($"\"{path}\""),
        ".ps1" => new(
            Path.Combine(s_system, @"WindowsPowerShell\v1.0\powershell.exe"),
            ["-NoProfile", "-NonInteractive", "-ExecutionPolicy", "Bypass", "-File", path])
        { CreateNoWindow = true },
        _ => null,
    };

    private static RunningProgram Start(ProcessStartInfo start)
    {
        start.RedirectStandardInput = start.RedirectStandardOutput = start.RedirectStandardError = true;
        start.Environment.Clear();
        foreach (var (name, value) in PlainEnvironment.Variables)
        {
            start.Environment[name] = value;
        }

        var process = Process.Start(start)!;
        process.StandardInput.Close();
        var exited = ExitCodeAsync(process);
        return new RunningProgram(Read(process.StandardOutput), Read(process.StandardError), exited, () => Kill(process), process);

        ProgramOutput Read(StreamReader pipe) => new(pipe.BaseStream, exited);
    }

    private static async Task<int> ExitCodeAsync(Process process)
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
            // It has just exited, or a descendant belongs to another user.
        }
    }

    /// <summary>With these options it takes all between the first quote and the last as it is.</summary>
    private static ProcessStartInfo Cmd(string command) => new(Path.Combine(s_system, "cmd.exe"))
    {
        Arguments = $"/d /s /c \"{command}\"",
        CreateNoWindow = true,
    };
}
