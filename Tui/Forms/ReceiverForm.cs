using Hocon;

namespace ClusterMonitor.Tui.Forms;

internal sealed class ReceiverForm : Form
{
    private readonly FormField _typeField = new("Type", "email", "Space selects email, ntfy (push) or webhook")
    {
        Options = ["email", "ntfy", "webhook"],
    };
    private readonly FormField _nameField = new("Name", "ops", "Name used in rules and routes");
    private readonly FormField _recipientField;
    private readonly FormField _senderField;
    private readonly FormField _serverField;

    public ReceiverForm(AppState state)
    {
        _recipientField = new FormField("To", "", "Email address, ntfy topic or webhook URL");
        _senderField = new FormField(
            "From", $"monitor@{(state.LiveFleet.Seed.Name.Length > 0 ? state.LiveFleet.Seed.Name : "localhost")}", "Sender address")
        {
            IsApplicable = () => _typeField.Text == "email",
        };
        _serverField = new FormField("Server", "localhost:25", "SMTP host:port, or ntfy server (optional)")
        {
            IsApplicable = () => _typeField.Text != "webhook",
        };
        Fields = [_typeField, _recipientField, _serverField, _senderField, _nameField];
        Actions = [new FormAction("Send test", SendTest), new FormAction("Save", Save)];
        Message = new FormMessage("A receiver is required for alert notifications. Send a test to verify the settings.");
    }

    public override string Title => "New receiver";

    public override IReadOnlyList<FormField> Fields { get; }

    public override IReadOnlyList<FormAction> Actions { get; }

    public string ToHocon()
    {
        var origin = new HoconOrigin("receiver", 1, 1);
        var to = _recipientField.Text.Trim();
        var server = _serverField.Text.Trim();
        var isLocal = server.Split(':')[0] is "localhost" or "127.0.0.1" or "[";
        (string Key, string Value)[] fields = _typeField.Text switch
        {
            "email" => [("to", to), ("from", _senderField.Text.Trim()), ("server", server), ("tls", isLocal ? "none" : "")],
            "ntfy" => [("topic", to), ("url", server is "" or "localhost:25" ? "" : server)],
            _ => [("url", to), ("format", to.Contains("hooks.slack.com", StringComparison.Ordinal) ? "slack" : "")],
        };
        return new HoconObject(
            [.. fields
                .Prepend(("type", _typeField.Text))
                .Where(f => f.Item2.Length > 0)
                .Select(f => new KeyValuePair<string, HoconValue>(f.Item1, new HoconScalar(f.Item2, quoted: true, origin)))],
            origin).ToHocon();
    }

    private void SendTest(AppState state)
    {
        if (Validate())
        {
            SendCommand(state, new TestReceiver { Name = _nameField.Text.Trim(), Receiver = ToHocon() });
        }
    }

    private void Save(AppState state)
    {
        if (Validate())
        {
            var name = _nameField.Text.Trim();
            SendCommand(
                state, CreateAddRequest(state, "receivers", name, ToHocon()) ?? new KeepReceiver { Name = name, Receiver = ToHocon() });
        }
    }

    private bool Validate()
    {
        var hasRecipient = _recipientField.Text.Trim().Length > 0;
        Message = hasRecipient ? Message : new FormMessage("a recipient is required", false);
        return hasRecipient;
    }
}
