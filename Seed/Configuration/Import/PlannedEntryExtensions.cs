using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using static ClusterMonitor.Seed.Configuration.Import.PlannedEntry;

namespace ClusterMonitor.Seed.Configuration.Import;

/// <summary>Sets the keys of checks and receivers that both Uptime Kuma and Gatus have.</summary>
internal static partial class PlannedEntryExtensions
{
    private const int MaxTitleLength = 150;
    private const int MaxIntervalSeconds = 86_400;
    private const int MaxTimeoutSeconds = 120;
    private const string StricterPrefix = "stricter condition: ";
    private const string WeakerPrefix = "weaker condition: ";

    public static string JoinHostPort(string host, string port) =>
        host.Contains(':', StringComparison.Ordinal) && !host.StartsWith('[') ? $"[{host}]:{port}" : $"{host}:{port}";

    public static string CleanTitle(string title) => Clean(title, MaxTitleLength);

    public static void SetTitle(this PlannedEntry check, string title, string group)
    {
        check.Set("title", CleanTitle(title));
        check.Set("group", CleanTitle(group));
        check.NoteIf(
            Math.Max(title.Length, group.Length) > MaxTitleLength,
            $"the title or group is truncated to {MaxTitleLength} characters; shorten it");
    }

    /// <returns>The interval and timeout in seconds, after limits have been applied.</returns>
    public static (double Interval, double Timeout) SetTiming(this PlannedEntry check, double interval, double timeout)
    {
        var every = Math.Clamp(interval, 1, MaxIntervalSeconds);
        var limit = Math.Clamp(timeout, 0.1, Math.Min(every, MaxTimeoutSeconds));
        check.Set("every", FormatDuration(every));
        check.Set("timeout", FormatDuration(limit));
        check.NoteIf(
            every != interval,
            $"runs every {FormatDuration(every)} instead of {FormatDuration(interval)}; use a push check for other schedules");
        check.NoteStricterIf(
            limit < timeout,
            $"times out after {FormatDuration(limit)} instead of {FormatDuration(timeout)}"
                + (limit < MaxTimeoutSeconds ? "; raise \"every\" and \"timeout\" if needed" : "; use a push check for slower targets"));
        check.NoteWeakerIf(
            limit > timeout, $"times out after {FormatDuration(limit)} instead of {FormatDuration(timeout)}; set \"slower-than\"");
        return (every, limit);
    }

    /// <summary>Notes a case in which the probe succeeds although the original fails.</summary>
    public static void NoteWeakerIf(this PlannedEntry check, bool condition, string text) =>
        check.NoteIf(condition, WeakerPrefix + text);

    /// <summary>Notes a case in which the probe fails although the original succeeds.</summary>
    public static void NoteStricterIf(this PlannedEntry check, bool condition, string text) =>
        check.NoteIf(condition, StricterPrefix + text);

    /// <summary>Must be called after the notes have been added, because a stricter probe makes an inverted check weaker.</summary>
    public static void Invert(this PlannedEntry check)
    {
        check.Body["invert"] = true;
        var notes = check.Report.Notes;
        for (var i = 0; i < notes.Count; i++)
        {
            notes[i] = notes[i].Replace(StricterPrefix, "weaker condition, because the check is inverted: ", StringComparison.Ordinal)
                .Replace(WeakerPrefix, "stricter condition, because the check is inverted: ", StringComparison.Ordinal);
        }
    }

    public static void SetInsecure(this PlannedEntry check, bool isEnabled)
    {
        if (isEnabled)
        {
            check.Body["tls-insecure"] = true;
        }
    }

    /// <summary>Gatus and Uptime Kuma send most headers and the body to the target of any redirect.</summary>
    public static void NoteRedirects(this PlannedEntry check)
    {
        var body = check.Body;
        var hasRequestData = body.ContainsKey("body") || body.ContainsKey("user") || body.ContainsKey("password")
            || body.ContainsKey("tls-cert") || (body["headers"] is JsonObject headers && headers.Any(header => !IsAccept(header.Key)));
        check.NoteStricterIf(
            hasRequestData && body.ContainsKey("http") && !body.ContainsKey("follow-redirects"),
            "headers, credentials and the body are not sent after a redirect to another host, port or scheme; use the final URL");
    }

    public static bool IsAccept(string header) => header.Equals("Accept", StringComparison.OrdinalIgnoreCase);

    /// <summary>Gatus and Uptime Kuma follow a redirect even if its status is accepted. A check does so only for a status range.</summary>
    public static void SetStatuses(this PlannedEntry check, IEnumerable<string> statuses)
    {
        var followsRedirects = !check.Body.ContainsKey("follow-redirects");
        check.Body["status"] = ToArray(
            statuses.Select(code => followsRedirects && code is "301" or "302" or "303" or "307" or "308" ? $"{code}-{code}" : code));
    }

    /// <summary>Gatus and Uptime Kuma parse the whole body, whereas a check stops parsing after the compared values.</summary>
    public static void NoteStreaming(this PlannedEntry check) => check.NoteWeakerIf(
        check.Body.ContainsKey("json"),
        "a response that becomes invalid JSON after the compared values is accepted; set \"not-text\" to detect appended errors");

    /// <summary>Gatus and Uptime Kuma ignore the charset of a response.</summary>
    public static void NoteCharset(this PlannedEntry check, string expectedText) => check.NoteIf(
        !Ascii.IsValid(expectedText),
        "the response is decoded with its declared charset instead of UTF-8; if the server declares the wrong one, use ASCII text");

    /// <param name="clientDifferences">Describes how the HTTP client of the source product differs from a probe.</param>
    public static void WarnAboutHttp(this ImportPlan plan, IEnumerable<PlannedEntry> checks, string? clientDifferences = null)
    {
        if (checks.Any(check => !check.IsSkipped && check.Body.ContainsKey("http")))
        {
            plan.Warn("HTTP checks send the User-Agent ClusterMonitor by default; update firewall rules that depend on it");
            if (clientDifferences is not null)
            {
                plan.Warn(clientDifferences);
            }
        }
    }

    /// <summary>Moves credentials out of a URL, because all users can see the target of a check.</summary>
    public static void SetTarget(this PlannedEntry check, string type, string target)
    {
        target = target.Trim();
        if (UserInfoRegex().Match(target) is { Success: true } login)
        {
            check.Set("user", Uri.UnescapeDataString(login.Groups["user"].Value));
            check.Set("password", Uri.UnescapeDataString(login.Groups["password"].Value));
            target = login.Groups["scheme"].Value + target[login.Length..];
        }

        check.Body[type] = target;
        check.NoteIf(LoopbackRegex().IsMatch(target), "the target is local to each agent that runs the check; select one with \"from\"");
    }

    public static void SetHeaders(this PlannedEntry entry, IEnumerable<(string Key, string Value)> headers)
    {
        foreach (var (name, value) in headers)
        {
            if (name.Equals("Content-Type", StringComparison.OrdinalIgnoreCase) && entry.Body.ContainsKey("body"))
            {
                entry.Set("content-type", value);
                continue;
            }

            var isAuthorization = name.Equals("Authorization", StringComparison.OrdinalIgnoreCase);
            entry.GetBlock("headers")[isAuthorization ? "Authorization" : name] = value;
            if (isAuthorization)
            {
                entry.Body.Remove("user");
                entry.Body.Remove("password");
            }
        }
    }

    public static void AddLabel(this PlannedEntry check, string name, string value)
    {
        var key = LabelSeparatorRegex().Replace(name, "-").Trim('-', '.', '_', '/');
        var labels = check.GetBlock("labels");
        if (!LabelParser.TryParse($"{key}={value}", out _, out _) || key.StartsWith("notify-", StringComparison.Ordinal)
            || labels.ContainsKey(key))
        {
            check.Note(
                $"the tag {name}={value} is not imported, because it is not a valid label or its name is already in use; "
                    + "add a label manually");
            return;
        }

        labels[key] = value;
        check.NoteIf(key != name, $"the tag {name} is the label {key}; use that name in filters and routes");
    }

    /// <summary>Converts a path such as <c>items[0].name</c> to <c>items.0.name</c>.</summary>
    public static string ToJsonPath(string path) =>
        path.Replace('[', '.').Replace("]", "", StringComparison.Ordinal).TrimStart('.');

    /// <param name="settings">The keys and values. Empty values are omitted.</param>
    public static void SetReceiver(this PlannedEntry receiver, string type, params (string Key, string? Value)[] settings)
    {
        receiver.Set("type", type);
        foreach (var setting in settings)
        {
            receiver.Set(setting.Key, setting.Value?.Trim());
        }
    }

    public static void SetEmail(
        this PlannedEntry receiver, string server, string tls, string from, string to, string user, string password)
    {
        receiver.SetReceiver("email", ("server", server), ("tls", tls), ("from", GetAddresses(from).FirstOrDefault()), ("user", user));
        receiver.Set("password", password);
        receiver.Body["to"] = ToArray(GetAddresses(to));
        receiver.NoteIf(tls == "starttls", "requires STARTTLS; for a local relay without it, set tls = none");

        static IEnumerable<string> GetAddresses(string text) => AddressRegex().Matches(text).Select(match => match.Value);
    }

    public static void SetGoogleChat(this PlannedEntry receiver, string url) =>
        receiver.SetReceiver("webhook", ("url", url), ("body", """{"text": "{{message | slack}}"}"""));

    public static void SetSignal(this PlannedEntry receiver, string url, string number, IEnumerable<string> recipients) =>
        receiver.SetReceiver(
            "webhook",
            ("url", url),
            ("body", $"{{\"message\": \"{{{{message}}}}\", \"number\": {ToArray([number])[0]!.ToJsonString()}, "
                + $"\"recipients\": {ToArray(recipients).ToJsonString()}}}"));

    public static void SetTemplate(this PlannedEntry receiver, string url, string body, List<(string Key, string Value)> headers)
    {
        receiver.SetReceiver("webhook", ("url", url), ("body", body));
        receiver.Set("content-type", JsonStartRegex().IsMatch(body) ? null : "text/plain");
        receiver.SetHeaders(headers);
    }

    public static void SetApprise(this PlannedEntry receiver, ImportPlan plan, string urls)
    {
        receiver.SetReceiver("apprise", ("url", plan.AppriseUrl), ("urls", urls));
        if (plan.AppriseUrl.Length == 0)
        {
            throw SourceRecord.Unsupported("requires an Apprise API server; repeat the import with its URL (CLI: --apprise-url)");
        }
    }

    [GeneratedRegex(@"\A(?<scheme>[a-z]+://)(?<user>[^:/?#@]*)(:(?<password>[^/?#]*))?@", RegexOptions.IgnoreCase)]
    private static partial Regex UserInfoRegex();

    [GeneratedRegex(@"\A([a-z]+://)?(localhost|127(\.\d+){3}|\[?::1\]?)([:/]|\z)", RegexOptions.IgnoreCase)]
    private static partial Regex LoopbackRegex();

    [GeneratedRegex("[^A-Za-z0-9._/-]+")]
    private static partial Regex LabelSeparatorRegex();

    [GeneratedRegex("""[^\s<>,;"@]+@[^\s<>,;"]+""", RegexOptions.NonBacktracking)]
    private static partial Regex AddressRegex();

    [GeneratedRegex(@"\A\s*[{\[]\s*(""|\{\s*"")")]
    private static partial Regex JsonStartRegex();
}
