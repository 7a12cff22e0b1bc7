namespace ClusterMonitor.Tui.Forms;

/// <summary>Asks for confirmation if quitting would also stop a process that other users depend on.</summary>
internal sealed class QuitForm : Form
{
    public QuitForm(string prompt, Action onKeepRunning)
    {
        Message = new FormMessage($"{prompt}\nPress y to stop it, or b to quit and keep it running in the background.");
        Actions =
        [
            new FormAction("No", state => state.Form = null) { ShortcutKeys = "nNq" },
            new FormAction("Yes", state => state.QuitRequested = true) { ShortcutKeys = "yY" },
            new FormAction("Run in background", KeepRunning) { ShortcutKeys = "bB" },
        ];

        void KeepRunning(AppState state)
        {
            onKeepRunning();
            state.QuitRequested = true;
        }
    }

    public override string Title => "Quit";

    public override IReadOnlyList<FormField> Fields => [];

    /// <summary>Gets the actions. "No" comes first so that pressing Enter does not quit by accident.</summary>
    public override IReadOnlyList<FormAction> Actions { get; }
}
