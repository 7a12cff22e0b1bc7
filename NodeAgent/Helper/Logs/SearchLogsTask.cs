using ClusterMonitor.NodeAgent.Helper.Actions;
using Google.Protobuf;

namespace ClusterMonitor.NodeAgent.Helper.Logs;

/// <summary>Searches one kind of log.</summary>
internal interface ILogSearcher
{
    /// <summary>Adds the matching lines in the time range.</summary>
    Task SearchAsync(LogResultBuilder results, CancellationToken cancellationToken);

    /// <summary>Adds the matching lines that are written after the search, until canceled.</summary>
    Task FollowAsync(LogResultBuilder results, CancellationToken cancellationToken);
}

/// <summary>
/// Searches the allowed logs. The argument is a Base64-encoded <see cref="LogSearch"/>, and each response line is a Base64-encoded
/// <see cref="LogResults"/>. The response has multiple lines only in follow mode.
/// </summary>
internal static class SearchLogsTask
{
    public const string Name = "search-logs";

    private static readonly TimeSpan SearchTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan FlushInterval = TimeSpan.FromSeconds(1);

    public static async Task RunAsync(HelperRequest request)
    {
        var search = request.Arguments is [var argument]
            ? LogSearch.Parser.ParseFrom(ByteString.FromBase64(argument))
            : throw new IOException("invalid log search request; check that the agent and helper versions match");

        // The search text is omitted because this message would match the search.
        request.Log($"Log search requested by {ControlCharEscaper.Escape(search.User)}");
        var query = new LogQuery(search, request.Permissions, request.Time.GetUtcNow());
        var results = LogResultBuilder.ForSearch(Math.Clamp(search.Limit, 1, LogResultBuilder.MaxLimit));
        foreach (var refusal in query.GetRefusals())
        {
            results.Warn(LogWarningKinds.Refused, $"{refusal}; see {ActionPermissions.LogConfigKey} in agent.conf");
        }

        using var files = new FileLogSearcher(query, request);
        List<ILogSearcher> searchers =
        [
            .. query.Sources.Select(s => s.IsJournal ? LogSourceKind.Unit : s.Kind).Distinct().Select(kind => kind switch
            {
                LogSourceKind.File => files,
                LogSourceKind.Container => new ContainerLogSearcher(query, request),
                _ => (ILogSearcher)new JournalSearcher(query, request),
            }),
        ];
        await SearchAsync(searchers, results, request).ConfigureAwait(false);
        var response = results.Drain();
        response.SearchedNodes = searchers.Count > 0 && (search.Follow || !query.AreAllSourcesMissing) ? 1 : 0;
        await WriteAsync(response, request).ConfigureAwait(false);
        if (search.Follow && searchers.Count > 0)
        {
            await FollowAsync(searchers, query, request).ConfigureAwait(false);
        }
    }

    /// <summary>Reports a failure as a warning, so that one unreadable log does not hide the others.</summary>
    public static async Task ReportErrorsAsync(this LogResultBuilder results, Func<Task> read)
    {
        try
        {
            await read().ConfigureAwait(false);
        }
        catch (Exception e) when (e is not OperationCanceledException)
        {
            results.Warn(LogWarningKinds.Failed, e.Message);
        }
    }

    public static void ReportLongLines(this LogResultBuilder results, LogLineReader reader, LogSource source)
    {
        if (reader.HasTruncatedLines)
        {
            results.ReportLongLines(source);
        }
    }

    public static void ReportLongLines(this LogResultBuilder results, LogSource source) => results.Warn(
        LogWarningKinds.Incomplete, $"{source}: only the first {LogLineReader.MaxLineBytes >> 10} KiB of each line were searched");

    private static async Task SearchAsync(List<ILogSearcher> searchers, LogResultBuilder results, HelperRequest request)
    {
        using var timeoutCts = new CancellationTokenSource(SearchTimeout, request.Time);
        using var linkedCts = CancellationTokenSource.CreateLinkedTokenSource(timeoutCts.Token, request.CancellationToken);
        try
        {
            await Task.WhenAll(searchers.Select(s => results.ReportErrorsAsync(() => s.SearchAsync(results, linkedCts.Token))))
                .ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!request.CancellationToken.IsCancellationRequested)
        {
            results.Warn(
                LogWarningKinds.Incomplete,
                $"the search timed out after {SearchTimeout.TotalSeconds}s; use a shorter time range or fewer sources");
        }
    }

    private static async Task FollowAsync(List<ILogSearcher> searchers, LogQuery query, HelperRequest request)
    {
        var results = LogResultBuilder.ForFollow();
        using var stopSource = CancellationTokenSource.CreateLinkedTokenSource(request.CancellationToken);
        var token = stopSource.Token;
        var readers = Task.WhenAll(searchers.Select(s => results.ReportErrorsAsync(() => Task.Run(() => s.FollowAsync(results, token)))));
        try
        {
            for (var isDone = false; !isDone;)
            {
                await Task.Delay(FlushInterval, request.Time, token).ConfigureAwait(false);
                isDone = readers.IsCompleted;
                if (LogTimestamp.ToMicroseconds(request.Time.GetUtcNow()) < query.ToUs)
                {
                    // journalctl and the container engines would filter out new lines until the clock reaches the start time again.
                    results.Warn(LogWarningKinds.Incomplete, "stopped following because the system clock was set back");
                    isDone = true;
                }

                var batch = results.Drain();
                if (request.Permissions.LogSources.Except(request.ReloadPermissions().LogSources).Any())
                {
                    var message = $"stopped following because {ActionPermissions.LogConfigKey} changed";
                    batch = new LogResults { Warnings = { new LogWarning { Kind = LogWarningKinds.Refused, Message = message } } };
                    isDone = true;
                }

                if (batch.Lines.Count + batch.Warnings.Count > 0)
                {
                    await WriteAsync(batch, request).ConfigureAwait(false);
                }
            }
        }
        finally
        {
            await stopSource.CancelAsync().ConfigureAwait(false);
            await readers.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private static Task WriteAsync(LogResults results, HelperRequest request) => request.WriteLineAsync(results.ToByteString().ToBase64());
}
