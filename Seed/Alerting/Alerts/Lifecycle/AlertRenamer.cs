using ClusterMonitor.Seed.Alerting.Alerts.Evaluation;
using ClusterMonitor.Seed.Alerting.Alerts.State;

namespace ClusterMonitor.Seed.Alerting.Alerts.Lifecycle;

/// <summary>Moves the open alerts and mutes of renamed nodes to their new names.</summary>
internal static class AlertRenamer
{
    private const string NodeLabel = "node";

    /// <summary>Applies the stored renames that each mute has not seen, including those from before a crash or failover.</summary>
    public static void ApplyStoredRenames(AlertsState state, RuleEvaluator evaluator, AlertLifecycle lifecycle, ClockReading now)
    {
        var history = evaluator.Rules.NodeNames.History;
        foreach (var mute in state.Mutes.Values.Select(mute => mute.Info).ToList())
        {
            var renamed = mute;
            foreach (var rename in history.GetRenamesSince(Math.Max(mute.Set?.TimeMs ?? mute.FromMs, mute.RenamedMs + 1)))
            {
                renamed = WithNewNames(renamed, new(StringComparer.OrdinalIgnoreCase) { [rename.From] = rename.To });
            }

            if (!renamed.Equals(mute))
            {
                renamed.RenamedMs = history.LatestTimeMs;
                Replace(mute, renamed, evaluator, lifecycle, now);
            }
        }
    }

    /// <summary>Renames open alerts, and the mutes of nodes whose agents report a new name.</summary>
    /// <returns>True if any node has been renamed since the last call.</returns>
    public static bool Apply(AlertsState state, RuleEvaluator evaluator, AlertLifecycle lifecycle, ClockReading now)
    {
        DetectMissedRenames(state, evaluator);
        if (evaluator.PreviousNames.Count == 0)
        {
            return false;
        }

        var namesById = new Dictionary<string, string>(StringComparer.Ordinal);
        var namesByPrevious = new Dictionary<string, string>(StringComparer.OrdinalIgnoreCase);
        foreach (var (nodeId, previous) in evaluator.PreviousNames)
        {
            // A replaced node gets a suffix that is not valid in a name. Its mutes apply to the node that has taken its name.
            if (GetName(evaluator, nodeId, previous) is var name && NodeName.IsValid(name))
            {
                namesById[nodeId] = name;
                if (evaluator.Rules.NodeNames.Find(nodeId) is null)
                {
                    namesByPrevious[previous] = name;
                }
            }
        }

        evaluator.PreviousNames.Clear();
        foreach (var alert in state.OpenAlerts.Values.ToList())
        {
            if (namesById.TryGetValue(alert.NodeId, out var name) && name != alert.Node)
            {
                var change = AlertLifecycle.CreateChange(alert, now);
                change.Node = name;
                lifecycle.Emit(change, now);
            }
        }

        foreach (var mute in state.Mutes.Values.Select(mute => mute.Info).ToList())
        {
            if (WithNewNames(mute, namesByPrevious) is var renamed && !renamed.Equals(mute))
            {
                Replace(mute, renamed, evaluator, lifecycle, now);
            }
        }

        return namesById.Count > 0;
    }

    /// <summary>A name also selects a check that has the same name, so that check gets a copy of the original mute.</summary>
    private static void Replace(
        MuteInfo original, MuteInfo renamed, RuleEvaluator evaluator, AlertLifecycle lifecycle, ClockReading now)
    {
        lifecycle.Emit(new MuteChanged { Mute = renamed }, now);
        string[] names = [original.Node, original.Labels.GetValueOrDefault(NodeLabel, "")];
        if (original.AlertId.Length == 0
            && evaluator.Subjects.Any(subject => subject.IsCheck && names.Contains(subject.Name, StringComparer.OrdinalIgnoreCase)))
        {
            var copy = new MuteInfo(original) { Id = lifecycle.GetNextMuteId(), RenamedMs = renamed.RenamedMs };
            lifecycle.Emit(new MuteChanged { Mute = copy }, now);
        }
    }

    /// <summary>Finds the renames that happened while no seed evaluated alerts. Only an open alert records the previous name.</summary>
    private static void DetectMissedRenames(AlertsState state, RuleEvaluator evaluator)
    {
        foreach (var alert in state.OpenAlerts.Values)
        {
            if (alert.NodeId != AlertKey.SeedNode && GetName(evaluator, alert.NodeId, alert.Node) != alert.Node)
            {
                evaluator.PreviousNames.TryAdd(alert.NodeId, alert.Node);
            }
        }
    }

    /// <summary>After a restart, the routes have the new name before membership has reported the node.</summary>
    private static string GetName(RuleEvaluator evaluator, string nodeId, string previous) =>
        evaluator.GetNodeName(nodeId) ?? evaluator.Rules.NodeNames.ApplyPendingRename(nodeId, previous);

    private static MuteInfo WithNewNames(MuteInfo mute, Dictionary<string, string> namesByPrevious)
    {
        if (mute.Subject?.NodeId.StartsWith(AlertSubject.CheckPrefix, StringComparison.Ordinal) is true)
        {
            return mute;
        }

        var renamed = new MuteInfo(mute) { Node = namesByPrevious.GetValueOrDefault(mute.Node, mute.Node) };
        if (mute.Labels.TryGetValue(NodeLabel, out var node))
        {
            renamed.Labels[NodeLabel] = namesByPrevious.GetValueOrDefault(node, node);
        }

        if (renamed.Subject is { } subject)
        {
            subject.Node = namesByPrevious.GetValueOrDefault(subject.Node, subject.Node);
        }

        return renamed;
    }
}
