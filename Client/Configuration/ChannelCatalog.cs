using System.Collections.Frozen;
using System.Collections.Immutable;
using static ClusterMonitor.Client.Configuration.FieldDefinition;

namespace ClusterMonitor.Client.Configuration;

/// <summary>Describes a type of notification channel.</summary>
/// <param name="Fields">The keys that the channel accepts, excluding those common to all receivers.</param>
internal sealed record ChannelType(string Description, params ImmutableArray<FieldDefinition> Fields)
{
    /// <summary>Whether the channel runs programs or writes files, in which case it cannot be configured remotely.</summary>
    public bool AccessesSeedHost { get; init; }

    public bool SupportsReports { get; init; }
}

/// <summary>The supported notification channels, keyed by the receiver's <c>type</c> value.</summary>
internal static class ChannelCatalog
{
    /// <summary>This key refers to a file on the seed host, so it is only allowed in configuration files.</summary>
    public const string CaFileKey = "tls-ca";

    private static readonly FieldDefinition CaFile = Advanced(CaFileKey, "CA certificate file", "PEM file for a private CA");

    private static readonly FieldDefinition Authorization =
        Advanced("authorization", "Authorization header", "complete value, such as Bearer TOKEN") with { IsSecret = true };

    public static FrozenDictionary<string, ChannelType> Types { get; } = new Dictionary<string, ChannelType>
    {
        ["email"] = new(
            "Email",
            new("server", "SMTP server", "HOST or HOST:PORT"),
            new("from", "Sender address"),
            new("to", "Recipient address") { Type = FieldType.List },
            new("user", "SMTP username") { IsOptional = true },
            Secret("password", "SMTP password") with { IsOptional = true },
            Choice(
                "tls", "Encryption", ("starttls", "STARTTLS (port 587)"), ("implicit", "TLS (port 465)"), ("none", "None (local relay)")),
            Choice("subject", "Subject", ("title", "Event summary"), ("incident", "Same for an alert group")) with
            {
                IsAdvanced = true,
            },
            Advanced("oauth-token-url", "OAuth token URL", "to sign in with OAuth 2.0 instead of a password"),
            Advanced("oauth-client-id", "OAuth client ID"),
            Advanced("oauth-client-secret", "OAuth client secret") with { IsSecret = true },
            Advanced("oauth-scope", "OAuth scope", "for Microsoft 365, https://outlook.office365.com/.default"),
            CaFile)
        {
            SupportsReports = true,
        },
        ["webhook"] = new(
            "Webhook (JSON, Slack, Mattermost)",
            Secret("url", "Webhook URL"),
            Choice("format", "Payload format", ("json", "JSON"), ("slack", "Slack"), ("mattermost", "Mattermost")),
            Advanced("body", "Body template", "replaces the JSON payload, such as {\"text\": \"{{message}}\"}") with
            {
                Type = FieldType.Multiline,
                IsSecret = true,
            },
            Advanced("content-type", "Content type of the template") with { Default = "application/json" },
            Advanced("headers", "Request headers", "such as X-Api-Key=TOKEN") with { Type = FieldType.Map, IsSecret = true },
            Authorization,
            CaFile),
        ["slack"] = CreateChatWebhook("Slack"),
        ["mattermost"] = CreateChatWebhook("Mattermost"),
        ["twilio"] = new(
            "Twilio SMS",
            Server("https://api.twilio.com"),
            new("account", "Account SID"),
            Secret("token", "Auth token"),
            new("from", "Sender phone number"),
            new("to", "Recipient phone number", "such as +4930123456") { Type = FieldType.List },
            Advanced("key", "API key SID", "required if the token is an API key secret"),
            Number("max-length", "Maximum length", "306"),
            CaFile),
        ["ntfy"] = new(
            "ntfy push notifications",
            Secret("topic", "Topic"),
            Server("https://ntfy.sh"),
            Secret("token", "Access token") with { IsOptional = true },
            CaFile),
        ["telegram"] = new(
            "Telegram",
            Server("https://api.telegram.org"),
            Secret("token", "Bot token", "from @BotFather"),
            new("chat", "Chat ID"),
            Number("topic", "Topic ID", ""),
            CaFile),
        ["discord"] = new("Discord", Secret("url", "Webhook URL"), CaFile),
        ["teams"] = new("Microsoft Teams", Secret("url", "Workflow URL"), CaFile),
        ["matrix"] = new(
            "Matrix",
            new("url", "Homeserver URL", "such as https://matrix.example.org"),
            Secret("token", "Access token", "for the account that sends notifications"),
            new("room", "Room ID", "such as !abc:example.org"),
            CaFile),
        ["gotify"] = new(
            "Gotify push notifications", new("url", "Server URL"), Secret("token", "Application token"), CaFile),
        ["pushover"] = new(
            "Pushover push notifications",
            Secret("token", "Application API token"),
            Secret("user", "User or group key"),
            Server("https://api.pushover.net"),
            Advanced("device", "Device", "defaults to all devices of the user"),
            Switch("emergency", "Repeat critical alerts until acknowledged", "off"),
            CaFile),
        ["apprise"] = new(
            "Apprise API (relays to other services)",
            new("url", "Server URL", "such as http://apprise.example:8000"),
            Secret("urls", "Apprise URLs", "comma-separated, such as pbul://TOKEN") with { IsOptional = true },
            Secret("key", "Configuration key", "instead of URLs, for a configuration on the server") with { IsOptional = true },
            Advanced("tag", "Tag", "selects services of the configuration"),
            Authorization,
            CaFile),
        ["pagerduty"] = new(
            "PagerDuty",
            Secret("key", "Events API v2 integration key"),
            Server("https://events.pagerduty.com", "use https://events.eu.pagerduty.com for EU accounts"),
            CaFile),
        ["opsgenie"] = new(
            "Opsgenie or Jira Service Management",
            Secret("key", "API integration key"),
            Server("https://api.opsgenie.com", "use https://api.eu.opsgenie.com for EU accounts"),
            CaFile),
        ["irc"] = new(
            "IRC",
            new("server", "IRC server", "HOST or HOST:PORT"),
            new("to", "Channel or nickname"),
            Advanced("nick", "Bot nickname") with { Default = "monitor" },
            Switch("tls", "Use TLS", "on"),
            Secret("sasl-password", "SASL password") with { IsOptional = true },
            Advanced("sasl-user", "SASL account", "defaults to the nickname"),
            Advanced("password", "Server password") with { IsSecret = true },
            Advanced("nickserv-password", "NickServ password", "for networks without SASL") with { IsSecret = true },
            Advanced("channel-key", "Channel key") with { IsSecret = true },
            Number("lines", "Maximum lines per notification", "8"),
            Advanced("idle-timeout", "Idle timeout", "how long to keep an idle connection open") with { Default = "10m" },
            CaFile),
        ["atom"] = new(
            "Atom feed file",
            new("file", "Absolute path of the feed file"),
            Advanced("title", "Feed title") with { Default = "ClusterMonitor" },
            Number("entries", "Maximum entries", "100"))
        {
            AccessesSeedHost = true,
        },
        ["command"] = new(
            "Custom command",
            new("command", "Absolute path of the executable") { Type = FieldType.List },
            Advanced("environment", "Environment variables") with { Type = FieldType.Map })
        {
            AccessesSeedHost = true,
        },
    }.ToFrozenDictionary(StringComparer.Ordinal);

    /// <summary>This is not an advanced setting, because users must see where their token is sent.</summary>
    private static FieldDefinition Server(string defaultUrl, string hint = "") =>
        Optional("url", "Server URL", hint) with { Default = defaultUrl };

    private static ChannelType CreateChatWebhook(string description) =>
        new(description, Secret("url", "Incoming webhook URL"), Authorization, CaFile);
}
