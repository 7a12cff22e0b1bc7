using ClusterMonitor.Seed.Alerting.Alerts.Evaluation;
using ClusterMonitor.Seed.Alerting.Alerts.Rules;

namespace ClusterMonitor.Seed.Alerting.Alerts.Suppressions;

/// <summary>Determines whether the rule and the node or check of a mute exist. Paused rules and checks count as existing.</summary>
internal sealed class MuteTargets(RuleEvaluator evaluator)
{
    /// <summary>A lookup can scan all nodes, so its result is kept until a node, check or rule changes.</summary>
    private readonly Dictionary<(string Text, bool IsId), bool> _lookups = [];
    private long _revision;
    private IReadOnlyCollection<string>? _checkNames;

    public bool AreNodesLoaded { get; set; }

    /// <summary>Marks the checks as loaded. Their names arrive before the evaluator receives their states.</summary>
    public void SetChecks(IReadOnlyCollection<string> names)
    {
        _checkNames = names;
        _lookups.Clear();
    }

    /// <summary>Returns whether the patterns match a known rule and a known subject. An empty pattern matches anything.</summary>
    public bool Exists(string rulePattern, string nodePattern) => HasRule(rulePattern) && HasSubjectName(nodePattern);

    /// <summary>Returns whether the target is known to be gone. A node or check that has not been loaded yet is not.</summary>
    public bool IsRemoved(MuteInfo mute)
    {
        if (mute.Subject is not { } subject)
        {
            return !HasRule(mute.Rule) || (AreNodesLoaded && _checkNames is not null && !HasSubjectName(mute.Node));
        }

        var isCheck = subject.NodeId.StartsWith(AlertSubject.CheckPrefix, StringComparison.Ordinal);
        var isLoaded = isCheck ? _checkNames is not null : AreNodesLoaded;
        return !HasRule(subject.Rule) || (isLoaded && !HasSubject(subject.NodeId, isId: true));
    }

    private bool HasRule(string pattern) => pattern.Length == 0
        || evaluator.Rules.Rules.Select(rule => rule.Name)
            .Concat(evaluator.Rules.DeclaredRuleNames)
            .Append(Rule.ReceiverFailureRuleName)
            .Any(name => NamePattern.Matches(pattern, name));

    private bool HasSubjectName(string pattern) => pattern.Length == 0 || HasSubject(pattern, isId: false);

    private bool HasSubject(string text, bool isId)
    {
        if (isId && evaluator.GetNodeName(text) is not null)
        {
            return true;
        }

        if (_revision != evaluator.Revision)
        {
            _revision = evaluator.Revision;
            _lookups.Clear();
        }

        if (!_lookups.TryGetValue((text, isId), out var exists))
        {
            exists = evaluator.Subjects.Prepend(AlertSubject.Seed)
                .Select(subject => (subject.Id, subject.Name))
                .Concat((_checkNames ?? []).Select(name => (Id: AlertSubject.CheckPrefix + name, Name: name)))
                .Any(subject => isId ? subject.Id == text : NamePattern.MatchesHost(text, subject.Name));
            _lookups.Add((text, isId), exists);
        }

        return exists;
    }
}
