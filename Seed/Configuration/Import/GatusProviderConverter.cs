using System.Text.RegularExpressions;
using static ClusterMonitor.Seed.Configuration.Import.SourceRecord;

namespace ClusterMonitor.Seed.Configuration.Import;

/// <summary>Converts the settings of the providers in alerting/provider of Gatus.</summary>
internal static partial class GatusProviderConverter
{
    public static void Convert(string type, SourceRecord config, PlannedEntry receiver, ImportPlan plan, GatusKeyFilter keys)
    {
        switch (type)
        {
            case "slack" or "discord" or "mattermost" or "rocketchat" or "teams-workflows":
                receiver.SetReceiver(type switch { "rocketchat" => "mattermost", "teams-workflows" => "teams", _ => type });
                receiver.Set("url", config["webhook-url"]);
                break;
            case "telegram":
                receiver.SetReceiver(
                    type, ("token", config["token"]), ("chat", config["id"]), ("topic", config["topic-id"]), ("url", config["api-url"]));
                break;
            case "matrix":
                var server = config.GetOptional("server-url") ?? "https://matrix-client.matrix.org";
                receiver.SetReceiver(type, ("url", server), ("token", config["access-token"]), ("room", config["internal-room-id"]));
                break;
            case "ntfy":
                receiver.SetReceiver(type, ("url", config["url"]), ("topic", config["topic"]), ("token", config["token"]));
                break;
            case "gotify":
                receiver.SetReceiver(type, ("url", config["server-url"]), ("token", config["token"]));
                break;
            case "pushover":
                receiver.SetReceiver(type, ("token", config["application-token"]), ("user", config["user-key"]));
                receiver.Set("device", config["device"]);
                break;
            case "pagerduty" or "opsgenie":
                receiver.SetReceiver(type, ("key", config[type == "pagerduty" ? "integration-key" : "api-key"]));
                break;
            case "twilio":
                receiver.SetReceiver(
                    type, ("account", config["sid"]), ("token", config["token"]), ("from", config["from"]), ("to", config["to"]));
                break;
            case "email":
                receiver.SetEmail(
                    PlannedEntryExtensions.JoinHostPort(config["host"], config["port"]),
                    config["port"] == "465" ? "implicit" : "starttls",
                    config["from"],
                    config["to"],
                    config.Has("password") ? config.GetOptional("username") ?? config["from"] : "",
                    config["password"]);
                break;
            case "googlechat":
                receiver.SetGoogleChat(config["webhook-url"]);
                break;
            case "line":
                string[] parts = [config["channel-access-token"], .. config.GetStrings("user-ids")];
                receiver.SetApprise(plan, $"line://{string.Join('/', parts.Select(part => Uri.EscapeDataString(part)))}");
                break;
            case "custom":
                ConvertCustom(config, receiver);
                break;
            default:
                throw Unsupported($"the provider {type} is not converted; add an apprise or webhook receiver");
        }

        config.Ignore("default-alert", "overrides", "group");
        receiver.NoteLeftOut(keys.Filter($"alerting.{type}", config.UnreadKeys), "send a test notification to review the result");
    }

    private static void ConvertCustom(SourceRecord config, PlannedEntry receiver)
    {
        if (config["method"].ToUpperInvariant() != "POST" || !config.Has("body") || PlaceholderRegex().IsMatch(config["url"]))
        {
            throw Unsupported("a webhook must be a POST request with a body and a fixed URL; add a command receiver");
        }

        var body = PlaceholderRegex().Replace(config["body"], match => match.Value switch
        {
            "[ENDPOINT_NAME]" => "{{name}}",
            "[ALERT_TRIGGERED_OR_RESOLVED]" => "{{kind}}",
            "[ALERT_DESCRIPTION]" => "{{subject}}",
            "[RESULT_ERRORS]" or "[RESULT_CONDITIONS]" => "{{details}}",
            _ => "",
        });
        receiver.SetTemplate(config["url"], body, config.GetPairs("headers"));
        NotePlaceholder("[ALERT_TRIGGERED_OR_RESOLVED]", "firing, reminder or resolved; update services that parse it");
        NotePlaceholder("[ALERT_DESCRIPTION]", "the subject of the notification; edit \"body\" to change it");
        NotePlaceholder("[RESULT_ERRORS]", "the list of alerts; update services that parse it");
        NotePlaceholder("[RESULT_CONDITIONS]", "the list of alerts; update services that parse it");
        NotePlaceholder("[ENDPOINT_GROUP]", "empty text; edit \"body\" to change it");
        NotePlaceholder("[ENDPOINT_URL]", "empty text; edit \"body\" to change it");

        void NotePlaceholder(string placeholder, string replacement) =>
            receiver.NoteIf(config["body"].Contains(placeholder, StringComparison.Ordinal), $"{placeholder} becomes {replacement}");
    }

    [GeneratedRegex(@"\[(ENDPOINT_(NAME|GROUP|URL)|ALERT_(DESCRIPTION|TRIGGERED_OR_RESOLVED)|RESULT_(ERRORS|CONDITIONS))\]")]
    private static partial Regex PlaceholderRegex();
}
