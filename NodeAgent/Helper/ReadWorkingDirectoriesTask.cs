using ClusterMonitor.NodeAgent.Collectors.Linux;

namespace ClusterMonitor.NodeAgent.Helper;

/// <summary>Writes the working directories of the given processes as "PID PATH". See proc_pid_cwd(5).</summary>
internal static class ReadWorkingDirectoriesTask
{
    public const string Name = "directories";

    public static async Task RunAsync(HelperRequest request)
    {
        foreach (var pid in request.Arguments.Select(ListSocketsTask.ParsePid))
        {
            if (Read($"{request.Root}/proc/{pid}") is { } directory)
            {
                await request.WriteLineAsync(FormattableString.Invariant($"{pid} {directory}")).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Returns null if the process has exited or access is denied. The directory itself is not accessed.</summary>
    /// <param name="processPath">The path of /proc/PID.</param>
    public static string? Read(string processPath) =>
        NativeMethods.ReadLink($"{processPath}/cwd")?.Replace(" (deleted)", "", StringComparison.Ordinal);

    /// <exception cref="IOException">The line is malformed.</exception>
    public static (int Pid, string Directory) ParseLine(string line) => line.Split(' ', 2) is [var pid, var directory]
        ? (ListSocketsTask.ParsePid(pid), directory)
        : throw new IOException("invalid response: expected a process ID and a directory");
}
