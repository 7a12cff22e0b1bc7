namespace ClusterMonitor.Tui;

internal sealed class TokenForm : Form
{
    private readonly FormField _role = new("for", "agent", "Space chooses: a machine to be watched, or a person who looks")
    {
        Options = ["agent", "dashboard"],
    };
    private readonly FormField _time = new("good for", "1h", "how long the line may be used, once: 10m, 1h, 7d");
    private readonly FormField _names = new("named", "*", "which name it may take: *, or such as web-*");

    private string? _line;

    public TokenForm()
    {
        Fields = [_role, _time, _names];
        Acts = [new FormAction("make the line to paste", Make), new FormAction("copy it", Copy)];
        Word = new FormMessage("The line holds a secret that lets one machine in, once.");
    }

    public override string Title => "add a machine";

    public override IReadOnlyList<FormField> Fields { get; }

    public override IReadOnlyList<FormAction> Acts { get; }

    private void Copy(AppState state)
    {
        state.ToCopy = _line;
        Word = _line is null
            ? new FormMessage("there is no line yet", false)
            : new FormMessage(
                $"{Word.Text}\nIt was given to your terminal's clipboard; where nothing can be pasted, that does not take it.", true);
    }

    private void Make(AppState state)
    {
        if (!Hocon.HoconUnits.TryDuration(_time.Text.Trim(), out var time) || time <= TimeSpan.Zero)
        {
            Word = new FormMessage($"\"{_time.Text}\" is no time: 10m, 1h, 7d", false);
            return;
        }

        Order(
            state,
            new MakeToken { Role = _role.Text, ForMs = (long)time.TotalMilliseconds, Names = _names.Text.Trim() },
            () => _line = Word.Text.Split('\n')[0]);
    }
}
