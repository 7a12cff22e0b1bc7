namespace ClusterMonitor.Tui.Forms;

/// <summary>Shows a secret link and offers to copy it.</summary>
internal sealed class LinkForm : Form
{
    private string _text;

    public LinkForm(string title, string url, string description)
    {
        _text = $"{url}\n{description}";
        Title = title;
        Message = new FormMessage(_text);
        Actions =
        [
            new FormAction("Copy", state =>
            {
                state.PendingClipboardText = url;
                Message = new FormMessage($"{_text}\nSent to the terminal clipboard, if the terminal supports it.", true);
            }),
            new FormAction("Close", state => state.Form = null),
        ];
    }

    public override string Title { get; }

    public override IReadOnlyList<FormField> Fields => [];

    public override IReadOnlyList<FormAction> Actions { get; }

    public void AddLines(IEnumerable<string> lines) => Message = new FormMessage(_text = string.Join('\n', [_text, .. lines]));
}
