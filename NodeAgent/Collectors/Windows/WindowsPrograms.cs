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

    public ProcessStartInfo? Run(string path) => Path.GetExtension(path).ToLowerInvariant() switch
    {
        ".exe" => new(path) { CreateNoWindow = true },
        ".cmd" or ".bat" => Cmd($"\"{path}\""),
        ".ps1" => new(
            Path.Combine(s_system, @"WindowsPowerShell\v1.0\powershell.exe"),
            ["-NoProfile", "-NonInteractive", "-ExecutionPolicy", "Bypass", "-File", path])
        { CreateNoWindow = true },
        _ => null,
    };

    public ProcessStartInfo Shell(string command) => Cmd($"{command} 2>&1");

    /// <summary>Windows tells all programs of a terminal by itself.</summary>
    public void End(Process program)
    {
    }

    public IDisposable? Listen(string place, int mostBytes, Action<ReadOnlyMemory<byte>> take) => new MessagePipe(place, mostBytes, take);

    public bool Send(string place, byte[] message) => MessagePipe.Send(place, message);

    /// <summary>With these options it takes all between the first quote and the last as it is.</summary>
    private static ProcessStartInfo Cmd(string command) => new(Path.Combine(s_system, "cmd.exe"))
    {
        Arguments = $"/d /s /c \"{command}\"",
        CreateNoWindow = true,
    };
}
