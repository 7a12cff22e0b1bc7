using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace ClusterMonitor.Seed.Alerting.Notifications.Formatting;

/// <summary>
/// Serializes notifications for webhook and command receivers. Text from nodes is not sanitized, so consumers must escape it before
/// display.
/// </summary>
internal static class NotificationJsonSerializer
{
    /// <summary>The payload version. Incremented when a field is removed or changes meaning, but not when a field is added.</summary>
    public const int Version = 1;

    /// <summary>Serializes a notification as a UTF-8 JSON object. The fields are documented in docs/reference/receivers.md.</summary>
    public static byte[] Serialize(Notification notification) => Write(json =>
    {
        json.WriteNumber("version", Version);
        json.WriteString("key", notification.Key);
        json.WriteString("receiver", notification.Receiver);
        json.WriteString("kind", FormatKind(notification.Kind));
        json.WriteString("severity", notification.Severity.ToName());
        json.WriteString("title", notification.Title);
        json.WriteString("text", NotificationTextFormatter.FormatSubject(notification));
        json.WriteString("time", FormatTime(notification.Timestamp));
        json.WriteStartArray("alerts");
        foreach (var alert in notification.Alerts)
        {
            WriteAlert(json, alert);
        }

        json.WriteEndArray();
        json.WriteNumber("left_out", notification.TruncatedAlertCount);

        // Consumers close their ticket for a group when a resolved notification names it.
        json.WriteString("incident", notification.IsPartial ? "" : notification.GroupId);
        json.WriteString("link", notification.Link);
        if (notification.Changes is { } changes)
        {
            json.WriteStartObject("changes");
            json.WriteString("node", changes.Node);
            json.WriteStartArray("summary");
            foreach (var line in changes.Summary)
            {
                json.WriteStringValue(line);
            }

            json.WriteEndArray();
            json.WriteEndObject();
        }
    });

    /// <summary>
    /// Writes a UTF-8 JSON object. HTML-sensitive and non-ASCII characters are escaped so that the output is safe to embed.
    /// </summary>
    public static byte[] Write(Action<Utf8JsonWriter> writeProperties) => Write(writeProperties, default);

    /// <summary>Writes a JSON object without escaping non-ASCII characters, for services that limit the payload size in bytes.</summary>
    public static byte[] WriteCompact(Action<Utf8JsonWriter> writeProperties) =>
        Write(writeProperties, new JsonWriterOptions { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping });

    public static byte[] SerializeCompact(JsonObject fields) => WriteCompact(json =>
    {
        foreach (var (key, value) in fields)
        {
            json.WritePropertyName(key);
            value!.WriteTo(json);
        }
    });

    private static byte[] Write(Action<Utf8JsonWriter> writeProperties, JsonWriterOptions options)
    {
        using var stream = new MemoryStream();
        using (var json = new Utf8JsonWriter(stream, options))
        {
            json.WriteStartObject();
            writeProperties(json);
            json.WriteEndObject();
        }

        return stream.ToArray();
    }

    public static string FormatKind(NotificationKind kind) => kind switch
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
        json.WriteString("state", NotificationTextFormatter.FormatState(alert));
        json.WriteString("severity", alert.Severity.ToName());
        json.WriteString("text", alert.Text);
        WriteMap(json, "labels", alert.Labels);
        WriteMap(json, "attributes", alert.Attributes);
        json.WriteString("since", FormatTime(Client.Formatting.TimestampFormat.ToDateTimeOffset(alert.SinceMs)));
        if (AlertFormatter.GetDurationMs(alert) is { } durationMs)
        {
            json.WriteNumber("duration_seconds", durationMs / 1000.0);
            if (alert.IsEndUnobserved)
            {
                json.WriteBoolean("duration_is_upper_bound", true);
            }
        }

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

    public static string FormatTime(DateTimeOffset time) =>
        time.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture);
}
