namespace ClusterMonitor.Seed.Fleet.Actions;

/// <summary>Runs a log search on one node. In follow mode, retries the search if it has not started or has ended.</summary>
internal sealed class NodeLogSearch(ICanTell nodes, string nodeId, LogSearch search, TimeProvider time)
{
    /// <summary>The node's 5-second search timeout, plus the time to start the helper under load.</summary>
    public static readonly TimeSpan SearchTimeout = TimeSpan.FromSeconds(12);

    private static readonly TimeSpan PollTimeout = TimeSpan.FromSeconds(3);

    /// <summary>Throttles retries on connected nodes, where each attempt starts a helper process. Offline nodes are exempt.</summary>
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMinutes(1);

    private readonly LogDeduplicator _deduplicator = new();
    private string _cursor = "";
    private long? _lastSearchTimestamp;
    private Task<IMessage>? _retry;

    public bool IsOffline { get; private set; }

    public bool IsFollowing => _cursor.Length > 0 && !IsOffline;

    public async Task<LogResults> SearchAsync() => HandleResponse(await SendSearchAsync().ConfigureAwait(false));

    /// <summary>Returns the new lines. Does not wait for a retry, which would delay the lines of other nodes.</summary>
    public async Task<LogResults> PollAsync()
    {
        if (_cursor.Length > 0)
        {
            var request = new AgentActionRequest { LogPoll = new LogPoll { Cursor = _cursor } };
            return HandleResponse(await ActionCoordinator.SendToAgentAsync(nodes, nodeId, request, PollTimeout).ConfigureAwait(false));
        }

        if (_retry is { IsCompleted: true } completed)
        {
            _retry = null;
            _deduplicator.Restart();
            return HandleResponse(await completed.ConfigureAwait(false));
        }

        if (_lastSearchTimestamp is not { } timestamp || time.GetElapsedTime(timestamp) >= RetryInterval)
        {
            _retry ??= SendSearchAsync();
        }

        return IsOffline ? CreateOfflineWarning() : new LogResults();
    }

    private static LogResults CreateOfflineWarning() =>
        CreateWarning(LogWarningKinds.Offline, "the agent is not connected or did not respond");

    private static LogResults CreateWarning(string kind, string message) =>
        new() { Warnings = { new LogWarning { Kind = kind, Message = message } } };

    private Task<IMessage> SendSearchAsync()
    {
        _lastSearchTimestamp = time.GetTimestamp();
        return ActionCoordinator.SendToAgentAsync(nodes, nodeId, new AgentActionRequest { LogSearch = search }, SearchTimeout);
    }

    private LogResults HandleResponse(IMessage response)
    {
        IsOffline = response is QueryRefused { Reason: not QueryRefusal.Unspecified };
        if (IsOffline)
        {
            // The cursor remains valid, because the agent buffers lines during a short disconnection.
            _lastSearchTimestamp = null;
            return CreateOfflineWarning();
        }

        // Agents that support log search report every error in LogResults.
        var results = response as LogResults
            ?? CreateWarning(LogWarningKinds.Unsupported, "this agent version does not support log search; upgrade the agent");
        _cursor = results.Cursor;
        return !search.Follow ? results : new LogResults
        {
            Lines = { _deduplicator.Filter(results.Lines) },
            Warnings = { results.Warnings },
            SearchedNodes = results.SearchedNodes,
        };
    }
}
