using ClusterMonitor.Tui.Forms.Config;
using ClusterMonitor.Tui.Forms.Settings;

namespace ClusterMonitor.Tui.Views;

/// <summary>Creates the key bindings that change the selected configuration entry.</summary>
internal static class ConfigKeys
{
    /// <param name="getName">Returns the name of the selected entry, or null if nothing is selected.</param>
    public static KeyboardShortcut CreateEditKey(ConfigKind kind, Func<string?> getName, int position) =>
        Create('E', "edit", position, getName, (state, name) => ConfigEditor.Edit(state, kind, name));

    public static KeyboardShortcut CreateDeleteKey(ConfigKind kind, Func<string?> getName, int position) =>
        Create('D', "delete", position, getName, (state, name) => ConfigEditor.Delete(state, kind, name));

    public static KeyboardShortcut CreatePauseKey(ConfigKind kind, Func<string?> getName, int position) =>
        Create(Key.Space, "pause", position, getName, (state, name) => EntryActions.TogglePause(state, kind, name));

    public static KeyboardShortcut Create(Key key, string label, int position, Func<string?> getName, Action<AppState, string> open) =>
        new(key, label, position, state =>
        {
            if (getName() is { } name)
            {
                open(state, name);
            }
        })
        { RequiresOperator = true, IsVisible = _ => getName() is not null };
}
