namespace ClusterMonitor.Client;

/// <summary>Changes of state, refused claims and actions on machines, newest first.</summary>
internal sealed class EventLog(int most = 2000)
{
    private readonly HashSet<(long TimeMs, string Node, int To)> _known = [];
    private readonly Dictionary<ulong, MachineAction> _actions = [];

    public List<EventLine> Lines { get; } = [];

    /// <summary>The newest change of state, Unix milliseconds: from there on there may be more. 0: none is known.</summary>
    public long NewestMs { get; private set; }

    public bool Loaded { get; private set; }

    /// <summary>Adds the events that are new.</summary>
    /// <returns>These, oldest first.</returns>
    public IReadOnlyList<EventLine> Take(EventsAnswer answer)
    {
        Loaded = true;
        var found = new List<EventLine>();
        foreach (var (change, isService) in answer.Transitions.Select(t => (t, false)).Concat(answer.Services.Select(t => (t, true))))
        {
            NewestMs = Math.Max(NewestMs, change.TimeMs);
            if (_known.Add((change.TimeMs, change.NodeId, (int)change.To)))
            {
                var name = change.Name.Length > 0 ? change.Name : change.NodeId;
                found.Add(new EventLine(change.TimeMs, change.NodeId, name, change.From, change.To, change.Reason, false, isService));
            }
        }

        foreach (var refusal in answer.Refusals)
        {
            if (_known.Add((refusal.TimeMs, refusal.ClaimedBy, -1)))
            {
                found.Add(new EventLine(
                    refusal.TimeMs, "", refusal.Name, 0, 0, $"refused {refusal.ClaimedBy}: {refusal.Reason}", Refused: true));
            }
        }

        return Add(found);
    }

    /// <summary>Asks for the actions that are new, or had not ended.</summary>
    public AlertsQuery AskForActions(long fromMs, long toMs)
    {
        var from = _actions.Values.Where(a => a.EndedMs == 0).MinBy(a => a.Word.TimeMs) ?? _actions.Values.MaxBy(a => a.Word.TimeMs);
        return new AlertsQuery { FromMs = Math.Min(from?.Word.TimeMs ?? fromMs, toMs), ToMs = toMs, Limit = 1 };
    }

    /// <summary>Adds the actions that are new. The outcome of an action replaces its beginning.</summary>
    /// <returns>The lines that are new, oldest first.</returns>
    public IReadOnlyList<EventLine> Take(AlertsAnswer answer)
    {
        var found = new List<EventLine>();
        foreach (var action in answer.Deeds.Select(d => d.Action).Where(a => a is not null && !a.Equals(_actions.GetValueOrDefault(a.Id))))
        {
            _actions[action.Id] = action;
            Lines.RemoveAll(l => l.Action?.Id == action.Id);
            found.Add(new EventLine(action.Word.TimeMs, action.NodeId, action.Node, 0, 0, ActionWords.Sentence(action), Refused: false)
            {
                Action = action,
            });
        }

        return Add(found);
    }

    private List<EventLine> Add(List<EventLine> found)
    {
        // Several steps of a node may share a millisecond: their order must survive each sort.
        List<EventLine> news = [.. found.OrderBy(l => l.TimeMs)];
        if (news.Count > 0)
        {
            List<EventLine> all = [.. Enumerable.Reverse(news), .. Lines];
            Lines.Clear();
            Lines.AddRange(all.OrderByDescending(l => l.TimeMs).Take(most));
        }

        return news;
    }
}

/// <param name="Refused">A node claimed a name that another one has.</param>
/// <param name="IsService">It is about a service that is checked, not about a node.</param>
internal sealed record EventLine(
    long TimeMs,
    string NodeId,
    string Name,
    AvailabilityState From,
    AvailabilityState To,
    string Reason,
    bool Refused,
    bool IsService = false)
{
    /// <summary>Null: it is no action on a machine.</summary>
    public MachineAction? Action { get; init; }

    public bool IsChange => !Refused && Action is null;

    public string ToWord => IsChange ? To.Word() : Refused ? "refused" : "action";

    /// <summary>The state before a change; "none" before the first one, which differs from a time in which nobody watched.</summary>
    public static string Before(AvailabilityState state) => state == AvailabilityState.AvailabilityUnspecified ? "none" : state.Word();
}
