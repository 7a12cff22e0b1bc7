using System.Text.Json.Nodes;
using static ClusterMonitor.Seed.Configuration.Import.PlannedEntry;
using static ClusterMonitor.Seed.Configuration.Import.PlannedEntryExtensions;
using static ClusterMonitor.Seed.Configuration.Import.SourceRecord;

namespace ClusterMonitor.Seed.Configuration.Import;

/// <summary>Converts a Gatus config, following config/endpoint/endpoint.go. See docs/reference/check-import.md.</summary>
internal sealed class GatusConverter
{
    /// <summary>Bounds the cost of searching the overrides and defaults for each alert.</summary>
    private const int MaxProviderSettings = 100;

    private const int DefaultIntervalSeconds = 60;
    private const int DefaultTimeoutSeconds = 10;
    private const int DefaultFailureThreshold = 3;

    /// <summary>Gatus waits two seconds for a DNS response, regardless of client.timeout. A probe makes three attempts.</summary>
    private const int DnsTimeoutSeconds = 6;

    private readonly ImportPlan _plan;
    private readonly SourceRecord _root;
    private readonly Dictionary<(string Type, string Scope), PlannedEntry> _receivers = [];
    private readonly List<PlannedEntry> _checks = [];
    private readonly GatusKeyFilter _keys = new();

    private GatusConverter(ImportPlan plan, YamlValue root)
    {
        _plan = plan;
        _root = new SourceRecord(root, hasVariables: true);
    }

    public static ImportPlan Convert(ImportConfig request, ConfigService service)
    {
        var root = GatusConfigReader.Read(request);
        return ImportPlan.Create(request, service, plan => new GatusConverter(plan, root).Convert());
    }

    private static double GetSeconds(SourceRecord record, string key, double defaultValue)
    {
        if (!record.Has(key))
        {
            return defaultValue;
        }

        if (GoDuration.ParseSeconds(record[key]) is { } seconds)
        {
            return seconds > 0 ? seconds : defaultValue;
        }

        throw Unsupported($"{key} must be a duration such as 30s");
    }

    /// <summary>As in Gatus, an empty value does not override the value of an earlier layer.</summary>
    private static SourceRecord Merge(params IEnumerable<YamlValue?> layers)
    {
        var fields = layers.Reverse().SelectMany(layer => layer?.Fields ?? []).Where(field => field.Value.Text != "");
        return new SourceRecord(new YamlValue(0) { Fields = fields.DistinctBy(field => field.Key).ToDictionary() }, hasVariables: true);
    }

    private static string GetGroup(YamlValue providerOverride) => providerOverride["group"] is { } group
        ? new SourceRecord(new YamlValue(0) { Fields = new() { ["overrides.group"] = group } }, hasVariables: true)["overrides.group"]
        : "";

    private static void ConvertEndpoint(SourceRecord endpoint, PlannedEntry check)
    {
        var client = endpoint.GetSection("client");
        if (Array.Find(["proxy-url", "tunnel", "dns-resolver"], key => client[key].Length > 0) is { } networkOption)
        {
            throw Unsupported($"client.{networkOption} is not supported; remove it, and run the check on an agent with direct access");
        }

        if (Array.Find(["oauth2", "identity-aware-proxy"], client.Has) is { } option)
        {
            throw Unsupported($"client.{option} is not supported; add a command check");
        }

        var type = SetTarget(endpoint, check);
        var interval = GetSeconds(endpoint, "interval", DefaultIntervalSeconds);
        var (_, timeout) = check.SetTiming(
            interval, type == "dns" ? DnsTimeoutSeconds : GetSeconds(client, "timeout", DefaultTimeoutSeconds));
        if (type is "http" or "websocket" or "tcp" or "tls" && GetBody(endpoint) is { Length: > 0 } body)
        {
            check.Set(
                type switch { "http" => "body", "tls" => throw Unsupported("a TLS check cannot send a body"), _ => "send" },
                type == "tcp" ? EscapeBytes(body) : body);
        }

        if (type == "http")
        {
            check.Set("method", endpoint["method"]);
            check.Set("content-type", endpoint.IsTrue("graphql") ? "application/json" : null);
            if (client.IsTrue("ignore-redirect"))
            {
                check.Body["follow-redirects"] = false;
            }
        }

        if (type is "http" or "websocket")
        {
            var headers = endpoint.GetPairs("headers");
            if (type == "websocket" && !headers.Exists(header => header.Key.Equals("Origin", StringComparison.OrdinalIgnoreCase)))
            {
                // Gatus sends this origin by default. Some servers reject a handshake without one.
                headers.Add(("Origin", "http://localhost/"));
            }

            check.SetHeaders(headers);
            check.NoteRedirects();
        }

        if (client.GetSection("tls").Has("certificate-file"))
        {
            throw Unsupported("client.tls refers to files, which are not read; add a check with tls-cert and tls-key");
        }

        check.SetInsecure(client.IsTrue("insecure") && type is not ("tcp" or "ping" or "dns") && (string?)check.Body["tls"] != "none");
        check.Set("ip-family", type == "ping" ? client["network"] switch { "ip4" => "ipv4", "ip6" => "ipv6", _ => null } : null);
        var conditions = new GatusConditions(check, type, timeout);
        var texts = endpoint.GetStrings("conditions");
        conditions.Convert(texts);
        if (conditions.IsInverted)
        {
            check.Invert();
        }

        if (conditions.DomainDays is { } days)
        {
            SetDomainExpiry(endpoint, check, days, isOnlyCondition: texts.Count == 1);
        }
    }

    private static string EscapeBytes(string text) => string.Concat(text.Select(c => c switch
    {
        '\\' => @"\\",
        < ' ' and not ('\r' or '\n' or '\t') => $@"\x{(int)c:x2}",
        _ => c.ToString(),
    }));

    private static void SetDomainExpiry(SourceRecord endpoint, PlannedEntry check, int days, bool isOnlyCondition)
    {
        if (!isOnlyCondition || !Uri.TryCreate(endpoint["url"], UriKind.Absolute, out var url))
        {
            check.Note($"weaker condition: domain expiry is not checked; add a domain check with min-days-valid = {days}");
            return;
        }

        foreach (var key in check.Body.Select(field => field.Key).Except(["labels", "title", "group"]).ToList())
        {
            check.Body.Remove(key);
        }

        check.Report.Notes.Clear();
        check.Body["domain"] = url.Host;
        check.Body["min-days-valid"] = days;
        check.Note(
            "runs at the default interval of domain checks, and requires a registered domain instead of a subdomain; "
                + "correct \"domain\" if needed");
        check.Note(
            $"weaker condition: a domain that expires within {days} days raises an alert, but the check stays up; "
                + "for a critical alert, edit the rule domain-expiring");
    }

    private static string SetTarget(SourceRecord endpoint, PlannedEntry check)
    {
        var url = endpoint["url"];
        if (endpoint.Has("dns"))
        {
            var query = endpoint.GetSection("dns");
            check.Body["dns"] = query["query-name"].TrimEnd('.');
            check.Set("type", query["query-type"]);
            check.Set("server", url);
            return "dns";
        }

        var (scheme, address) = url.Split("://", 2) is [var first, var rest] ? (first, rest) : throw Unsupported("url has no scheme");
        var (type, target, tls) = scheme switch
        {
            "http" or "https" => ("http", url, ""),
            "ws" or "wss" => ("websocket", url, ""),
            "tcp" or "tls" => (scheme, address, ""),
            "icmp" => ("ping", address, ""),
            "starttls" => ("smtp", address, "starttls"),
            "grpc" or "grpcs" => ("grpc", address, scheme == "grpc" ? "none" : "implicit"),
            _ => throw Unsupported($"{Clean(scheme, 20)} endpoints are not supported; add a TCP or command check"),
        };
        check.SetTarget(type, target);
        check.Set("tls", tls);
        return type;
    }

    private static string GetBody(SourceRecord endpoint)
    {
        var body = endpoint["body"];
        if (body.Contains("[RANDOM_STRING_", StringComparison.Ordinal) || body.Contains("[LOCAL_ADDRESS]", StringComparison.Ordinal))
        {
            throw Unsupported("a body cannot contain random text or the local address; use fixed text");
        }

        foreach (var key in (string[])["name", "group", "url"])
        {
            var parts = body.Split($"[ENDPOINT_{key.ToUpperInvariant()}]");
            body = (parts.Length - 1L) * endpoint[key].Length <= ConfigService.MaxBodyBytes
                ? string.Join(endpoint[key], parts)
                : throw Unsupported("the body is too large");
        }

        return endpoint.IsTrue("graphql") ? new JsonObject { ["query"] = body }.ToJsonString() : body;
    }

    private static void ConvertExternalEndpoint(SourceRecord endpoint, PlannedEntry check)
    {
        var interval = GetSeconds(endpoint.GetSection("heartbeat"), "interval", 0);
        if (interval == 0)
        {
            throw Unsupported("a push check requires heartbeat.interval; set it and repeat the import");
        }

        check.Body["push"] = true;
        check.Set("every", FormatDuration(interval));
        check.Note($"has a new URL and token, which accept success, error and duration; see `clustermonitor check show {check.Name}`");
        check.Note("is overdue after the default grace period, whereas Gatus checks once per interval; set \"grace\" to allow more time");
        endpoint.Ignore("token");
    }

    private static string GetTitle(SourceRecord endpoint, string key) => CleanTitle(GatusVariables.Unescape(endpoint.GetRaw(key)));

    private static string Locate(YamlValue value) => $"{Path.GetFileName(value.FileName)}:{value.Line}";

    private void Convert()
    {
        _root.Ignore("alerting", "maintenance");
        var providers = _root.Value["alerting"]?.Fields ?? [];
        foreach (var type in _keys.Filter("alerting", providers.Keys))
        {
            AddReceiver(type, "", providers[type], []);
        }

        AddEndpoints("endpoints", ConvertEndpoint);
        AddEndpoints("external-endpoints", ConvertExternalEndpoint);
        AddEndpoints("suites", (_, _) => throw Unsupported("suites are not supported; add a command check"));
        if (_root.Value["maintenance"] is { } maintenance)
        {
            AddMaintenance("maintenance", "0", new SourceRecord(maintenance, hasVariables: true), checks: null);
        }

        if (string.Join(", ", _keys.Filter("", _root.UnreadKeys)) is { Length: > 0 } keys)
        {
            _plan.Warn($"these sections are not imported: {keys}; configure the seed separately if you need them");
        }

        if (_keys.UnknownKeys.Count > 0)
        {
            _plan.Warn($"unknown keys are ignored, as they are in Gatus; check them for typos: {string.Join(", ", _keys.UnknownKeys)}");
        }

        _plan.WarnAboutHttp(
            _checks,
            "unlike Gatus with its default settings, HTTP checks keep cookies across redirects, always read the body and warn of "
                + "expiring certificates; compare the states and alerts in both products after the import");
        if (_receivers.Count > 0)
        {
            _plan.Warn(
                "an alert resolves after one successful probe instead of success-threshold, and receivers are always notified; "
                    + "to delay recovery, set \"clear-for\" in the rule service-down");
        }

        _plan.Warn("each check runs on up to 3 agents and is down when 2 of them fail; set \"from\" for targets that only some can reach");
    }

    private void AddEndpoints(string key, Action<SourceRecord, PlannedEntry> convert)
    {
        foreach (var (index, endpoint) in _root.GetRecords(key).Index())
        {
            var title = $"{GetTitle(endpoint, "group")} {GetTitle(endpoint, "name")}";
            _plan.AddCheck(title, $"{index + 1}", Locate(endpoint.Value)).Convert(check =>
            {
                _checks.Add(check);
                check.SetTitle(endpoint["name"], endpoint["group"]);
                convert(endpoint, check);
                AddAlerts(endpoint, check);
                foreach (var label in endpoint.GetPairs("extra-labels"))
                {
                    check.AddLabel(Clean(label.Key, 100), label.Value);
                }

                foreach (var (number, window) in endpoint.GetRecords("maintenance-windows").Index())
                {
                    AddMaintenance(check.Name, $"{number + 1}", window, [check]);
                }

                if (!endpoint.IsTrue("enabled", defaultValue: true))
                {
                    check.Body["enabled"] = false;
                }

                check.NoteLeftOut(_keys.Filter(key, endpoint.UnreadKeys), "look for an equivalent in the settings of the check");
            });
        }
    }

    private void AddAlerts(SourceRecord endpoint, PlannedEntry check)
    {
        List<PlannedEntry> receivers = [];
        SortedSet<int> thresholds = [];
        foreach (var own in endpoint.GetRecords("alerts"))
        {
            var type = own["type"];
            if (_root.Value["alerting"]?[type] is not { } provider)
            {
                check.Note($"the {Clean(type, 40)} alert has no provider; include the file with the alerting section");
                continue;
            }

            if (provider["overrides"]?.Items?.Count > MaxProviderSettings || provider["default-alert"]?.Fields?.Count > MaxProviderSettings)
            {
                throw Unsupported($"the provider {Clean(type, 40)} has more than {MaxProviderSettings} overrides or defaults");
            }

            var alert = Merge(provider["default-alert"], own.Value);
            if (GatusKeyFilter.IsProvider(type) && alert.IsTrue("enabled", defaultValue: true))
            {
                var group = endpoint["group"];
                var groupOverride = provider["overrides"]?.Items?.Find(item => GetGroup(item) == group);
                var scope = alert.Has("provider-override") ? $"{check.Name} {receivers.Count + 1}" : groupOverride is null ? "" : group;
                receivers.Add(AddReceiver(type, scope, provider, [groupOverride, alert.Value["provider-override"]]));
                thresholds.Add(alert.GetNumber("failure-threshold") is >= 1 and var count ? (int)count : DefaultFailureThreshold);
                alert.Ignore("type", "success-threshold", "send-on-resolved");
                check.NoteLeftOut(
                    _keys.Filter("alerts", alert.UnreadKeys).Select(key => $"alerts.{key}"),
                    "look for an equivalent in the settings of the check or its route");
            }
        }

        check.Body["retries"] = Math.Max(0, thresholds.Min - 1);
        check.NoteIf(
            thresholds.Min > 1,
            $"is shown as down only after {thresholds.Min} failures, when its alert fires; lower \"retries\" to make both happen sooner");
        check.NoteIf(thresholds.Count > 1, "all receivers are notified at the lowest failure-threshold; use \"escalate\" in a route");
        ImportPlan.Notify(check, receivers);
    }

    private PlannedEntry AddReceiver(string type, string scope, YamlValue provider, YamlValue?[] overrides)
    {
        if (!_receivers.TryGetValue((type, scope), out var receiver))
        {
            receiver = _receivers[(type, scope)] = _plan.AddReceiver($"{type} {scope}", $"{_receivers.Count + 1}", Locate(provider))
                .Convert(entry => GatusProviderConverter.Convert(type, Merge([provider, .. overrides]), entry, _plan, _keys));
        }

        return receiver;
    }

    private void AddMaintenance(string title, string id, SourceRecord window, PlannedEntry[]? checks) =>
        _plan.AddMaintenance(title, id, Locate(window.Value), checks).Convert(schedule =>
        {
            var days = window.GetStrings("every");
            schedule.Body["days"] = ToArray(days.Count > 0 ? days.Select(day => day.ToLowerInvariant()) : ["every day"]);
            schedule.Set("from", window.GetOptional("start") ?? throw Unsupported("start is missing"));
            schedule.Set("for", FormatDuration(GetSeconds(window, "duration", 0)));
            schedule.Set("zone", window.GetOptional("timezone") ?? "UTC");
            if (!window.IsTrue("enabled", defaultValue: true))
            {
                schedule.Body["enabled"] = false;
            }

            schedule.NoteLeftOut(
                _keys.Filter(checks is null ? "maintenance" : "maintenance-windows", window.UnreadKeys), "review the schedule");
        });
}
