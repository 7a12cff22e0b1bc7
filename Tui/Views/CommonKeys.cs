using ClusterMonitor.Tui.Fleet;
using ClusterMonitor.Tui.Forms;
using ClusterMonitor.Tui.Views.Explorer;
using ClusterMonitor.Tui.Views.NodeDetails;
using ClusterMonitor.Tui.Views.Nodes;
using ClusterMonitor.Tui.Views.Processes;
using ClusterMonitor.Tui.Views.Top;

namespace ClusterMonitor.Tui.Views;

internal static class CommonKeys
{
    public const string NoHostMetricsNotice = "this agent does not collect host metrics";

    public static readonly KeyboardShortcut Help = new('?', "help", 0);
    public static readonly KeyboardShortcut Quit = new('q', "quit", 0);
    public static readonly KeyboardShortcut Back = CreateBackKey(static () => false, static () => { });
    public static readonly KeyboardShortcut Command = new(':', "command", 0);
    public static readonly KeyboardShortcut Filter = new('/', "filter", 0, static state => state.ShowPrompt(
        new Prompt("filter", "web  rack=a7  state:down  cpu>80  !db") { OnTextChanged = state.FilterNodes }, state.Nodes.FilterText));

    /// <summary>The footer hint for marks. <see cref="KeyboardShortcut.ForRowSelection"/> binds the key.</summary>
    public static readonly KeyboardShortcut Mark = new(Key.Space, "mark", 0);

    public static readonly KeyboardShortcut TimeNavigation = new("←→", "time", 0);
    public static readonly KeyboardShortcut Compare = new('v', "compare", 0, ExplorerView.Compare);

    public static readonly KeyboardShortcut NewRule = new(
        'w', "new rule", 0, static state => state.Form = CreateRuleForm(state))
    { RequiresOperator = true };

    public static readonly KeyboardShortcut AddNode = new('N', "add node", 0, TokenForm.Open) { RequiresOperator = true };

    public static readonly KeyboardShortcut Processes = new('p', "processes", 0, static state =>
    {
        if (GetProcessesUnavailableReason(state) is { } reason)
        {
            state.Notice = (reason, false);
        }
        else if (Navigator.TrySelectNode(state))
        {
            state.ShowView<ProcessesView>();
        }
    })
    { IsVisible = static state => Navigator.GetTargetNodeId(state) is not null && GetProcessesUnavailableReason(state) is null };

    public static KeyboardShortcut CreateExpandKey(string subject, int position, Action toggle) =>
        new('e', $"expand {subject}", position, _ => toggle()) { ShortLabel = "expand" };

    /// <summary>Creates the Esc key for a view that first dismisses something of its own, such as a filter, and then goes back.</summary>
    public static KeyboardShortcut CreateBackKey(Func<bool> canDismiss, Action dismiss) => new(Key.Esc, "back", 20, state =>
    {
        if (canDismiss())
        {
            dismiss();
        }
        else
        {
            state.GoBack();
        }
    })
    { IsVisible = state => state.BackStack.Count > 0 || canDismiss() };

    public static void OpenSelected(AppState state)
    {
        if (state.Nodes.Selected is { } selected)
        {
            state.OpenNode(selected.Id);
        }
    }

    /// <summary>Handles Esc in node lists. Clears the filter if one is set; otherwise returns to live data or goes back.</summary>
    public static void ClearFilterOrReturnToLive(AppState state)
    {
        if (state.Nodes.FilterText.Length > 0)
        {
            state.FilterNodes("");
        }
        else
        {
            ReturnToLiveOrGoBack(state);
        }
    }

    public static void ReturnToLiveOrGoBack(AppState state)
    {
        if (state.TimeTravel.IsActive)
        {
            state.ReturnToLive();
        }
        else
        {
            state.GoBack();
        }
    }

    /// <summary>Creates a rule form for the metric in the current view.</summary>
    public static RuleForm CreateRuleForm(AppState state)
    {
        var metric = state.View switch
        {
            TopView => state.Top.Metric,
            IMetricView metricView => metricView.Metric,
            _ when state.View is NodesView && state.Nodes.SortColumn.IsNumeric => MetricSelection.Parse(state.Nodes.SortColumn.Key, out _),
            _ => null,
        };
        return CreateRuleForm(state, metric ?? MetricSelection.FromColumn(SummaryColumn.Cpu));
    }

    /// <summary>
    /// Creates a rule form for the open node, or for all nodes in other views. The threshold is suggested from the highest current value.
    /// </summary>
    public static RuleForm CreateRuleForm(AppState state, MetricSelection metric)
    {
        var openNode = state.View is NodeView ? state.Fleet.Find(state.Node.Id) : null;
        var rows = openNode is null ? state.Fleet.Rows.Where(r => r.HasCurrentMetrics) : [openNode];
        var values = metric.Column is { } column ? rows.Select(r => r.GetValue(column)).Where(v => !double.IsNaN(v)) : [];
        return new RuleForm(metric, values.DefaultIfEmpty(double.NaN).Max(), openNode?.Name ?? "");
    }

    private static string? GetProcessesUnavailableReason(AppState state) => state.Fleet.Find(Navigator.GetTargetNodeId(state)) switch
    {
        { Identity.IsDevice: true } => "processes are not available for SNMP devices",
        { AreHostMetricsDisabled: true } => NoHostMetricsNotice,
        _ => null,
    };
}

internal interface IMetricView
{
    MetricSelection? Metric { get; }
}
