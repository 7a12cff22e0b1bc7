using ClusterMonitor.Seed.Alerting.Alerts.Evaluation;
using ClusterMonitor.Seed.Alerting.Alerts.Rules;

namespace ClusterMonitor.Seed.Alerting.Alerts;

/// <summary>The programs and users that have an open alert, which agents keep following. Instances are immutable.</summary>
internal sealed class AlertingPrograms
{
    private readonly HashSet<(string NodeId, ProgramSubject Subject)> _entries = [];
    private readonly ILookup<string, ProgramSubject> _subjectsByNode;

    public AlertingPrograms(IEnumerable<AlertInfo> openAlerts, RuleSet rules)
    {
        foreach (var alert in openAlerts)
        {
            if ((alert.Attributes.ContainsKey(ProgramMetrics.Attribute) || alert.Attributes.ContainsKey(UserMetrics.Attribute))
                && rules.Find(alert.Rule) is { } rule && ProgramSubject.Find(rule.Condition, alert.Attributes) is { } subject)
            {
                _entries.Add((alert.NodeId, subject));
            }
        }

        _subjectsByNode = _entries.ToLookup(entry => entry.NodeId, entry => entry.Subject, StringComparer.Ordinal);
    }

    public bool HasSameEntries(AlertingPrograms other) => _entries.SetEquals(other._entries);

    /// <summary>Includes the subjects of fleet alerts, to which any node can contribute.</summary>
    public IEnumerable<AlertingProgram> GetList(string nodeId) => Sort(_subjectsByNode[nodeId])
        .Concat(Sort(_subjectsByNode[AlertKey.SeedNode]))
        .Select(subject => new AlertingProgram
        {
            Program = subject.Program,
            User = subject.IncludesPeople ? UserMetrics.AllUsers : subject.User,
        })
        .Distinct();

    private static IEnumerable<ProgramSubject> Sort(IEnumerable<ProgramSubject> subjects) =>
        subjects.OrderBy(subject => subject.Program, StringComparer.Ordinal).ThenBy(subject => subject.User, StringComparer.Ordinal);
}
