using ClusterMonitor.Seed.Alerting.Alerts.Conditions;
using ClusterMonitor.Seed.Alerting.Alerts.Evaluation;
using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.History.Mapping;
using ClusterMonitor.Seed.History.Selection;
using ClusterMonitor.Seed.PromQL;

namespace ClusterMonitor.Seed.Alerting.Alerts.Queries;

/// <summary>
/// Evaluates the expressions of query rules on the live stream, without depending on clocks, storage or actors. The result of a round is
/// that of an instant query at its time.
/// </summary>
/// <param name="getMaxBytes">Returns the limit for the data that is kept for all rules.</param>
internal sealed class QueryRuleEngine(Func<long> getMaxBytes, FailureLog failureLog)
{
    public const int MaxResults = 10_000;

    private const int MaxSharingRatio = 10;

    private readonly Dictionary<string, RecentSamples> _samples = new(StringComparer.Ordinal);
    private Dictionary<string, RuleInput> _inputsBySelector = [];

    /// <summary>Stored inputs come first, because their reads have a deadline. Short ranges follow, because they load quickly.</summary>
    private List<RuleInput> _inputs = [];
    private List<LiveInput> _liveInputs = [];
    private List<LiveNode> _nodes = [];
    private Dictionary<string, SeriesTarget> _targetsByName = [];
    private IReadOnlyList<Rule> _rules = [];
    private bool _isStarting = true;
    private bool _areStatesCurrent;
    private bool _hasReadHistory;
    private long _lastOrdinal;
    private long? _startedMs;
    private long _timeMs;

    /// <summary>Applies the current rules and nodes, and moves all windows to the time of the round.</summary>
    public void Begin(QueryRound round)
    {
        _timeMs = round.TimeMs;
        _startedMs ??= _timeMs;
        _isStarting = round.IsStarting;
        _areStatesCurrent = round.AreStatesCurrent;
        if (!ReferenceEquals(_rules, round.Rules))
        {
            SetRules(round.Rules);
        }

        SetNodes(round.Nodes);
        foreach (var node in _nodes)
        {
            try
            {
                node.Advance(_liveInputs, _timeMs);
            }
            catch (Exception e)
            {
                // Without its samples, the node is replaced in the next round and filled from the history.
                node.Error = failureLog.Report($"the query rules of node {node.Target.Name}", e);
                _samples.Remove(node.Id);
            }

            EnforceMemoryLimit();
        }
    }

    public void Add(QuerySamples batch)
    {
        foreach (var sampled in batch.Samples)
        {
            if (!_samples.TryGetValue(sampled.NodeId, out var samples) || samples.IsClockSetBack(sampled.Sample))
            {
                _samples[sampled.NodeId] = samples = new RecentSamples();
            }

            // An agent that has just connected may still have to deliver buffered samples.
            if (samples.IsEmpty && (_isStarting || _hasReadHistory))
            {
                samples.ResumedAtMs = sampled.ReceivedAtMs;
            }

            samples.Add(sampled);
        }
    }

    /// <summary>Returns the next history read, or null if none is due. The response must be applied before the next call.</summary>
    public InputRequest? GetRequest()
    {
        if (IsWaitingFor(_nodes))
        {
            return null;
        }

        _hasReadHistory = true;
        foreach (var input in _inputs.Where(input => input.Error is null))
        {
            try
            {
                if (input.GetRequest(_nodes, _timeMs) is { } request)
                {
                    return request;
                }
            }
            catch (Exception e)
            {
                input.Fail(e, failureLog);
            }
        }

        return null;
    }

    public IEnumerable<string> GetRuleNames(RuleInput input) =>
        _rules.Where(rule => GetInputs(rule).Contains(input)).Select(rule => rule.Name);

    public void Apply(InputResponse response)
    {
        if (response.Request.Input is { Error: null } input)
        {
            try
            {
                input.Apply(response, _timeMs);
            }
            catch (Exception e)
            {
                input.Fail(e, failureLog);
            }

            EnforceMemoryLimit();
        }
    }

    /// <summary>Returns null if the rule has been changed or removed since the start of its round.</summary>
    /// <exception cref="OperationCanceledException">The query was canceled.</exception>
    public QueryRuleResult? Evaluate(Rule rule, QueryContext context)
    {
        try
        {
            return EvaluateQuery(rule, context);
        }
        catch (Exception e) when (e is not (OperationCanceledException or OutOfMemoryException))
        {
            return new QueryRuleResult(rule, null) { Error = failureLog.Report($"rule {rule.Name}", e) };
        }
    }

    private QueryRuleResult? EvaluateQuery(Rule rule, QueryContext context)
    {
        var condition = (QueryCondition)rule.Condition;
        var inputs = GetInputs(rule);
        if (inputs.Count < condition.Selectors.Count)
        {
            return null;
        }

        var result = new QueryRuleResult(rule, null) { Error = inputs.Find(input => input.Error is not null)?.Error };
        var nodes = _nodes.FindAll(node => rule.Nodes.Matches(node.Target.Name, node.Info.Labels));
        if (result.Error is not null || IsWaitingFor(nodes))
        {
            return result;
        }

        List<InputGap> gaps = [];
        foreach (var failed in nodes.FindAll(node => node.Error is not null))
        {
            nodes.Remove(failed);
            gaps.Add(new InputGap(failed.Id, failed.Target.Labels, _timeMs));
            context.Warn($"node {failed.Target.Name} is missing from the result: {failed.Error}");
        }

        List<SeriesSet> data = [];
        foreach (var (input, selector) in inputs.Zip(condition.Selectors))
        {
            if (input.Read(selector, nodes, _timeMs, gaps) is not { } set)
            {
                return result with { Error = input.ReadError };
            }

            data.Add(set);
            if (HistogramTransitions.GetWarning(selector, set.Series) is { } warning)
            {
                context.Warn(warning);
            }
        }

        try
        {
            var series = condition.Query.Evaluate(QueryRange.At(_timeMs), data, context).Series;
            if (series.Count(s => condition.Evaluate(s.Values.Span[0], wasTrue: false) is true) > MaxResults)
            {
                return result with { Error = $"it is true for more than {MaxResults:N0} series; aggregate them with sum by" };
            }

            var labels = data.SelectMany(set => set.Series).Select(input => input.Labels);
            var restarting = nodes.Where(node => node.Target.IsRestarting(_timeMs));
            return result with
            {
                Series = series,
                TimeMs = _timeMs,
                Gaps = gaps,
                TargetsByName = _targetsByName,
                Missing = MissingNodes.Find(condition, data, gaps),
                RestartingInputs = FindInputs(restarting, labels.Concat(gaps.Select(gap => gap.Labels))),
                AbsentNodes = FindInputs(nodes.Where(node => node.Info.IsAbsent), labels).Select(QuerySubject.GetNodeName).ToHashSet(),
                InputCount = data.Sum(set => set.Series.Count),
                Warning = context.Warnings is [var first, ..] ? first : null,
            };
        }
        catch (PromQLException e)
        {
            return result with { Error = e.Message };
        }
    }

    private static List<LabelSet> FindInputs(IEnumerable<LiveNode> nodes, IEnumerable<LabelSet> inputs)
    {
        var names = nodes.Select(node => node.Target.Name).ToHashSet(StringComparer.Ordinal);
        return names.Count == 0 ? [] : [.. inputs.Where(labels => names.Contains(QuerySubject.GetNodeName(labels)))];
    }

    private List<RuleInput> GetInputs(Rule rule) =>
        [.. ((QueryCondition)rule.Condition).Selectors.Select(s => _inputsBySelector.GetValueOrDefault(RuleInput.GetKey(s)))
            .OfType<RuleInput>()];

    /// <summary>Returns whether a node is expected to report soon. Without it, sums and counts would be too low.</summary>
    private bool IsWaitingFor(List<LiveNode> nodes)
    {
        if (_isStarting)
        {
            return _nodes.TrueForAll(node => node.Info.IsAbsent) || nodes.Exists(node => node.Info.IsReporting switch
            {
                true => !node.HasReported,
                false => !_areStatesCurrent && !node.Info.IsAbsent,
                null => true,
            });
        }

        return _timeMs - _startedMs < RuleEvaluator.ReconnectGraceMs && nodes.Exists(n => !n.HasReported && n.Info.IsReporting is true);
    }

    private void SetNodes(IReadOnlyList<QueryNode> nodes)
    {
        var previous = _nodes.ToDictionary(node => node.Id, StringComparer.Ordinal);
        _targetsByName = nodes.OrderByDescending(node => node.IsReporting is true).Select(node => node.Target)
            .DistinctBy(target => target.Name).ToDictionary(target => target.Name, StringComparer.Ordinal);
        _nodes = new List<LiveNode>(nodes.Count);
        foreach (var info in nodes)
        {
            var id = info.Target.NodeId;
            if (!_samples.TryGetValue(id, out var samples))
            {
                _samples.Add(id, samples = new RecentSamples());
            }

            // A node whose labels have changed, or whose clock was set back, is filled from the history again.
            if (previous.TryGetValue(id, out var node) && node.Samples == samples && node.Target.Labels.Equals(info.Target.Labels))
            {
                previous.Remove(id);
                node.Info = info;
                _nodes.Add(node);
            }
            else
            {
                _nodes.Add(new LiveNode(info, samples, ++_lastOrdinal, failureLog));
            }
        }

        foreach (var (input, window) in previous.Values.SelectMany(node => node.Windows).ToList())
        {
            input.Remove(window);
        }

        foreach (var id in _samples.Keys.Except(_nodes.Select(node => node.Id)).ToList())
        {
            _samples.Remove(id);
        }
    }

    /// <summary>A selector keeps its input, so that adding a rule never makes another one wait for the history.</summary>
    private void SetRules(IReadOnlyList<Rule> rules)
    {
        var previous = _inputsBySelector;
        var shared = new Dictionary<string, LiveInput>(StringComparer.Ordinal);
        var selectors = rules.SelectMany(rule => ((QueryCondition)rule.Condition).Selectors).DistinctBy(RuleInput.GetKey);
        _rules = rules;
        _inputsBySelector = new Dictionary<string, RuleInput>(StringComparer.Ordinal);
        foreach (var selector in selectors.OrderByDescending(LiveInput.GetSpanMs))
        {
            // An input that exceeded the memory limit gets another chance, because other rules may have been removed.
            var key = RuleInput.GetKey(selector);
            var input = previous.GetValueOrDefault(key) is { Error: null } kept ? kept : FindOrCreateInput(selector, shared);
            _inputsBySelector.Add(key, input);
            if (input is LiveInput live)
            {
                shared[live.Key] = live;
            }
        }

        _inputs = [.. _inputsBySelector.Values.Distinct().OrderBy(input => input is LiveInput)
            .ThenBy(input => LiveInput.GetSpanMs(input.Selector))];
        foreach (var removed in _liveInputs.Except(_inputs.OfType<LiveInput>()))
        {
            removed.Clear();
        }

        _liveInputs = [.. _inputs.OfType<LiveInput>()];
    }

    private RuleInput FindOrCreateInput(SeriesSelector selector, Dictionary<string, LiveInput> shared)
    {
        if (-selector.EndMs >= StoredInput.MinOffsetMs)
        {
            return new StoredInput(selector);
        }

        // A much longer range could exceed the memory limit or the retention, which must not affect this selector.
        var longer = shared.GetValueOrDefault(LiveInput.GetSharingKey(selector));
        return longer is not null && LiveInput.GetSpanMs(longer.Selector) <= MaxSharingRatio * LiveInput.GetSpanMs(selector)
            ? longer
            : new LiveInput(selector, _timeMs);
    }

    private void EnforceMemoryLimit()
    {
        var maxBytes = getMaxBytes();
        while (_inputs.Sum(input => input.SizeBytes) > maxBytes)
        {
            _inputs.MaxBy(input => input.SizeBytes)!.Disable(
                $"query rules need more than {Quantity.Format(maxBytes, "By")} of memory; add label matchers to this rule, "
                    + "shorten its range, or give the seed more memory");
        }
    }
}
