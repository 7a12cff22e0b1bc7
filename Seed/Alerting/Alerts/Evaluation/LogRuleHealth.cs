using ClusterMonitor.Seed.Alerting.Alerts.Conditions;
using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.Fleet;

namespace ClusterMonitor.Seed.Alerting.Alerts.Evaluation;

/// <summary>Determines which log rules a node cannot evaluate, including those that its agent has not started.</summary>
internal sealed class LogRuleHealth
{
    public const string FailingMetric = "monitor.log_rule.failing";

    private readonly LogCondition[] _conditions;
    private readonly bool[] _isExplicitTarget;
    private readonly string?[] _errors;
    private int[] _columns = [];
    private ulong? _agentSchemaHash;
    private bool _isAtLimit;

    private LogRuleHealth(Rule[] rules, AlertSubject subject)
    {
        _conditions = Array.ConvertAll(rules, r => (LogCondition)r.Condition);
        _isExplicitTarget = Array.ConvertAll(
            rules, r => r.Nodes.HasIncludes || r.Overrides.Any(o => o.Nodes.HasIncludes && o.Nodes.Matches(subject.Name, subject.Labels)));
        _errors = new string?[rules.Length];
        Schema = new MetricSchema(SeedMetrics.NodeSchema.Descriptors.Concat(_conditions.Select(
            c => MetricDescriptor.Of(FailingMetric, "{rule}", MetricKind.Gauge, 0, (LogRuleMetrics.FailingRuleAttribute, c.Watch.Rule)))));
    }

    /// <summary>The columns of <see cref="SeedMetrics.NodeSchema"/>, followed by one column per log rule.</summary>
    public MetricSchema Schema { get; }

    public bool HasSample => _agentSchemaHash is not null;

    /// <summary>The names of the node's log rules, except those for which the agent has reported that it has no helper.</summary>
    public IEnumerable<string> SupportedRules =>
        _conditions.Where((_, i) => _errors[i] != LogRuleMetrics.NoHelperReason).Select(c => c.Watch.Rule);

    /// <summary>Returns null if no log rule applies to the subject.</summary>
    public static LogRuleHealth? Create(RuleSet rules, AlertSubject subject)
    {
        var logRules = rules.Rules.Where(r => r.Condition is LogCondition && r.ResolveFor(subject.Name, subject.Labels) is not null)
            .ToArray();
        var hasAgent = !subject.IsCheck && !DeviceNode.IsDeviceId(subject.Id) && subject.Id != AlertKey.SeedNode;
        return logRules.Length > 0 && hasAgent ? new LogRuleHealth(logRules, subject) : null;
    }

    /// <summary>Returns the errors that do not belong to a single log rule.</summary>
    public static IReadOnlyList<CollectorError> ExcludeLogRuleErrors(IReadOnlyList<CollectorError> errors) => errors.Count == 0
        ? []
        : [.. errors.Where(error => error is not { Collector: CollectorNames.LogRules, Subject.Length: > 0 })];

    public string? GetError(string rule) => Array.FindIndex(_conditions, c => c.Watch.Rule == rule) is >= 0 and var i ? _errors[i] : null;

    /// <summary>Updates the errors and returns <paramref name="derivedSample"/> extended to <see cref="Schema"/>.</summary>
    public Sample Update(NodeSampleReceived sampled, Sample derivedSample, LogRuleCoverage coverage, ClockReading now)
    {
        if (_agentSchemaHash != sampled.Schema.Hash)
        {
            var descriptors = sampled.Schema.Descriptors;
            _agentSchemaHash = sampled.Schema.Hash;
            _columns = Array.ConvertAll(_conditions, c => descriptors.IndexOf(LogRuleMetrics.Describe(c.Watch)));
            _isAtLimit = descriptors.Count(d => d.Name == LogRuleMetrics.Matches) >= LogRuleMetrics.MaxRulesPerNode;
        }

        for (var i = 0; i < _conditions.Length; i++)
        {
            _errors[i] = _columns[i] switch
            {
                < 0 when _isAtLimit => $"the node has more than {LogRuleMetrics.MaxRulesPerNode} log rules",
                < 0 => "the agent has not started the rule",
                var column => FindReportedError(sampled.CollectorErrors, _conditions[i].Watch.Rule)
                    ?? (sampled.Sample.Values[column] == MetricValue.Missing ? "the agent is still reading the log" : null),
            };
        }

        var failing = _errors.Select((error, i) => error is null || IsSkipped(i) ? 0L : 1L);
        return new Sample(derivedSample.TimeMs, [.. derivedSample.Values, .. failing], []);

        // A fleet-wide rule also matches nodes that cannot have the helper, such as Windows nodes and seeds that run from a clone.
        bool IsSkipped(int i) =>
            _errors[i] == LogRuleMetrics.NoHelperReason && !_isExplicitTarget[i] && coverage.Contains(_conditions[i].Watch.Rule, now);
    }

    private static string? FindReportedError(IReadOnlyList<CollectorError> errors, string rule)
    {
        if (errors.Count == 0)
        {
            return null;
        }

        return errors.FirstOrDefault(error => error.Collector == CollectorNames.LogRules && error.Subject == rule)?.Reason;
    }
}
