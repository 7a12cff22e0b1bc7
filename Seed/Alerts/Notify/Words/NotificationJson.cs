using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using ClusterMonitor.Seed.Alerts.Evaluation;

namespace ClusterMonitor.Seed.Alerts.Notify.Words;

/// <summary>
/// A notification for programs: webhooks and commands. Texts are as they came from the nodes, since JSON has no way to be
/// broken by them; who shows them must make them harmless.
/// </summary>
internal static class NotificationJson
{
    /// <summary>Grows when a field changes its meaning or goes; new fields come without.</summary>
    public const int Version = 1;

    /// <summary>UTF-8, one object. Its fields are described in docs/RECEIVERS.md.</summary>
    public static byte[] Of(Notification notification) => Write(json =>
    {
        json.WriteNumber("version", Version);
        json.WriteString("key", notification.Key);
        json.WriteString("receiver", notification.Receiver);
        json.WriteString("kind", Word(notification.Kind));
        json.WriteString("severity", notification.Severity.Word());
        json.WriteString("title", notification.Title);
        json.WriteString("text", NotificationText.Subject(notification));
        json.WriteString("time", Time(notification.At));
        json.WriteStartArray("alerts");
        foreach (var alert in notification.Alerts)
        {
            WriteAlert(json, alert);
        }

        json.WriteEndArray();
        json.WriteNumber("left_out", notification.LeftOut);
        json.WriteString("incident", notification.Incident);
        json.WriteString("link", notification.Link);
    });

    /// <summary>
    /// One object of any fields, UTF-8. What HTML could take for a tag, and all beyond ASCII, is escaped: whoever puts it into a
    /// notification is safe.
    /// </summary>
    public static byte[] Write(Action<Utf8JsonWriter> fields) => Write(fields, default);

    /// <summary>The same in fewer bytes, for services that count them: letters are not escaped.</summary>
    public static byte[] WriteShort(Action<Utf8JsonWriter> fields) =>
        Write(fields, new JsonWriterOptions { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping });

    public static byte[] Short(JsonObject fields) => WriteShort(json =>
    {
        foreach (var (key, value) in fields)
        {
            json.WritePropertyName(key);
            value!.WriteTo(json);
        }
    });

    private static byte[] Write(Action<Utf8JsonWriter> fields, JsonWriterOptions options)
    {
        using var to = new MemoryStream();
        using (var json = new Utf8JsonWriter(to, options))
        {
            json.WriteStartObject();
            fields(json);
            json.WriteEndObject();
        }

        return to.ToArray();
    }

    public static string Word(NotificationKind kind) => kind switch
    {
        NotificationKind.Firing => "firing",
        NotificationKind.Resolved => "resolved",
        NotificationKind.Reminder => "reminder",
        NotificationKind.Escalation => "escalation",
        _ => "test",
    };

    private static void WriteAlert(Utf8JsonWriter json, AlertInfo alert)
    {
        json.WriteStartObject();
        json.WriteString("id", alert.Id);
        json.WriteString("rule", alert.Rule);
        json.WriteString("node", alert.NodeId == AlertKey.SeedNode ? "" : alert.Node);
        json.WriteString("state", NotificationText.State(alert));
        json.WriteString("severity", alert.Severity.Word());
        json.WriteString("text", alert.Text);
        WriteMap(json, "labels", alert.Labels);
        WriteMap(json, "attributes", alert.Attributes);
        json.WriteString("since", Time(Common.TimestampFormat.Instant(alert.SinceMs)));
        json.WriteEndObject();
    }

    private static void WriteMap(Utf8JsonWriter json, string name, IEnumerable<KeyValuePair<string, string>> pairs)
    {
        json.WriteStartObject(name);
        foreach (var (key, value) in pairs.OrderBy(p => p.Key, StringComparer.Ordinal))
        {
            json.WriteString(key, value);
        }

        json.WriteEndObject();
    }

    private static string Time(DateTimeOffset time) =>
        time.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture);
}
