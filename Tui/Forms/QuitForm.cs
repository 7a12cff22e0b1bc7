namespace ClusterMonitor.Tui.Forms;

/// <summary>Asks for confirmation if quitting would also stop a process that other users depend on.</summary>
internal sealed class QuitForm : Form
{
    public QuitForm(string prompt, Action onKeepRunning, Action? onInstallService = null)
    {
        var text = $"{prompt}\nPress y to stop it, or b to quit and keep it running in the background until the next reboot.";
        List<FormAction> actions =
        [
            new FormAction("No", state => state.Form = null) { ShortcutKeys = "nNq" },
            new FormAction("Yes", state => state.QuitRequested = true) { ShortcutKeys = "yY" },
            new FormAction("Run in background", state => Quit(state, onKeepRunning)) { ShortcutKeys = "bB" },
        ];
        if (onInstallService is not null)
        {
            text += "\nPress s to install it as a service that starts at boot. This takes a few minutes and uses sudo.";
            actions.Add(new FormAction("Install service", state => Quit(state, onInstallService)) { ShortcutKeys = "sS" });
        }

        Message = new FormMessage(text);
        Actions = actions;
    }

    public override string Title => "Quit";

    public override IReadOnlyList<FormField> Fields => [];

    /// <summary>Gets the actions. "No" comes first so that pressing Enter does not quit by accident.</summary>
    public override IReadOnlyList<FormAction> Actions { get; }

    private static void Quit(AppState state, Action onChosen)
    {
        onChosen();
        state.QuitRequested = true;
    }
}
