using System.Collections.Concurrent;
using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.Fleet.Membership;
using ClusterMonitor.Seed.History;
using ClusterMonitor.Seed.History.Query;

namespace ClusterMonitor.Seed.Fleet.Retirement;

/// <summary>Answers queries about retired nodes from the database. Instances are thread-safe, and all methods block.</summary>
internal sealed class RetiredNodeQueries(RetiredNodeStore store)
{
    private const int MaxListedNodes = 1_000;

    /// <summary>Keeps a resolved scope within the message size limit.</summary>
    private const int MaxNodesPerScope = 20_000;

    private const int MaxCachedScopes = 8;

    private readonly ConcurrentDictionary<string, (long Version, List<(string Id, string Name)> Nodes)> _scopes = [];
    private volatile TimelineCache? _statusPageCache;

    /// <returns>A <see cref="FleetNode"/> or a <see cref="QueryRefused"/>.</returns>
    public object FindNode(string nameOrId, ActiveNodes active)
    {
        if (store.Find(nameOrId) is not { } node || store.FindAvailability(node.NodeId) is not { } availability)
        {
            return MembershipQueries.CreateUnknownNodeError(nameOrId);
        }

        // Clients use the returned name for further requests, so it must resolve to the same node.
        var isNameReused = active.NamesById.Values.Contains(node.Name, StringComparer.OrdinalIgnoreCase)
            || store.Find(node.Name)?.NodeId != node.NodeId;
        var name = isNameReused ? NodeLifecycle.GetUniqueName(node) : node.Name;
        return CreateFleetNode(node, availability, name, node.RetiredMs);
    }

    public AvailabilityResponse? GetAvailability(string nodeId) =>
        store.FindAvailability(nodeId) is { Transitions: [.., var last] } availability
        ? MembershipQueries.GetAvailability(new NodeRecord(availability), last.Evidence, last.TimeMs)
        : null;

    public RetiredNodeList List(ListRetiredNodes query, ActiveNodes active)
    {
        var selector = NodeSelector.Parse(query.Selector.Split([',', ' '], StringSplitOptions.RemoveEmptyEntries));
        var scope = new ScopeMatcher(query.Scope);
        var list = new RetiredNodeList();
        foreach (var node in store.List().Where(node => !active.NamesById.ContainsKey(node.NodeId) && scope.ContainsNode(node.NodeId)))
        {
            if (selector.Matches(node.Name, node.Labels) && ++list.Total <= MaxListedNodes)
            {
                list.Nodes.Add(node);
            }
        }

        return list;
    }

    /// <summary>Returns unique names, so that a retired node does not grant access to the next node with its name.</summary>
    public ScopeMatches Match(ScopeMatchQuery query, ActiveNodes active)
    {
        var version = store.Version;
        if (!_scopes.TryGetValue(query.Key, out var cached) || cached.Version != version)
        {
            if (_scopes.Count >= MaxCachedScopes)
            {
                _scopes.Clear();
            }

            var nodes = store.List().Where(node => query.Matches(node.Name, node.Labels)).Take(MaxNodesPerScope);
            _scopes[query.Key] = cached = (version, [.. nodes.Select(node => (node.NodeId, NodeLifecycle.GetUniqueName(node)))]);
        }

        return new ScopeMatches(cached.Nodes.Where(node => !active.NamesById.ContainsKey(node.Id)).ToDictionary());
    }

    public FleetStatus AddNodes(FleetStatusQuery query, FleetStatus status)
    {
        var nodes = status.Nodes.ToList();
        var names = new UniqueNodeNames(nodes.Select(node => (node.NodeId, node.Identity.Name)));
        foreach (var (node, availability) in store.ListAvailabilities(query.RetiredSinceMs ?? query.TimeMs, query.TimeMs))
        {
            if (names.TryAdd(node, out var name))
            {
                nodes.Add(CreateFleetNode(node, availability, name, query.TimeMs));
            }
        }

        return status with { Nodes = nodes };
    }

    public IMessage AddEvents(EventsQuery query, IMessage response)
    {
        if (response is not (EventsResponse or QueryRefused { Reason: QueryRefusal.UnknownNode }))
        {
            return response;
        }

        try
        {
            if (query.Node.Length == 0)
            {
                return MergeEvents(
                    query, (EventsResponse)response, store.ListAvailabilities(query.FromMs, query.ToMs).Select(r => r.Availability));
            }

            return store.FindAvailability(query.Node) is { } availability
                ? MergeEvents(query, response as EventsResponse ?? new(), [availability])
                : response;
        }
        catch (Exception e) when (ReadFailure.IsStorageError(e) && response is EventsResponse)
        {
            // The events of active nodes must remain available during a database outage, which has its own warning and alert.
            return response;
        }
    }

    public StateTimelines AddTimelines(StateTimelinesQuery query, StateTimelines response)
    {
        if (query.UseHistoricalIdentity)
        {
            return AddStatusPageTimelines(query.ToMs, response);
        }

        var timelines = response.Timelines.ToDictionary(timeline => timeline.Id);
        var retired = new List<RetiredNode>();
        var names = new UniqueNodeNames(response.Timelines.Select(timeline => (timeline.Id, timeline.Name)));
        foreach (var (node, availability) in store.ListAvailabilities(query.FromMs, query.ToMs))
        {
            var toMs = Math.Min(node.RetiredMs, query.ToMs);
            var spans = new NodeRecord(availability).History.GetReportIntervals(node.FirstSeenMs, query.FromMs, toMs);
            if (names.TryAdd(node, out var name))
            {
                timelines.Add(node.NodeId, new StateTimeline(node.NodeId, name, [.. spans]) { Pool = availability.Pool });
                retired.Add(node);
                continue;
            }

            var active = timelines[node.NodeId];
            var activeFromMs = active.Spans is [var first, ..] ? first.FromMs : long.MaxValue;
            timelines[node.NodeId] = active with { Spans = [.. spans.Where(span => span.ToMs <= activeFromMs), .. active.Spans] };
        }

        var scaleIns = new ScaleInFilter(timelines.Values);
        foreach (var node in retired)
        {
            timelines[node.NodeId] = scaleIns.Apply(timelines[node.NodeId], node.LastSeenMs);
        }

        return response with { Timelines = [.. timelines.Values] };
    }

    /// <summary>Caches the timelines, because status pages refresh every few seconds, including during a database outage.</summary>
    private StateTimelines AddStatusPageTimelines(long nowMs, StateTimelines response)
    {
        var version = store.Version;
        if (_statusPageCache is not { } cache || cache.Version != version)
        {
            _statusPageCache = cache = new TimelineCache(version, [.. ReadTimelines(nowMs - AvailabilityHistory.RetentionMs)]);
        }

        var timelines = response.Timelines.ToList();
        var knownById = response.Timelines.ToLookup(timeline => timeline.Id);
        foreach (var timeline in cache.Timelines)
        {
            if (!knownById.Contains(timeline.Id))
            {
                timelines.Add(timeline);
                continue;
            }

            // The membership state covers the time before a label change, and the time after the node returned.
            var endMs = timeline.Spans[^1].ToMs;
            var fromMs = knownById[timeline.Id].SelectMany(known => known.Spans)
                .Where(span => span.FromMs < endMs).Select(span => span.ToMs).DefaultIfEmpty().Max();
            if (fromMs < endMs)
            {
                var spans = timeline.Spans.Where(s => s.ToMs > fromMs).Select(s => s with { FromMs = Math.Max(s.FromMs, fromMs) });
                timelines.Add(timeline with { Spans = [.. spans] });
            }
        }

        return response with { Timelines = timelines };
    }

    private IEnumerable<StateTimeline> ReadTimelines(long retiredSinceMs)
    {
        foreach (var (node, availability) in store.ListAvailabilities(retiredSinceMs, long.MaxValue))
        {
            var record = new NodeRecord(availability);
            if (record.History.GetReportIntervals(node.FirstSeenMs, 0, node.RetiredMs).ToArray() is { Length: > 0 } spans)
            {
                yield return new StateTimeline(node.NodeId, record.Hello.Name, spans) { Identity = record.ToIdentity() };
            }
        }
    }

    private static EventsResponse MergeEvents(EventsQuery query, EventsResponse events, IEnumerable<NodeAvailability> availabilities)
    {
        var scope = new ScopeMatcher(query.Scope);
        var limit = query.Limit > 0 ? query.Limit : AvailabilityHistory.DefaultEventLimit;
        var transitions = events.Transitions.ToList();
        var maintenance = events.Maintenance.ToList();
        var corrections = events.Corrections.ToList();
        foreach (var availability in availabilities.Where(availability => scope.ContainsNode(availability.Hello.NodeId)))
        {
            transitions.AddRange(availability.Transitions.Where(t => t.TimeMs >= query.FromMs && t.TimeMs < query.ToMs));
            maintenance.AddRange(availability.Maintenance.Where(m => m.FromMs >= query.FromMs && m.FromMs < query.ToMs));
            corrections.AddRange(CorrectionEvents.Find(query, availability.Transitions));
            if (transitions.Count / 2 > limit)
            {
                transitions = [.. GetNewest()];
            }
        }

        var merged = new EventsResponse
        {
            Transitions = { GetNewest() },
            Maintenance = { maintenance.Distinct().OrderBy(m => m.FromMs) },
            Refusals = { events.Refusals },
            Removals = { events.Removals },
            RemovalsTruncated = events.RemovalsTruncated,
            OmittedCorrections = events.OmittedCorrections,
        };
        return merged.AddCorrections(query, corrections.Distinct());

        IEnumerable<StateChanged> GetNewest() => transitions.Distinct().OrderBy(t => t.TimeMs).TakeLast(limit);
    }

    private static FleetNode CreateFleetNode(RetiredNode node, NodeAvailability availability, string name, long timeMs)
    {
        var record = new NodeRecord(availability);
        return new FleetNode
        {
            NodeId = node.NodeId,
            Identity = new NodeIdentity(record.ToIdentity()) { Name = name },
            Status = new NodeStatus(record.GetStatusAt(Math.Max(timeMs, record.FirstSeenMs))) { RetiredMs = node.RetiredMs },
        };
    }

    private sealed record TimelineCache(long Version, List<StateTimeline> Timelines);
}
