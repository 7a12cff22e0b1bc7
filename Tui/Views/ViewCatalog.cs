using ClusterMonitor.Tui.Views.Actions;
using ClusterMonitor.Tui.Views.Alerts;
using ClusterMonitor.Tui.Views.Boards;
using ClusterMonitor.Tui.Views.Changes;
using ClusterMonitor.Tui.Views.Checks;
using ClusterMonitor.Tui.Views.CommandPalette;
using ClusterMonitor.Tui.Views.Events;
using ClusterMonitor.Tui.Views.Explorer;
using ClusterMonitor.Tui.Views.Help;
using ClusterMonitor.Tui.Views.Logs;
using ClusterMonitor.Tui.Views.Map;
using ClusterMonitor.Tui.Views.NodeDetails;
using ClusterMonitor.Tui.Views.Nodes;
using ClusterMonitor.Tui.Views.Processes;
using ClusterMonitor.Tui.Views.Rules;
using ClusterMonitor.Tui.Views.Settings;
using ClusterMonitor.Tui.Views.Top;
using ClusterMonitor.Tui.Views.Workloads;

namespace ClusterMonitor.Tui.Views;

/// <param name="Key">The letter key that opens the view, if any.</param>
/// <param name="IsKeyGlobal">False if each view binds the key itself, because the action depends on that view's state.</param>
internal sealed record ViewEntry(string Name, string Description, Func<IView> Create, char? Key = null, bool IsKeyGlobal = true)
{
    /// <summary>Gets the text of the view's sub-tab.</summary>
    public string Label { get; init; } = Name;

    /// <summary>Gets another name that commands accept.</summary>
    public string? Alias { get; init; }

    /// <summary>Gets a predicate that hides the tab if it cannot be used. If opened by name, the view explains why.</summary>
    public Func<AppState, bool> IsAvailable { get; init; } = static _ => true;
}

/// <summary>A numbered tab. If it has several views, they appear as sub-tabs.</summary>
internal sealed record ViewTab(char Key, string Name, params ViewEntry[] Views)
{
    public ViewEntry GetDefaultView(AppState state)
    {
        foreach (var entry in Views)
        {
            if (entry.IsAvailable(state))
            {
                return entry;
            }
        }

        return Views[0];
    }
}

internal static class ViewCatalog
{
    // Views are created lazily because most commands need only their names. Creating a view initializes the UI library, which doubles the
    // run time of a command.
    public static readonly ViewTab[] Tabs =
    [
        new('1', "nodes",
        [
            new("nodes", "all nodes", static () => new NodesView()) { Label = "list" },
            new("map", "one tile per node", static () => new MapView()),
            new("mesh", "latency between agents", static () => new MeshView(), 'M')
            {
                IsAvailable = static state => !state.LiveFleet.Seed.MeshDisabled,
            },
        ]),
        new('2', "checks", [new("checks", "websites, ports and DNS", static () => new ChecksView())]),
        new('3', "alerts",
        [
            new("alerts", "active and past alerts", static () => new AlertsView()),
            new("muted", "everything that is muted, and until when", static () => new MutedView()) { Label = MutedView.Title },
        ]),
        new('4', "workloads",
        [
            new("applications", "databases, web servers and exporters", static () => new ApplicationsView(), 'P'),
            new("containers", "Docker, Podman and other containers", static () => new ContainersView(), 'd'),
            new("units", "systemd units and Windows services", static () => new UnitsView(), 'U'),
            new("jobs", "scheduled jobs", static () => new JobsView(), 'J'),
            new("kubernetes", "Kubernetes workloads and nodes", static () => new KubernetesView())
            {
                IsAvailable = static state => !state.LiveFleet.Seed.KubernetesUnused,
            },
        ]),
        new('5', "metrics",
        [
            new("explorer", "chart any metric across nodes", static () => new ExplorerView(), 'v', IsKeyGlobal: false),
            new("top", "nodes ranked by a metric", static () => new TopView()),
        ]),
        new('6', "boards", [new("boards", "saved pages of charts", static () => new BoardsView())]),
        new('7', "events", [new("events", "states, alerts, actions", static () => new EventsView())]),
        new('8', "logs",
        [
            new("logs", "search the logs of nodes", static () => new LogsView(), 'L') { IsAvailable = static state => state.IsOperator },
        ]),
        new('9', "settings",
        [
            new("rules", "alert rules", static () => new RulesView()),
            new("receivers", "where notifications are sent", static () => new ReceiversView()),
            new("routes", "which receivers get which alerts; on-call times", static () => new RoutesView()),
            new("maintenance", "active and scheduled maintenance", static () => new MaintenanceView()),
            new("targets", "Prometheus endpoints that agents scrape", static () => new ScrapeTargetsView()),
            new("users", "users of the web UI", static () => new UsersView()) { IsAvailable = static state => state.IsAdmin is true },
            new("seeds", "seeds, backups and Akka members", static () => new SeedsView()) { Alias = "cluster" },
        ]),
    ];

    /// <summary>The views that have no tab and open on top of the current view.</summary>
    public static readonly ViewEntry[] Details =
    [
        new("node", "details of the selected node", static () => new NodeView()),
        new("retired", "retired nodes and their history", static () => new RetiredNodesView()),
        new("board", "the panels of a board", static () => new BoardView()),
        new("walls", "links that show a board on a wall screen", static () => new WallsView()),
        new("processes", "processes of the selected node", static () => new ProcessesView(), 'p', IsKeyGlobal: false),
        new("changes", "what changed on a node or before an alert", static () => new ChangesView(), 'W', IsKeyGlobal: false),
        new("disk", "what fills a directory of the selected node", static () => new DiskScans.DiskUsageView(), 'F', IsKeyGlobal: false),
        new("text", "the full text of alerts", static () => new AlertTextView()),
        new("actions", "actions allowed on the selected node", static () => new ActionsView(), 'X'),
        new("output", "output of the last action or log request", static () => new OutputView(), 'O'),
        new("help", "keys and symbols", static () => new HelpView(), '?', IsKeyGlobal: false),
    ];

    private static readonly Dictionary<string, ViewTab> TabsByViewName =
        Tabs.SelectMany(tab => tab.Views, (tab, entry) => (entry.Name, tab)).ToDictionary(StringComparer.Ordinal);

    public static IReadOnlyList<ViewEntry> Entries { get; } = [.. Tabs.SelectMany(tab => tab.Views), .. Details];

    public static IEnumerable<string> Names => Entries.Select(v => v.Name);

    public static ViewSet Default => new(Create(), PaletteCommands.GetAll);

    public static IReadOnlyList<IView> Create() => [.. Entries.Select(v => v.Create())];

    /// <summary>Returns the tab that contains a view, or null for a detail view.</summary>
    public static ViewTab? FindTab(string viewName) => TabsByViewName.GetValueOrDefault(viewName);
}
