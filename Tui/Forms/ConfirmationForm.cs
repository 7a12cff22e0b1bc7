namespace ClusterMonitor.Tui.Forms;

/// <summary>Asks for confirmation before running a command. Closes on success, and shows the error otherwise.</summary>
internal sealed class ConfirmationForm : Form
{
    /// <param name="run">Sends the command and invokes the callback with the result text and whether it succeeded.</param>
    public ConfirmationForm(string title, string question, string verb, Action<AppState, Action<string, bool>> run)
    {
        Title = title;
        Message = new FormMessage($"{question} (y/n)");

        // Cancel comes first so that pressing Enter does not confirm by accident.
        Actions =
        [
            new FormAction("Cancel", state => state.Form = null) { ShortcutKeys = "nN" },
            new FormAction(verb, state => run(state, (text, succeeded) =>
            {
                Message = new FormMessage(text, succeeded);
                if (succeeded && state.Form == this)
                {
                    state.Form = null;
                }

                if (state.Form != this)
                {
                    state.Notice = (text, succeeded);
                }
            }))
            {
                ShortcutKeys = "yY",
            },
        ];
    }

    public override string Title { get; }

    public override IReadOnlyList<FormField> Fields => [];

    public override IReadOnlyList<FormAction> Actions { get; }
}
