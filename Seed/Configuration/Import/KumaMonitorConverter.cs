using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using static ClusterMonitor.Seed.Configuration.Import.PlannedEntry;
using static ClusterMonitor.Seed.Configuration.Import.PlannedEntryExtensions;
using static ClusterMonitor.Seed.Configuration.Import.SourceRecord;

namespace ClusterMonitor.Seed.Configuration.Import;

/// <summary>Converts one monitor, following server/model/monitor.js and server/monitor-types of Uptime Kuma 1.23.17 and 2.5.3.</summary>
internal sealed partial class KumaMonitorConverter(SourceRecord monitor, PlannedEntry check, int expiryDays)
{
    private const int MaxDescriptionLength = 2_000;
    private const int MaxRetries = 1_000;

    /// <summary>The default of the tcp-ping package, which port monitors use instead of their timeout setting.</summary>
    private const int TcpTimeoutSeconds = 5;

    /// <summary>Version 1, which has no ping_count column, uses this deadline instead of the timeout setting.</summary>
    private const int PingTimeoutSeconds = 10;

    private const int PingPayloadBytes = 56;

    /// <summary>Keeps the regular expression for a keyword within the length limit of a check setting.</summary>
    private const int MaxPatternLength = 1_000;

    /// <summary>The Accept header of Uptime Kuma without its image and signed exchange types.</summary>
    private const string DefaultAccept = "text/html,application/xhtml+xml,application/xml;q=0.9,*/*;q=0.8";

    private static readonly string[] PrivateSuffixes =
        ["arpa", "corp", "example", "home", "internal", "invalid", "lan", "local", "localdomain", "localhost", "svc", "test"];

    public void Convert()
    {
        var type = monitor["type"];
        var interval = Math.Max(1, monitor.GetNumber("interval", 60));
        var timeout = monitor.GetNumber("timeout") is > 0 and var seconds ? seconds : interval * 0.8;
        switch (type)
        {
            case "http" or "keyword" or "json-query":
                ConvertHttp(type);
                break;
            case "port":
                ConvertPort();
                if (check.Body.ContainsKey("tcp"))
                {
                    timeout = Math.Min(TcpTimeoutSeconds, interval);
                }

                break;
            case "ping":
                check.SetTarget("ping", monitor["hostname"]);
                if (!monitor.Has("ping_count"))
                {
                    timeout = Math.Min(PingTimeoutSeconds, interval);
                }

                var size = monitor.GetNumber("packet_size", PingPayloadBytes);
                check.NoteWeakerIf(
                    size > PingPayloadBytes, $"sends {PingPayloadBytes} bytes instead of {size}; use a command check for other sizes");
                check.NoteIf(
                    size < PingPayloadBytes, $"sends {PingPayloadBytes} bytes instead of {size}; use a command check for other sizes");
                break;
            case "dns":
                ConvertDns();
                break;
            case "smtp":
                ConvertSmtp();
                break;
            case "websocket-upgrade":
                ConvertWebSocket();
                break;
            case "grpc-keyword":
                ConvertGrpc();
                break;
            case "ntp":
                check.SetTarget("ntp", GetEndpoint("123"));
                var maxOffsetMs = monitor.GetNumber("ntp_time_offset_threshold");
                check.Set("max-offset", FormatDuration(maxOffsetMs > 0 ? maxOffsetMs / 1000 : 1));
                check.Note("weaker condition: the limits for stratum and root dispersion are not checked; use a command check for them");
                break;
            case "push":
                check.Body["push"] = true;
                check.Set("token", monitor["push_token"]);
                check.Set("every", FormatDuration(interval));
                break;
            default:
                throw Unsupported($"the monitor type {Clean(type, 40)} is not supported; {GetAlternative(type)}");
        }

        var every = type == "push" ? interval : check.SetTiming(interval, timeout).Interval;
        if (monitor.IsTrue("upside_down"))
        {
            check.Invert();
        }

        SetRetries(interval, every);
        var description = monitor["description"];
        check.Set("description", description.Length > MaxDescriptionLength ? Clean(description, MaxDescriptionLength) : description);
        check.NoteIf(
            description.Length > MaxDescriptionLength, $"the description is truncated to {MaxDescriptionLength:N0} characters; shorten it");
        check.NoteIf(monitor.GetNumber("resend_interval") > 0, "the resend interval is not imported; set \"repeat\" in the route");
        check.NoteWeakerIf(
            monitor.IsTrue("domain_expiry_notification") && HasPublicDomain(type), "domain expiry is not checked; add a domain check");
    }

    private static string GetAlternative(string type) => type switch
    {
        "docker" => "install an agent on the host, which monitors its containers",
        "postgres" or "mysql" or "redis" or "rabbitmq" => "add the server as an application, or add a TCP check",
        "snmp" => "add an SNMP device",
        "system-service" => "add a rule with a unit condition",
        _ => "add a TCP or command check",
    };

    /// <summary>Splitting at a capture group puts the characters that can be escaped at the odd indexes.</summary>
    private static string ToJsonTextPattern(string text) => string.Concat(JsonEscapableRegex().Split(text).Select((part, index) =>
        index % 2 == 0 ? Regex.Escape(part)
        : part == "/" ? @"\\?/"
        : $"({Regex.Escape(part)}|(?i:{string.Concat(part.Select(c => $@"\\u{(int)c:x4}"))}))"));

    /// <summary>Approximates checkSupport in server/model/domain_expiry.js, which uses the Public Suffix List.</summary>
    private bool HasPublicDomain(string type)
    {
        var target = type switch
        {
            "push" or "ntp" => "",
            "port" or "ping" or "dns" or "smtp" => $"tcp://{monitor["hostname"].Trim()}",
            "grpc-keyword" => $"tcp://{monitor["grpc_url"]}",
            _ => monitor["url"],
        };
        return Uri.TryCreate(target, UriKind.Absolute, out var url) && url.HostNameType == UriHostNameType.Dns
            && url.Host.TrimEnd('.').Split('.') is [_, .., var suffix] && !PrivateSuffixes.Contains(suffix);
    }

    private string GetEndpoint(string defaultPort) => JoinHostPort(monitor["hostname"].Trim(), monitor.GetOptional("port") ?? defaultPort);

    /// <summary>Checks have no separate retry interval, so the number of retries is chosen to detect a failure no later.</summary>
    private void SetRetries(double interval, double every)
    {
        var count = monitor.GetNumber("maxretries");
        var delay = count * (monitor.GetNumber("retry_interval") is > 0 and var seconds ? seconds : interval);
        var isPush = check.Body.ContainsKey("push");

        // Each push that reports a failure uses up a retry, regardless of the retry interval.
        var retries = (int)Math.Min(delay / every, isPush ? Math.Min(count, MaxRetries) : MaxRetries);
        check.Body["retries"] = retries;
        var change = $"retries = {retries} at the check interval instead of {count} within {FormatDuration(delay)}; "
            + "adjust \"every\" and \"retries\" if needed";
        check.NoteWeakerIf(retries > count, change);
        check.NoteIf(retries < count || (retries == count && !isPush && retries * every != delay), change);
        if (isPush)
        {
            // Uptime Kuma allows one second for clock differences.
            check.Set("grace", FormatDuration(delay - (retries * every) + 1));
        }
    }

    private void ConvertHttp(string type)
    {
        if (monitor.Has("proxy_id"))
        {
            throw Unsupported("checks cannot use a proxy; add a check that runs on an agent with direct access");
        }

        check.SetTarget("http", monitor["url"]);
        check.Set("method", monitor["method"].ToUpperInvariant() is var method and not "GET" ? method : null);
        if (!string.IsNullOrWhiteSpace(monitor["body"]))
        {
            check.Set("body", monitor["body"]);
            check.Set("content-type", monitor["http_body_encoding"] switch
            {
                "form" => "application/x-www-form-urlencoded",
                "xml" => "text/xml; charset=utf-8",
                _ => "application/json",
            });
        }

        var redirects = monitor.GetNumber("maxredirects", 10);
        check.NoteWeakerIf(
            redirects is > 0 and < 10, $"follows up to 10 redirects instead of {redirects}; to allow none, set follow-redirects = off");
        check.NoteStricterIf(redirects > 10, $"follows up to 10 redirects instead of {redirects}; use the final URL");
        if (redirects == 0)
        {
            check.Body["follow-redirects"] = false;
        }

        var statuses = monitor.GetStrings(monitor.Has("accepted_statuscodes") ? "accepted_statuscodes" : "accepted_statuscodes_json");
        check.SetStatuses(statuses.Count > 0 ? statuses : throw Unsupported("it accepts no status code"));
        check.NoteWeakerIf(
            monitor.IsTrue("cache_bust"), "no cache-busting parameter is sent, so a cache can hide a failure; use an uncached URL");
        check.Body["kuma-compatible"] = true;
        check.Set("ip-family", monitor["ip_family"]);
        SetCredentials();
        check.NoteRedirects();
        if (!check.GetBlock("headers").Any(header => IsAccept(header.Key)))
        {
            check.GetBlock("headers")["Accept"] = DefaultAccept;
        }

        // The TLS settings also apply after a redirect from HTTP to HTTPS.
        check.SetInsecure(monitor.IsTrue("ignore_tls"));
        SetExpiryWarning();
        if (type == "keyword")
        {
            SetKeyword();
        }
        else if (type == "json-query")
        {
            SetJsonQuery();
        }
    }

    private void SetCredentials()
    {
        switch (monitor["auth_method"])
        {
            case "":
                break;
            case "basic":
                check.Set("user", monitor["basic_auth_user"]);
                check.Set("password", monitor["basic_auth_pass"]);
                break;
            case "bearer":
                check.SetHeaders([("Authorization", $"Bearer {monitor["bearer_token"]}")]);
                break;
            case "mtls":
                check.Set("tls-ca", monitor["tls_ca"]);
                check.Set("tls-cert", monitor["tls_cert"]);
                check.Set("tls-key", monitor["tls_key"]);
                break;
            case var method:
                throw Unsupported($"the authentication method {Clean(method, 40)} is not supported; add a command check");
        }

        check.SetHeaders(monitor.GetPairs("headers"));
    }

    /// <summary>Uptime Kuma sends no expiry notification for a monitor that ignores TLS errors (handleTlsInfo).</summary>
    private void SetExpiryWarning() =>
        check.Body["min-days-valid"] = monitor.IsTrue("expiry_notification") && !monitor.IsTrue("ignore_tls") ? expiryDays : 0;

    /// <summary>Uptime Kuma serializes a JSON response again, without whitespace and optional escapes, before it searches it.</summary>
    private void SetKeyword()
    {
        var keyword = monitor["keyword"];
        var prefix = !monitor.IsTrue("invert_keyword") ? "" : keyword.Length > 0 ? "not-" : throw Unsupported("the keyword is empty");
        check.NoteCharset(keyword);

        var isFragment = JsonFragmentRegex().IsMatch(keyword) || JsonLiteralRegex().IsMatch(keyword);
        if (!isFragment && !JsonEscapableRegex().IsMatch(keyword))
        {
            check.Set($"{prefix}text", keyword);
            return;
        }

        var tokens = isFragment ? JsonPunctuationRegex().Split(keyword).Where(token => token.Length > 0) : [keyword];
        var pattern = string.Join(@"\s*", tokens.Select(ToJsonTextPattern));
        if (pattern.Length > MaxPatternLength)
        {
            const string Difference = "the keyword does not match JSON whitespace and escapes; shorten it and repeat the import";
            check.Set($"{prefix}text", keyword);
            check.NoteStricterIf(prefix.Length == 0, Difference);
            check.NoteWeakerIf(prefix.Length > 0, Difference);
            return;
        }

        check.Set($"{prefix}regex", pattern);
        check.Note($"the keyword is a regular expression that allows JSON whitespace and escapes; for other content, use \"{prefix}text\"");
    }

    private void SetJsonQuery()
    {
        var match = JsonataPathRegex().Match(monitor["json_path"].Trim());
        var op = monitor.GetOptional("json_path_operator") ?? "==";
        if (!match.Success || op is not ("==" or "!=" or "<" or "<=" or ">" or ">="))
        {
            throw Unsupported(match.Success
                ? $"the JSON operator {Clean(op, 20)} is not supported; add a check with \"regex\""
                : $"the JSONata expression {Clean(monitor["json_path"], 80)} is not a plain path; add a check with \"json\" or \"regex\"");
        }

        var path = ToJsonPath(match.Groups["path"].Value);
        var expected = monitor["expected_value"];
        JsonNode comparison = new JsonObject { ["path"] = path, ["op"] = op == "==" ? "=" : op, ["value"] = expected };

        // Uptime Kuma fails if the value is null, whatever the operator.
        check.Body["json"] = op == "!="
            ? new JsonArray(comparison, new JsonObject { ["path"] = path, ["op"] = op, ["value"] = "null" })
            : new JsonArray(comparison);
        check.NoteWeakerIf(op == "!=", "an object or array at the JSON path counts as a different value, not as a failure; prefer =");
        check.NoteStricterIf(true, "the JSON path is not found if it crosses an array without an index; add one, as in data.0.status");
        check.NoteStricterIf(match.Value.Contains("[0]", StringComparison.Ordinal), "index 0 requires an array; otherwise, remove it");
        check.NoteIf(
            op is "==" or "!=" && ComparedByValueRegex().IsMatch(expected),
            "numbers, arrays and objects are compared by value instead of as text; review the value in \"json\"");
        check.NoteCharset(expected);
        check.NoteStreaming();
        check.NoteWeakerIf(
            monitor.IsTrue("retry_only_on_status_code_failure"),
            "retries also apply to a failed JSON comparison; set retries = 0 to fail immediately");
    }

    private void ConvertPort()
    {
        if (monitor["expected_tls_alert"] is not ("" or "none"))
        {
            throw Unsupported("a check cannot expect a TLS alert; add a command check");
        }

        // The security setting applies only if the expiry notification is enabled.
        var type = (monitor.IsTrue("expiry_notification") ? monitor["smtp_security"] : "", monitor["port"]) switch
        {
            ("secure", _) => "tls",
            ("starttls", "25" or "587" or "2525") => "smtp",
            ("starttls", "143") => "imap",
            ("starttls", _) => throw Unsupported("the protocol for STARTTLS on this port is unknown; add an SMTP or IMAP check"),
            _ => "tcp",
        };
        check.SetTarget(type, GetEndpoint(""));
        if (type != "tcp")
        {
            SetExpiryWarning();
        }
    }

    private void ConvertSmtp()
    {
        check.SetTarget("smtp", GetEndpoint("25"));
        check.Set("tls", monitor["smtp_security"] switch { "secure" => "implicit", "nostarttls" => "none", _ => "starttls" });
        check.NoteStricterIf(!monitor.Has("smtp_security"), "requires STARTTLS; if the server does not offer it, set tls = none");
    }

    private void ConvertDns()
    {
        var type = monitor.GetOptional("dns_resolve_type") ?? "A";
        var servers = monitor["dns_resolve_server"].Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        check.Body["dns"] = monitor["hostname"].Trim();
        check.Set("type", type);
        check.Set("server", servers is [var first, ..] ? JoinHostPort(first, monitor.GetOptional("port") ?? "53") : null);
        check.NoteStricterIf(servers.Length > 1, "queries only the first name server; add a check for each of the others");
        if (monitor.GetRecords("conditions") is not { Count: > 0 } conditions)
        {
            return;
        }

        if (type is not ("A" or "AAAA" or "CNAME" or "NS" or "PTR" or "TXT")
            || conditions.Exists(condition => condition["operator"] != "equals")
            || conditions.Skip(1).Any(condition => condition["andOr"] != "or"))
        {
            throw Unsupported(
                "DNS conditions must be \"equals\", joined by \"or\", on an A, AAAA, CNAME, NS, PTR or TXT record; add the check manually");
        }

        check.Body["values"] = ToArray(conditions.Select(condition => condition["value"]));
        check.Set("match", "any");
    }

    private void ConvertWebSocket()
    {
        if (monitor.IsTrue("ws_ignore_sec_websocket_accept_header"))
        {
            throw Unsupported("WebSocket checks require a valid Sec-WebSocket-Accept header; add a TCP check");
        }

        check.SetTarget("websocket", monitor["url"]);
        SetCredentials();
        check.Note("weaker condition: the close code is not checked; set \"send\" and \"expect\" to test the service");
        if (monitor.GetOptional("ws_subprotocol") is { } subprotocols)
        {
            check.SetHeaders([("Sec-WebSocket-Protocol", subprotocols)]);
            check.Note("weaker condition: the server does not have to select a subprotocol; set \"send\" and \"expect\" to test it");
        }

        // Uptime Kuma ignores TLS errors of a WebSocket only if it uses a client certificate.
        SetExpiryWarning();
        check.SetInsecure(monitor.IsTrue("ignore_tls") && monitor["auth_method"] == "mtls");
    }

    private void ConvertGrpc()
    {
        if (monitor["grpc_service_name"].Split('.')[^1] != "Health" || monitor["grpc_method"] is not ("check" or "Check")
            || monitor["keyword"].Trim('"') != "SERVING" || monitor.IsTrue("invert_keyword"))
        {
            throw Unsupported("gRPC checks can only call Health.Check and expect SERVING; add a command check");
        }

        check.SetTarget("grpc", monitor["grpc_url"]);
        check.Set("service", monitor.GetSection("grpc_body")["service"]);
        check.Set("tls", monitor.IsTrue("grpc_enable_tls") ? "implicit" : "none");
    }

    [GeneratedRegex("""["\]}][:,\]}]|[:,\[{]["\[{]|[\[{][\]}]""")]
    private static partial Regex JsonFragmentRegex();

    [GeneratedRegex(@"[:,\[](true|false|null|-?[0-9])")]
    private static partial Regex JsonLiteralRegex();

    /// <summary>Matches the characters that the default JSON encoders of Python, PHP, Go or .NET escape.</summary>
    [GeneratedRegex(@"([^\x00-\x7F]+|[/<>&'+])")]
    private static partial Regex JsonEscapableRegex();

    /// <summary>Matches arrays, objects, and numbers that JavaScript formats differently, such as 1.0 and 1e3.</summary>
    [GeneratedRegex(@"\A([\[{]|-?[0-9]+(\.[0-9]*0|(\.[0-9]+)?[eE][-+]?[0-9]+)\z)")]
    private static partial Regex ComparedByValueRegex();

    [GeneratedRegex(@"([:,{}\[\]])")]
    private static partial Regex JsonPunctuationRegex();

    [GeneratedRegex(@"\A(?!(true|false|null)\z)(\$\.|\$(?=\[)|(?!\[))(?<path>([A-Za-z_]\w*|\[[0-9]+\])(\.[A-Za-z_]\w*|\[[0-9]+\])*)\z")]
    private static partial Regex JsonataPathRegex();
}
