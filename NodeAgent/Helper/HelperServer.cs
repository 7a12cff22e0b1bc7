using ClusterMonitor.NodeAgent.Helper.Actions;

namespace ClusterMonitor.NodeAgent.Helper;

/// <summary>
/// Handles a single agent request with elevated privileges. A request is one line with the task name and arguments, separated by tabs. Each
/// response line starts with a space, except the final status line: <c>done</c>, <c>refused: REASON</c> or <c>failed: REASON</c>. A missing
/// status line indicates a truncated response.
/// </summary>
/// <param name="loadConfig">Called after the request is read, so that configuration errors are returned to the agent.</param>
internal sealed class HelperServer(Func<HelperConfig> loadConfig, TimeProvider time, Action<string> log)
{
    public const string DoneStatus = "done";
    public const string RefusedPrefix = "refused: ";
    public const string FailedPrefix = "failed: ";
    public const string TimeoutReason = "the task timed out";

    /// <summary>The largest request is that of a log rule with a wildcard, which contains a position for each log.</summary>
    private const int MaxRequestBytes = 32 * 1024;

    public static string FormatTaskRefusal(string task) =>
        $"{RefusedPrefix}the task is not allowed on this node; add {task} to {HelperCatalog.AllowedTasksKey}";

    public async Task HandleRequestAsync(Stream connection, CancellationToken cancellationToken)
    {
        try
        {
            var statusLine = await ReadRequestAsync(connection, cancellationToken).ConfigureAwait(false) is { } line
                ? await RunTaskAsync(line.Split('\t'), connection, cancellationToken).ConfigureAwait(false)
                : $"{RefusedPrefix}the request must be a single line of at most {MaxRequestBytes} bytes";
            await WriteLineAsync(connection, statusLine, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception e) when (e is IOException or OperationCanceledException)
        {
            // The agent disconnected.
        }
    }

    private async Task<string> RunTaskAsync(string[] fields, Stream connection, CancellationToken cancellationToken)
    {
        var operatorTask = HelperCatalog.OperatorTasks.FirstOrDefault(t => t.Name == fields[0]);
        if ((operatorTask ?? HelperCatalog.CollectorTasks.FirstOrDefault(t => t.Name == fields[0])) is not { } task)
        {
            return $"{RefusedPrefix}task \"{fields[0]}\" is not supported by this helper version";
        }

        HelperConfig config;
        try
        {
            config = loadConfig();
        }
        catch (UserError e)
        {
            log($"Task {task.Name} failed: {e.Message}");
            return FailedPrefix + e.Message;
        }

        if (operatorTask is null && !config.AllowedTasks.Contains(task.Name))
        {
            log($"Refused task {task.Name}: not listed in {HelperCatalog.AllowedTasksKey}");
            return FormatTaskRefusal(task.Name);
        }

        using var timeoutCts = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        timeoutCts.CancelAfter(task.Timeout);
        using var disconnectCts = CancellationTokenSource.CreateLinkedTokenSource(timeoutCts.Token);
        var disconnectTask = WaitForDisconnectAsync(connection, disconnectCts);
        try
        {
            var request = new HelperRequest(
                [.. fields[1..]], config.Root, WriteResponseLineAsync, task.ContinuesOnDisconnect ? timeoutCts.Token : disconnectCts.Token)
            {
                Permissions = operatorTask is null ? ActionPermissions.None : config.ReadPermissions(),
                ReloadPermissions = () => loadConfig().ReadPermissions(),
                Time = time,
                Log = log,
            };
            await task.RunAsync(request).ConfigureAwait(false);
            return DoneStatus;
        }
        catch (NotAllowedException e)
        {
            log($"Refused task {task.Name}: {e.Message}");
            return RefusedPrefix + e.Message;
        }
        catch (OperationCanceledException) when (!disconnectCts.IsCancellationRequested)
        {
            log($"Task {task.Name} timed out");
            return FailedPrefix + TimeoutReason;
        }
        catch (Exception e) when (e is not OperationCanceledException)
        {
            log($"Task {task.Name} failed: {e.Message}");
            return FailedPrefix + e.Message;
        }
        finally
        {
            await disconnectCts.CancelAsync().ConfigureAwait(false);
            await disconnectTask.ConfigureAwait(false);
        }

        Task WriteResponseLineAsync(string line) =>
            task.ContinuesOnDisconnect && disconnectCts.IsCancellationRequested
                ? Task.CompletedTask
                : WriteLineAsync(connection, " " + line, timeoutCts.Token);
    }

    /// <summary>
    /// Waits for the agent to disconnect. The agent sends nothing after the request, so any further data is also treated as a disconnect.
    /// </summary>
    private static async Task WaitForDisconnectAsync(Stream connection, CancellationTokenSource disconnectCts)
    {
        try
        {
            _ = await connection.ReadAsync(new byte[1], disconnectCts.Token).ConfigureAwait(false);
        }
        catch (Exception e) when (e is IOException or OperationCanceledException)
        {
            // The connection failed or the task completed.
        }

        await disconnectCts.CancelAsync().ConfigureAwait(false);
    }

    private static async Task<string?> ReadRequestAsync(Stream connection, CancellationToken cancellationToken)
    {
        var request = new byte[MaxRequestBytes];
        for (var length = 0; length < request.Length;)
        {
            var bytesRead = await connection.ReadAsync(request.AsMemory(length), cancellationToken).ConfigureAwait(false);
            var newlineIndex = request.AsSpan(length, bytesRead).IndexOf((byte)'\n');
            if (newlineIndex >= 0)
            {
                return Encoding.UTF8.GetString(request, 0, length + newlineIndex);
            }

            if (bytesRead == 0)
            {
                return null;
            }

            length += bytesRead;
        }

        return null;
    }

    private static async Task WriteLineAsync(Stream connection, string line, CancellationToken cancellationToken) =>
        await connection.WriteAsync(Encoding.UTF8.GetBytes(line.ReplaceLineEndings(" ") + "\n"), cancellationToken).ConfigureAwait(false);
}
