namespace ClusterMonitor.Seed.Membership;

/// <summary>Answers queries about membership.</summary>
internal sealed class MembershipQueries(AvailabilityTracker watch)
{
    private const int MaxTransitions = 100;
    private const int MaxOutages = 100;
    private const long LongestMaintenanceMs = 366L * 24 * 3_600_000;

    /// <summary>Why a node has its state.</summary>
    public object Ledger(AvailabilityQuery query, ClockReading now)
    {
        if (watch.Book.Find(query.NodeId) is not { } node)
        {
            return Unknown(query.NodeId);
        }

        var transitions = node.Ledger.Transitions;
        return new AvailabilityResponse(
            watch.EvidenceOf(node, now),
            [.. transitions.Skip(transitions.Count - MaxTransitions).Reverse()],
            [.. node.Ledger.Maintenance],
            node.FirstSeenMs,
            [.. node.Ledger.Outages(Membership.AvailabilityHistory.WindowsMs[^1], now.WallMs).Reverse().Take(MaxOutages)]);
    }

    /// <summary>Transitions and refusals of a range, oldest first.</summary>
    public IMessage Events(EventsQuery query)
    {
        if (query.ToMs < query.FromMs)
        {
            return new QueryRefused { Reason = QueryRefusal.BadRange, Text = "the range ends before it starts" };
        }

        if (query.Node.Length > 0 && watch.Book.Find(query.Node) is null)
        {
            return Unknown(query.Node);
        }

        var ledgers = query.Node.Length > 0 ? [watch.Book.Find(query.Node)!] : watch.Book.Nodes.Values.ToList();
        var answer = new EventsAnswer();
        answer.Transitions.Add(Membership.AvailabilityHistory.Find(query, ledgers.Select(n => n.Ledger)));
        answer.Maintenance.Add(ledgers
            .SelectMany(n => n.Ledger.Maintenance)
            .Where(m => m.FromMs >= query.FromMs && m.FromMs < query.ToMs)
            .OrderBy(m => m.FromMs));
        if (query.Node.Length == 0)
        {
            answer.Refusals.Add(watch.Book.Refusals.Where(r => r.TimeMs >= query.FromMs && r.TimeMs < query.ToMs));
        }

        return answer;
    }

    /// <summary>Every node that was known at an instant, as it stood.</summary>
    public FleetStatus At(FleetStatusQuery query)
    {
        var nodes = new List<FleetNode>(watch.Book.Nodes.Count);
        foreach (var (id, node) in watch.Book.Nodes)
        {
            if (node.StandingAt(query.TimeMs) is { } standing)
            {
                nodes.Add(new FleetNode { NodeId = id, Identity = node.ToIdentity(), Standing = standing });
            }
        }

        return new FleetStatus(nodes);
    }

    /// <summary>Can this be announced?</summary>
    public static QueryRefused? Refusal(SetMaintenance set) => set.ForMs is < 0 or > LongestMaintenanceMs
        ? new QueryRefused { Reason = QueryRefusal.BadRange, Text = "a maintenance lasts up to 366 days; 0 ends it" }
        : null;

    /// <summary>Can this node be forgotten?</summary>
    public QueryRefused? Refusal(NodeRecord node, ClockReading now) => watch.IsAlive(node, now)
        ? new QueryRefused
        {
            Reason = QueryRefusal.NotAuthorized,
            Text = $"{node.Hello.Name} is connected and would be back at once: stop its agent at {node.Hello.Address} first",
        }
        : null;

    /// <summary>Says what was announced.</summary>
    public static string Announced(string name, SetMaintenance set, long nowMs) => set.ForMs == 0
        ? $"the maintenance of {name} is over"
        : $"{name} is expected off until {TimestampFormat.Time(nowMs + set.ForMs)} UTC";

    /// <summary>There is no such node.</summary>
    public static QueryRefused Unknown(string node) => new()
    {
        Reason = QueryRefusal.UnknownNode,
        Text = $"no node is called \"{node}\": `Tui status` lists them",
    };
}
