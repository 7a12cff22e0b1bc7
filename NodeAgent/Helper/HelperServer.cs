using ClusterMonitor.NodeAgent.Helper.Actions;

namespace ClusterMonitor.NodeAgent.Helper;

/// <summary>
/// Answers one request of the agent with the rights that the agent lacks. The request is a line: the task's name and its arguments,
/// separated by tabs. Each line of the answer starts with a blank; the last line doesn't, and is <c>done</c>, <c>refused: WHY</c> or
/// <c>failed: WHY</c>. An answer without a last line was cut off.
/// </summary>
/// <param name="loadConfig">Called after the request has been read, so that the agent gets config errors as the response.</param>
internal sealed class HelperServer(Func<HelperConfig> loadConfig, TimeProvider time, Action<string> log)
{
    public const string Done = "done";
    public const string Refused = "refused: ";
    public const string Failed = "failed: ";

    /// <summary>The most bytes of a request.</summary>
    private const int Longest = 4096;

    public async Task AnswerAsync(Stream agent, CancellationToken stop)
    {
        try
        {
            var last = await ReadAsync(agent, stop).ConfigureAwait(false) is { } line
                ? await RunAsync(line.Split('\t'), agent, stop).ConfigureAwait(false)
                : $"{Refused}a request is one line of at most {Longest} bytes";
            await WriteAsync(agent, last, stop).ConfigureAwait(false);
        }
        catch (Exception e) when (e is IOException or OperationCanceledException)
        {
            // The agent has hung up.
        }
    }

    private async Task<string> RunAsync(string[] words, Stream agent, CancellationToken stop)
    {
        var forOperators = HelperCatalog.ForOperators.FirstOrDefault(t => t.Name == words[0]);
        if ((forOperators ?? HelperCatalog.All.FirstOrDefault(t => t.Name == words[0])) is not { } task)
        {
            return $"{Refused}this version of the helper has no task \"{words[0]}\"";
        }

        HelperConfig config;
        try
        {
            config = loadConfig();
        }
        catch (UserError e)
        {
            log($"{task.Name} failed: {e.Message}");
            return Failed + e.Message;
        }

        if (forOperators is null && !config.Tasks.Contains(task.Name))
        {
            log($"refused {task.Name}: {HelperCatalog.AllowedKey} doesn't have it");
            return $"{Refused}the owner of this machine doesn't allow it: add {task.Name} to {HelperCatalog.AllowedKey}";
        }

        using var end = CancellationTokenSource.CreateLinkedTokenSource(stop);
        end.CancelAfter(task.Limit);
        using var gone = CancellationTokenSource.CreateLinkedTokenSource(end.Token);
        var hangingUp = NoticeEndAsync(agent, gone);
        try
        {
            var request = new HelperRequest([.. words[1..]], config.Root, AnswerLineAsync, task.GoesOn ? end.Token : gone.Token)
            {
                Rights = forOperators is null ? ActionRights.None : config.ReadActions(),
                ReloadRights = () => loadConfig().ReadActions(),
                Time = time,
                Log = log,
            };
            await task.RunAsync(request).ConfigureAwait(false);
            return Done;
        }
        catch (NotAllowedException e)
        {
            log($"refused: {e.Message}");
            return Refused + e.Message;
        }
        catch (Exception e) when (e is not OperationCanceledException)
        {
            log($"{task.Name} failed: {e.Message}");
            return Failed + e.Message;
        }
        finally
        {
            await gone.CancelAsync().ConfigureAwait(false);
            await hangingUp.ConfigureAwait(false);
        }

        Task AnswerLineAsync(string line) =>
            task.GoesOn && gone.IsCancellationRequested ? Task.CompletedTask : WriteAsync(agent, " " + line, end.Token);
    }

    /// <summary>An agent sends nothing after its request, so its next byte, or the end of its connection, means that it is gone.</summary>
    private static async Task NoticeEndAsync(Stream agent, CancellationTokenSource gone)
    {
        try
        {
            _ = await agent.ReadAsync(new byte[1], gone.Token).ConfigureAwait(false);
        }
        catch (Exception e) when (e is IOException or OperationCanceledException)
        {
            // The connection is broken, or the task is done.
        }

        await gone.CancelAsync().ConfigureAwait(false);
    }

    private static async Task<string?> ReadAsync(Stream agent, CancellationToken stop)
    {
        var request = new byte[Longest];
        for (var length = 0; length < request.Length;)
        {
            var read = await agent.ReadAsync(request.AsMemory(length), stop).ConfigureAwait(false);
            var end = request.AsSpan(length, read).IndexOf((byte)'\n');
            if (end >= 0)
            {
                return Encoding.UTF8.GetString(request, 0, length + end);
            }

            if (read == 0)
            {
                return null;
            }

            length += read;
        }

        return null;
    }

    private static async Task WriteAsync(Stream agent, string line, CancellationToken stop) =>
        await agent.WriteAsync(Encoding.UTF8.GetBytes(line.ReplaceLineEndings(" ") + "\n"), stop).ConfigureAwait(false);
}
