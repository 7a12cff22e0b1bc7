namespace ClusterMonitor.Seed.Configuration.Import;

/// <summary>
/// Separates the settings that an import drops from unknown keys, which Gatus also ignores. The known keys are the YAML struct tags of
/// Gatus at commit 08c46354.
/// </summary>
internal sealed class GatusKeyFilter
{
    private static readonly string[] Providers =
    [
        "aws-ses", "clickup", "custom", "datadog", "discord", "email", "gitea", "github", "gitlab", "googlechat", "gotify", "homeassistant",
        "ifttt", "ilert", "incident-io", "line", "matrix", "mattermost", "messagebird", "n8n", "newrelic", "ntfy", "opsgenie", "pagerduty",
        "plivo", "pushover", "rocketchat", "sendgrid", "signal", "signl4", "slack", "splunk", "squadcast", "teams", "teams-workflows",
        "telegram", "twilio", "vonage", "webex", "zapier", "zulip",
    ];

    /// <summary>The known keys of each section, except those that the import always reads.</summary>
    private static readonly Dictionary<string, string[]> KnownKeys = new(StringComparer.Ordinal)
    {
        [""] =
        [
            "announcements", "concurrency", "connectivity", "debug", "disable-monitoring-lock", "metrics", "remote", "security",
            "skip-invalid-config-update", "storage", "tunneling", "ui", "web",
        ],
        ["endpoints"] =
        [
            "always-run", "body", "client.ignore-redirect", "client.network", "client.store-cookies", "client.timeout",
            "client.tls.private-key-file", "client.tls.renegotiation", "graphql", "headers", "method", "ssh", "store", "ui",
        ],
        ["alerts"] = ["description", "minimum-reminder-interval"],
        ["alerting"] = Providers,
        ["alerting.custom"] = ["client", "placeholders"],
        ["alerting.discord"] = ["message-content", "title"],
        ["alerting.email"] = ["client", "username"],
        ["alerting.googlechat"] = ["client"],
        ["alerting.gotify"] = ["priority", "title"],
        ["alerting.mattermost"] = ["channel", "client"],
        ["alerting.ntfy"] = ["click", "disable-cache", "disable-firebase", "email", "priority"],
        ["alerting.opsgenie"] = ["alias-prefix", "entity-prefix", "priority", "source", "tags"],
        ["alerting.pushover"] = ["priority", "resolved-priority", "sound", "title", "ttl"],
        ["alerting.rocketchat"] = ["channel"],
        ["alerting.slack"] = ["title"],
        ["alerting.teams-workflows"] = ["title"],
        ["alerting.telegram"] = ["client"],
        ["alerting.twilio"] = ["text-twilio-resolved", "text-twilio-triggered"],
    };

    private readonly SortedSet<string> _unknownKeys = new(StringComparer.Ordinal);

    public IReadOnlyCollection<string> UnknownKeys => _unknownKeys;

    public static bool IsProvider(string type) => Providers.Contains(type);

    /// <summary>Returns the keys that Gatus defines, and adds the others to <see cref="UnknownKeys"/>.</summary>
    /// <param name="section">The path of the section, or an empty string for the top level.</param>
    public List<string> Filter(string section, IEnumerable<string> keys)
    {
        List<string> known = [];
        foreach (var key in keys)
        {
            if (KnownKeys.TryGetValue(section, out var names) && names.Contains(key))
            {
                known.Add(key);
            }
            else
            {
                _unknownKeys.Add(section.Length == 0 ? key : $"{section}.{key}");
            }
        }

        return known;
    }
}
