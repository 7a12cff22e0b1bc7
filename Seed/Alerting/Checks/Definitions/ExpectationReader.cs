using System.Text.RegularExpressions;
using System.Text.Unicode;

namespace ClusterMonitor.Seed.Alerting.Checks.Definitions;

/// <summary>Reads the request options and response assertions of a check. The supported keys depend on the check kind.</summary>
internal static partial class ExpectationReader
{
    /// <summary>The limit for request bodies and PEM text.</summary>
    public const int MaxDocumentLength = 32 * 1024;

    private const int MaxTextLength = 1_000;

    public static void Read(ConfigBlock fields, CheckTask task)
    {
        switch (task.Kind)
        {
            case CheckKind.Http:
                task.Http = HttpOptionsReader.Read(fields);
                task.Tls = TlsOptionsReader.ReadOptional(fields);
                break;
            case CheckKind.Tcp:
                task.Exchange = ReadTcpExchange(fields);
                break;
            case CheckKind.Websocket:
                task.Http = HttpOptionsReader.ReadCredentials(fields);
                task.Tls = TlsOptionsReader.ReadOptional(fields);
                task.Exchange = CreateExchange(ReadText(fields, "send", MaxDocumentLength), ReadText(fields, "expect"));
                break;
            case CheckKind.Tls:
                task.Tls = TlsOptionsReader.ReadWithName(fields, allowsClientCertificate: true);
                break;
            case CheckKind.Smtp or CheckKind.Imap:
                task.TlsMode = ReadMailTlsMode(fields, task.Target);
                task.Tls = TlsOptionsReader.ReadWithName(fields, allowsClientCertificate: false);
                break;
            case CheckKind.Grpc:
                task.GrpcService = ReadText(fields, "service");
                task.TlsMode = fields.GetChoice("tls", "implicit", "implicit", "none") == "none" ? TlsMode.None : TlsMode.Implicit;
                task.Tls = TlsOptionsReader.ReadWithName(fields, allowsClientCertificate: true);
                break;
            case CheckKind.Ntp when fields.Contains("max-offset"):
                task.MaxOffsetMs = (int)fields.GetDuration("max-offset", default, TimeSpan.FromMilliseconds(1), TimeSpan.FromDays(1))
                    .TotalMilliseconds;
                break;
            case CheckKind.Domain:
                task.Domain = ReadDomain(fields);
                break;
            case CheckKind.Dns:
                task.Dns = new DnsOptions { Type = ReadText(fields, "type").ToUpperInvariant(), Server = ReadText(fields, "server") };
                task.Dns.Values.Add(fields.GetStrings("values"));
                task.Dns.Match = ReadOption(fields, "match", "all", "any");
                break;
            case CheckKind.Snmp:
                task.Snmp = SnmpOptionsReader.Read(fields);
                break;
            case CheckKind.Version:
                task.Version = ReadText(fields, "current-version") is { Length: > 0 } currentVersion
                    ? currentVersion
                    : throw fields.CreateError("missing current version; set it with current-version = \"1.2.3\"");
                if (fields.Contains("text") || fields.Contains("json"))
                {
                    task.Http = new HttpOptions { Text = ReadText(fields, "text") };
                    JsonComparisonReader.ReadVersionPath(fields, task.Http);
                }

                break;
        }

        if (CheckCatalog.Get(task.Kind).Settings.Any(setting => setting.Key == "ip-family"))
        {
            task.IpFamily = ReadIpFamily(fields, task);
        }
    }

    /// <summary>Returns a string, or an empty string if the key is not set. Errors omit the value, which can be a secret.</summary>
    public static string ReadText(ConfigBlock fields, string key, int maxLength = MaxTextLength)
    {
        if (fields.GetOptionalString(key) is not { } text)
        {
            return "";
        }

        if (text.Length <= maxLength)
        {
            return text;
        }

        throw fields.CreateError(key, $"is too long: {text.Length} characters (max {maxLength})");
    }

    /// <summary>Returns one of the allowed values, or an empty string if the key is not set.</summary>
    private static string ReadOption(ConfigBlock fields, string key, params string[] allowed) =>
        ReadText(fields, key) is var text && (text.Length == 0 || allowed.Contains(text))
            ? text
            : throw fields.CreateError(
                key, $"has invalid value \"{text}\"; expected \"{string.Join("\", \"", allowed[..^1])}\" or \"{allowed[^1]}\"");

    private static IpFamily ReadIpFamily(ConfigBlock fields, CheckTask task) => ReadOption(fields, "ip-family", "ipv4", "ipv6") switch
    {
        "" => IpFamily.Any,
        _ when task.Dns is { Server.Length: 0 } => throw fields.CreateError(
            "ip-family", "requires \"server\", because it selects the address of the name server; to select records, set \"type\""),
        "ipv4" => IpFamily.V4,
        _ => IpFamily.V6,
    };

    private static TlsMode ReadMailTlsMode(ConfigBlock fields, string target) =>
        ReadOption(fields, "tls", "starttls", "implicit", "none") switch
        {
            "none" => TlsMode.None,
            "implicit" => TlsMode.Implicit,

            // RFC 8314, section 7.
            "" when target.Split(':')[^1] is "465" or "993" => TlsMode.Implicit,
            _ => TlsMode.StartTls,
        };

    private static DomainOptions ReadDomain(ConfigBlock fields) => new()
    {
        MinDaysValid = fields.GetInt32("min-days-valid", CheckCatalog.DefaultDomainExpiryDays, min: 0),
        RdapUrl = ReadText(fields, "rdap-url") is var text
            && (text.Length == 0 || (HostNames.TryParseUrl(text, out var url) && url is { UserInfo: "", Query: "", Fragment: "" }))
            ? text
            : throw fields.CreateError("rdap-url", "must be a base URL without credentials or a query, such as https://rdap.example/"),
    };

    private static TextExchange? CreateExchange(string send, string expect) =>
        send.Length + expect.Length > 0 ? new TextExchange { Send = send, Expect = expect } : null;

    private static TextExchange? ReadTcpExchange(ConfigBlock fields)
    {
        var send = Unescape(ReadText(fields, "send", MaxDocumentLength));
        var expect = Unescape(ReadText(fields, "expect"));
        var exchange = CreateExchange(Encoding.UTF8.GetString(send), Encoding.UTF8.GetString(expect));

        // Valid UTF-8 is sent only as text.
        exchange?.SendBytes = Utf8.IsValid(send) ? ByteString.Empty : ByteString.CopyFrom(send);
        exchange?.ExpectBytes = Utf8.IsValid(expect) ? ByteString.Empty : ByteString.CopyFrom(expect);
        return exchange;
    }

    /// <summary>Protocols require control characters and binary data, which cannot be typed in a form.</summary>
    private static byte[] Unescape(string text)
    {
        List<byte> bytes = [];
        var position = 0;
        foreach (Match escape in EscapeRegex().Matches(text))
        {
            bytes.AddRange(Encoding.UTF8.GetBytes(text[position..escape.Index]));
            bytes.Add((byte)Regex.Unescape(escape.Value)[0]);
            position = escape.Index + escape.Length;
        }

        return [.. bytes, .. Encoding.UTF8.GetBytes(text[position..])];
    }

    [GeneratedRegex(@"\\([rnt\\]|x[0-9A-Fa-f]{2})")]
    private static partial Regex EscapeRegex();
}
