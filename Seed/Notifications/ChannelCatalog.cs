using System.Collections.Frozen;
using ClusterMonitor.Seed.Notifications.Channels;
using ClusterMonitor.Seed.Outbound;

namespace ClusterMonitor.Seed.Notifications;

/// <summary>A receiver setting that <c>Seed notify add</c> collects and writes to the configuration.</summary>
/// <param name="IsSecret">Whether the value is stored in a separate file.</param>
/// <param name="ShouldPrompt">Whether to prompt for the value if it is not given as an option.</param>
internal sealed record ChannelField(string Key, string Description, bool IsOptional = false, bool IsSecret = false, bool ShouldPrompt = true);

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
            "Mail",
            EmailChannel.Read,
            Required("server", "Mail server, HOST or HOST:PORT"),
            Required("from", "Address of the sender"),
            Required("to", "Address of the recipient"),
            Optional("user", "User that logs in"),
            Secret("password", "Password of the user", isOptional: true),
            Optional("tls", "Encryption: starttls (default), implicit (port 465) or none (local relay)"),
            Advanced("tls-ca", "PEM file with the certificate authority of your own server")),
        ["webhook"] = new(
            "A POST to a web address",
            WebhookChannel.Read,
            Secret("url", "Address of the webhook"),
            Optional("format", "json, slack or mattermost")),
        [WebhookChannel.Slack] = CreateChatWebhook("A Slack channel", WebhookChannel.Slack),
        [WebhookChannel.Mattermost] = CreateChatWebhook("A Mattermost channel", WebhookChannel.Mattermost),
        ["twilio"] = new(
            "SMS by Twilio",
            TwilioChannel.Read,
            Advanced("url", "Address of another server"),
            Required("account", "Account SID"),
            Secret("token", "Auth token"),
            Required("from", "Number of the sender"),
            Required("to", "Number of the recipient, such as +4930123456")),
        ["ntfy"] = new(
            "Push messages by ntfy",
            NtfyChannel.Read,
            Required("topic", "Topic"),
            Advanced("url", "Address of your own server"),
            Secret("token", "Access token", isOptional: true)),
        ["telegram"] = new(
            "A chat of Telegram",
            TelegramChannel.Read,
            Advanced("url", "Address of your own Bot API server"),
            Secret("token", "Token of the bot, from @BotFather"),
            Required("chat", "Number of the chat")),
        ["discord"] = new("A channel of Discord", DiscordChannel.Read, Secret("url", "Address of the webhook")),
        ["teams"] = new("A channel of Microsoft Teams", TeamsChannel.Read, Secret("url", "Address of the workflow")),
        ["matrix"] = new(
            "A room of Matrix",
            MatrixChannel.Read,
            Required("url", "Address of the homeserver, such as https://matrix.example.org"),
            Secret("token", "Access token of the user that writes"),
            Required("room", "Id of the room, such as !abc:example.org")),
        ["gotify"] = new(
            "Push messages by Gotify",
            GotifyChannel.Read,
            Required("url", "Address of the server"),
            Secret("token", "Token of the application")),
        ["pushover"] = new(
            "Push messages by Pushover",
            PushoverChannel.Read,
            Secret("token", "API token of the application"),
            Secret("user", "Key of the user or group"),
            Advanced("url", "Address of another server"),
            Advanced("emergency", "on: critical alerts ring until somebody acknowledges them")),
        ["pagerduty"] = new(
            "Incidents of PagerDuty",
            PagerDutyChannel.Read,
            Secret("key", "Integration key of Events API v2"),
            Advanced("url", "https://events.eu.pagerduty.com for accounts in the EU")),
        ["opsgenie"] = new(
            "Alerts of Opsgenie or Jira Service Management",
            OpsgenieChannel.Read,
            Secret("key", "Key of the API integration"),
            Advanced("url", "https://api.eu.opsgenie.com for accounts in the EU")),
        ["irc"] = new(
            "A channel of IRC",
            IrcChannel.Read,
            Required("server", "Server, HOST or HOST:PORT"),
            Required("to", "Channel or nickname"),
            Advanced("nick", "Nickname of the monitor"),
            Advanced("tls", "off for a server without TLS"),
            Secret("sasl-password", "Password of the nickname", isOptional: true)),
        ["atom"] = new("A feed in a file", AtomChannel.Read, Required("file", "Absolute path of the file")),
        ["command"] = new("A program of your own", CommandChannel.Read, Required("command", "Absolute path of the program")),
    }.ToFrozenDictionary(StringComparer.Ordinal);

    private static ChannelType CreateChatWebhook(string description, string format) =>
        new(description, (fields, dependencies) => WebhookChannel.Read(fields, dependencies, format), Secret("url", "URL of the incoming webhook"));

    private static ChannelField Required(string key, string description) => new(key, description);

    private static ChannelField Optional(string key, string description) => new(key, description, IsOptional: true);

    private static ChannelField Advanced(string key, string description) => new(key, description, IsOptional: true, ShouldPrompt: false);

    private static ChannelField Secret(string key, string description, bool isOptional = false) => new(key, description, isOptional, IsSecret: true);
}
