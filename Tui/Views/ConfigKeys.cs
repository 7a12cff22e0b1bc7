using ClusterMonitor.Tui.Forms;
using ClusterMonitor.Tui.Forms.Config;
using ClusterMonitor.Tui.Forms.Settings;

namespace ClusterMonitor.Tui.Views;

/// <summary>A view whose rows are configuration entries.</summary>
internal interface IEntryList
{
    IEnumerable<(string Name, bool IsEnabled)> MarkedEntries { get; }
}

/// <summary>Creates the key bindings that change the selected or marked configuration entries.</summary>
internal static class ConfigKeys
{
    /// <param name="getName">Returns the name of the selected entry, or null if nothing is selected.</param>
    public static KeyboardShortcut CreateEditKey(ConfigKind kind, Func<string?> getName, int position) =>
        Create('E', "edit", position, getName, (state, name) => ConfigEditor.Edit(state, kind, name));

    public static KeyboardShortcut CreateDeleteKey(ConfigKind kind, Func<string?> getName, int position) =>
        new('D', "delete", position, state => Delete(state, kind, getName()))
        {
            RequiresOperator = true,
            IsVisible = state => getName() is not null || GetMarked(state).Count > 0,
        };

    public static KeyboardShortcut CreatePauseKey(ConfigKind kind, Func<string?> getName, int position) =>
        new('z', "pause", position, state => TogglePause(state, kind, getName()))
        {
            RequiresOperator = true,
            IsVisible = state => getName() is not null || GetMarked(state).Count > 0,
        };

    public static KeyboardShortcut Create(Key key, string label, int position, Func<string?> getName, Action<AppState, string> open) =>
        new(key, label, position, state =>
        {
            if (getName() is { } name)
            {
                open(state, name);
            }
        })
        { RequiresOperator = true, IsVisible = _ => getName() is not null };

    public static void Delete(AppState state, ConfigKind kind, string? selectedName)
    {
        if (GetMarked(state) is [_, ..] marked)
        {
            state.Form = EntrySelectionForm.ForDelete(kind, marked.ConvertAll(entry => entry.Name));
        }
        else if (selectedName is not null && kind == SettingsKinds.Users)
        {
            DeleteUserForm.Open(state, selectedName);
        }
        else if (selectedName is not null)
        {
            ConfigEditor.Delete(state, kind, selectedName);
        }
    }

    private static void TogglePause(AppState state, ConfigKind kind, string? selectedName)
    {
        if (GetMarked(state) is [_, ..] marked)
        {
            var names = marked.ConvertAll(entry => entry.Name);
            state.Form = marked.Exists(entry => entry.IsEnabled)
                ? EntrySelectionForm.ForPause(kind, names)
                : EntrySelectionForm.ForResume(kind, names);
        }
        else if (selectedName is not null)
        {
            EntryActions.TogglePause(state, kind, selectedName);
        }
    }

    private static List<(string Name, bool IsEnabled)> GetMarked(AppState state) => [.. (state.View as IEntryList)?.MarkedEntries ?? []];
}
