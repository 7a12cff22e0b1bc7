using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.Alerting.Alerts.State;

namespace ClusterMonitor.Seed.Alerting.Alerts.Routing;

/// <summary>Caches the destinations of the open alerts for one planning run.</summary>
/// <param name="rules">The rules with only the routes that currently apply.</param>
internal sealed class AlertRoutes(RuleSet rules)
{
    private readonly Dictionary<string, List<Destination>> _destinationsByAlert = new(StringComparer.Ordinal);

    public List<Destination> GetDestinations(AlertInfo alert)
    {
        if (!_destinationsByAlert.TryGetValue(alert.Id, out var destinations))
        {
            _destinationsByAlert.Add(alert.Id, destinations = AlertRouter.GetDestinations(alert, rules));
        }

        return destinations;
    }

    /// <summary>If receivers were added, paused or renamed, falls back to a route that includes a receiver of the group.</summary>
    public Destination? FindDestination(AlertInfo alert, AlertGroup alertGroup)
    {
        var destinations = GetDestinations(alert);
        return destinations.Find(destination => destination.GroupKey == alertGroup.GroupKey)
            ?? destinations.Find(destination => destination.Steps[0].Receivers.Any(alertGroup.HasRecord));
    }
}
