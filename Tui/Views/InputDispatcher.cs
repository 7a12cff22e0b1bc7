using ClusterMonitor.Tui.Forms;
using ClusterMonitor.Tui.TimeTravel;
using ClusterMonitor.Tui.Views.Alerts;
using ClusterMonitor.Tui.Views.Help;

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
            "next or previous sub-tab or tab",
            new KeyboardShortcut(
                "Tab  Shift-Tab",
                "",
                0,
                (Key.Tab, static state => Navigator.Cycle(state, 1)),
                (Key.Tab.WithShift, static state => Navigator.Cycle(state, -1)))
        },
        { "toggle help", new KeyboardShortcut("?", "", 0, ('?', Navigator.ToggleHelp), (Key.F1, Navigator.ToggleHelp)) },
        {
            "find a node, check, application, rule or view by name, or run a command; Tab completes",
            new KeyboardShortcut(':', "", 0, OpenCommandPalette)
        },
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
        if (state.Prompt is { } prompt)
        {
            // Replace line breaks with spaces so that words on adjacent lines stay separate.
            var line = text.Trim().Replace('\n', ' ');
            foreach (var rune in line.EnumerateRunes().Where(r => !Rune.IsControl(r)).Take(prompt.MaxLength))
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
        else if (state.View is HelpView help && key.TypedRune is { Value: not 'q' } typed && Rune.IsLetter(typed))
        {
            help.BeginSearch(state, typed.ToString());
        }
        else if (!state.View.CapturesAllKeys && OperatorKeyFilter.GetDenial(state, key) is { } denial)
        {
            state.Notice = (denial, false);
        }
        else if (state.View.CapturesAllKeys || !(GlobalKeys.TryHandle(state, key) || TimeNavigationKeyHandler.TryHandle(state, key)))
        {
            state.View.OnKey(state, key == Key.Backspace && !state.View.CapturesAllKeys ? Key.Esc : key);
        }
    }

    public static void OnMouse(AppState state, Mouse mouse)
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

        var link = state.HeaderLinks.Find(l => l.Area.Contains(mouse.ScreenPosition.X, mouse.ScreenPosition.Y));
        if (mouse.IsLeftPress && link != default)
        {
            link.Open(state, link.ViewName);
        }
        else if (mouse.ScreenPosition.Y > 0)
        {
            state.View.OnMouse(state, mouse);
        }

        state.OpenSelected();
    }

    /// <summary>Closes help first, because the commands that it lists belong to the view below it.</summary>
    private static void OpenCommandPalette(AppState state)
    {
        if (state.View is HelpView)
        {
            state.GoBack();
        }

        state.CommandInput.Begin(state);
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
        foreach (var tab in ViewCatalog.Tabs)
        {
            keys.Add("", new KeyboardShortcut(tab.Key, "", 0, state => Navigator.OpenTab(state, tab.GetDefaultView(state).Name)));
        }

        foreach (var entry in ViewCatalog.Entries.Where(e => e is { IsKeyGlobal: true, Key: not null }))
        {
            keys.Add("", new KeyboardShortcut(entry.Key!.Value, "", 0, state => Navigator.OpenForSelection(state, entry.Name)));
        }

        return keys;
    }

    public static void Quit(AppState state)
    {
        if (state.Form is not QuitForm && state.ConfirmQuit?.Invoke() is { ConfirmationPrompt: { } prompt } decision)
        {
            state.Form = new QuitForm(prompt, decision.OnKeepRunning, decision.OnInstallService);
        }
        else
        {
            state.QuitRequested = true;
        }
    }
}
