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

    /// <summary>There is no target. The key that selects the type is set to <c>on</c>.</summary>
    None,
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
    public string Key => Kind.ToName();

    /// <summary>The port of a <see cref="TargetSyntax.HostPort"/> target that has none, or null if the port is required.</summary>
    public int? DefaultPort { get; init; }

    /// <summary>Whether the type warns about an expiring certificate by default.</summary>
    public bool ChecksCertificate { get; } = Settings.Any(setting => setting.Key == "tls-skip-verify");

    public int DefaultIntervalMs { get; init; } = 10_000;

    public int DefaultTimeoutMs { get; init; } = 5_000;

    public int DefaultRetries { get; init; } = 1;

    /// <summary>The number of failing locations at which the check is down, or null if all locations must fail.</summary>
    public int? DefaultQuorum { get; init; } = 2;

    /// <summary>Whether the check inspects each selected node instead of a shared target.</summary>
    public bool IsPerNode { get; init; }

    /// <summary>All keys except <c>enabled</c>, starting with the target.</summary>
    public IEnumerable<FieldDefinition> Fields =>
    [
        new(Key, Target.Label, Target.Hint)
        {
            IsDestination = true, Type = Syntax == TargetSyntax.None ? FieldType.Boolean : FieldType.Text,
        },
        .. Settings,
        .. Kind == CheckKind.Push ? [] : ProbeFields,
        Number("retries", "Retries", $"{DefaultRetries}", "the number of consecutive failures that do not count yet"),
        Advanced("title", "Display name", "such as Shop API") with { DefaultDescription = "the name" },
        Advanced("description", "Description"),
        Advanced("group", "Group", "such as Shop"),
        Advanced("runs-on", "Hosted on", "the node whose outage or maintenance suppresses the alerts of this check"),
        Advanced("labels", "Labels", "such as team=web") with { Type = FieldType.Map },
        .. Kind == CheckKind.Snmp ? [] : new[] { Switch("invert", "Invert: down if the check succeeds", "off") },
    ];

    private IEnumerable<FieldDefinition> ProbeFields =>
    [
        Duration("every", "Interval", $"{DefaultIntervalMs / 1000}s", "such as 30s, 5m or 1h") with { IsAdvanced = false },
        new("from", "Run from", "node names such as web-*, labels such as site=fra, or all")
        {
            Type = FieldType.Locations, IsOptional = !IsPerNode, DefaultDescription = IsPerNode ? "" : "any node",
        },
        Duration(CheckCatalog.SlowWarningKey, "Warn if slower than", "", "such as 800ms or 2s. The check stays up") with
        {
            IsAdvanced = false, DefaultDescription = "no warning",
        },
        Duration("timeout", "Timeout", $"{DefaultTimeoutMs / 1000}s", "must not exceed the interval"),
        Duration("slower-than", "Fail if slower than", "", "such as 800ms or 2s") with { DefaultDescription = "no limit" },
        Advanced("locations", "Number of locations", "the number of agents that run the check, or all") with
        {
            Default = IsPerNode ? "all" : $"{DefaultLocationCount}",
        },
        Number("quorum", "Quorum", $"{DefaultQuorum}", "the number of locations that must fail for the check to be down") with
        {
            DefaultDescription = DefaultQuorum is null ? "all locations" : "",
        },
    ];
}

/// <summary>The supported check types. The forms, the default values and the protection of secrets are derived from this list.</summary>
internal static class CheckCatalog
{
    public const int DefaultDomainExpiryDays = 30;

    public const string SlowWarningKey = "warn-slower-than";

    private const string SnmpVersionKey = "snmp-version";

    private static readonly FieldDefinition IpFamily =
        Choice("ip-family", "IP version", ("", "Any"), ("ipv4", "IPv4"), ("ipv6", "IPv6")) with { IsAdvanced = true };

    private static readonly FieldDefinition CertificateName = Advanced("name", "Certificate name") with { DefaultDescription = "the host" };

    private static readonly FieldDefinition[] ServerCertificate =
    [
        Number("min-days-valid", "Certificate warning", "14", "days before the certificate expires") with { Unit = "days" },
        Switch("tls-skip-verify", "Accept any CA", "off") with { IsDestination = true },
        Switch("tls-insecure", "Skip all TLS verification", "off") with { IsDestination = true },
        Advanced("tls-ca", "CA certificate", "PEM text of a private CA") with
        {
            Type = FieldType.Multiline, IsDestination = true, DefaultDescription = "the CAs of the agent's host",
        },
    ];

    private static readonly FieldDefinition[] ClientCertificate =
    [
        Advanced("tls-cert", "Client certificate", "PEM text") with { Type = FieldType.Multiline },
        Advanced("tls-key", "Client key", "PEM text, unencrypted") with { Type = FieldType.Multiline, IsSecret = true },
    ];

    private static readonly FieldDefinition[] HttpCredentials =
    [
        Advanced("headers", "Request headers", "such as Authorization=Bearer TOKEN") with { Type = FieldType.Map, IsSecret = true },
        Advanced("user", "User", "for basic authentication"),
        Advanced("password", "Password") with { IsSecret = true },
    ];

    /// <summary>
    /// The first type whose key a check contains is its type. The types that have a <c>tls</c> setting must therefore precede the TLS type.
    /// </summary>
    public static ImmutableArray<CheckType> Types { get; } =
    [
        new(
            CheckKind.Http,
            "HTTP",
            TargetSyntax.Url,
            ("URL", "such as https://shop.example/"),
            [
                Advanced("status", "Expected status codes", "codes or ranges, such as 200-299, 401") with
                {
                    Type = FieldType.List, DefaultDescription = "200 to 399",
                },
                Advanced("text", "Response must contain"),
                Advanced("not-text", "Must not contain"),
                Advanced("regex", "Response must match", "a regular expression"),
                Advanced("not-regex", "Must not match", "a regular expression"),
                Advanced("json", "JSON comparisons", "such as status = ok, len(queue) < 100 or has(error) = false") with
                {
                    Type = FieldType.Comparisons,
                },
                Advanced("method", "Method", "such as HEAD or POST") with { Default = "GET" },
                Advanced("body", "Request body", "usually requires a method such as POST") with
                {
                    Type = FieldType.Multiline, IsSecret = true,
                },
                Advanced("content-type", "Content type", "the media type of the request body") with { Default = "application/json" },
                .. HttpCredentials,
                Advanced("response-headers", "Expected headers", "such as Content-Type=text/html") with { Type = FieldType.Map },
                Advanced("min-size", "Minimum size", "such as 1KiB") with { Unit = "bytes", DefaultDescription = "no limit" },
                Advanced("max-size", "Maximum size", "such as 1MiB") with { Unit = "bytes", DefaultDescription = "no limit" },
                Switch("follow-redirects", "Follow redirects", "on"),
                Switch("kuma-compatible", "Uptime Kuma mode", "off"),
                .. ServerCertificate,
                .. ClientCertificate,
                IpFamily,
            ]),
        new(
            CheckKind.Tcp,
            "TCP",
            TargetSyntax.HostPort,
            ("Host and port", "such as db.example:5432"),
            Advanced("send", "Text to send", @"such as PING\r\n, or \xff for a byte") with { IsSecret = true },
            Advanced("expect", "Response must contain", "such as +PONG"),
            IpFamily),
        CreateMailType(CheckKind.Smtp, "SMTP", defaultPort: 25, examplePort: 587),
        CreateMailType(CheckKind.Imap, "IMAP", defaultPort: 143, examplePort: 993),
        new(
            CheckKind.Websocket,
            "WebSocket",
            TargetSyntax.Url,
            ("URL", "such as wss://api.example/feed"),
            [
                Advanced("send", "Message to send") with { Type = FieldType.Multiline, IsSecret = true },
                Advanced("expect", "Response must contain"),
                .. HttpCredentials,
                .. ServerCertificate,
                .. ClientCertificate,
                IpFamily,
            ]),
        new(
            CheckKind.Grpc,
            "gRPC",
            TargetSyntax.HostPort,
            ("Host and port", "such as api.example:50051. The default port is 443"),
            [
                Optional("service", "Service", "such as shop.v1.Cart") with { DefaultDescription = "the whole server" },
                Choice("tls", "Encryption", ("implicit", "TLS"), ("none", "None")) with { IsDestination = true },
                CertificateName,
                .. ServerCertificate,
                .. ClientCertificate,
                IpFamily,
            ])
        {
            DefaultPort = 443,
        },
        new(
            CheckKind.Tls,
            "TLS",
            TargetSyntax.HostPort,
            ("Host and port", "such as mail.example:465. The default port is 443"),
            [CertificateName, .. ServerCertificate, .. ClientCertificate, IpFamily])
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
            Advanced("server", "DNS server") with { DefaultDescription = "the agent's resolver" },
            IpFamily),
        new(
            CheckKind.Domain,
            "Domain expiry",
            TargetSyntax.Host,
            ("Domain", "a registered domain, such as example.com"),
            Number("min-days-valid", "Expiry warning", $"{DefaultDomainExpiryDays}", "days before the registration expires") with
            {
                Unit = "days", IsAdvanced = false,
            },
            Advanced("rdap-url", "RDAP service", "such as https://rdap.example/") with { DefaultDescription = "as listed by IANA" },
            IpFamily)
        {
            DefaultIntervalMs = 600_000,
            DefaultTimeoutMs = 30_000,
        },
        new(CheckKind.Ping, "Ping", TargetSyntax.Host, ("Host", "a host name or IP address"), IpFamily),
        new(
            CheckKind.Ntp,
            "NTP",
            TargetSyntax.HostPort,
            ("Time server", "such as time.example. The default port is 123"),
            Duration("max-offset", "Maximum offset", "", "from the agent's clock, such as 500ms") with
            {
                IsAdvanced = false, DefaultDescription = "no limit",
            },
            IpFamily)
        {
            DefaultPort = 123,

            // Public servers limit the rate of clients that poll more often than a time daemon does.
            DefaultIntervalMs = 60_000,
        },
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
            },
            IpFamily)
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
        new(CheckKind.Command, "Command", TargetSyntax.Text, ("Command name", "as defined in the agent's config file"))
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
            Advanced("json.path", "JSON path", "such as tag_name"),
            IpFamily),
        new(
            CheckKind.Push,
            "Push from a cron job",
            TargetSyntax.None,
            ("Push", ""),
            Duration("every", "Runs every", "", "such as 5m, 1h or 1d. Required without a cron schedule") with { IsAdvanced = false },
            Optional("cron", "Or cron schedule", "such as 30 2 * * *"),
            Optional("zone", "Time zone", "of the cron schedule, such as Europe/Berlin") with { Default = "UTC" },
            Duration("grace", "Grace period", "", "how late the job may report") with
            {
                IsAdvanced = false, DefaultDescription = "a tenth of the interval, from 1m to 1h",
            },
            Secret("token", "Token", "keeps the URL that a job already calls") with
            {
                IsOptional = true, IsAdvanced = true, DefaultDescription = "generated",
            })
        {
            DefaultRetries = 0,
        },
    ];

    public static CheckType Get(CheckKind kind) => Types.First(type => type.Kind == kind);

    public static CheckType? Find(string key) => Types.FirstOrDefault(type => type.Key == key);

    private static CheckType CreateMailType(CheckKind kind, string label, int defaultPort, int examplePort) => new(
        kind,
        label,
        TargetSyntax.HostPort,
        ("Host and port", $"such as mail.example:{examplePort}. The default port is {defaultPort}"),
        [
            Choice("tls", "Encryption", ("", "By port"), ("starttls", "STARTTLS"), ("implicit", "TLS"), ("none", "None")) with
            {
                IsDestination = true,
            },
            CertificateName,
            .. ServerCertificate,
            IpFamily,
        ])
    {
        DefaultPort = defaultPort,

        // Mail servers log every connection, and some delay their greeting for several seconds to deter spam.
        DefaultIntervalMs = 60_000,
        DefaultTimeoutMs = 15_000,
    };
}
