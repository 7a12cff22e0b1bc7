namespace ClusterMonitor.NodeAgent.Helper;

/// <summary>Writes the directories in which the given processes were started, as "PID PATH".</summary>
internal static class ReadWorkingDirectoriesTask
{
    public const string Name = "directories";

    private const int MaxBlockedReads = 3;

    /// <summary>
    /// The time limit for a read, which blocks while a network file system hangs. A blocked read ends when the helper exits.
    /// </summary>
    private static readonly TimeSpan ReadTimeout = TimeSpan.FromSeconds(2);

    public static async Task RunAsync(HelperRequest request)
    {
        var blockedCount = 0;
        foreach (var pid in request.Arguments.Select(ListSocketsTask.ParsePid))
        {
            var path = $"{request.Root}/proc/{pid}";
            var directory = ScriptDirectory.ReadWorkingDirectory(path);
            try
            {
                if (blockedCount < MaxBlockedReads)
                {
                    var read = Task.Run(() => ScriptDirectory.Read(path));
                    directory = await read.WaitAsync(ReadTimeout, request.Time, request.CancellationToken).ConfigureAwait(false);
                }
            }
            catch (TimeoutException)
            {
                request.Log($"Process {pid} or its file system hangs, so it is named after its current directory");
                blockedCount++;
            }

            if (directory is not null)
            {
                await request.WriteLineAsync(FormattableString.Invariant($"{pid} {directory}")).ConfigureAwait(false);
            }
        }
    }

    /// <exception cref="IOException">The line is malformed.</exception>
    public static (int Pid, string Directory) ParseLine(string line) => line.Split(' ', 2) is [var pid, var directory]
        ? (ListSocketsTask.ParsePid(pid), directory)
        : throw new IOException("invalid response: expected a process ID and a directory");
}
