using ClusterMonitor.NodeAgent.Collectors.Linux.Processes;

namespace ClusterMonitor.NodeAgent.Helper;

/// <summary>Writes the directories in which the given processes were started, as "PID PATH".</summary>
internal static class ReadWorkingDirectoriesTask
{
    public const string Name = "directories";

    public static async Task RunAsync(HelperRequest request)
    {
        var pids = request.Arguments.Select(ListSocketsTask.ParsePid).ToList();
        foreach (var (pid, directory) in ScriptDirectoryRead.ReadAll($"{request.Root}/proc", pids))
        {
            await request.WriteLineAsync(FormattableString.Invariant($"{pid} {directory}")).ConfigureAwait(false);
        }
    }

    /// <exception cref="IOException">The line is malformed.</exception>
    public static (int Pid, string Directory) ParseLine(string line) => line.Split(' ', 2) is [var pid, var directory]
        ? (ListSocketsTask.ParsePid(pid), directory)
        : throw new IOException("invalid response: expected a process ID and a directory");
}
