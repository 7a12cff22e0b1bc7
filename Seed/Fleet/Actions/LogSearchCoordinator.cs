using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.Fleet.Projection;

namespace ClusterMonitor.Seed.Fleet.Actions;

/// <summary>Sends log searches to agents and merges their results by time.</summary>
internal sealed class LogSearchCoordinator(ICanTell nodes, ICanTell fleet, TimeProvider time)
{
    private const int MaxConcurrentNodes = 100;
    private const int MaxFollowedNodes = 200;
    private const int MaxSubscriptions = 50;
    private const int MaxResponseBytes = 1 << 20;
    private const long MaxClockSkewMs = 60_000;
    private const string DeviceError = "log search is not available for SNMP devices";

    // With these limits, an encoded search fits in a helper request of 4096 bytes.
    private const int MaxTextLength = 500;
    private const int MaxSources = 20;
    private const int MaxSourceBytes = 1_000;
    private const int MaxUserLength = 100;

    /// <summary>How often the node selector is evaluated in follow mode. Each evaluation scans the whole fleet.</summary>
    private static readonly TimeSpan SelectionInterval = TimeSpan.FromSeconds(5);

    /// <summary>No more nodes are queried after this time, so that the response arrives within the client timeout.</summary>
    private static readonly TimeSpan DispatchTimeout = TimeSpan.FromSeconds(30);

    private readonly LogFollowRegistry _subscriptions = new(time, TimeSpan.FromSeconds(30));

    public async Task<IMessage> SearchAsync(LogSearch search)
    {
        if (Validate(search) is { } error)
        {
            return new QueryRefused { Text = error };
        }

        var matches = await SelectNodesAsync(search, search.Scope).ConfigureAwait(false);
        var names = ExcludeDevices(matches);
        if (names.Count == 0)
        {
            var selector = search.Nodes.Count == 0 ? "*" : FreeTextTruncator.Truncate(string.Join(',', search.Nodes));
            var text = matches.Count > 0
                ? $"{DeviceError}, and \"{selector}\" matches no other nodes"
                : $"no node matches \"{selector}\"; for a check, specify the node that hosts its target";
            return new QueryRefused { Reason = QueryRefusal.UnknownNode, Text = text };
        }

        if (search.Follow && (names.Count > MaxFollowedNodes || _subscriptions.Count >= MaxSubscriptions))
        {
            return names.Count > MaxFollowedNodes
                ? new QueryRefused { Text = $"cannot follow logs on {names.Count} nodes; select at most {MaxFollowedNodes}" }
                : new QueryRefused { Reason = QueryRefusal.Unavailable, Text = $"too many open log streams (limit {MaxSubscriptions})" };
        }

        var builder = LogResultBuilder.ForSearch(search.Limit, MaxResponseBytes);
        foreach (var pattern in NodeSelector.Parse(search.Nodes).Name.Included.Where(pattern => !MatchesAny(pattern, names)))
        {
            builder.Warn(
                LogWarningKinds.Failed,
                MatchesAny(pattern, matches) ? DeviceError : "node not found",
                FreeTextTruncator.Truncate(ControlCharEscaper.Escape(pattern)));
        }

        var user = search.User[..Math.Min(search.User.Length, MaxUserLength)];
        var agentSearch = new LogSearch(search) { Scope = null, Owner = "", User = user };
        agentSearch.Nodes.Clear();
        var searches = names.Keys.ToDictionary(id => id, CreateNodeSearch);
        var results = await SearchNodesAsync(searches, names, builder).ConfigureAwait(false);
        var selectionTimestamp = time.GetTimestamp();
        results.Cursor = search.Follow && searches.Values.Any(s => s.IsFollowing || s.IsOffline)
            ? _subscriptions.Add(search.Owner, ReadAsync)
            : "";
        return results;

        NodeLogSearch CreateNodeSearch(string id) => new(nodes, id, agentSearch, time);

        async Task<(LogResults, bool)> ReadAsync(LogPoll poll)
        {
            if (time.GetElapsedTime(selectionTimestamp) >= SelectionInterval)
            {
                selectionTimestamp = time.GetTimestamp();
                names = ExcludeDevices(await SelectNodesAsync(search, poll.Scope).ConfigureAwait(false));
                searches = names.Keys.OrderByDescending(searches.ContainsKey).Take(MaxFollowedNodes)
                    .ToDictionary(id => id, id => searches.GetValueOrDefault(id) ?? CreateNodeSearch(id));
            }

            return (await PollNodesAsync(searches, names, new ScopeMatcher(poll.Scope)).ConfigureAwait(false), true);
        }
    }

    public async Task<IMessage> PollAsync(LogPoll poll) => (IMessage?)await _subscriptions.PollAsync(poll).ConfigureAwait(false)
        ?? new QueryRefused { Reason = QueryRefusal.NotFound, Text = "the cursor is invalid or has expired; start a new search" };

    private static string? Validate(LogSearch search) => search switch
    {
        { Limit: < 1 or > LogResultBuilder.MaxLimit } => $"the limit must be between 1 and {LogResultBuilder.MaxLimit}",
        { Text.Length: > MaxTextLength } => $"the search text must be at most {MaxTextLength} characters",
        { FromMs: < 0 } => "the time range must not start before 1970",
        { Follow: false } when search.FromMs > search.ToMs => "the start of the time range must not be after its end",
        _ when search.Sources.Count > MaxSources || search.Sources.Sum(Encoding.UTF8.GetByteCount) > MaxSourceBytes =>
            $"specify at most {MaxSources} sources with a total of {MaxSourceBytes} bytes, or use a wildcard",
        _ when search.Sources.Any(source => source.Any(char.IsControl)) => "a source must not contain control characters",
        _ when search.Sources.FirstOrDefault(source => source.StartsWith('/')) is { } path => $"to search a file, specify file:{path}",
        _ => null,
    };

    private static bool MatchesAny(string pattern, Dictionary<string, string> namesById) =>
        namesById.ContainsKey(pattern) || namesById.Values.Any(name => NamePattern.MatchesHost(pattern, name));

    private static Dictionary<string, string> ExcludeDevices(Dictionary<string, string> namesById) =>
        namesById.Where(node => !DeviceNode.IsDeviceId(node.Key)).ToDictionary();

    private static async Task<LogResults> PollNodesAsync(
        Dictionary<string, NodeLogSearch> searches, Dictionary<string, string> namesById, ScopeMatcher scope)
    {
        var builder = LogResultBuilder.ForFollow(MaxResponseBytes);
        foreach (var (_, name) in namesById.Where(node => !searches.ContainsKey(node.Key)))
        {
            builder.Warn(LogWarningKinds.Incomplete, $"skipped because follow mode is limited to {MaxFollowedNodes} nodes", name);
        }

        await Parallel.ForEachAsync(
            searches,
            new ParallelOptions { MaxDegreeOfParallelism = MaxConcurrentNodes },
            async (node, _) => builder.Add(await node.Value.PollAsync().ConfigureAwait(false), namesById[node.Key])).ConfigureAwait(false);
        var results = builder.Drain();
        results.SearchedNodes = searches.Count(node => node.Value.IsFollowing && scope.ContainsNode(node.Key));
        return results;
    }

    private async Task<Dictionary<string, string>> SelectNodesAsync(LogSearch search, ResolvedScope? scope)
    {
        var matcher = new ScopeMatcher(scope);
        var selected = await MatchAsync(NodeSelector.Parse(search.Nodes)).ConfigureAwait(false);
        return selected.Count == 0 && search.Nodes is [var id]
            ? (await MatchAsync(NodeSelector.All).ConfigureAwait(false)).Where(node => node.Key == id).ToDictionary()
            : selected;

        async Task<Dictionary<string, string>> MatchAsync(NodeSelector selector) =>
            (await fleet.Ask<ScopeMatches>(new ScopeMatchQuery("", selector.Matches), NodeLogSearch.SearchTimeout).ConfigureAwait(false))
                .NamesById.Where(node => matcher.ContainsNode(node.Key)).ToDictionary();
    }

    private async Task<LogResults> SearchNodesAsync(
        Dictionary<string, NodeLogSearch> searches, Dictionary<string, string> namesById, LogResultBuilder builder)
    {
        var startTimestamp = time.GetTimestamp();
        var searchedCount = 0;
        var options = new ParallelOptions { MaxDegreeOfParallelism = MaxConcurrentNodes };
        await Parallel.ForEachAsync(namesById, options, async (node, cancellationToken) =>
        {
            var (id, name) = node;
            if (time.GetElapsedTime(startTimestamp) > DispatchTimeout)
            {
                builder.Warn(LogWarningKinds.Incomplete, "skipped because the search timed out; select fewer nodes", name);
                return;
            }

            var response = await searches[id].SearchAsync().ConfigureAwait(false);
            builder.Add(response, name);
            Interlocked.Add(ref searchedCount, response.SearchedNodes > 0 ? 1 : 0);
            if (response.SearchedNodes > 0
                && await fleet.Ask<object>(new FleetNodeQuery(id), NodeLogSearch.SearchTimeout, cancellationToken).ConfigureAwait(false)
                    is FleetNode { Status.ClockSkewMs: > MaxClockSkewMs or < -MaxClockSkewMs })
            {
                builder.Warn(LogWarningKinds.Incomplete, "clock skew exceeds one minute, so matches may be outside the time range", name);
            }

            if (response.Lines is [var oldest, ..] && response.Warnings.Any(w => w.Kind == LogWarningKinds.Truncated))
            {
                // Clients page back from the oldest line, so older lines from other nodes would hide the lines that this node omitted.
                builder.DropBefore(oldest.TimeUs);
            }
        }).ConfigureAwait(false);
        var results = builder.Drain();
        results.SearchedNodes = searchedCount;
        return results;
    }
}
