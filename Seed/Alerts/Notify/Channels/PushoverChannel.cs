using ClusterMonitor.Seed.Alerts.Notify.Words;

namespace ClusterMonitor.Seed.Alerts.Notify.Channels;

/// <summary>
/// Push messages by Pushover (pushover.net/api). In an emergency a phone rings each minute until somebody acknowledges there, or the alerts
/// are over.
/// </summary>
internal sealed record PushoverChannel(
    WebAddress Server, Secret Token, Secret User, string? Device, bool HasEmergencies, TlsTrust Tls, ChannelDependencies Needs) : IChannel
{
    private const int Longest = 1_024;
    private const int LongestTitle = 250;
    private const int LongestLink = 512;

    /// <summary>400 names the wrong fields as keys of the answer; the others are settings.</summary>
    private static readonly HttpService Service = new("Pushover", (status, said) =>
        status == HttpStatusCode.RequestEntityTooLarge
        || (status == HttpStatusCode.BadRequest && HttpService.Find(said, "message") is not null));

    public string Where => $"Pushover by {Server.Shown}";

    public static IChannel Read(ReceiverFields fields, ChannelDependencies needs) => new PushoverChannel(
        fields.Address("url", "https://api.pushover.net"),
        fields.Secret("token"),
        fields.Secret("user"),
        fields.OptionalText("device"),
        fields.Flag("emergency", ifAbsent: false),
        TlsTrust.Read(fields),
        needs);

    public async Task<Delivery> SendAsync(Notification notification, SecretRedactor vault, CancellationToken token)
    {
        var key = vault.Reveal(Token);
        if (HasEmergencies && notification.Kind == NotificationKind.Resolved)
        {
            var cancelled = await PostAsync($"receipts/cancel_by_tag/{notification.Thread}.json", []).ConfigureAwait(false);
            if (cancelled.Outcome == DeliveryOutcome.Retry)
            {
                return cancelled;
            }
        }

        return await PostAsync("messages.json", Form(notification, vault.Reveal(User))).ConfigureAwait(false);

        async Task<Delivery> PostAsync(string path, IEnumerable<KeyValuePair<string, string>> form)
        {
            using var content = new FormUrlEncodedContent(form.Prepend(new("token", key)));
            using var request = HttpPost.Request(Server.Reveal(vault, $"1/{path}"), notification, content);
            return await HttpPost.SendAsync(request, Service, Tls, Needs, vault, token).ConfigureAwait(false);
        }
    }

    private Dictionary<string, string> Form(Notification notification, string user)
    {
        var form = new Dictionary<string, string>
        {
            ["user"] = user,
            ["title"] = TextSanitizer.Short(NotificationText.Subject(notification), LongestTitle),
            ["message"] = ChatText.WithoutSubject(notification with { Link = "" }, Longest),
            ["timestamp"] = notification.At.ToUnixTimeSeconds().ToString(CultureInfo.InvariantCulture),
            ["priority"] = "0",
        };
        if (Device is not null)
        {
            form["device"] = Device;
        }

        if (notification.Link.Length is > 0 and <= LongestLink)
        {
            form["url"] = notification.Link;
            form["url_title"] = NotificationText.LinkLabel(notification);
        }

        if (notification is { Severity: Severity.Critical, Kind: not (NotificationKind.Resolved or NotificationKind.Test) })
        {
            form["priority"] = HasEmergencies ? "2" : "1";
            form["retry"] = "60"; // s
            form["expire"] = "10800"; // s, the longest
            form["tags"] = notification.Thread;
        }

        return form;
    }
}
