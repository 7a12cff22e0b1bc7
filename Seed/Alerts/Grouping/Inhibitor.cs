using ClusterMonitor.Seed.Alerts.Life;
using ClusterMonitor.Seed.Alerts.Rules;

namespace ClusterMonitor.Seed.Alerts.Grouping;

/// <summary>
/// Finds alerts that are the consequence of another one: a rule names the consequences of its alerts, and the label that both must share.
/// Pending alerts are causes as well, so that the consequences wait until they are known. Pure.
/// </summary>
internal sealed class Inhibitor
{
    private readonly RuleSet _rules;
    private readonly Rule[] _inhibiting;
    private readonly Dictionary<(string Rule, int Inhibition, string Common), string> _causes = [];

    public Inhibitor(RuleSet rules, IEnumerable<AlertInfo> alerts)
    {
        _rules = rules;
        _inhibiting = [.. rules.Rules.Where(r => !r.Inhibits.IsEmpty)];
        var byName = _inhibiting.ToDictionary(r => r.Name, StringComparer.Ordinal);
        if (byName.Count == 0)
        {
            return;
        }

        foreach (var alert in alerts)
        {
            var inhibitions = byName.GetValueOrDefault(alert.Rule)?.Inhibits ?? [];
            for (var i = 0; i < inhibitions.Length; i++)
            {
                if (Common(inhibitions[i], alert) is { } common)
                {
                    _causes.TryAdd((alert.Rule, i, common), alert.Id.Length > 0 ? alert.Id : alert.Rule);
                }
            }
        }
    }

    /// <summary>The id (or, while it is pending, the rule) of the alert that this one is a consequence of; empty: none.</summary>
    public string Of(AlertInfo alert)
    {
        if (_causes.Count == 0)
        {
            return "";
        }

        foreach (var rule in _inhibiting)
        {
            for (var i = 0; i < rule.Inhibits.Length; i++)
            {
                if (rule.Name != alert.Rule
                    && rule.Inhibits[i].Rules.Fit(alert.Rule)
                    && Common(rule.Inhibits[i], alert) is { } common
                    && _causes.TryGetValue((rule.Name, i, common), out var cause)
                    && !GivesWay(rule, alert))
                {
                    return cause;
                }
            }
        }

        return "";
    }

    /// <summary>If two rules name each other, the more severe is the cause, else the first by name, so that one of them is sent.</summary>
    private bool GivesWay(Rule cause, AlertInfo alert) =>
        _rules.Find(alert.Rule) is { } other
        && other.Inhibits.Any(back => back.Rules.Fit(cause.Name))
        && (other.Severity > cause.Severity || (other.Severity == cause.Severity && string.CompareOrdinal(other.Name, cause.Name) < 0));

    /// <summary>The values that an alert must share with its cause; null when it lacks any of them.</summary>
    private static string? Common(Inhibition inhibition, AlertInfo alert)
    {
        // A service has in common with a node what runs on it.
        var node = alert.MachineId.Length > 0 ? alert.MachineId : alert.NodeId;
        if (inhibition.Same is ["node"])
        {
            return node;
        }

        var values = inhibition.Same.Select(key => key == "node" ? node : AlertFields.Of(alert, key)).ToList();
        return values.Contains("") ? null : string.Join('\n', values);
    }
}
