using ClusterMonitor.Tui.Views.Actions;
using ClusterMonitor.Tui.Views.Alerts;
using ClusterMonitor.Tui.Views.Checks;
using ClusterMonitor.Tui.Views.CommandPalette;
using ClusterMonitor.Tui.Views.Compare;
using ClusterMonitor.Tui.Views.Events;
using ClusterMonitor.Tui.Views.Help;
using ClusterMonitor.Tui.Views.Map;
using ClusterMonitor.Tui.Views.NodeDetails;
using ClusterMonitor.Tui.Views.Nodes;
using ClusterMonitor.Tui.Views.Processes;
using ClusterMonitor.Tui.Views.Top;
using ClusterMonitor.Tui.Views.Workloads;

namespace ClusterMonitor.Tui.Views;

internal static class ViewCatalog
{
    // Views are created lazily because most commands need only their names. Creating a view initializes the UI library, which doubles the
    // run time of a command.
    private static readonly (string Name, Func<IView> Create)[] All =
    [
        ("nodes", static () => new NodesView()),
        ("node", static () => new NodeView()),
        ("events", static () => new EventsView()),
        ("top", static () => new TopView()),
        ("map", static () => new MapView()),
        ("alerts", static () => new AlertsView()),
        ("help", static () => new HelpView()),
        ("processes", static () => new ProcessesView()),
        ("containers", static () => new ContainersView()),
        ("units", static () => new UnitsView()),
        ("jobs", static () => new JobsView()),
        ("compare", static () => new CompareView()),
        ("checks", static () => new ChecksView()),
        ("mesh", static () => new MeshView()),
        ("actions", static () => new ActionsView()),
        ("output", static () => new OutputView()),
    ];

    public static IEnumerable<string> Names => All.Select(v => v.Name);

    public static ViewSet Default => new(Create(), PaletteCommands.GetAll);

    public static IReadOnlyList<IView> Create() => [.. All.Select(v => v.Create())];
}
