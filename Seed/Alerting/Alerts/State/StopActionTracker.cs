namespace ClusterMonitor.Seed.Alerting.Alerts.State;

/// <summary>Stop actions that are still in effect after their audit entries have been evicted.</summary>
internal sealed class StopActionTracker
{
    private const string ServiceSuffix = ".service";

    private readonly Dictionary<(string NodeId, string Target), ActionRecord> _stopActions = [];

    public IEnumerable<ActionRecord> All => _stopActions.Values;

    public ActionRecord? Find(string nodeId, string target) => _stopActions.GetValueOrDefault(GetKey(nodeId, target));

    /// <summary>
    /// Records a successful stop, or clears it after a successful start or restart. Actions must be applied in chronological order.
    /// </summary>
    public void Apply(ActionRecord action)
    {
        if (action is { ExitCode: 0, Verb: "stop" })
        {
            _stopActions[GetKey(action.NodeId, action.Target)] = action;
        }
        else if (action is { ExitCode: 0, Verb: "start" or "restart" })
        {
            _stopActions.Remove(GetKey(action.NodeId, action.Target));
        }
    }

    /// <summary>Removes the optional <c>.service</c> suffix from a unit name.</summary>
    public static string Normalize(string target) =>
        target.EndsWith(ServiceSuffix, StringComparison.Ordinal) ? target[..^ServiceSuffix.Length] : target;

    private static (string, string) GetKey(string nodeId, string target) => (nodeId, Normalize(target));
}
