namespace ClusterMonitor.Tui.Forms;

internal sealed class TokenForm : Form
{
    private readonly FormField _role = new("Role", "agent", "Space selects agent (monitored node) or dashboard (viewer)")
    {
        Options = ["agent", "dashboard"],
    };
    private readonly FormField _lifetime = new("Expires in", "1h", "Lifetime of the single-use token, such as 10m, 1h or 7d");
    private readonly FormField _namePattern = new("Name", "*", "Pattern that the name must match, such as * or web-*");
    private readonly FormField _allowLogs;

    private string? _joinCommand;

    public TokenForm(AppState state)
    {
        _allowLogs = new FormField("Allow logs", FormField.Off, "Lets operators read logs. Requires the Linux package")
        {
            IsCheckBox = true,
            IsApplicable = () => _role.Text == "agent",
        };
        Fields = [_role, _lifetime, _namePattern, _allowLogs];
        Actions = [new FormAction("Create join command", CreateToken), new FormAction("Copy", CopyJoinCommand)];
        Message = new FormMessage(
            "The join command contains a secret single-use token."
            + (HostAddress.IsLoopback(state.LiveFleet.Seed.Address)
                ? "\nThis seed accepts only local connections. To add another machine, first restart the seed with --host 0.0.0.0."
                : ""));
    }

    public override string Title => "Add node";

    public override IReadOnlyList<FormField> Fields { get; }

    public override IReadOnlyList<FormAction> Actions { get; }

    private void CopyJoinCommand(AppState state)
    {
        state.PendingClipboardText = _joinCommand;
        Message = _joinCommand is null
            ? new FormMessage("create a join command first", false)
            : new FormMessage(
                $"{Message.Text}\nSent to the terminal clipboard. If pasting fails, the terminal does not support clipboard access.", true);
    }

    private void CreateToken(AppState state)
    {
        if (!Hocon.HoconUnits.TryDuration(_lifetime.Text.Trim(), out var lifetime) || lifetime <= TimeSpan.Zero)
        {
            Message = new FormMessage($"invalid duration \"{_lifetime.Text}\"; expected a value such as 10m, 1h or 7d", false);
            return;
        }

        SendCommand(
            state,
            new MakeToken { Role = _role.Text, ForMs = (long)lifetime.TotalMilliseconds, Names = _namePattern.Text.Trim() },
            () =>
            {
                var lines = UnifiedCli.ConvertJoinCommand(Message.Text).Split('\n');
                _joinCommand = _allowLogs.IsApplicable() && _allowLogs.IsChecked ? $"sudo {lines[0]} --allow-logs" : lines[0];
                Message = Message with { Text = string.Join('\n', lines.Skip(1).Prepend(_joinCommand)) };
            });
    }
}
