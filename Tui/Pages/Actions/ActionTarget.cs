namespace ClusterMonitor.Tui;

/// <summary>A thing on a machine that operators may act on.</summary>
/// <param name="Target">As in <see cref="AllowedAction"/>; empty: not known, so that all of the machine's are listed.</param>
internal sealed record ActionTarget(FleetRow Node, string Target)
{
    /// <summary>Id of the alert that it is done for; empty: none.</summary>
    public string Alert { get; init; } = "";

    /// <summary>Null: it is no process.</summary>
    public ProcessLine? Process { get; init; }

    public string Name => Process is { } process ? $"process {process.Pid} ({process.Name}) of {process.User}" : Target;

    /// <summary>The unit or container that an alert is about, on its machine; null: the seed doesn't know the machine.</summary>
    public static ActionTarget? Of(AlertInfo alert, AppState state)
    {
        var target = alert.Attributes.TryGetValue("unit", out var unit) ? unit
            : alert.Attributes.TryGetValue("container", out var container) ? Container(container)
            : "";
        var machine = state.Live.Find(alert.MachineId.Length > 0 ? alert.MachineId : alert.NodeId);
        return machine is null ? null : new ActionTarget(machine, target) { Alert = alert.Id };
    }

    public static ActionTarget? Of(WorkloadLine workload, AppState state) =>
        state.Live.FindByName(workload.Node) is { } node ? new ActionTarget(node, TargetOf(workload)) : null;

    private static string TargetOf(WorkloadLine workload) => workload.Engine switch
    {
        "systemd" => workload.Name,
        "" => "", // a job
        _ => Container(workload.Name),
    };

    private static string Container(string name) => "container:" + name;
}
