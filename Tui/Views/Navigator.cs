using ClusterMonitor.Tui.Views.Actions;
using ClusterMonitor.Tui.Views.Explorer;
using ClusterMonitor.Tui.Views.Help;
using ClusterMonitor.Tui.Views.Logs;
using ClusterMonitor.Tui.Views.NodeDetails;
using ClusterMonitor.Tui.Views.Workloads;

namespace ClusterMonitor.Tui.Views;

/// <summary>Switches between the tabs and views of <see cref="ViewCatalog"/>.</summary>
internal static class Navigator
{
    /// <summary>Returns the current view, or for a detail view, the nearest view in the back stack that belongs to a tab.</summary>
    public static IView GetActiveTabView(AppState state)
    {
        var view = state.View;
        for (var i = state.BackStack.Count - 1; i >= 0 && ViewCatalog.FindTab(view.Name) is null; i--)
        {
            view = state.BackStack[i];
        }

        return view;
    }

    /// <summary>Returns the target node for shortcuts: the highlighted row's node in a list, or otherwise the open node.</summary>
    public static string? GetTargetNodeId(AppState state) =>
        state.View is ExplorerView || ViewCatalog.FindTab(state.View.Name) is null ? state.Node.Id : state.View.GetSelectedNodeId(state);

    /// <summary>Makes the target node the subject of the detail views. Returns false if there is none.</summary>
    public static bool TrySelectNode(AppState state)
    {
        if (GetTargetNodeId(state) is not { } id)
        {
            return false;
        }

        state.Node.Open(id);
        return true;
    }

    /// <summary>Opens a view as a tab if it has one, and otherwise as a detail of the current view.</summary>
    public static void Open(AppState state, IView view)
    {
        if (ViewCatalog.FindTab(view.Name) is null)
        {
            state.Show(view);
        }
        else
        {
            state.SwitchTo(view);
        }
    }

    /// <summary>Opens a view as a tab, without the node or alert that it was last opened for.</summary>
    public static void OpenTab(AppState state, string viewName)
    {
        var view = state.GetView(viewName);
        if (view.ShowsAllByDefault)
        {
            view.ApplyArgument(state, "");
        }

        view.OnTabOpened();
        state.SwitchTo(view);
    }

    /// <summary>Replaces the current view with a sibling, and keeps the back stack and the selected node.</summary>
    public static void OpenSubTab(AppState state, string viewName)
    {
        var view = state.GetView(viewName);
        if (view is WorkloadsView && state.View is WorkloadsView current)
        {
            view.ApplyArgument(state, current.NodeName);
        }

        state.ReplaceView(view);
    }

    /// <summary>Handles the letter key of a view. Workloads and logs are limited to the open node or the selected alert, if any.</summary>
    public static void OpenForSelection(AppState state, string viewName)
    {
        var view = state.GetView(viewName);
        switch (view)
        {
            case var _ when view == state.View:
                break;
            case WorkloadsView when state.View is WorkloadsView:
                OpenSubTab(state, viewName);
                break;
            case WorkloadsView when state.View is NodeView:
                view.ApplyArgument(state, state.Fleet.Find(state.Node.Id)?.Name ?? "");
                state.Show(view);
                break;
            case ActionsView when !TrySelectNode(state):
                state.Notice = ("select a node first", false);
                break;
            case LogsView when LogsView.GetUnavailableReason(state) is { } reason:
                state.Notice = (reason, false);
                break;
            case LogsView logs when logs.TrySearchSelection(state):
                state.Show(view);
                break;
            case var _ when ViewCatalog.FindTab(viewName) is not null:
                OpenTab(state, viewName);
                break;
            default:
                if (view.ShowsAllByDefault)
                {
                    view.ApplyArgument(state, "");
                }

                state.Show(view);
                break;
        }
    }

    /// <summary>Moves through the views of all tabs. Siblings that were opened as a detail wrap around instead.</summary>
    public static void Cycle(AppState state, int offset)
    {
        var current = GetActiveTabView(state).Name;
        var tab = ViewCatalog.FindTab(state.View.Name);
        var wraps = tab is { Views.Length: > 1 } && state.BackStack.Count > 0;
        var entries = (wraps ? tab!.Views : ViewCatalog.Tabs.SelectMany(t => t.Views))
            .Where(e => e.Name == current || e.IsAvailable(state))
            .ToList();
        var next = entries[(entries.FindIndex(e => e.Name == current) + offset + entries.Count) % entries.Count].Name;
        if (ViewCatalog.FindTab(next) == tab)
        {
            OpenSubTab(state, next);
        }
        else
        {
            OpenTab(state, next);
        }
    }

    public static void ToggleHelp(AppState state)
    {
        if (state.View is HelpView)
        {
            state.GoBack();
        }
        else
        {
            OpenForSelection(state, "help");
        }
    }
}
