using System.Collections.Frozen;
using ClusterMonitor.Seed.Alerts.Notify.Channels;

namespace ClusterMonitor.Seed.Alerts.Notify;

/// <summary>Something that <c>Seed notify add</c> asks for, and writes under this key.</summary>
/// <param name="IsSecret">The answer goes into a file of its own.</param>
/// <param name="IsAsked">Also without an option.</param>
internal sealed record ChannelField(string Key, string Text, bool IsOptional = false, bool IsSecret = false, bool IsAsked = true);

/// <summary>A way to reach people, as the catalog has it.</summary>
/// <param name="Read">Reads the rest of the block.</param>
internal sealed record ChannelType(
    string What, Func<ReceiverFields, ChannelDependencies, IChannel> Read, params ImmutableArray<ChannelField> Questions);

/// <summary>The only list of channels, by the word behind <c>type =</c>.</summary>
internal static class ChannelCatalog
{
    public static FrozenDictionary<string, ChannelType> Types { get; } = new Dictionary<string, ChannelType>
    {
        ["email"] = new(
            "Mail",
            EmailChannel.Read,
            Text("server", "Mail server, HOST or HOST:PORT"),
            Text("from", "Address of the sender"),
            Text("to", "Address of the recipient"),
            Optional("user", "User that logs in"),
            Secret("password", "Password of the user", isOptional: true),
            Optional("tls", "Encryption: starttls (default), implicit (port 465) or none (local relay)"),
            Option("tls-ca", "PEM file with the certificate authority of your own server")),
        ["webhook"] = new(
            "A POST to a web address",
            WebhookChannel.Read,
            Secret("url", "Address of the webhook"),
            Optional("format", "json, slack or mattermost")),
        [WebhookChannel.Slack] = ChatWebhook("A Slack channel", WebhookChannel.Slack),
        [WebhookChannel.Mattermost] = ChatWebhook("A Mattermost channel", WebhookChannel.Mattermost),
        ["twilio"] = new(
            "SMS by Twilio",
            TwilioChannel.Read,
            Option("url", "Address of another server"),
            Text("account", "Account SID"),
            Secret("token", "Auth token"),
            Text("from", "Number of the sender"),
            Text("to", "Number of the recipient, such as +4930123456")),
        ["ntfy"] = new(
            "Push messages by ntfy",
            NtfyChannel.Read,
            Text("topic", "Topic"),
            Option("url", "Address of your own server"),
            Secret("token", "Access token", isOptional: true)),
        ["telegram"] = new(
            "A chat of Telegram",
            TelegramChannel.Read,
            Option("url", "Address of your own Bot API server"),
            Secret("token", "Token of the bot, from @BotFather"),
            Text("chat", "Number of the chat")),
        ["discord"] = new("A channel of Discord", DiscordChannel.Read, Secret("url", "Address of the webhook")),
        ["teams"] = new("A channel of Microsoft Teams", TeamsChannel.Read, Secret("url", "Address of the workflow")),
        ["matrix"] = new(
            "A room of Matrix",
            MatrixChannel.Read,
            Text("url", "Address of the homeserver, such as https://matrix.example.org"),
            Secret("token", "Access token of the user that writes"),
            Text("room", "Id of the room, such as !abc:example.org")),
        ["gotify"] = new(
            "Push messages by Gotify",
            GotifyChannel.Read,
            Text("url", "Address of the server"),
            Secret("token", "Token of the application")),
        ["pushover"] = new(
            "Push messages by Pushover",
            PushoverChannel.Read,
            Secret("token", "API token of the application"),
            Secret("user", "Key of the user or group"),
            Option("url", "Address of another server"),
            Option("emergency", "on: critical alerts ring until somebody acknowledges them")),
        ["pagerduty"] = new(
            "Incidents of PagerDuty",
            PagerDutyChannel.Read,
            Secret("key", "Integration key of Events API v2"),
            Option("url", "https://events.eu.pagerduty.com for accounts in the EU")),
        ["opsgenie"] = new(
            "Alerts of Opsgenie or Jira Service Management",
            OpsgenieChannel.Read,
            Secret("key", "Key of the API integration"),
            Option("url", "https://api.eu.opsgenie.com for accounts in the EU")),
        ["irc"] = new(
            "A channel of IRC",
            IrcChannel.Read,
            Text("server", "Server, HOST or HOST:PORT"),
            Text("to", "Channel or nickname"),
            Option("nick", "Nickname of the monitor"),
            Option("tls", "off for a server without TLS"),
            Secret("sasl-password", "Password of the nickname", isOptional: true)),
        ["atom"] = new("A feed in a file", AtomChannel.Read, Text("file", "Absolute path of the file")),
        ["command"] = new("A program of your own", CommandChannel.Read, Text("command", "Absolute path of the program")),
    }.ToFrozenDictionary(StringComparer.Ordinal);

    private static ChannelType ChatWebhook(string description, string format) =>
        new(description, (fields, needs) => WebhookChannel.Read(fields, needs, format), Secret("url", "URL of the incoming webhook"));

    private static ChannelField Text(string key, string text) => new(key, text);

    private static ChannelField Optional(string key, string text) => new(key, text, IsOptional: true);

    private static ChannelField Option(string key, string text) => new(key, text, IsOptional: true, IsAsked: false);

    private static ChannelField Secret(string key, string text, bool isOptional = false) => new(key, text, isOptional, IsSecret: true);
}
