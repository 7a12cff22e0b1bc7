using System.Collections.Immutable;
using static ClusterMonitor.Client.Configuration.FieldDefinition;

namespace ClusterMonitor.Client.Configuration;

internal enum TargetSyntax
{
    /// <summary>Any printable text.</summary>
    Text,
    Url,
    Host,
    HostPort,
}

/// <summary>Describes a type of check.</summary>
/// <param name="Settings">The keys that the type accepts, excluding its target and the keys that all checks have.</param>
internal sealed record CheckType(
    CheckKind Kind,
    string Label,
    TargetSyntax Syntax,
    (string Label, string Hint) Target,
    params ImmutableArray<FieldDefinition> Settings)
{
    public const int DefaultLocationCount = 3;

    /// <summary>The key that selects the type. Its value is the target.</summary>
    public string Key => Kind.Word();

    /// <summary>The port of a <see cref="TargetSyntax.HostPort"/> target that has none, or null if the port is required.</summary>
    public int? DefaultPort { get; init; }

    public int DefaultIntervalMs { get; init; } = 10_000;

    public int DefaultTimeoutMs { get; init; } = 5_000;

    /// <summary>The number of failing locations at which the check is down, or null if all locations must fail.</summary>
    public int? DefaultQuorum { get; init; } = 2;

    /// <summary>Whether the check inspects each selected node instead of a shared target.</summary>
    public bool IsPerNode { get; init; }

    /// <summary>All keys except <c>enabled</c>, starting with the target.</summary>
    public IEnumerable<FieldDefinition> Fields =>
    [
        new(Key, Target.Label, Target.Hint) { IsDestination = true },
        .. Settings,
        Duration("every", "Interval", $"{DefaultIntervalMs / 1000}s", "such as 30s, 5m or 1h") with { IsAdvanced = false },
        new("from", "Run from", "node names such as web-*, labels such as site=fra, or all")
        {
            Type = FieldType.Locations, IsOptional = !IsPerNode, DefaultDescription = IsPerNode ? "" : "any node",
        },
        Duration("timeout", "Timeout", $"{DefaultTimeoutMs / 1000}s", "must not exceed the interval"),
        Duration("slower-than", "Fail if slower than", "", "such as 800ms or 2s") with { Unit = "ms", DefaultDescription = "no limit" },
        Advanced("locations", "Number of locations", "the number of agents that run the check, or all") with
        {
            Default = IsPerNode ? "all" : $"{DefaultLocationCount}",
        },
        Number("quorum", "Quorum", $"{DefaultQuorum}", "the number of locations that must fail for the check to be down") with
        {
            DefaultDescription = DefaultQuorum is null ? "all locations" : "",
        },
        Advanced("runs-on", "Hosted on", "the node whose outage or maintenance suppresses the alerts of this check"),
        Advanced("labels", "Labels", "such as team=web") with { Type = FieldType.Map },
    ];
}

/// <summary>The supported check types. The forms, the default values and the protection of secrets are derived from this list.</summary>
internal static class CheckCatalog
{
    private const string SnmpVersionKey = "snmp-version";

    private static readonly FieldDefinition MinDaysValid =
        Number("min-days-valid", "Certificate warning", "14", "days before the certificate expires") with { Unit = "days" };

    private static readonly FieldDefinition SkipVerify =
        Switch("tls-skip-verify", "Accept any certificate", "off") with { IsDestination = true };

    public static ImmutableArray<CheckType> Types { get; } =
    [
        new(
            CheckKind.Http,
            "HTTP",
            TargetSyntax.Url,
            ("URL", "such as https://shop.example/"),
            Advanced("status", "Expected status codes", "individual codes, such as 200, 301") with
            {
                Type = FieldType.List, DefaultDescription = "200 to 399",
            },
            Advanced("text", "Response must contain"),
            Advanced("json.path", "JSON path", "such as status.db"),
            Advanced("json.value", "Expected JSON value"),
            Advanced("method", "Method", "such as HEAD or POST") with { Default = "GET" },
            Advanced("headers", "Request headers", "such as Authorization=Bearer TOKEN") with { Type = FieldType.Map, IsSecret = true },
            Advanced("response-headers", "Expected headers", "such as Content-Type=text/html") with { Type = FieldType.Map },
            Advanced("min-size", "Minimum size", "such as 1KiB") with { Unit = "bytes", DefaultDescription = "no limit" },
            Advanced("max-size", "Maximum size", "such as 1MiB") with { Unit = "bytes", DefaultDescription = "no limit" },
            MinDaysValid,
            SkipVerify),
        new(CheckKind.Tcp, "TCP", TargetSyntax.HostPort, ("Host and port", "such as db.example:5432")),
        new(
            CheckKind.Tls,
            "TLS",
            TargetSyntax.HostPort,
            ("Host and port", "such as mail.example:465. The default port is 443"),
            Advanced("name", "Certificate name") with { DefaultDescription = "the host" },
            MinDaysValid,
            SkipVerify)
        {
            DefaultPort = 443,
        },
        new(
            CheckKind.Dns,
            "DNS",
            TargetSyntax.Host,
            ("Host name", "such as shop.example"),
            Optional("type", "Record type", "A, AAAA, CNAME, MX, NS, TXT or PTR") with { DefaultDescription = "A and AAAA" },
            Advanced("values", "Expected records") with { Type = FieldType.List },
            Choice("match", "Match", ("", "Default"), ("all", "All records"), ("any", "Any record")) with { IsAdvanced = true },
            Advanced("server", "DNS server") with { DefaultDescription = "the agent's resolver" }),
        new(CheckKind.Ping, "Ping", TargetSyntax.Host, ("Host", "a host name or IP address")),
        new(
            CheckKind.Snmp,
            "SNMP device",
            TargetSyntax.HostPort,
            ("Device address", "a switch, router, UPS or printer, such as 192.0.2.1 or switch.example:161"),
            Choice(SnmpVersionKey, "SNMP version", ("2c", "v2c"), ("3", "v3"), ("1", "v1")),
            Secret("community", "Community", "the read-only community of the device").When(SnmpVersionKey, "1", "2c"),
            new FieldDefinition("user", "User").When(SnmpVersionKey, "3"),
            Choice(
                "auth-protocol",
                "Authentication",
                ("sha1", "SHA-1"),
                ("sha256", "SHA-256"),
                ("sha384", "SHA-384"),
                ("sha512", "SHA-512"),
                ("md5", "MD5")).When(SnmpVersionKey, "3") with { IsDestination = true },
            Secret("auth-password", "Authentication password", "at least 8 characters").When(SnmpVersionKey, "3") with
            {
                IsOptional = true,
            },
            Secret("privacy-password", "Privacy password", "enables AES-128 encryption").When(SnmpVersionKey, "3") with
            {
                IsOptional = true,
            },
            Choice("privacy-protocol", "Encryption", ("aes128", "AES-128")).When(SnmpVersionKey, "3") with
            {
                IsAdvanced = true, IsDestination = true,
            },
            Advanced("exclude-mibs", "Excluded MIBs", "any of IF-MIB, HOST-RESOURCES-MIB, UPS-MIB and Printer-MIB") with
            {
                Type = FieldType.List,
            },
            Advanced("profile", "Vendor profile", "auto, none or the name of a profile") with { Default = "auto" },

            // Custom OIDs are destinations because they can read the community table of a device.
            Advanced("profiles", "Custom profiles") with { Type = FieldType.Block, IsDestination = true },
            Advanced("oids", "Custom OIDs", "each OID becomes a metric, such as humidity=1.3.6.1.4.1.99.1.0") with
            {
                Type = FieldType.Map, IsDestination = true,
            })
        {
            DefaultPort = 161,
            DefaultIntervalMs = 30_000,
            DefaultTimeoutMs = 10_000,

            // Devices often accept SNMP from only a few addresses.
            DefaultQuorum = null,
        },
        new(CheckKind.Process, "Process", TargetSyntax.Text, ("Process", "such as nginx or java * server.properties"))
        {
            IsPerNode = true,
            DefaultQuorum = 1,
        },
        new(CheckKind.Command, "Command", TargetSyntax.Text, ("Command name", "as defined in the agent's configuration"))
        {
            IsPerNode = true,
            DefaultQuorum = 1,
        },
        new(
            CheckKind.Version,
            "Version",
            TargetSyntax.Url,
            ("Version URL", "a page that contains the latest version"),
            new("current-version", "Version in use", "such as 1.2.3"),
            Advanced("text", "Text before the version"),
            Advanced("json.path", "JSON path", "such as tag_name")),
    ];

    public static CheckType Get(CheckKind kind) => Types.First(type => type.Kind == kind);

    public static CheckType? Find(string key) => Types.FirstOrDefault(type => type.Key == key);
}
