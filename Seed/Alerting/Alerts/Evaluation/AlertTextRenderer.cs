using ClusterMonitor.Seed.Alerting.Alerts.Conditions;
using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.Fleet.Changes;
using ClusterMonitor.Seed.History.Mapping;

namespace ClusterMonitor.Seed.Alerting.Alerts.Evaluation;

/// <summary>Renders the texts of one alert from the current state of its condition.</summary>
/// <param name="nodes">All nodes and checks, by ID.</param>
internal sealed class AlertTextRenderer(
    IReadOnlyDictionary<string, NodeEvaluationState> nodes,
    RuleHealth health,
    NodeEvaluationState node,
    RuleInstance? instance,
    ConditionState state)
{
    private const string CheckAttribute = "check";

    private static readonly TextTemplate FallbackText =
        TextTemplate.Parse("{node}: {rule} {instance} is firing (failed to render the alert text)", out _);

    private static readonly TextTemplate FallbackResolvedText = TextTemplate.Parse("{node}: {rule} {instance} recovered", out _);

    private static readonly TextTemplate ThresholdChangedText =
        TextTemplate.Parse("{node}: the threshold of {rule} was changed to {limit}; the value is {value}", out _);

    /// <summary>The check that the alert is about, either directly or through a metric of its probes.</summary>
    public CheckStatusChanged? Check
    {
        get
        {
            if (node.Subject.IsCheck)
            {
                return node.Check;
            }

            // Access to an alert depends on its attributes, so do not look up a check that is referenced only by the rule.
            var isProbe = SeriesCondition.IsCheckMetric(state.Rule.Metric) || state.Rule.Condition is QueryCondition;
            return isProbe && instance?.Target.Attributes.FirstOrDefault(a => a.Key == CheckAttribute).Value is { } name
                ? nodes.GetValueOrDefault(AlertSubject.CheckPrefix + name)?.Check
                : null;
        }
    }

    public double Value => state.Value;

    /// <summary>Whether the condition is known to be false, although its alert is still open.</summary>
    public bool IsClearing => state is { Phase: ConditionPhase.Clearing, IsUnknown: false };

    /// <inheritdoc cref="ConditionState.IsEndUnobserved"/>
    public bool IsEndUnobserved => state.IsEndUnobserved;

    /// <inheritdoc cref="ConditionState.RefireMs"/>
    public long? RefireMs => state.RefireMs;

    /// <summary>
    /// The monotonic time at which the value returned to normal, or null if the alert is not clearing. Always null for a threshold of 0,
    /// because such rules detect events, such as a failed job.
    /// </summary>
    public long? RecoveryStartMs => state is { Phase: ConditionPhase.Clearing, ShowsRecoveringValue: true } ? state.PhaseStartMs : null;

    /// <summary>
    /// The monotonic time of the last measurement, or null if there has been none since the seed started. An average or a range query
    /// still has a value after its last sample.
    /// </summary>
    public long? MeasuredMs => state.MeasuredMs is { } evaluatedMs
        ? Math.Min(evaluatedMs, instance?.NoValueSinceMs ?? node.LatestSampleAtMs ?? evaluatedMs)
        : null;

    /// <summary>
    /// Gets whether the victim of an OOM kill is unknown, as it is after the agent restarts. An open alert must then keep its text.
    /// </summary>
    public bool IsVictimUnknown =>
        instance is not null && WorkloadReason.DescribeVictim(instance.Target, node.AgentMetricsEvaluator) is WorkloadReason.UnknownVictim;

    public string RenderFiring()
    {
        var text = Render(state.Rule.Text, FallbackText);
        if (Check is { Target: var target } && !text.Contains(target, StringComparison.Ordinal))
        {
            text += $" ({FreeTextTruncator.Truncate(target)})";
        }

        if (ProgramSubject.ReadsMemory(state.Rule.Condition) && node.LatestSample is { } latest
            && instance?.Program?.IsMemoryEstimated(latest) is true)
        {
            text += " (estimate)";
        }

        return instance is { MissingNodes.Length: > 0 } ? $"{text}; missing: {instance.MissingNodes}" : text;
    }

    public string RenderResolved() =>
        Render(state.IsClearedByNewThreshold ? ThresholdChangedText : state.Rule.ResolvedText, FallbackResolvedText);

    /// <summary>Renders the text of an open alert. Returns null if the data is missing or stale, or the text no longer applies.</summary>
    public string? RenderCurrent()
    {
        if (state.IsUnknown || IsVictimUnknown || (state.Rule.Text.HasValue && double.IsNaN(state.Value)))
        {
            return null;
        }

        // A range query keeps returning results from old samples after the node stops reporting.
        if (state.Rule.Condition is QueryCondition && !node.IsReporting)
        {
            return null;
        }

        if (state.Phase == ConditionPhase.Clearing)
        {
            return state.Rule.Text.HasValue && RecoveryStartMs is not null ? RenderFiring() : null;
        }

        var isCurrent = state.Rule.Condition switch
        {
            CheckWarningCondition warning => warning.EvaluateWarning(node.Check, node.State, isFiring: true) is true,
            StateCondition condition => condition.States.Contains(node.State),
            _ => !double.IsNaN(state.Value),
        };
        return isCurrent && state.IsFiring ? RenderFiring() : null;
    }

    private string Render(TextTemplate template, TextTemplate fallback)
    {
        try
        {
            return template.Render(Resolve);
        }
        catch (Exception e)
        {
            health.Report(state.Rule, e);
            return fallback.Render(Resolve);
        }
    }

    private string? Resolve(string name) => name switch
    {
        "reason" when instance?.Target.Attributes is [{ Key: RuleHealth.FailingRuleAttribute, Value: var rule }] =>
            health.Find(rule)?.Error,
        "node" when node is { Subject.IsCheck: true, Check: { } check } => check.Title,
        _ => AlertTemplateValues.Resolve(name, node, instance, state) ?? ResolveSubject(name),
    };

    /// <summary>Resolves fallback placeholders. An attribute or label with the same name takes precedence.</summary>
    private string? ResolveSubject(string name) => name switch
    {
        "series" => FormatSeries(),
        CheckAttribute => Check?.Name,
        _ => null,
    };

    private string FormatSeries()
    {
        var attributes = (instance?.Target.Attributes ?? [])
            .Select(a => a.Key == CheckAttribute && Check is { } check ? KeyValuePair.Create(a.Key, check.Title) : a)
            .ToList();
        if (state.Rule.Condition is QueryCondition query)
        {
            var application = attributes.Find(a => a.Key == "application").Value;
            string?[] impliedJobs = [SeriesNames.HostJob, application, SeriesNames.RemoveReplicaSuffix(application ?? "")];
            attributes.RemoveAll(a => a.Key == SeriesNames.JobLabel && impliedJobs.Contains(a.Value));
            return SeriesLabel.Qualify(QueryLabel.Format(state.Rule.Name, query), attributes);
        }

        if (state.Rule.Condition is SeriesCondition { Sum: true } sum)
        {
            // A sum has no attributes of its own, so the rule's patterns describe it.
            attributes.AddRange(sum.Attributes.Keys.Select(key => KeyValuePair.Create(key, FormatPatterns(sum.Attributes.Find(key)))));
            if (MetricStates.HasDefault(sum.Metric) && !sum.UsesDefaultStates && sum.Attributes.Find(MetricStates.Attribute) is null)
            {
                attributes.Add(KeyValuePair.Create(MetricStates.Attribute, "total"));
            }
        }

        return SeriesLabel.Format(state.Rule.Metric, attributes);
    }

    private static string FormatPatterns(Patterns? patterns) =>
        string.Join(" and ", (patterns?.All ?? []).Select(pattern => pattern.StartsWith('!') ? $"not {pattern[1..]}" : pattern));
}
