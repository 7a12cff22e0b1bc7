namespace ClusterMonitor.Tui.Forms;

internal sealed class TokenForm : Form
{
    private readonly FormField _role = new("for", "agent", "Space chooses: a machine to be watched, or a person who looks")
    {
        Options = ["agent", "dashboard"],
    };
    private readonly FormField _lifetime = new("good for", "1h", "how long the line may be used, once: 10m, 1h, 7d");
    private readonly FormField _namePattern = new("named", "*", "which name it may take: *, or such as web-*");

    private string? _joinCommand;

    public TokenForm()
    {
        Fields = [_role, _lifetime, _namePattern];
        Actions = [new FormAction("make the line to paste", CreateToken), new FormAction("copy it", CopyJoinCommand)];
        Message = new FormMessage("The line holds a secret that lets one machine in, once.");
    }

    public override string Title => "add a machine";

    public override IReadOnlyList<FormField> Fields { get; }

    public override IReadOnlyList<FormAction> Actions { get; }

    private void CopyJoinCommand(AppState state)
    {
        state.PendingClipboardText = _joinCommand;
        Message = _joinCommand is null
            ? new FormMessage("there is no line yet", false)
            : new FormMessage(
                $"{Message.Text}\nIt was given to your terminal's clipboard; where nothing can be pasted, that does not take it.", true);
    }

    private void CreateToken(AppState state)
    {
        if (!Hocon.HoconUnits.TryDuration(_lifetime.Text.Trim(), out var lifetime) || lifetime <= TimeSpan.Zero)
        {
            Message = new FormMessage($"\"{_lifetime.Text}\" is no time: 10m, 1h, 7d", false);
            return;
        }

        SendCommand(
            state,
            new MakeToken { Role = _role.Text, ForMs = (long)lifetime.TotalMilliseconds, Names = _namePattern.Text.Trim() },
            () => _joinCommand = Message.Text.Split('\n')[0]);
    }
}
