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
    string Description, Func<ReceiverConfigReader, ChannelDependencies, IChannel> Read, params ImmutableArray<ChannelField> Fields)
{
    /// <summary>Whether the channel runs programs or writes files, in which case it cannot be configured remotely.</summary>
    public bool AccessesSeedHost { get; init; }
}

/// <summary>The supported notification channels, keyed by the receiver's <c>type</c> value.</summary>
internal static class ChannelCatalog
{
    public static FrozenDictionary<string, ChannelType> Types { get; } = new Dictionary<string, ChannelType>
    {
        ["email"] = new(
            "Email",
            EmailChannel.Read,
            CreateRequiredField("server", "SMTP server (HOST or HOST:PORT)"),
            CreateRequiredField("from", "Sender address"),
            CreateRequiredField("to", "Recipient address"),
            CreateOptionalField("user", "SMTP username"),
            CreateSecretField("password", "SMTP password", isOptional: true),
            CreateOptionalField("tls", "Encryption: starttls (default), implicit (port 465) or none (local relay)"),
            CreateAdvancedField("tls-ca", "CA certificate file (PEM) for a private server")),
        ["webhook"] = new(
            "Webhook (JSON, Slack, Mattermost)",
            WebhookChannel.Read,
            CreateSecretField("url", "Webhook URL"),
            CreateOptionalField("format", "Payload format: json, slack or mattermost")),
        [WebhookChannel.SlackFormat] = CreateChatWebhook("Slack", WebhookChannel.SlackFormat),
        [WebhookChannel.MattermostFormat] = CreateChatWebhook("Mattermost", WebhookChannel.MattermostFormat),
        ["twilio"] = new(
            "Twilio SMS",
            TwilioChannel.Read,
            CreateAdvancedField("url", "Custom API URL"),
            CreateRequiredField("account", "Account SID"),
            CreateSecretField("token", "Auth token"),
            CreateRequiredField("from", "Sender phone number"),
            CreateRequiredField("to", "Recipient phone number, such as +4930123456")),
        ["ntfy"] = new(
            "ntfy push notifications",
            NtfyChannel.Read,
            CreateRequiredField("topic", "Topic"),
            CreateAdvancedField("url", "Self-hosted server URL"),
            CreateSecretField("token", "Access token", isOptional: true)),
        ["telegram"] = new(
            "Telegram",
            TelegramChannel.Read,
            CreateAdvancedField("url", "Self-hosted Bot API server URL"),
            CreateSecretField("token", "Bot token from @BotFather"),
            CreateRequiredField("chat", "Chat ID")),
        ["discord"] = new("Discord", DiscordChannel.Read, CreateSecretField("url", "Webhook URL")),
        ["teams"] = new("Microsoft Teams", TeamsChannel.Read, CreateSecretField("url", "Workflow URL")),
        ["matrix"] = new(
            "Matrix",
            MatrixChannel.Read,
            CreateRequiredField("url", "Homeserver URL, such as https://matrix.example.org"),
            CreateSecretField("token", "Access token of the sending user"),
            CreateRequiredField("room", "Room ID, such as !abc:example.org")),
        ["gotify"] = new(
            "Gotify push notifications",
            GotifyChannel.Read,
            CreateRequiredField("url", "Server URL"),
            CreateSecretField("token", "Application token")),
        ["pushover"] = new(
            "Pushover push notifications",
            PushoverChannel.Read,
            CreateSecretField("token", "Application API token"),
            CreateSecretField("user", "User or group key"),
            CreateAdvancedField("url", "Custom API URL"),
            CreateAdvancedField("emergency", "Repeat critical alerts until acknowledged (on or off)")),
        ["pagerduty"] = new(
            "PagerDuty",
            PagerDutyChannel.Read,
            CreateSecretField("key", "Events API v2 integration key"),
            CreateAdvancedField("url", "API URL; use https://events.eu.pagerduty.com for EU accounts")),
        ["opsgenie"] = new(
            "Opsgenie or Jira Service Management",
            OpsgenieChannel.Read,
            CreateSecretField("key", "API integration key"),
            CreateAdvancedField("url", "API URL; use https://api.eu.opsgenie.com for EU accounts")),
        ["irc"] = new(
            "IRC",
            IrcChannel.Read,
            CreateRequiredField("server", "IRC server (HOST or HOST:PORT)"),
            CreateRequiredField("to", "Channel or nickname"),
            CreateAdvancedField("nick", "Bot nickname"),
            CreateAdvancedField("tls", "Set to off for a server without TLS"),
            CreateSecretField("sasl-password", "SASL password", isOptional: true)),
        ["atom"] = new("Atom feed file", AtomChannel.Read, CreateRequiredField("file", "Absolute path of the feed file"))
        {
            AccessesSeedHost = true,
        },
        ["command"] = new("Custom command", CommandChannel.Read, CreateRequiredField("command", "Absolute path of the executable"))
        {
            AccessesSeedHost = true,
        },
    }.ToFrozenDictionary(StringComparer.Ordinal);

    private static ChannelType CreateChatWebhook(string description, string format) =>
        new(description, (fields, dependencies) =>
            WebhookChannel.Read(fields, dependencies, format), CreateSecretField("url", "Incoming webhook URL"));

    private static ChannelField CreateRequiredField(string key, string description) => new(key, description);

    private static ChannelField CreateOptionalField(string key, string description) => new(key, description, IsOptional: true);

    private static ChannelField CreateAdvancedField(string key, string description) =>
        new(key, description, IsOptional: true, ShouldPrompt: false);

    private static ChannelField CreateSecretField(string key, string description, bool isOptional = false) =>
        new(key, description, isOptional, IsSecret: true);
}
