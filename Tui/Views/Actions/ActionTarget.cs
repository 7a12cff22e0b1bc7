namespace ClusterMonitor.Tui.Views.Actions;

/// <summary>A unit, container or process on which an operator can run an action.</summary>
/// <param name="Target">The target in the format used by <see cref="AllowedAction"/>. If empty, all targets on the node are listed.</param>
internal sealed record ActionTarget(FleetRow Node, string Target)
{
    /// <summary>The ID of the alert that the action is run for, or an empty string if there is none.</summary>
    public string AlertId { get; init; } = "";

    /// <summary>The target process, or null if the target is not a process.</summary>
    public ProcessLine? Process { get; init; }

    public string Name => Process is { } process ? $"process {process.Pid} ({process.Name}, user {process.User})" : Target;

    /// <summary>Returns the unit or container that an alert refers to, or null if the alert is not about a known node.</summary>
    public static ActionTarget? From(AlertInfo alert, AppState state)
    {
        if (KubernetesObjects.IsMetric(alert.Metric))
        {
            return null;
        }

        var target = alert.Attributes.TryGetValue("unit", out var unit) ? unit
            : alert.Attributes.TryGetValue("container", out var container) ? FormatContainerTarget(container)
            : "";
        var node = state.LiveFleet.Find(alert.MachineId.Length > 0 ? alert.MachineId : alert.NodeId);
        return node is null ? null : new ActionTarget(node, target) { AlertId = alert.Id };
    }

    public static ActionTarget? From(WorkloadLine workload, AppState state) =>
        state.LiveFleet.FindByName(workload.Node) is { } node ? new ActionTarget(node, GetTarget(workload)) : null;

    private static string GetTarget(WorkloadLine workload) => workload.Engine switch
    {
        "systemd" => workload.Name,
        "" when workload.Application is { Container.Length: > 0 } application => FormatContainerTarget(application.Container),
        "" or "push" => "", // Jobs and other applications have no target.
        _ => FormatContainerTarget(workload.Name),
    };

    private static string FormatContainerTarget(string name) => "container:" + name;
}
