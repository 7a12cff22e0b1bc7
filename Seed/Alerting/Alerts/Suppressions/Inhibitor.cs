using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.Alerting.Alerts.State;

namespace ClusterMonitor.Seed.Alerting.Alerts.Suppressions;

/// <summary>
/// Finds alerts that are inhibited by another alert with matching labels. Pending alerts also inhibit, so that dependent alerts wait until
/// the source alert fires or clears.
/// </summary>
internal sealed class Inhibitor
{
    private readonly RuleSet _rules;
    private readonly Rule[] _inhibitingRules;
    private readonly Dictionary<(string Rule, int Inhibition, string Common), string> _inhibitingAlerts = [];

    public Inhibitor(RuleSet rules, IEnumerable<AlertInfo> alerts)
    {
        _rules = rules;
        _inhibitingRules = [.. rules.Rules.Where(r => !r.Inhibitions.IsEmpty)];
        var byName = _inhibitingRules.ToDictionary(r => r.Name, StringComparer.Ordinal);
        if (byName.Count == 0)
        {
            return;
        }

        foreach (var alert in alerts)
        {
            var inhibitions = byName.GetValueOrDefault(alert.Rule)?.Inhibitions ?? [];
            for (var i = 0; i < inhibitions.Length; i++)
            {
                if (GetMatchKey(inhibitions[i], alert) is { } matchKey)
                {
                    _inhibitingAlerts.TryAdd((alert.Rule, i, matchKey), alert.Id.Length > 0 ? alert.Id : alert.Rule);
                }
            }
        }
    }

    /// <summary>Finds the alert that inhibits the specified alert.</summary>
    /// <returns>
    /// The ID of the inhibiting alert if it is firing, its rule name if it is pending, or an empty string if there is no inhibiting alert.
    /// </returns>
    public string FindInhibitingAlert(AlertInfo alert)
    {
        if (_inhibitingAlerts.Count == 0)
        {
            return "";
        }

        foreach (var rule in _inhibitingRules)
        {
            for (var i = 0; i < rule.Inhibitions.Length; i++)
            {
                if (rule.Name != alert.Rule
                    && rule.Inhibitions[i].Rules.Matches(alert.Rule)
                    && GetMatchKey(rule.Inhibitions[i], alert) is { } matchKey
                    && _inhibitingAlerts.TryGetValue((rule.Name, i, matchKey), out var source)
                    && !HasLowerInhibitionPriority(rule, alert))
                {
                    return source;
                }
            }
        }

        return "";
    }

    /// <summary>
    /// If two rules inhibit each other, the more severe rule wins, with ties broken by name. This ensures that one of the alerts is always
    /// sent.
    /// </summary>
    private bool HasLowerInhibitionPriority(Rule source, AlertInfo alert) =>
        _rules.Find(alert.Rule) is { } other
        && other.Inhibitions.Any(reverse => reverse.Rules.Matches(source.Name))
        && (other.Severity > source.Severity || (other.Severity == source.Severity && string.CompareOrdinal(other.Name, source.Name) < 0));

    /// <summary>Returns the label values that must match the inhibiting alert, or null if any label is missing.</summary>
    private static string? GetMatchKey(Inhibition inhibition, AlertInfo alert)
    {
        // For a check alert, use the node that hosts the checked service.
        var node = alert.MachineId.Length > 0 ? alert.MachineId : alert.NodeId;
        if (inhibition.EqualKeys is ["node"])
        {
            return node;
        }

        var values = inhibition.EqualKeys.Select(key => key switch
        {
            "node" => node,
            "node_id" => alert.NodeId,
            _ => AlertFields.GetValue(alert, key),
        }).ToList();
        return values.Contains("") ? null : string.Join('\n', values);
    }
}
