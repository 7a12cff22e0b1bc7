using ClusterMonitor.Seed.Alerting.Alerts.Conditions;
using ClusterMonitor.Seed.Alerting.Alerts.Queries;
using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.History.Mapping;
using ClusterMonitor.Seed.PromQL;

namespace ClusterMonitor.Seed.Alerting.Alerts.Evaluation;

/// <summary>Converts the results of one query rule into transitions. Only results that are pending or firing have a state.</summary>
/// <param name="nodes">A live view of all nodes, by ID.</param>
internal sealed class QueryResultEvaluator(IReadOnlyDictionary<string, NodeEvaluationState> nodes, TransitionLog transitions)
{
    /// <summary>An input is assumed to have contributed to a result if it had a value this long before the result's window.</summary>
    private const long ContributionMarginMs = 30_000;

    /// <summary>How long a missing input keeps a fleet alert open. Without a limit, one retired node would keep it open forever.</summary>
    private const long MaxFleetGapMs = TimeSpan.MillisecondsPerHour;

    private static readonly NodeEvaluationState Fleet = new(AlertKey.SeedNode)
    {
        Subject = AlertSubject.Seed with { Name = QuerySubject.FleetName },
    };

    private readonly Dictionary<AlertKey, Entry> _entries = [];
    private long _wallToMonotonicMs;
    private (Rule Rule, long TimeMs)? _lastFailure;

    public required QueryRuleProgress Progress { get; init; }

    /// <summary>The latest result without its series, or null before the first one.</summary>
    public (bool IsWaiting, int InputCount, int ResultCount, string? Error, string? Warning)? Status { get; private set; }

    /// <summary>Whether the rule failed and all later successful evaluations lacked part of the failed evaluation's input.</summary>
    public bool IsRecoveryUnconfirmed => _lastFailure is not null;

    /// <summary>Returns how long a missing result is unknown. It is no evidence that a value has risen above a lower bound.</summary>
    public static long GetMissingResultGraceMs(QueryCondition condition, bool isFleet)
    {
        if (condition.Threshold is not { Above: false })
        {
            return 0;
        }

        return isFleet ? MaxFleetGapMs : RuleEvaluator.StaleTimeoutMs;
    }

    /// <summary>Returns the time since which a missing input must have had a value to keep an alert open.</summary>
    public static long GetContributionCutoffMs(QueryCondition condition, long? lastTrueMs, bool isFleet, long nowMs)
    {
        var rangeMs = condition.Selectors.Select(s => s.RangeMs).DefaultIfEmpty().Max();

        // After a restart, it is not known when the condition was last true or when an input was lost.
        var sinceMs = lastTrueMs - rangeMs - ContributionMarginMs ?? 0;
        return isFleet ? Math.Max(sinceMs, nowMs - MaxFleetGapMs) : sinceMs;
    }

    /// <summary>
    /// Returns how long a result stays pending because an agent that it depends on may be restarting. The time is counted from the start
    /// of the condition, so a rolling restart cannot postpone an alert indefinitely.
    /// </summary>
    public static long GetMinPendingMs(
        QueryCondition condition, IEnumerable<LabelSet> restartingInputs, ImmutableArray<KeyValuePair<string, string>> attributes) =>
        !condition.IsUpperBound && restartingInputs.Any(input => QuerySubject.MayContribute(input, attributes))
            ? SeriesTarget.RestartGraceMs
            : 0;

    /// <summary>Creates the state of an alert that was open before the rule was first evaluated.</summary>
    public void Restore(Rule rule, AlertInfo alert, ClockReading now)
    {
        var key = new AlertKey(alert.Rule, alert.NodeId, alert.Instance);
        if (FindNode(key.NodeId) is { } node && !_entries.ContainsKey(key) && Resolve(rule, node) is { } resolved)
        {
            Add(resolved, key, [.. alert.Attributes]).Instance.State.RestoreFiring(alert.State == AlertState.Unknown, now.MonotonicMs);
        }
    }

    public void Apply(Rule rule, QueryRuleResult result, ClockReading now)
    {
        Progress.Record(result, now);
        TrackFailure(rule, result, now);
        now = GetEvaluationTime(result, now);
        Status = (result is { Series: null, Error: null }, result.InputCount, result.Series?.Count ?? 0, result.Error, result.Warning);
        RemoveWhere(key => FindNode(key.NodeId) is not { } node || Resolve(rule, node) is null);
        var values = CollectValues(rule, result);
        var restartingByNode = result.RestartingInputs.ToLookup(QuerySubject.GetNodeName, StringComparer.Ordinal);
        var gapsByNode = new Lazy<ILookup<string, InputGap>>(() => result.Gaps.ToLookup(gap => gap.NodeId, StringComparer.Ordinal));
        foreach (var (key, entry) in _entries.ToList())
        {
            var (node, state) = (FindNode(key.NodeId)!, entry.Instance.State);
            state.Rule = Resolve(rule, node)!;
            var condition = (QueryCondition)state.Rule.Condition;
            entry.Instance.Target = entry.Instance.Target with { Rule = state.Rule, Unit = condition.Unit };
            entry.Instance.MissingNodes = node == Fleet ? MissingNodes.Format(result.Missing, entry.Instance.Target.Attributes) : "";
            var hasValue = values.TryGetValue(key, out var value);
            state.Value = hasValue ? value : double.NaN;
            var restarting = node == Fleet ? result.RestartingInputs : restartingByNode[node.Subject.Name];
            state.MinPendingMs = GetMinPendingMs(condition, restarting, entry.Instance.Target.Attributes);

            bool? isTrue = false;
            if (hasValue)
            {
                isTrue = condition.Evaluate(value, state.IsTrue);
            }
            else if (result.Series is null || IsInGracePeriod(entry, GetMissingResultGraceMs(condition, node == Fleet), now))
            {
                isTrue = null;
            }

            if (isTrue is true)
            {
                entry.LastTrueMs = now.WallMs;
            }
            else if (isTrue is false && state.IsFiring
                && HasMissingInput(entry, node, node == Fleet ? result.Gaps : gapsByNode.Value[key.NodeId], now))
            {
                isTrue = null;
            }

            var program = isTrue is false && !hasValue && state.IsFiring ? entry.Instance.Program : null;
            if (program is null || node == Fleet || (node.LatestSample is { } latest && program.IsFollowed(latest)))
            {
                entry.Instance.MissingSinceMs = null;
                if (program is not null && IsMemoryPending(program, condition, node))
                {
                    isTrue = null;
                }
            }
            else if (MayBeFollowedAgain(entry.Instance, node, now))
            {
                isTrue = null;
            }
            else
            {
                transitions.Record(node, entry.Instance, state, state.Remove(now.MonotonicMs));
                continue;
            }

            var step = isTrue is null ? state.MarkUnknown(now.MonotonicMs) : state.Observe(isTrue, now.MonotonicMs);
            transitions.Record(node, entry.Instance, state, step);
        }

        RemoveWhere(key => _entries[key].Instance.State.Phase == ConditionPhase.Clear);
        if (result.Series is not null)
        {
            transitions.RestoredTimers.RemoveWhere(key => key.Rule == rule.Name
                && !(key.NodeId == AlertKey.SeedNode ? result.Gaps.Any(gap => gap.IsLoading) : gapsByNode.Value.Contains(key.NodeId)));
        }
    }

    /// <summary>Drops the pending results and keeps the alerts open, because the rule is not being evaluated.</summary>
    public void MarkUnknown(ClockReading now)
    {
        foreach (var (key, entry) in _entries)
        {
            if (FindNode(key.NodeId) is { } node)
            {
                transitions.Record(node, entry.Instance, entry.Instance.State, entry.Instance.State.MarkUnknown(now.MonotonicMs));
            }
        }
    }

    public AlertTextRenderer? GetRenderer(AlertKey key) => _entries.TryGetValue(key, out var entry) && FindNode(key.NodeId) is { } node
        ? transitions.CreateRenderer(node, entry.Instance, entry.Instance.State)
        : null;

    public void RemoveWhere(Func<AlertKey, bool> predicate)
    {
        foreach (var key in _entries.Keys.Where(predicate).ToList())
        {
            _entries.Remove(key);
            transitions.Unschedule(key);
        }
    }

    private static Rule? Resolve(Rule rule, NodeEvaluationState node) =>
        node == Fleet ? rule : rule.ResolveFor(node.Subject.Name, node.Subject.Labels);

    private static bool IsInGracePeriod(Entry entry, long graceMs, ClockReading now) =>
        graceMs > 0 && now.WallMs - (entry.LastTrueMs ??= now.WallMs) < graceMs;

    /// <summary>Returns whether the condition may be false only because a series that it was computed from has no value.</summary>
    private static bool HasMissingInput(Entry entry, NodeEvaluationState node, IEnumerable<InputGap> gaps, ClockReading now)
    {
        var condition = (QueryCondition)entry.Instance.State.Rule.Condition;
        var sinceMs = GetContributionCutoffMs(condition, entry.LastTrueMs, node == Fleet, now.WallMs);
        return !node.IsReporting
            || gaps.Any(gap => gap.LastValueMs >= sinceMs && QuerySubject.MayContribute(gap.Labels, entry.Instance.Target.Attributes));
    }

    private static bool IsMemoryPending(ProgramSubject program, QueryCondition condition, NodeEvaluationState node) =>
        ProgramSubject.ReadsMemory(condition) && node.LatestSample is { } latest && program.IsMemoryPending(latest);

    /// <summary>A restarted agent has no series for a program until it has applied the list of alerting programs.</summary>
    private static bool MayBeFollowedAgain(RuleInstance instance, NodeEvaluationState node, ClockReading now) =>
        now.MonotonicMs - (instance.MissingSinceMs ??= now.MonotonicMs) < RuleEvaluator.StaleTimeoutMs
        || MissingSeries.AreProgramsUnavailable(node);

    private void TrackFailure(Rule rule, QueryRuleResult result, ClockReading now)
    {
        if (result.Error is not null)
        {
            _lastFailure = (rule, now.WallMs);
        }
        else if (result.Series is not null && _lastFailure is { } failure)
        {
            var sinceMs = GetContributionCutoffMs((QueryCondition)rule.Condition, failure.TimeMs, isFleet: true, now.WallMs);
            if (failure.Rule.Definition != rule.Definition || !result.Gaps.Any(gap => gap.LastValueMs >= sinceMs))
            {
                _lastFailure = null;
            }
        }
    }

    /// <summary>Returns the values of the results that have a state, and adds a state for each result that has become true.</summary>
    private Dictionary<AlertKey, double> CollectValues(Rule rule, QueryRuleResult result)
    {
        var values = new Dictionary<AlertKey, double>();
        var restored = transitions.RestoredTimers.ElapsedMs.Keys.Where(key => key.Rule == rule.Name);
        var nodesWithState = _entries.Keys.Concat(restored).Select(key => key.NodeId).ToHashSet(StringComparer.Ordinal);
        var loadingNodes = result.Gaps.Where(gap => gap.IsLoading).Select(gap => gap.NodeId).ToHashSet(StringComparer.Ordinal);
        var commonCondition = nodesWithState.Count == 0 && rule.Overrides is [] ? (QueryCondition)rule.Condition : null;
        foreach (var series in result.Series ?? [])
        {
            // Looking up the node of each result is the largest cost of a rule that does not fire.
            var value = series.Values.Span[0];
            if (commonCondition is not null && commonCondition.Evaluate(value, wasTrue: false) is not true)
            {
                continue;
            }

            var name = QuerySubject.GetNodeName(series.Labels);
            var target = result.TargetsByName.GetValueOrDefault(name);
            var node = (target is null ? null : FindNode(target.NodeId)) ?? Fleet;
            if (result.AbsentNodes.Contains(name) || Resolve(rule, node) is not { Condition: QueryCondition condition } resolved)
            {
                continue;
            }

            var isTrue = condition.Evaluate(value, wasTrue: false) is true;
            if (!isTrue && !nodesWithState.Contains(node.Subject.Id))
            {
                continue;
            }

            // Results that differ only in their metric name share an alert.
            var attributes = QuerySubject.GetAttributes(series.Labels, node == Fleet ? null : target);
            var key = new AlertKey(rule.Name, node.Subject.Id, QuerySubject.GetInstance(attributes));
            if (values.TryAdd(key, value) || isTrue)
            {
                values[key] = value;
            }

            // Without the series that are being loaded, a sum is too low and absent_over_time is true.
            var isComplete = node == Fleet ? loadingNodes.Count == 0 : !loadingNodes.Contains(node.Subject.Id);
            if ((isTrue || transitions.RestoredTimers.Contains(key)) && isComplete && !_entries.ContainsKey(key))
            {
                Add(resolved, key, attributes);
            }
        }

        return values;
    }

    /// <summary>Ignores jitter between the two clocks, so that three rounds are exactly 30 s for a <c>for</c> timer.</summary>
    private ClockReading GetEvaluationTime(QueryRuleResult result, ClockReading now)
    {
        if (Math.Abs(now.MonotonicMs - now.WallMs - _wallToMonotonicMs) > TimeSpan.MillisecondsPerSecond)
        {
            _wallToMonotonicMs = now.MonotonicMs - now.WallMs;
        }

        return result.TimeMs is { } timeMs ? new ClockReading(timeMs, timeMs + _wallToMonotonicMs) : now;
    }

    private NodeEvaluationState? FindNode(string nodeId) =>
        nodeId == AlertKey.SeedNode ? Fleet : nodes.GetValueOrDefault(nodeId) is { HasIdentity: true } node ? node : null;

    private Entry Add(Rule rule, AlertKey key, ImmutableArray<KeyValuePair<string, string>> attributes)
    {
        var target = new RuleTarget(rule, [], key.Instance, attributes, "") { Inputs = null };
        return _entries[key] = new Entry(new RuleInstance(target, new ConditionState(rule, key, transitions.RestoredTimers)));
    }

    private sealed record Entry(RuleInstance Instance)
    {
        /// <summary>The last time at which the condition was true, in Unix milliseconds, or null if that is not known.</summary>
        public long? LastTrueMs { get; set; }
    }
}
