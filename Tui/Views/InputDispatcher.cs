using ClusterMonitor.Tui.Forms;
using ClusterMonitor.Tui.TimeTravel;
using ClusterMonitor.Tui.Views.Alerts;
using ClusterMonitor.Tui.Views.Help;
using ClusterMonitor.Tui.Views.Logs;
using ClusterMonitor.Tui.Views.NodeDetails;

namespace ClusterMonitor.Tui.Views;

/// <summary>
/// Applies keyboard, mouse and paste events to the application state. Has no dependency on the clock, the terminal or actors.
/// </summary>
internal static class InputDispatcher
{
    /// <summary>The key bindings available in every view. Ctrl bindings also apply while a prompt is active.</summary>
    public static readonly KeyMap GlobalKeys = AddViewKeys(new KeyMap
    {
        {
            "next or previous view",
            new KeyboardShortcut(
                "Tab  Shift-Tab",
                "",
                0,
                (Key.Tab, static state => CycleTab(state, 1)),
                (Key.Tab.WithShift, static state => CycleTab(state, -1)))
        },
        { "toggle help", new KeyboardShortcut("?", "", 0, ('?', ToggleHelp), (Key.F1, ToggleHelp)) },
        { "open the command line; Tab completes", new KeyboardShortcut(':', "", 0, static state => state.CommandInput.Begin(state)) },
        { "redraw the screen", new KeyboardShortcut("Ctrl-L", "", 0, (Key.L.WithCtrl, static state => state.RedrawRequested = true)) },
        {
            "suspend to the shell; resume with fg",
            new KeyboardShortcut("Ctrl-Z", "", 0, (Key.Z.WithCtrl, static state => state.SuspendRequested = true))
        },
        { "quit", new KeyboardShortcut("q  Ctrl-C", "", 0, ('q', Quit), (Key.C.WithCtrl, Quit)) },
    });

    public static void OnKey(AppState state, Key key)
    {
        state.RecordUserInput();
        DispatchKey(state, key);
        state.OpenSelected();
    }

    public static void OnPaste(AppState state, string text)
    {
        if (state.Prompt is not null)
        {
            // Replace line breaks with spaces so that words on adjacent lines stay separate.
            var line = text.Trim().Replace('\n', ' ');
            foreach (var rune in line.EnumerateRunes().Where(r => !Rune.IsControl(r)).Take(Prompt.MaxLength))
            {
                DispatchKey(state, Key.FromRune(rune));
            }
        }

        state.OpenSelected();
    }

    private static void DispatchKey(AppState state, Key key)
    {
        ClearNotice(state);
        if ((key.IsCtrl && key.WithoutModifiers.TypedRune is not null && GlobalKeys.TryHandle(state, key)) || state.Form is not null)
        {
            return; // Forms handle their own keys.
        }

        if (state.CommandInput.Prompt is not null)
        {
            state.CommandInput.OnKey(state, key);
        }
        else if (state.Prompt is { } prompt)
        {
            prompt.OnKey(key);
        }
        else if (!state.View.CapturesAllKeys && state.TimeTravel.IsActive && key.TypedRune?.Value == 'n')
        {
            // The history banner shows this key in every view, so it takes precedence over the view's own keys.
            state.ReturnToLive();
        }
        else if (!state.View.CapturesAllKeys && OperatorKeyFilter.IsDenied(state, key))
        {
            state.Notice = (OperatorKeyFilter.AccessDeniedMessage, false);
        }
        else if (state.View.CapturesAllKeys || !(GlobalKeys.TryHandle(state, key) || TimeNavigationKeyHandler.TryHandle(state, key)))
        {
            state.View.OnKey(state, key);
        }
    }

    /// <param name="width">The screen width in columns.</param>
    public static void OnMouse(AppState state, Mouse mouse, int width)
    {
        if (!mouse.IsLeftPress && mouse.WheelDelta == 0)
        {
            return; // Ignore motion and other buttons.
        }

        state.RecordUserInput();
        ClearNotice(state);
        if (state.Form is not null || state.Prompt is not null || state.View.CapturesAllKeys)
        {
            return;
        }

        if (mouse.ScreenPosition.Y > 0)
        {
            state.View.OnMouse(state, mouse);
        }
        else if (mouse.IsLeftPress && Header.GetTabAt(mouse.ScreenPosition.X, width, state) is { } tab)
        {
            state.Show(tab);
        }

        state.OpenSelected();
    }

    private static void ClearNotice(AppState state)
    {
        if (state.View is not AlertsView)
        {
            state.Notice = ("", true);
        }
    }

    private static KeyMap AddViewKeys(KeyMap keys)
    {
        foreach (var entry in ViewCatalog.Entries.Where(e => e.IsKeyGlobal))
        {
            keys.Add("", new KeyboardShortcut(entry.Key, "", 0, state => ShowView(state, entry.Name)));
        }

        return keys;
    }

    /// <summary>Opens a view. When opened from the node view, a list that supports a node filter shows only that node.</summary>
    private static void ShowView(AppState state, string name)
    {
        var view = state.Views.First(v => v.Name == name);
        if (view.ShowsAllByDefault && view != state.View)
        {
            view.ApplyArgument(state, state.View is NodeView ? state.Fleet.Find(state.Node.Id)?.Name ?? "" : "");
        }
        else if (view is LogsView logs && view != state.View)
        {
            if (LogsView.GetUnavailableReason(state) is { } reason)
            {
                state.Notice = (reason, false);
                return;
            }

            logs.Open(state);
        }

        state.Show(view);
    }

    private static void CycleTab(AppState state, int offset)
    {
        var tabs = state.Views.Where(v => v.IsTab || v == state.View).ToList();
        state.Show(tabs[(tabs.IndexOf(state.View) + offset + tabs.Count) % tabs.Count]);
    }

    private static void ToggleHelp(AppState state)
    {
        if (state.View is HelpView)
        {
            state.Show(state.PreviousView ?? state.Views[0]);
        }
        else
        {
            var previousView = state.View;
            state.ShowView<HelpView>();
            state.PreviousView = previousView;
        }
    }

    public static void Quit(AppState state)
    {
        if (state.Form is not QuitForm && state.ConfirmQuit?.Invoke().ConfirmationPrompt is { } confirmationPrompt)
        {
            state.Form = new QuitForm(confirmationPrompt);
        }
        else
        {
            state.QuitRequested = true;
        }
    }
}
