using ClusterMonitor.Tui.Forms.Config;
using ClusterMonitor.Tui.Forms.Settings;
using ClusterMonitor.Tui.Views.Actions;
using ClusterMonitor.Tui.Views.Alerts;
using ClusterMonitor.Tui.Views.Changes;
using ClusterMonitor.Tui.Views.Settings;
using ClusterMonitor.Tui.Views.Workloads;

namespace ClusterMonitor.Tui.Views.Nodes;

/// <summary>The keys that act on the highlighted or marked problems.</summary>
internal sealed class ProblemKeys(ProblemsPanel panel)
{
    private (StatusProblem? Problem, int Version, List<AlertInfo> Alerts) _cache = (null, -1, []);

    /// <summary>Opens the view that explains a problem: its check, node or workload, or its alerts if there are several.</summary>
    public static void Open(StatusProblem problem, AppState state)
    {
        var alert = ProblemsPanel.FindAlert(problem, state);
        if (problem.Count == 1 && KubernetesView.TryOpen(state, alert))
        {
            return;
        }

        var hasNode = state.Fleet.Find(problem.NodeId) is not null;
        if (GetCheckName(problem, state) is { } check)
        {
            state.OpenCheck(check);
        }
        else if (problem.Kind == ProblemKind.Alert && alert is not null && (problem.Count > 1 || !hasNode))
        {
            state.Views.OfType<AlertsView>().First().Open(state, alert, filter: problem.Count > 1 ? problem.Cause : "");
        }
        else if (hasNode)
        {
            state.OpenNode(problem.NodeId);
        }
        else
        {
            state.ShowView<AlertsView>();
        }
    }

    public KeyMap CreateMap()
    {
        var alertKeys = new AlertKeys(GetAlerts, () => panel.MarkedOrSelected.Sum(problem => problem.OmittedAlertCount));
        return new KeyMap
        {
            { "open the node, check or alert", new KeyboardShortcut(Key.Enter, "open", 1, state => Open(panel.Selected!, state)) },
            {
                "show what changed before it",
                ChangesView.CreateNodeKey(1) with
                {
                    Bindings = [('W', ShowChanges)],
                    IsVisible = state => state.LiveFleet.Find(panel.Selected?.NodeId) is not null || FindCheck(state) is not null,
                }
            },
            { "show what fills the disk", DiskScans.DiskUsageView.CreateAlertKey(FindAlert, 1) },
            { "show the full text", AlertTextView.CreateKey(0, ShowText) },
            { "acknowledge or unacknowledge", alertKeys.Acknowledge },
            { "ack the group", alertKeys.AcknowledgeGroup },
            {
                "mute; unmute",
                alertKeys.Mute with
                {
                    Bindings = [('m', state => Mute(state, alertKeys))],
                    IsVisible = static state => !state.TimeTravel.IsActive,
                },
                alertKeys.Unmute
            },
            { "plan downtime", NodeKeys.Maintenance with { Bindings = [(KeyboardShortcut.PaletteOnly, StartMaintenance)] } },
            { "search the logs around it", Logs.LogsView.CreateKey(3) },
            { "run an action; follow the log", AlertKeys.CreateActionKeys(GetActionTarget) },
            {
                "show the node's processes",
                CommonKeys.Processes with
                {
                    Position = 6,
                    IsVisible = state => state.Fleet.Find(panel.Selected?.NodeId) is { IsReporting: true }
                        && CommonKeys.Processes.IsVisible(state),
                }
            },
            { "edit the check or node labels", new KeyboardShortcut('E', "edit", 0, Edit) { RequiresOperator = true } },
            {
                "remove a stopped node",
                NodeKeys.Remove with
                {
                    Position = 9,
                    Bindings = [('D', state => RunForNode(state, NodeKeys.Remove))],
                    IsVisible = state => IsSingleNode(state) && NodeKeys.Remove.IsVisible(state),
                }
            },
            { "", KeyboardShortcut.ForRowSelection(_ => panel.List), CommonKeys.Mark.WithPosition(7) },
        };
    }

    private static string? GetCheckName(StatusProblem problem, AppState state)
    {
        if (ProblemsPanel.FindAlert(problem, state) is { } alert)
        {
            return AlertKeys.GetCheckName(alert);
        }

        return problem.Kind == ProblemKind.Check ? problem.Names[0] : null;
    }

    /// <summary>Returns the listed alert, or a placeholder with the fields that commands need if the list is truncated.</summary>
    private static AlertInfo? FindAlert(StatusProblem problem, string id, AlertListState alerts)
    {
        var alert = alerts.Find(id);
        if (alert is not null || id.Length == 0 || alerts.Omitted.Count == 0)
        {
            return alert;
        }

        return new AlertInfo
        {
            Id = id,
            State = AlertState.Firing,
            Rule = problem.Cause,
            Node = problem.Count == 1 ? problem.Names[0] : "",
            GroupId = problem.GroupIdsByAlert.GetValueOrDefault(id, ""),
            Acknowledged = problem.AcknowledgedBy.Length > 0 ? new Attribution { User = problem.AcknowledgedBy } : null,
            MuteId = alerts.Mutes.FirstOrDefault(mute => mute.AlertId == id)?.Id ?? "",
        };
    }

    private IEnumerable<AlertInfo> GetAlerts(AppState state)
    {
        if (state.TimeTravel.IsActive)
        {
            return [];
        }

        if (panel.List.HasMarks)
        {
            return FindAlerts(state);
        }

        // The footer needs the alerts in every frame.
        if (!ReferenceEquals(_cache.Problem, panel.Selected) || _cache.Version != state.Alerts.Version)
        {
            _cache = (panel.Selected, state.Alerts.Version, [.. FindAlerts(state)]);
        }

        return _cache.Alerts;
    }

    private IEnumerable<AlertInfo> FindAlerts(AppState state) => panel.MarkedOrSelected
        .SelectMany(problem => problem.AlertIds, (problem, id) => FindAlert(problem, id, state.Alerts))
        .OfType<AlertInfo>();

    private bool IsSingleNode(AppState state) =>
        panel.Selected is { Count: 1, NodeId.Length: > 0 } problem && GetCheckName(problem, state) is null;

    private ActionTarget? GetActionTarget(AppState state)
    {
        if (panel.Selected is not { Count: 1 } problem || state.LiveFleet.Find(problem.NodeId) is not { } node)
        {
            return null;
        }

        return ProblemsPanel.FindAlert(problem, state) is { } alert ? ActionTarget.From(alert, state) : new ActionTarget(node, "");
    }

    private void Mute(AppState state, AlertKeys alertKeys)
    {
        if (state.TimeTravel.IsActive || GetAlerts(state).Any())
        {
            alertKeys.BeginMute(state);
            return;
        }

        MutePrompt.Show(state, GetNames());
    }

    private void StartMaintenance(AppState state) => state.Form = new MaintenanceForm(state, nodes: string.Join(", ", GetNames()));

    private List<string> GetNames() => [.. panel.MarkedOrSelected.SelectMany(problem => problem.Names).Distinct()];

    private void Edit(AppState state)
    {
        if (GetCheckName(panel.Selected!, state) is { } check)
        {
            ConfigEditor.Edit(state, ConfigKind.Checks, check);
        }
        else if (NodeKeys.Labels.IsAllowed(state))
        {
            RunForNode(state, NodeKeys.Labels);
        }
        else
        {
            state.Notice = (OperatorKeyFilter.AdminRequiredMessage, false);
        }
    }

    private void RunForNode(AppState state, KeyboardShortcut key)
    {
        if (IsSingleNode(state))
        {
            key.Bindings[0].Handler!(state);
        }
        else
        {
            state.Notice = ("this problem is not specific to one node", false);
        }
    }

    private void ShowText(AppState state)
    {
        var problem = panel.Selected!;
        var ids = state.TimeTravel.IsActive ? [] : problem.AlertIds;
        List<AlertInfo> alerts = [.. ids.Select(state.Alerts.Find).OfType<AlertInfo>()];

        // The text of an outage has details that its alerts lack, such as a common label.
        var repeatsAlert = problem.Kind == ProblemKind.Alert && alerts.Count > 0;
        AlertTextView.Open(state, alerts, repeatsAlert ? "" : $"{string.Join(", ", problem.Names)}: {problem.Text}");
    }

    private void ShowChanges(AppState state)
    {
        var problem = panel.Selected!;
        var nodeId = state.LiveFleet.Find(problem.NodeId)?.Id;
        if (FindCheck(state) is { } check)
        {
            ChangesView.OpenCheck(state, check, nodeId, FindAlert(state));
        }
        else if (nodeId is null)
        {
            state.Notice = ($"{problem.Names[0]} does not belong to a monitored node", false);
        }
        else
        {
            ChangesView.Open(state, nodeId, FindAlert(state));
        }
    }

    private string? FindCheck(AppState state)
    {
        if (FindAlert(state) is { } alert)
        {
            return ChangesQueries.GetCheck(alert) is { Length: > 0 } check ? check : null;
        }

        return panel.Selected is { Kind: ProblemKind.Check } problem ? problem.Names[0] : null;
    }

    private AlertInfo? FindAlert(AppState state) => panel.Selected is { } problem ? ProblemsPanel.FindAlert(problem, state) : null;
}
