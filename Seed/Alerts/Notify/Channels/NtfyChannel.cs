using System.Text.RegularExpressions;
using ClusterMonitor.Seed.Alerts.Notify.Words;

namespace ClusterMonitor.Seed.Alerts.Notify.Channels;

/// <summary>
/// Push messages by ntfy, published as JSON (docs.ntfy.sh/publish/#publish-as-json), so that no text of ours ever is a header.
/// </summary>
internal sealed partial record NtfyChannel(
    WebAddress Server,
    string Topic,
    Secret? Token,
    TlsTrust Tls,
    ChannelDependencies Needs) : IChannel
{
    /// <summary>ntfy makes an attachment of what is longer than 4096 bytes.</summary>
    private const int LongestMessage = 3_900;

    /// <summary>
    /// A longer body is refused with 413 (twice the message's limit, server/server.go of binwiederhier/ntfy). Escapes count.
    /// </summary>
    private const int LongestBody = 8_192;
    private const int LongestTitle = 240;
    private const int Named = 45;

    /// <summary>
    /// ntfy has a code for each error (server/errors.go); these are about the topic, which is a setting: invalid, not allowed.
    /// </summary>
    private static readonly HttpService Service = new("ntfy", (status, said) =>
        status == HttpStatusCode.RequestEntityTooLarge
        || (status == HttpStatusCode.BadRequest && HttpService.Says(said, "code", code => code is not ("40009" or "40010"))));

    public string Where => $"ntfy topic {Topic} at {Server.Shown}";

    public static IChannel Read(ReceiverFields fields, ChannelDependencies needs) => new NtfyChannel(
        fields.Address("url", "https://ntfy.sh"),
        fields.Text("topic", t => TopicName().IsMatch(t) ? null : "must be up to 64 letters, digits, - or _"),
        fields.OptionalSecret("token"),
        TlsTrust.Read(fields),
        needs);

    public async Task<Delivery> SendAsync(Notification notification, SecretRedactor vault, CancellationToken token)
    {
        using var content = HttpPost.Json(Body(notification));
        using var request = HttpPost.Request(Server.Reveal(vault), notification, content);
        if (Token is not null)
        {
            request.Headers.TryAddWithoutValidation("Authorization", $"Bearer {vault.Reveal(Token)}");
        }

        return await HttpPost.SendAsync(request, Service, Tls, Needs, vault, token).ConfigureAwait(false);
    }

    public byte[] Body(Notification notification)
    {
        var most = LongestMessage;
        var body = Body(notification, most);
        while (body.Length > LongestBody)
        {
            most -= most / 4;
            body = Body(notification, most);
        }

        return body;
    }

    private byte[] Body(Notification notification, int most) => NotificationJson.WriteShort(json =>
    {
        json.WriteString("topic", Topic);
        json.WriteString("title", TextSanitizer.ShortUtf8(NotificationText.Subject(notification), LongestTitle));
        json.WriteString("message", TextSanitizer.ShortUtf8(NotificationText.Body(notification, Named), most));
        json.WriteNumber("priority", Priority(notification));
        if (notification.Link.Length > 0)
        {
            json.WriteString("click", notification.Link);
        }

        json.WriteStartArray("tags");
        json.WriteStringValue(Tag(notification));
        json.WriteEndArray();
    });

    /// <summary>1 to 5; 5 makes a phone ring in its quiet mode.</summary>
    private static int Priority(Notification notification) =>
        notification.Kind is NotificationKind.Resolved or NotificationKind.Test ? 3 : notification.Severity switch
        {
            Severity.Critical => 5,
            Severity.Warning => 4,
            _ => 2,
        };

    /// <summary>ntfy shows these words as a picture.</summary>
    private static string Tag(Notification notification) => notification.Kind switch
    {
        NotificationKind.Resolved => "white_check_mark",
        NotificationKind.Test => "test_tube",
        _ => notification.Severity == Severity.Critical ? "rotating_light" : "warning",
    };

    [GeneratedRegex("^[-_A-Za-z0-9]{1,64}$")]
    private static partial Regex TopicName();
}
