namespace ClusterMonitor.Tui.Forms;

/// <summary>Asks for confirmation if quitting would also stop a process that other users depend on.</summary>
internal sealed class QuitForm : Form
{
    public QuitForm(string prompt) => Message = new FormMessage(prompt);

    public override string Title => "Quit";

    public override IReadOnlyList<FormField> Fields => [];

    /// <summary>Gets the actions. "No" comes first so that pressing Enter does not quit by accident.</summary>
    public override IReadOnlyList<FormAction> Actions { get; } =
        [
            new FormAction("No", state => state.Form = null) { ShortcutKeys = "nNq" },
            new FormAction("Yes", state => state.QuitRequested = true) { ShortcutKeys = "yY" },
        ];
}
