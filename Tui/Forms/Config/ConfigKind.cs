namespace ClusterMonitor.Tui.Forms.Config;

/// <summary>A kind of configuration entry that the dashboard can edit.</summary>
/// <param name="Name">The name of the kind in config requests.</param>
/// <param name="Noun">The singular noun for an entry, used in messages.</param>
/// <param name="CommonKeys">The keys that always have a form field, and their hints.</param>
internal sealed record ConfigKind(string Name, string Noun, params (string Key, string Hint)[] CommonKeys)
{
    public const string SnmpType = "snmp";

    /// <summary>The keys that select the type of a check. The value is the target.</summary>
    public static readonly string[] CheckTypes = ["http", "tcp", "tls", "dns", "ping", "process", "command", "version", SnmpType];

    /// <summary>The keys that have a form field if the check type is <see cref="SnmpType"/>, and their hints.</summary>
    public static readonly (string Key, string Hint)[] SnmpKeys =
    [
        ("community", "Community for SNMPv1 and SNMPv2c"),
        ("snmp-version", "1, 2c or 3. Default: 3 if a user is set, otherwise 2c"),
        ("user", "SNMPv3 user name"),
        ("auth-protocol", "md5, sha1, sha256, sha384 or sha512. Default: sha1"),
        ("auth-password", "SNMPv3 authentication password"),
        ("privacy-password", "SNMPv3 encryption password (AES-128)"),
        ("exclude-mibs", "MIBs to skip: [IF-MIB, HOST-RESOURCES-MIB, UPS-MIB, Printer-MIB]"),
        ("profile", "Vendor profile: auto, none or a name. Default: auto"),
        ("oids", "Additional OIDs: { humidity = \"1.3.6.1.4.1.99.1.0\" }"),
    ];

    public static readonly ConfigKind Checks = new(
        "checks",
        "check",
        ("every", "Probe interval. Default: 10s, or 30s for snmp"),
        ("timeout", "Total timeout of a probe. Default: 5s, or 10s for snmp"),
        ("from", "Agents: all, [tokyo, \"web-*\"] or { where = europe }"),
        ("enabled", "off disables the check"));

    public static readonly ConfigKind Rules = new(
        "rules",
        "rule",
        ("for", "How long the condition must hold: 30s, 5m, 1h"),
        ("severity", "info, warning or critical. Default: warning"),
        ("nodes", "db-1, [\"web-*\", \"!web-test*\"] or { labels.dc = fra }"),
        ("overrides", "Per-node settings: { db-1.above = 95% }"),
        ("enabled", "off disables the rule"));

    public static readonly ConfigKind Receivers = new("receivers", "receiver");

    public static bool IsSecret(string key) => key is "community" or "auth-password" or "privacy-password";
}
