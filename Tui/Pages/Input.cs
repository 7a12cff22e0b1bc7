using Terminal.Gui.Input;

namespace ClusterMonitor.Tui;

/// <summary>Applies keys, mouse and pastes to the state. No clock, no terminal, no actor in here.</summary>
internal static class Input
{
    /// <summary>The keys of every page. Those with Control hold even while a line is being typed.</summary>
    public static readonly KeyMap Everywhere = WithTabs(new KeyMap
    {
        {
            "from view to view",
            new PageKey(
                "1 2 3 …  Tab", "", 0, (Key.Tab, static state => Step(state, 1)), (Key.Tab.WithShift, static state => Step(state, -1)))
        },
        { "this help, and back", new PageKey("?", "", 0, ('?', ToggleHelp), (Key.F1, ToggleHelp)) },
        { "a command: all that has a key or a verb; Tab completes", new PageKey(':', "", 0, static state => state.Line.Begin(state)) },
        { "redraw the screen", new PageKey("Ctrl-L", "", 0, (Key.L.WithCtrl, static state => state.RedrawRequested = true)) },
        { "to the shell; fg comes back", new PageKey("Ctrl-Z", "", 0, (Key.Z.WithCtrl, static state => state.SuspendRequested = true)) },
        { "quit", new PageKey("q  Ctrl-C", "", 0, ('q', Quit), (Key.C.WithCtrl, Quit)) },
    });

    public static void OnKey(AppState state, Key key)
    {
        state.Used();
        Press(state, key);
        state.OpenSelected();
    }

    public static void OnPaste(AppState state, string text)
    {
        if (state.Prompt is not null)
        {
            // Lines become one: words on two lines stay two words.
            var line = text.Trim().Replace('\n', ' ');
            foreach (var rune in line.EnumerateRunes().Where(r => !Rune.IsControl(r)).Take(Prompt.MaxLength))
            {
                Press(state, Key.Typing(rune));
            }
        }

        state.OpenSelected();
    }

    private static void Press(AppState state, Key key)
    {
        ForgetNotice(state);
        if ((key.IsCtrl && key.Bare.Typed is not null && Everywhere.Run(state, key)) || state.Form is not null)
        {
            return; // the fields of a form take the rest
        }

        if (state.Line.Prompt is not null)
        {
            state.Line.OnKey(state, key);
        }
        else if (state.Prompt is { } line)
        {
            line.OnKey(key);
        }
        else if (!state.View.TakesAllKeys && OperatorKeys.Refuses(state, key))
        {
            state.Notice = (OperatorKeys.Refusal, false);
        }
        else if (state.View.TakesAllKeys || !(Everywhere.Run(state, key) || TimeKeys.Run(state, key)))
        {
            state.View.OnKey(state, key);
        }
    }

    /// <param name="width">Of the screen, columns.</param>
    public static void OnMouse(AppState state, Mouse mouse, int width)
    {
        if (!mouse.IsPress && mouse.Wheel == 0)
        {
            return; // nobody listens to motion and other buttons
        }

        state.Used();
        ForgetNotice(state);
        if (state.Form is not null || state.Prompt is not null || state.View.TakesAllKeys)
        {
            return;
        }

        if (mouse.ScreenPosition.Y > 0)
        {
            state.View.OnMouse(state, mouse);
        }
        else if (mouse.IsPress && Header.TabAt(mouse.ScreenPosition.X, width, state) is { } tab)
        {
            state.Show(tab);
        }

        state.OpenSelected();
    }

    private static void ForgetNotice(AppState state)
    {
        if (state.View is not AlertsView)
        {
            state.Notice = ("", true);
        }
    }

    private static KeyMap WithTabs(KeyMap keys)
    {
        for (var i = 0; i < 9; i++)
        {
            var index = i;
            keys[(char)('1' + i)] = state => state.Show(state.Views.Where(v => v.IsTab).ElementAtOrDefault(index) ?? state.View);
        }

        return keys;
    }

    private static void Step(AppState state, int by)
    {
        var tabs = state.Views.Where(v => v.IsTab || v == state.View).ToList();
        state.Show(tabs[(tabs.IndexOf(state.View) + by + tabs.Count) % tabs.Count]);
    }

    private static void ToggleHelp(AppState state)
    {
        if (state.View is HelpView)
        {
            state.Show(state.Before ?? state.Views[0]);
        }
        else
        {
            var before = state.View;
            state.ShowView<HelpView>();
            state.Before = before;
        }
    }

    public static void Quit(AppState state)
    {
        if (state.Form is not QuitForm && state.AskBeforeQuit?.Invoke().Question is { } question)
        {
            state.Form = new QuitForm(question);
        }
        else
        {
            state.Quit = true;
        }
    }
}
