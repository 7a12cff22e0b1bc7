using System.Text.RegularExpressions;
using static ClusterMonitor.Seed.Configuration.Import.SourceRecord;

namespace ClusterMonitor.Seed.Configuration.Import;

/// <summary>Converts the settings of the providers in server/notification-providers of Uptime Kuma.</summary>
internal static partial class KumaNotificationConverter
{
    private const string WebhookBody =
        """{"msg": "{{message}}", "monitor": {"name": "{{name}}"}, "heartbeat": """
            + """{"status": {{resolved}}, "msg": "{{details}}", "time": "{{time}}"}}""";

    public static void Convert(SourceRecord config, PlannedEntry receiver, ImportPlan plan)
    {
        if (!TryConvertToBuiltIn(config, receiver) && !TryConvertToWebhook(config, receiver))
        {
            receiver.SetApprise(plan, config["type"] switch
            {
                "apprise" => config["appriseURL"],
                "pushbullet" => $"pbul://{Escape("pushbulletAccessToken")}",
                "line" => $"line://{Escape("lineChannelAccessToken")}/{Escape("lineUserID")}",
                "ServerChan" => $"schan://{Escape("serverChanSendKey")}",
                "WeCom" => $"wecombot://{Escape("weComBotKey")}",
                var type => throw Unsupported($"the notification type {type} is not converted; add an apprise or webhook receiver"),
            });
        }

        config.Ignore("id", "name", "active", "userId", "applyExisting", "config");
        receiver.NoteLeftOut(config.UnreadKeys, "send a test notification to review the result");

        string Escape(string key) => Uri.EscapeDataString(config[key]);
    }

    private static bool TryConvertToBuiltIn(SourceRecord config, PlannedEntry receiver)
    {
        switch (config["type"])
        {
            case "smtp":
                var tls = config.IsTrue("smtpSecure") ? "implicit" : config.IsTrue("smtpIgnoreSTARTTLS") ? "none" : "starttls";
                receiver.SetEmail(
                    PlannedEntryExtensions.JoinHostPort(config["smtpHost"], config["smtpPort"]),
                    tls,
                    config["smtpFrom"],
                    $"{config["smtpTo"]},{config["smtpCC"]}",
                    config["smtpUsername"],
                    config["smtpPassword"]);
                break;
            case "slack":
                receiver.SetReceiver("slack", ("url", config["slackwebhookURL"]));
                break;
            case "mattermost":
                receiver.SetReceiver("mattermost", ("url", config["mattermostWebhookUrl"]));
                break;
            case "rocket.chat":
                receiver.SetReceiver("mattermost", ("url", config["rocketwebhookURL"]));
                break;
            case "discord":
                var (url, channel) = (config["discordWebhookUrl"], config["discordChannelType"]);
                var thread = $"{(url.Contains('?', StringComparison.Ordinal) ? '&' : '?')}thread_id={config["threadId"]}";
                receiver.NoteIf(channel == "createNewForumPost", "cannot create forum posts; add ?thread_id=ID to the URL");
                receiver.SetReceiver("discord", ("url", channel == "postToThread" ? url + thread : url));
                break;
            case "teams":
                receiver.SetReceiver("teams", ("url", config["webhookUrl"]));
                break;
            case "telegram":
                receiver.SetReceiver(
                    "telegram",
                    ("token", config["telegramBotToken"]),
                    ("chat", config["telegramChatID"]),
                    ("topic", config["telegramMessageThreadID"]),
                    ("url", config["telegramServerUrl"]));
                break;
            case "matrix":
                receiver.SetReceiver(
                    "matrix", ("url", config["homeserverUrl"]), ("token", config["accessToken"]), ("room", config["internalRoomId"]));
                break;
            case "ntfy":
                var token = config["ntfyAuthenticationMethod"] switch
                {
                    "accessToken" => config["ntfyaccesstoken"],
                    "usernamePassword" => throw Unsupported(
                        "ntfy receivers require an access token instead of a password; add a receiver with a token"),
                    _ => null,
                };
                receiver.SetReceiver("ntfy", ("url", config["ntfyserverurl"]), ("topic", config["ntfytopic"]), ("token", token));
                break;
            case "gotify":
                receiver.SetReceiver("gotify", ("url", config["gotifyserverurl"]), ("token", config["gotifyapplicationToken"]));
                break;
            case "pushover":
                receiver.SetReceiver(
                    "pushover",
                    ("token", config["pushoverapptoken"]),
                    ("user", config["pushoveruserkey"]),
                    ("device", config["pushoverdevice"]));
                break;
            case "PagerDuty":
                var server = config["pagerdutyIntegrationUrl"].Replace("/v2/enqueue", "", StringComparison.Ordinal);
                receiver.SetReceiver("pagerduty", ("key", config["pagerdutyIntegrationKey"]), ("url", server));
                break;
            case "Opsgenie":
                var region = config["opsgenieRegion"] == "eu" ? "https://api.eu.opsgenie.com" : null;
                receiver.SetReceiver("opsgenie", ("key", config["opsgenieApiKey"]), ("url", region));
                break;
            case "twilio":
                receiver.SetReceiver(
                    "twilio",
                    ("account", config["twilioAccountSID"]),
                    ("key", config["twilioApiKey"]),
                    ("token", config["twilioAuthToken"]),
                    ("from", config.GetOptional("twilioFromNumber") ?? config["twilioMessagingServiceSID"]),
                    ("to", config["twilioToNumber"]));
                break;
            default:
                return false;
        }

        return true;
    }

    private static bool TryConvertToWebhook(SourceRecord config, PlannedEntry receiver)
    {
        switch (config["type"])
        {
            case "webhook":
                var format = config["webhookContentType"];
                if (format == "form-data" || config["httpMethod"].Equals("get", StringComparison.OrdinalIgnoreCase))
                {
                    throw Unsupported("webhooks support neither GET nor multipart/form-data; add a command receiver");
                }

                var body = format == "custom" ? ConvertTemplate(config["webhookCustomBody"], receiver) : WebhookBody;
                receiver.SetTemplate(config["webhookURL"], body, config.GetPairs("webhookAdditionalHeaders"));
                receiver.NoteIf(
                    format != "custom",
                    "the payload has only msg, monitor.name and heartbeat.status, msg and time; set \"body\" to add fields");
                break;
            case "GoogleChat":
                receiver.SetGoogleChat(config["googleChatWebhookURL"]);
                break;
            case "signal":
                receiver.SetSignal(
                    config["signalURL"], config["signalNumber"], config["signalRecipients"].Split(',', StringSplitOptions.TrimEntries));
                break;
            case "HomeAssistant":
                var service = Uri.EscapeDataString(config.GetOptional("notificationService") ?? "notify");
                receiver.SetTemplate(
                    $"{config["homeAssistantUrl"].Trim().TrimEnd('/')}/api/services/notify/{service}",
                    """{"title": "{{subject}}", "message": "{{details}}"}""",
                    [("Authorization", $"Bearer {config["longLivedAccessToken"]}")]);
                receiver.Note("sends only a title and a message, without the data for automations; add it to \"body\"");
                break;
            default:
                return false;
        }

        return true;
    }

    private static string ConvertTemplate(string template, PlannedEntry receiver)
    {
        if (template.Length == 0 || template.Contains("{%", StringComparison.Ordinal))
        {
            throw Unsupported("the body is empty or has Liquid tags; add a webhook receiver with a body template");
        }

        var body = LiquidOutputRegex().Replace(template, match => match.Groups[1].Value.Trim().Replace('"', '\'') switch
        {
            "msg" => "{{message}}",
            "name" or "NAME" or "monitorJSON.name" or "monitorJSON['name']" => "{{name}}",
            "heartbeatJSON.msg" or "heartbeatJSON['msg']" => "{{details}}",
            "heartbeatJSON.time" or "heartbeatJSON['time']" => "{{time}}",
            "heartbeatJSON.status" or "heartbeatJSON['status']" => "{{resolved}}",
            "status" or "STATUS" => "{{kind}}",
            var other => throw Unsupported(
                $"the body has the placeholder {PlannedEntry.Clean(other, 60)}, which has no equivalent; remove it"),
        });
        receiver.NoteIf(
            body.Contains("{{kind}}", StringComparison.Ordinal),
            "the status is sent as firing, reminder or resolved; update services that parse it");
        return body;
    }

    [GeneratedRegex(@"\{\{([^{}]*)\}\}")]
    private static partial Regex LiquidOutputRegex();
}
