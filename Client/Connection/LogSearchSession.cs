namespace ClusterMonitor.Client.Connection;

/// <summary>
/// Accumulates the results of a log search. Send <see cref="NextMessage"/> to the seed and pass each response to
/// <see cref="HandleResponse"/> until no message remains.
/// </summary>
internal sealed class LogSearchSession(LogSearch search)
{
    public const long DefaultRangeMs = 3_600_000;

    public static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(50);
    public static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500);

    private const int MaxLines = 5_000;
    private const int MaxWarnings = 200;

    private readonly LogDeduplicator _deduplicator = new();

    public LogSearch Search { get; } = search;

    public object? NextMessage { get; private set; } = search;

    /// <summary>Gets the most recent lines, in the order in which they were received.</summary>
    public List<LogLine> Lines { get; } = [];

    /// <summary>Gets the distinct warnings from all responses. An offline warning is removed when the node is back online.</summary>
    public List<LogWarning> Warnings { get; } = [];

    public int SearchedNodes { get; private set; }

    public string Error { get; private set; } = "";

    /// <summary>
    /// Gets whether all requested logs were searched. Log access is disabled by default, so a refusal is expected unless the user selected
    /// nodes or sources.
    /// </summary>
    public bool IsComplete => SearchedNodes > 0
        && Warnings.TrueForAll(w => w.Kind == LogWarningKinds.Refused && Search is { Nodes.Count: 0, Sources.Count: 0 });

    public string Summary => string.Create(
        CultureInfo.InvariantCulture,
        $"{Lines.Count} {(Lines.Count == 1 ? "line" : "lines")}, {SearchedNodes} {(SearchedNodes == 1 ? "node" : "nodes")} searched");

    /// <summary>Gets a suffix for the no-results message. The suffix is empty unless the search text looks like a pattern.</summary>
    public string NoMatchHint =>
        Search.Text.AsSpan().ContainsAny(@"*|^\") ? "; wildcards and regular expressions are not supported" : "";

    public static string[] SplitList(string text) =>
        text.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);

    public static string Format(LogWarning warning) => $"{warning.Kind}: {string.Join(", ", warning.Nodes)}: {warning.Message}";

    /// <returns>The lines and warnings that are new.</returns>
    public LogResults HandleResponse(object response)
    {
        if (NextMessage is LogPoll && response is QueryRefused { Reason: QueryRefusal.NotFound })
        {
            // Cursors do not survive a seed restart or failover.
            var warning = new LogWarning
            {
                Kind = LogWarningKinds.Incomplete,
                Nodes = { "all nodes" },
                Message = "lines may be missing because the log stream was interrupted",
            };
            var interruption = HandleResponse(new LogResults { Warnings = { warning } });
            _deduplicator.Restart();
            NextMessage = Search;
            return interruption;
        }

        if (response is not LogResults results)
        {
            Error = (response as QueryRefused)?.Text ?? "no response from the seed; check that it is reachable and supports log search";

            // A poll can be retried without losing lines.
            NextMessage = response is RequestFailed ? NextMessage as LogPoll : null;
            return new LogResults();
        }

        var added = new LogResults { Lines = { _deduplicator.Filter(results.Lines) }, Warnings = { results.Warnings.Except(Warnings) } };
        Lines.AddRange(added.Lines);
        Lines.RemoveRange(0, Math.Max(0, Lines.Count - MaxLines));
        Warnings.RemoveAll(w => w.Kind == LogWarningKinds.Offline && !results.Warnings.Contains(w));
        Warnings.AddRange(added.Warnings);
        Warnings.RemoveRange(0, Math.Max(0, Warnings.Count - MaxWarnings));
        SearchedNodes = results.SearchedNodes;
        Error = "";
        NextMessage = results.Cursor.Length > 0 ? new LogPoll { Cursor = results.Cursor } : null;
        return added;
    }
}
