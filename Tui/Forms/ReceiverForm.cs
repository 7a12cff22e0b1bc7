using Hocon;

namespace ClusterMonitor.Tui.Forms;

internal sealed class ReceiverForm : Form
{
    private readonly FormField _type = new(
        "by", "email", "Space chooses: a mail, a push message to a phone by ntfy, or JSON to an address of a chat or program")
    {
        Options = ["email", "ntfy", "webhook"],
    };
    private readonly FormField _name = new("called", "ops", "how rules and routes name it");
    private readonly FormField _to;
    private readonly FormField _from;
    private readonly FormField _server;

    public ReceiverForm(AppState state)
    {
        _to = new FormField("to", "", "you@example.org; for ntfy a topic; for a webhook https://chat.example.org/hook");
        _from = new FormField(
            "from", $"monitor@{(state.LiveFleet.Seed.Name.Length > 0 ? state.LiveFleet.Seed.Name : "localhost")}", "the mail's sender")
        {
            IsApplicable = () => _type.Text == "email",
        };
        _server = new FormField(
            "server", "localhost:25", "the mail server that takes it: localhost:25, mx.example.org:587; for ntfy empty, or your own")
        {
            IsApplicable = () => _type.Text != "webhook",
        };
        Fields = [_type, _to, _server, _from, _name];
        Actions = [new FormAction("send a test", SendTest), new FormAction("keep it", Save)];
        Message = new FormMessage("Without a receiver nobody is notified of alerts. Send a test first: it shows what is wrong.");
    }

    public override string Title => "who is told";

    public override IReadOnlyList<FormField> Fields { get; }

    public override IReadOnlyList<FormAction> Actions { get; }

    public string ToHocon()
    {
        var origin = new HoconOrigin("receiver", 1, 1);
        var to = _to.Text.Trim();
        var server = _server.Text.Trim();
        var isLocal = server.Split(':')[0] is "localhost" or "127.0.0.1" or "[";
        (string Key, string Value)[] fields = _type.Text switch
        {
            "email" => [("to", to), ("from", _from.Text.Trim()), ("server", server), ("tls", isLocal ? "none" : "")],
            "ntfy" => [("topic", to), ("url", server is "" or "localhost:25" ? "" : server)],
            _ => [("url", to), ("format", to.Contains("hooks.slack.com", StringComparison.Ordinal) ? "slack" : "")],
        };
        return new HoconObject(
            [.. fields
                .Prepend(("type", _type.Text))
                .Where(f => f.Item2.Length > 0)
                .Select(f => new KeyValuePair<string, HoconValue>(f.Item1, new HoconScalar(f.Item2, quoted: true, origin)))],
            origin).ToHocon();
    }

    private void SendTest(AppState state)
    {
        if (Validate())
        {
            SendCommand(state, new TestReceiver { Name = _name.Text.Trim(), Receiver = ToHocon() });
        }
    }

    private void Save(AppState state)
    {
        if (Validate())
        {
            SendCommand(state, new KeepReceiver { Name = _name.Text.Trim(), Receiver = ToHocon() });
        }
    }

    private bool Validate()
    {
        var hasRecipient = _to.Text.Trim().Length > 0;
        Message = hasRecipient ? Message : new FormMessage("say to whom", false);
        return hasRecipient;
    }
}
