using ClusterMonitor.Seed.History;

namespace ClusterMonitor.Seed.Fleet.Events;

/// <summary>Reads stored events and marks for the event list and for What changed. Methods block. This type is thread-safe.</summary>
internal sealed class NodeEventReader(NodeEventStore events, MarkStore marks)
{
    public const int MaxEventsPerKind = 1_000;
    public const int MaxSummaryEventsPerKind = 200;
    public const int MaxSummaryRoutineEvents = 20;

    private const int MaxNamesPerEvent = 20;

    /// <summary>Returns the newest events of each kind for one node.</summary>
    /// <param name="toMs">The exclusive end of the range.</param>
    public List<ChangeEvent> ReadForNode(string nodeId, long fromMs, long toMs) =>
    [
        .. NodeEventStore.Kinds.SelectMany(kind => events.Read([nodeId], kind, fromMs, toMs, MaxEventsPerKind)).Select(row => row.Event),
        .. marks.List(fromMs, toMs).Where(mark => mark.AppliesTo(nodeId)).Select(mark => mark.ToEvent()),
    ];

    public IEnumerable<ChangeEvent> ReadFleetMarks(long fromMs, long toMs) =>
        marks.List(fromMs, toMs).Where(mark => mark.NodeIds.IsEmpty).Select(mark => mark.ToEvent());

    /// <param name="namesById">The nodes whose events are listed.</param>
    public NodeEventList List(NodeEventsQuery query, IReadOnlyDictionary<string, string> namesById)
    {
        var list = new NodeEventList();
        var found = new List<NodeEvent>();
        var visibleMarks = marks.List(query.FromMs, query.ToMs)
            .Where(mark => mark.NodeIds.IsEmpty || mark.NodeIds.Any(namesById.ContainsKey));
        Add(ChangeEventKind.Mark, limit => visibleMarks.Take(limit).Select(mark => CreateEvent(mark.ToEvent(), mark.NodeIds)));
        if (query.Selection != NodeEventSelection.Marks)
        {
            List<string>? nodeIds = query is { Node: "", Scope: null } ? null : [.. namesById.Keys];
            foreach (var kind in NodeEventStore.Kinds)
            {
                Add(kind, limit => events.Read(nodeIds, kind, query.FromMs, query.ToMs, limit)
                    .Where(row => namesById.ContainsKey(row.NodeId))
                    .Select(row => CreateEvent(row.Event, [row.NodeId])));
            }
        }

        list.Events.Add(found.OrderByDescending(item => item.Event.TimeMs));
        return list;

        void Add(ChangeEventKind kind, Func<int, IEnumerable<NodeEvent>> read)
        {
            var limit = GetLimit(query.Selection, kind);
            var items = read(limit + 1).ToList();
            list.IsTruncated |= items.Count > limit;
            found.AddRange(items.Take(limit));
        }

        NodeEvent CreateEvent(ChangeEvent change, IEnumerable<string> ids)
        {
            var visibleIds = ids.Where(namesById.ContainsKey).ToList();
            return new NodeEvent
            {
                Event = change,
                NodeId = visibleIds is [var id] ? id : "",
                Nodes = { visibleIds.Take(MaxNamesPerEvent).Select(nodeId => namesById[nodeId]) },
                NodeCount = visibleIds.Count,
            };
        }
    }

    private static int GetLimit(NodeEventSelection selection, ChangeEventKind kind) => (selection, kind) switch
    {
        (NodeEventSelection.All, _) => MaxEventsPerKind,
        (_, ChangeEventKind.Job or ChangeEventKind.Package) => MaxSummaryRoutineEvents,
        _ => MaxSummaryEventsPerKind,
    };
}
