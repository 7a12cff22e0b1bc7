namespace ClusterMonitor.NodeAgent.Helper;

/// <summary>Writes the proportional set size (PSS) of the given processes as "PID KIBIBYTES". See proc_pid_smaps(5).</summary>
internal static class ReadProcessMemoryTask
{
    public const string Name = "memory";

    private const int MaxBlockedReads = 5;

    /// <summary>A read blocks while the process hangs on a network file system. It ends when the helper exits.</summary>
    private static readonly TimeSpan ReadTimeout = TimeSpan.FromSeconds(2);

    public static async Task RunAsync(HelperRequest request)
    {
        var blockedCount = 0;
        foreach (var pid in request.Arguments.Select(ListSocketsTask.ParsePid).TakeWhile(_ => blockedCount < MaxBlockedReads))
        {
            var read = Task.Run(() => ReadSize($"{request.Root}/proc/{pid}/smaps_rollup"));
            try
            {
                if (await read.WaitAsync(ReadTimeout, request.Time, request.CancellationToken).ConfigureAwait(false) is { } size)
                {
                    await request.WriteLineAsync(FormattableString.Invariant($"{pid} {size}")).ConfigureAwait(false);
                }
            }
            catch (TimeoutException)
            {
                request.Log($"Process {pid} hangs, so its memory cannot be read");
                blockedCount++;
            }
        }
    }

    /// <summary>Returns the PSS in kibibytes from the text of a smaps_rollup file, or null if it has none.</summary>
    public static long? ParseSize(string text) =>
        text.Split("\nPss:", 2) is [_, var rest] && long.TryParse(rest.Split("kB", 2)[0], CultureInfo.InvariantCulture, out var size)
            ? size
            : null;

    /// <exception cref="IOException">The line is malformed.</exception>
    public static (int Pid, long Kibibytes) ParseLine(string line) =>
        line.Split(' ') is [var pid, var text] && long.TryParse(text, CultureInfo.InvariantCulture, out var size)
            ? (ListSocketsTask.ParsePid(pid), size)
            : throw new IOException("invalid response: expected a process ID and a size");

    private static long? ReadSize(string path)
    {
        try
        {
            return ParseSize(File.ReadAllText(path));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null; // The process has exited.
        }
    }
}
