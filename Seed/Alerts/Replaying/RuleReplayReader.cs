using ClusterMonitor.Seed.Alerts.Conditions;
using ClusterMonitor.Seed.Alerts.Evaluation;
using ClusterMonitor.Seed.Alerts.Rules;
using ClusterMonitor.Seed.Nodes.Archive;
using ClusterMonitor.Seed.Nodes.History;

namespace ClusterMonitor.Seed.Alerts.Replaying;

/// <summary>Finds out when a rule would have fired, by the history of all nodes or by their ledgers.</summary>
internal sealed class RuleReplayReader(INodeHistory history)
{
    /// <summary>More are counted, not named.</summary>
    private const int MostFirings = 10_000;

    /// <exception cref="QueryRefusedException">It is malformed, or about something of which nothing is kept.</exception>
    public static Rule RuleOf(ReplayQuery query)
    {
        try
        {
            var rule = RuleReader.Read(query.Name, HoconReader.Read(query.Rule, query.Name))
                ?? throw Refused($"{query.Name} is switched off");
            return rule.Metric.StartsWith("monitor.", StringComparison.Ordinal)
                ? throw Refused($"{rule.Metric} is only measured live: the history does not have it")
                : rule.Condition is ServiceWarningCondition ? throw Refused("warnings of checks are not stored, so they can't be replayed")
                : rule;
        }
        catch (HoconException e)
        {
            throw Refused(e.Message);
        }
    }

    public async Task<ReplayAnswer> ReadSamples(Rule rule, ReplayQuery query, IReadOnlyList<FleetNode> nodes, CancellationToken cancel)
    {
        var about = About(rule, nodes);
        var rules = about.ToDictionary(n => n.NodeId, n => RuleFor(rule, n)!, StringComparer.Ordinal);

        // Whole hours are the quickest to read.
        var fromMs = ArchiveTimes.Floor(query.FromMs, ArchiveTimes.HourMs);
        var found = await history.EachAsync(
            [.. about.Select(n => n.NodeId)],
            fromMs,
            query.ToMs,
            past => ReadNode(rules[past.NodeId], past, fromMs, query.ToMs, cancel),
            cancel).ConfigureAwait(false);
        return Answer(about, found, fromMs, query.ToMs);
    }

    /// <param name="nodes">All nodes that the seed knows, or all services if it is about those; the rule chooses among them.</param>
    /// <param name="before">Those who were known when it began, as they stood then.</param>
    public static ReplayAnswer ReadStates(
        Rule rule, ReplayQuery query, IReadOnlyList<FleetNode> nodes, IReadOnlyList<FleetNode> before, EventsAnswer events)
    {
        var about = About(rule, nodes);
        var states = before.ToDictionary(n => n.NodeId, n => n.Standing.State, StringComparer.Ordinal);
        var changes = events.Transitions.Concat(events.Services).ToLookup(t => t.NodeId, StringComparer.Ordinal);
        var found = new Dictionary<string, List<ReplayedFiring>>(StringComparer.Ordinal);
        foreach (var node in about)
        {
            var replay = new Replay(RuleFor(rule, node)!);
            replay.Add(query.FromMs, states.GetValueOrDefault(node.NodeId, AvailabilityState.AvailabilityUnknown));
            foreach (var change in changes[node.NodeId])
            {
                replay.Add(change.TimeMs, change.To);
            }

            replay.Pass(query.ToMs);
            found.Add(node.NodeId, [.. Firings(replay, "", "")]);
        }

        return Answer(about, found, query.FromMs, query.ToMs);
    }

    private static Rule? RuleFor(Rule rule, FleetNode node) => rule.For(node.Identity.Name, node.Identity.Labels);

    private static List<FleetNode> About(Rule rule, IReadOnlyList<FleetNode> nodes) =>
        [.. nodes.Where(n => RuleFor(rule, n) is not null).OrderBy(n => n.Identity.Name, StringComparer.Ordinal)];

    private static ReplayAnswer Answer(
        List<FleetNode> about, IReadOnlyDictionary<string, List<ReplayedFiring>> found, long fromMs, long toMs)
    {
        var answer = new ReplayAnswer
        {
            FromMs = fromMs,
            ToMs = toMs,
            Nodes = about.Count,
            NodesFailed = about.Count(n => !found.ContainsKey(n.NodeId)),
        };
        foreach (var node in about)
        {
            foreach (var firing in found.GetValueOrDefault(node.NodeId, []))
            {
                firing.NodeId = node.NodeId;
                firing.Node = node.Identity.Name;
                answer.Total++;
                if (answer.Firings.Count < MostFirings)
                {
                    answer.Firings.Add(firing);
                }
            }
        }

        return answer;
    }

    private static List<ReplayedFiring> ReadNode(Rule rule, NodeHistoryReader past, long fromMs, long toMs, CancellationToken cancel)
    {
        // A node's things come and go with its schemas; each has one life over all of them.
        var compiled = past.Schemas.ToDictionary(s => s.Hash, s => CompiledSchema.Of(s, [rule], absences: true).Targets);
        var targets = past.Schemas
            .SelectMany(s => compiled[s.Hash].Select(c => (Target: c, Schema: s)))
            .DistinctBy(c => c.Target.Instance)
            .ToList();
        var open = past.OpenHours(fromMs, toMs);
        var series = targets.ConvertAll(c => new SeriesSelection(
            ColumnsOf(c.Target), c.Target.Columns is [var first, ..] ? c.Schema.Descriptors[first] : c.Schema.Descriptors[0]));
        var together = new Dictionary<(long, long, long), IReadOnlyList<IReadOnlyList<HistoryPoint>>>();
        var firings = new List<ReplayedFiring>();
        for (var i = 0; i < targets.Count; i++)
        {
            var at = i;
            var target = targets[i].Target;
            var replay = new SpanReplay(
                rule,
                target.Condition.IsAboutAbsence
                    ? Absences.Of(past, series[at].Columns, cancel)
                    : (from, to, step) => Read(at, from, to, step));
            foreach (var (from, to, isOpen) in Runs(open, fromMs, toMs))
            {
                if (isOpen)
                {
                    replay.Look(from, to);
                }
                else
                {
                    replay.Descend(from, to);
                }
            }

            replay.Replay.Pass(toMs);
            firings.AddRange(Firings(replay.Replay, target.Instance, target.Unit));
        }

        return firings;

        Func<MetricSchema, int[]> ColumnsOf(RuleTarget target) =>
            schema => compiled.TryGetValue(schema.Hash, out var all)
                ? all.FirstOrDefault(c => c.Instance == target.Instance)?.Columns ?? []
                : [];

        // Hours, and what is not archived, all of them look at: that is read once.
        IReadOnlyList<HistoryPoint> Read(int at, long from, long to, long step)
        {
            if (step != ArchiveTimes.HourMs && !open.Contains(from))
            {
                return past.Read([series[at]], from, to, step, cancel)[0];
            }

            if (!together.TryGetValue((from, to, step), out var all))
            {
                together.Add((from, to, step), all = past.Read(series, from, to, step, cancel));
            }

            return all[at];
        }
    }

    /// <summary>Hours that follow each other and are archived, or are not.</summary>
    private static IEnumerable<(long FromMs, long ToMs, bool IsOpen)> Runs(IReadOnlySet<long> open, long fromMs, long toMs)
    {
        var begun = fromMs;
        for (var hour = fromMs; hour < toMs; hour += ArchiveTimes.HourMs)
        {
            var next = hour + ArchiveTimes.HourMs;
            if (next >= toMs || open.Contains(next) != open.Contains(hour))
            {
                yield return (begun, next, open.Contains(hour));
                begun = next;
            }
        }
    }

    private static IEnumerable<ReplayedFiring> Firings(Replay replay, string instance, string unit) =>
        replay.Firings.Select(f => new ReplayedFiring
        {
            Instance = instance,
            FromMs = f.FromMs,
            ToMs = f.ToMs ?? 0,
            Value = f.Value,
            Unit = unit,
        });

    private static QueryRefusedException Refused(string text) => QueryRefusedException.Because(QueryRefusal.Unspecified, text);
}
