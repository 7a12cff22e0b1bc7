namespace ClusterMonitor.Tui;

/// <summary>Asked before what others need is ended.</summary>
internal sealed class QuitForm : Form
{
    public QuitForm(string question) => Word = new FormMessage(question);

    public override string Title => "quit";

    public override IReadOnlyList<FormField> Fields => [];

    /// <summary>Enter alone ends nothing.</summary>
    public override IReadOnlyList<FormAction> Acts { get; } =
        [
            new FormAction("no", state => state.Form = null) { Letters = "nNq" },
            new FormAction("yes", state => state.Quit = true) { Letters = "yY" },
        ];
}
