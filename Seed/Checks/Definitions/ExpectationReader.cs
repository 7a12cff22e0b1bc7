using System.Buffers;
using ClusterMonitor.Seed.Alerts.Rules;

namespace ClusterMonitor.Seed.Checks.Definitions;

/// <summary>Reads the response assertions of a check. The supported keys depend on the check kind.</summary>
internal static class ExpectationReader
{
    private const int MaxTextLength = 1_000;

    /// <summary>RFC 9110, section 5.6.2.</summary>
    private static readonly SearchValues<char> HeaderNameChars =
        SearchValues.Create("!#$%&'*+-.^_`|~0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz");

    public static void Read(ConfigBlock fields, CheckTask task)
    {
        switch (task.Kind)
        {
            case CheckKind.Http:
                task.Http = ReadHttp(fields);
                task.Tls = fields.Contains("min-days-valid") || fields.Contains("tls-skip-verify") ? ReadTls(fields) : null;
                break;
            case CheckKind.Tls:
                task.Tls = ReadTls(fields);
                task.Tls.Name = ReadText(fields, "name");
                break;
            case CheckKind.Dns:
                task.Dns = new DnsExpected { Type = ReadText(fields, "type").ToUpperInvariant(), Server = ReadText(fields, "server") };
                task.Dns.Values.Add(fields.GetStrings("values"));
                task.Dns.Match = ReadText(fields, "match") is var match && match is "" or "all" or "any"
                    ? match
                    : throw fields.CreateError(
                        "match", $"has invalid value \"{fields.GetOptionalString("match")}\"; expected \"all\" or \"any\"");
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
                    task.Http = new HttpExpected { Text = ReadText(fields, "text") };
                    ReadJson(fields, task.Http);
                }

                break;
        }
    }

    private static TlsExpected ReadTls(ConfigBlock fields) => new()
    {
        Days = fields.GetInt32("min-days-valid", 0, min: 0),
        AnyChain = fields.GetBoolean("tls-skip-verify", defaultValue: false),
    };

    private static HttpExpected ReadHttp(ConfigBlock fields)
    {
        var http = new HttpExpected
        {
            Method = ReadText(fields, "method").ToUpperInvariant(),
            Text = ReadText(fields, "text"),
            MinBytes = ReadSize(fields, "min-size"),
            MaxBytes = ReadSize(fields, "max-size"),
        };
        http.Headers.Add(ReadHeaders(fields, "headers"));
        http.AnswerHeaders.Add(ReadHeaders(fields, "response-headers"));
        foreach (var status in fields.GetStrings("status"))
        {
            http.Statuses.Add(int.TryParse(status, NumberStyles.None, CultureInfo.InvariantCulture, out var statusCode)
                && statusCode is >= 100 and <= 599
                ? statusCode
                : throw fields.CreateError(
                    "status",
                    $"has invalid value \"{status}\"; expected HTTP status codes such as 200 or [200, 301]. "
                        + "If it is not set, 200 to 399 are accepted"));
        }

        ReadJson(fields, http);
        return http;
    }

    /// <summary>Reads HTTP headers. Error messages omit header values and invalid names, which can contain secrets.</summary>
    private static ImmutableSortedDictionary<string, string> ReadHeaders(ConfigBlock fields, string key)
    {
        if (fields.Contains(key) && !fields.IsBlock(key))
        {
            throw fields.CreateError(key, "must be a block such as { Accept = \"text/html\" }");
        }

        if (fields.GetSection(key)?.Keys.Any(name => name.Length == 0 || name.AsSpan().ContainsAnyExcept(HeaderNameChars)) is true)
        {
            throw fields.CreateError(
                key, "has an invalid header name; give the name and value separately, as in { Accept = \"text/html\" }");
        }

        // RFC 9110, section 5.5.
        var headers = fields.GetDictionary(key);
        return headers.FirstOrDefault(header => header.Value.AsSpan().ContainsAny('\r', '\n', '\0')).Key is { } name
            ? throw fields.GetSection(key)!.CreateError(name, "must not contain a line break or NUL character")
            : headers;
    }

    private static void ReadJson(ConfigBlock fields, HttpExpected http)
    {
        if (fields.GetSection("json") is { } json)
        {
            http.JsonPath = ReadText(json, "path");
            http.JsonValue = ReadText(json, "value");
            json.RejectUnknownKeys();
            if (http.JsonPath.Length == 0)
            {
                throw json.CreateError("missing key \"path\"; expected a JSON path such as status or \"items.0.name\"");
            }
        }
    }

    private static string ReadText(ConfigBlock fields, string key) =>
        fields.GetOptionalString(key) is not { } text ? ""
        : text.Length <= MaxTextLength ? text
        : throw fields.CreateError(key, $"is too long: {text.Length} characters (max {MaxTextLength})");

    private static long ReadSize(ConfigBlock fields, string key) =>
        fields.ReadQuantity(key) is not { } bytes ? 0
            : bytes is >= 0 and <= long.MaxValue / 2 ? (long)bytes
            : throw fields.CreateError(key, "must be a size such as 10KiB");
}
