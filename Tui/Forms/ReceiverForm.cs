using ClusterMonitor.Tui.Forms.Config;
using Google.Protobuf;
using Hocon;

namespace ClusterMonitor.Tui.Forms;

internal sealed class ReceiverForm : EntryForm
{
    private const string EmailType = "email";

    private readonly string _seedName;

    public ReceiverForm(string seedName, ConfigItem? item, IReadOnlyList<ReceiverTypeInfo>? catalog = null)
        : base(ConfigKind.Receivers, item, catalog)
    {
        _seedName = seedName;
        Message = new FormMessage("Send a test notification to verify the settings before you save.");
        if (item is not null || TypeField.Text != EmailType || Settings.Find("tls")?.Field is not { } tls)
        {
            return;
        }

        Settings.Find("from")?.Field.Text = $"monitor@{(seedName.Length > 0 ? seedName : "localhost")}";

        // Local relays rarely support STARTTLS, and port 465 requires implicit TLS.
        var server = Settings.Find("server")!.Field;
        Action selectTls = () => tls.Text = HostAddress.IsLoopback(server.Text.Trim()) ? "none"
            : server.Text.Trim().EndsWith(":465", StringComparison.Ordinal) ? "implicit"
            : "starttls";
        server.OnEdited += selectTls;
        tls.OnEdited += () => server.OnEdited -= selectTls;
    }

    public override IReadOnlyList<FormAction> Actions => [new FormAction("Send test", SendTest), .. base.Actions];

    public static Form Create(AppState state) => new ReceiverForm(state.LiveFleet.Seed.Name, item: null);

    protected override EntryForm Recreate(ConfigItem? item, IReadOnlyList<ReceiverTypeInfo> catalog) =>
        new ReceiverForm(_seedName, item, catalog);

    protected override string SuggestName() => TypeField.Text;

    protected override HoconObject CreateBody(Func<FormField, bool> isOmitted)
    {
        var body = base.CreateBody(isOmitted).WithValue(["type"], FieldText.Quote(TypeField.Text));

        // An unchanged server is kept as it is, because the seed would require the password again.
        var isRelay = TypeField.Text == EmailType && Settings.GetText("tls") == "none"
            && Settings.Fields.Any(entry => entry is { Info.Key: "server" or "tls", IsChanged: true });
        return isRelay ? body.WithValue(["server"], FieldText.Quote(SmtpRelay.AddDefaultPort(Settings.GetText("server")))) : body;
    }

    private void SendTest(AppState state)
    {
        if (!Validate(state))
        {
            return;
        }

        Message = new FormMessage("sending a test notification");
        state.Send(state.WithUser(new TestReceiver { Name = Name, Receiver = ConfigJson.Serialize(CreateBody(_ => false)) }), response =>
        {
            Message = response is CommandSucceeded done
                ? new FormMessage(done.Text, true)
                : new FormMessage((response as QueryRefused)?.Text ?? "no response; check the address of the destination", false);
            if (response is QueryRefused rejection)
            {
                OnRejected(state, rejection);
            }
        });
    }
}
