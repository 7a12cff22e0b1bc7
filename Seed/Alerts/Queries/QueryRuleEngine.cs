using ClusterMonitor.Seed.Alerts.Conditions;
using ClusterMonitor.Seed.Alerts.Evaluation;
using ClusterMonitor.Seed.Alerts.Rules;
using ClusterMonitor.Seed.PromQL;

namespace ClusterMonitor.Seed.Alerts.Queries;

/// <summary>Evaluates the expressions of query rules on the live stream, without depending on clocks, storage or actors.</summary>
/// <param name="maxSeries">The maximum number of series that are kept for all rules. Each takes up to 0.7 KB.</param>
/// <param name="limits">The limits of one evaluation. The sample limit also applies to all data that is kept from the history.</param>
internal sealed class QueryRuleEngine(int maxSeries, PromQLLimits limits)
{
    public const int MaxResults = 10_000;

    private readonly Dictionary<string, LiveNode> _nodes = new(StringComparer.Ordinal);
    private Dictionary<string, RuleInput> _inputs = [];
    private List<LiveInput> _liveInputs = [];
    private List<LiveNode> _nodeList = [];
    private IReadOnlyList<Rule> _rules = [];
    private bool _isStarting;
    private long _startedMs;
    private long _nowMs;

    /// <summary>Applies the current rules and nodes.</summary>
    public void Begin(QueryRound round)
    {
        _nowMs = round.NowMs;
        _startedMs = _startedMs == 0 ? _nowMs : _startedMs;
        _isStarting = round.IsStarting;
        var hasNewInputs = !ReferenceEquals(_rules, round.Rules) && SetRules(round.Rules);
        _nodeList = new List<LiveNode>(round.Nodes.Count);
        foreach (var info in round.Nodes)
        {
            var isNew = !_nodes.TryGetValue(info.Target.NodeId, out var node) || !node.Info.Target.Labels.Equals(info.Target.Labels);
            node = _nodes[info.Target.NodeId] = node ?? new LiveNode(info);
            node.Info = info;
            _nodeList.Add(node);
            if (isNew)
            {
                // The series of a node whose labels have changed are filled from the history again, under their new labels.
                _liveInputs.ForEach(input => input.Remove(node.Id));
            }

            if (isNew || hasNewInputs)
            {
                Update(node);
            }
        }

        foreach (var removed in _nodes.Count > _nodeList.Count ? _nodes.Keys.Except(_nodeList.Select(node => node.Id)).ToList() : [])
        {
            _nodes.Remove(removed);
            _liveInputs.ForEach(input => input.Remove(removed));
        }
    }

    public void Add(QuerySamples batch)
    {
        var isNewSecond = batch.NowMs / 1000 != _nowMs / 1000;
        _nowMs = batch.NowMs;
        foreach (var sampled in batch.Samples)
        {
            if (_nodes.TryGetValue(sampled.NodeId, out var node))
            {
                if (node.Receive(sampled, _isStarting))
                {
                    Update(node);
                }

                node.Windows.Append(node);
            }
        }

        foreach (var node in isNewSecond ? _nodeList : [])
        {
            foreach (var up in node.Info.IsReporting is null ? [] : node.UpSeries)
            {
                up.Window!.Add(_nowMs, node.GetValue(up));
            }
        }
    }

    /// <summary>Returns the next history read, or null if none is due. The response must be applied before the next call.</summary>
    public InputRequest? GetRequest()
    {
        var request = IsWaitingFor(_nodeList)
            ? null
            : _inputs.Values.Select(input => input.GetRequest(_nodeList, _nowMs)).FirstOrDefault(r => r is not null);
        if (request is null || StoredInput.GetLiveSelector(request.Input.Selector) is not { } live)
        {
            return request;
        }

        List<InputGap> gaps = [];
        _inputs[RuleInput.GetKey(live)].Read(_nodeList, _nowMs, gaps);
        return request with { Gaps = gaps };
    }

    public IEnumerable<string> GetRuleNames(RuleInput input) => _rules
        .Where(rule => ((QueryCondition)rule.Condition).Selectors
            .SelectMany(selector => new[] { selector, StoredInput.GetLiveSelector(selector) })
            .Any(selector => selector is not null && RuleInput.GetKey(selector) == RuleInput.GetKey(input.Selector)))
        .Select(rule => rule.Name);

    public void Apply(InputResponse response)
    {
        _nodeList.ForEach(node => node.Windows.Flush());
        var input = response.Request.Input;
        var isTooLarge = input is StoredInput && StoredInput.GetSize(response.Data)
            + _inputs.Values.OfType<StoredInput>().Sum(other => other == input ? 0 : other.Size) > limits.MaxSamples;
        var error = $"query rules read more than {limits.MaxSamples:N0} samples from the history; add label matchers or shorten the range";
        input.Apply(isTooLarge ? response with { Data = null, Error = error } : response, _nowMs);
    }

    /// <summary>Returns null if the rule has been changed or removed since the start of its round.</summary>
    /// <exception cref="OperationCanceledException">The token was canceled.</exception>
    public QueryRuleResult? Evaluate(Rule rule, CancellationToken cancellationToken)
    {
        var condition = (QueryCondition)rule.Condition;
        var inputs = condition.Selectors.Select(s => _inputs.GetValueOrDefault(RuleInput.GetKey(s))).OfType<RuleInput>().ToList();
        if (inputs.Count < condition.Selectors.Count)
        {
            return null;
        }

        if (inputs.Find(input => input.Error is not null) is { } failed)
        {
            return new QueryRuleResult(rule, null) { Error = failed.Error };
        }

        var nodes = _nodeList.FindAll(node => rule.Nodes.Matches(node.Info.Target.Name, node.Info.Labels));
        List<InputGap> gaps = [];
        var data = IsWaitingFor(nodes) ? null : inputs.ConvertAll(input => input.Read(nodes, _nowMs, gaps));
        if (data is null || data.Contains(null))
        {
            var unfilled = inputs.Where((_, i) => data is not null && data[i] is null).OfType<LiveInput>();
            return new QueryRuleResult(rule, null) { Error = unfilled.Select(input => input.FillError).FirstOrDefault(e => e is not null) };
        }

        try
        {
            var series = condition.Query.Evaluate(QueryRange.At(_nowMs), data!, new QueryContext(limits, cancellationToken)).Series;
            return series.Count(s => condition.Evaluate(s.Values.Span[0], wasTrue: false) is true) > MaxResults
                ? new QueryRuleResult(rule, null) { Error = $"it is true for more than {MaxResults:N0} series; aggregate them with sum by" }
                : new QueryRuleResult(rule, series) { Gaps = gaps, InputCount = data.Sum(set => set!.Series.Count) };
        }
        catch (PromQLException e)
        {
            return new QueryRuleResult(rule, null) { Error = e.Message };
        }
    }

    /// <summary>Returns whether a node is expected to report soon. Without it, sums and counts would be too low.</summary>
    private bool IsWaitingFor(List<LiveNode> nodes) => _isStarting
        ? _nodeList.Count == 0 || nodes.Exists(node => !node.HasReported || node.Info.IsReporting is not true)
        : _nowMs - _startedMs < RuleEvaluator.ReconnectGraceMs && nodes.Exists(n => n is { HasReported: false, Info.IsReporting: true });

    /// <summary>Returns true if the series of the nodes must be selected again.</summary>
    private bool SetRules(IReadOnlyList<Rule> rules)
    {
        var previous = _inputs;
        _rules = rules;

        // An input that exceeded the series limit gets another chance, because other rules may have been removed.
        var selectors = rules.SelectMany(rule => ((QueryCondition)rule.Condition).Selectors).ToList();
        var liveSelectors = selectors.Select(StoredInput.GetLiveSelector).OfType<SeriesSelector>();
        _inputs = selectors.Concat(liveSelectors).DistinctBy(RuleInput.GetKey).ToDictionary(
            RuleInput.GetKey,
            s => previous.GetValueOrDefault(RuleInput.GetKey(s)) is { Error: null } input ? input : RuleInput.Create(s, _nowMs),
            StringComparer.Ordinal);
        _liveInputs = [.. _inputs.Values.OfType<LiveInput>()];
        return !_inputs.Values.ToHashSet().SetEquals(previous.Values);
    }

    private void Update(LiveNode node)
    {
        node.ClearSeries();
        _liveInputs.ForEach(input => input.Update(node, _nowMs));
        while (_liveInputs.Sum(input => input.SeriesCount) > maxSeries)
        {
            var largest = _liveInputs.MaxBy(input => input.SeriesCount)!;
            largest.Disable($"query rules select more than {maxSeries:N0} series in total; add label matchers to this rule");
            foreach (var other in _nodes.Values)
            {
                other.ClearSeries();
                _liveInputs.ForEach(input => input.Update(other, _nowMs));
            }
        }
    }
}
