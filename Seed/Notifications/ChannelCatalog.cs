using System.Collections.Frozen;
using ClusterMonitor.Seed.Notifications.Channels;

namespace ClusterMonitor.Seed.Notifications;

/// <summary>A receiver setting that <c>Seed notify add</c> collects and writes to the configuration.</summary>
/// <param name="IsSecret">Whether the value is stored in a separate file.</param>
/// <param name="ShouldPrompt">Whether to prompt for the value if it is not given as an option.</param>
internal sealed record ChannelField(
    string Key, string Description, bool IsOptional = false, bool IsSecret = false, bool ShouldPrompt = true);

/// <summary>Describes a type of notification channel.</summary>
/// <param name="Read">Creates the channel from the receiver's configuration block.</param>
internal sealed record ChannelType(
    string Description, Func<ReceiverFields, ChannelDependencies, IChannel> Read, params ImmutableArray<ChannelField> Fields);

/// <summary>The supported notification channels, keyed by the receiver's <c>type</c> value.</summary>
internal static class ChannelCatalog
{
    public static FrozenDictionary<string, ChannelType> Types { get; } = new Dictionary<string, ChannelType>
    {
        ["email"] = new(
            "Email",
            EmailChannel.Read,
            Required("server", "SMTP server (HOST or HOST:PORT)"),
            Required("from", "Sender address"),
            Required("to", "Recipient address"),
            Optional("user", "SMTP username"),
            Secret("password", "SMTP password", isOptional: true),
            Optional("tls", "Encryption: starttls (default), implicit (port 465) or none (local relay)"),
            Advanced("tls-ca", "CA certificate file (PEM) for a private server")),
        ["webhook"] = new(
            "Webhook (JSON, Slack, Mattermost)",
            WebhookChannel.Read,
            Secret("url", "Webhook URL"),
            Optional("format", "Payload format: json, slack or mattermost")),
        [WebhookChannel.Slack] = CreateChatWebhook("Slack", WebhookChannel.Slack),
        [WebhookChannel.Mattermost] = CreateChatWebhook("Mattermost", WebhookChannel.Mattermost),
        ["twilio"] = new(
            "Twilio SMS",
            TwilioChannel.Read,
            Advanced("url", "Custom API URL"),
            Required("account", "Account SID"),
            Secret("token", "Auth token"),
            Required("from", "Sender phone number"),
            Required("to", "Recipient phone number, such as +4930123456")),
        ["ntfy"] = new(
            "ntfy push notifications",
            NtfyChannel.Read,
            Required("topic", "Topic"),
            Advanced("url", "Self-hosted server URL"),
            Secret("token", "Access token", isOptional: true)),
        ["telegram"] = new(
            "Telegram",
            TelegramChannel.Read,
            Advanced("url", "Self-hosted Bot API server URL"),
            Secret("token", "Bot token from @BotFather"),
            Required("chat", "Chat ID")),
        ["discord"] = new("Discord", DiscordChannel.Read, Secret("url", "Webhook URL")),
        ["teams"] = new("Microsoft Teams", TeamsChannel.Read, Secret("url", "Workflow URL")),
        ["matrix"] = new(
            "Matrix",
            MatrixChannel.Read,
            Required("url", "Homeserver URL, such as https://matrix.example.org"),
            Secret("token", "Access token of the sending user"),
            Required("room", "Room ID, such as !abc:example.org")),
        ["gotify"] = new(
            "Gotify push notifications",
            GotifyChannel.Read,
            Required("url", "Server URL"),
            Secret("token", "Application token")),
        ["pushover"] = new(
            "Pushover push notifications",
            PushoverChannel.Read,
            Secret("token", "Application API token"),
            Secret("user", "User or group key"),
            Advanced("url", "Custom API URL"),
            Advanced("emergency", "Set to on to repeat critical alerts until acknowledged")),
        ["pagerduty"] = new(
            "PagerDuty",
            PagerDutyChannel.Read,
            Secret("key", "Events API v2 integration key"),
            Advanced("url", "API URL; use https://events.eu.pagerduty.com for EU accounts")),
        ["opsgenie"] = new(
            "Opsgenie or Jira Service Management",
            OpsgenieChannel.Read,
            Secret("key", "API integration key"),
            Advanced("url", "API URL; use https://api.eu.opsgenie.com for EU accounts")),
        ["irc"] = new(
            "IRC",
            IrcChannel.Read,
            Required("server", "IRC server (HOST or HOST:PORT)"),
            Required("to", "Channel or nickname"),
            Advanced("nick", "Bot nickname"),
            Advanced("tls", "Set to off for a server without TLS"),
            Secret("sasl-password", "SASL password", isOptional: true)),
        ["atom"] = new("Atom feed file", AtomChannel.Read, Required("file", "Absolute path of the feed file")),
        ["command"] = new("Custom command", CommandChannel.Read, Required("command", "Absolute path of the executable")),
    }.ToFrozenDictionary(StringComparer.Ordinal);

    private static ChannelType CreateChatWebhook(string description, string format) =>
        new(description, (fields, dependencies) =>
            WebhookChannel.Read(fields, dependencies, format), Secret("url", "Incoming webhook URL"));

    private static ChannelField Required(string key, string description) => new(key, description);

    private static ChannelField Optional(string key, string description) => new(key, description, IsOptional: true);

    private static ChannelField Advanced(string key, string description) => new(key, description, IsOptional: true, ShouldPrompt: false);

    private static ChannelField Secret(string key, string description, bool isOptional = false) =>
        new(key, description, isOptional, IsSecret: true);
}
