using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using static ClusterMonitor.Seed.Configuration.Import.PlannedEntry;
using static ClusterMonitor.Seed.Configuration.Import.SourceRecord;

namespace ClusterMonitor.Seed.Configuration.Import;

/// <summary>Converts the conditions of one endpoint, following config/endpoint/condition.go of Gatus.</summary>
/// <param name="type">The key of the check type.</param>
internal sealed partial class GatusConditions(PlannedEntry check, string type, double timeoutSeconds)
{
    private const int MaxConditions = 50;

    /// <summary>The order in which Gatus looks for operators.</summary>
    private static readonly string[] Operators = ["==", "!=", "<=", ">=", ">", "<"];

    /// <summary>Gatus accepts any status code unless a condition restricts it.</summary>
    private readonly SortedSet<int> _statuses = [.. Enumerable.Range(100, 900)];

    private double _maxResponseMs = double.MaxValue;
    private bool _requiresServing;

    /// <summary>Gets the number of days for which the domain must stay registered, or null if there is no such condition.</summary>
    public int? DomainDays { get; private set; }

    public bool IsInverted { get; private set; }

    public void Convert(List<string> conditions)
    {
        if (conditions.Count is 0 or > MaxConditions)
        {
            throw Unsupported($"an endpoint must have 1 to {MaxConditions} conditions");
        }

        foreach (var condition in conditions)
        {
            var op = Array.Find(Operators, candidate => condition.Contains($" {candidate} ", StringComparison.Ordinal));
            if (op is null || condition.Split($" {op} ", StringSplitOptions.TrimEntries) is not [var left, var right]
                || PlaceholderRegex().IsMatch(right) || !TryAdd(left, op, right, isOnly: conditions.Count == 1))
            {
                throw Unsupported($"the condition {Clean(condition, 150)} has no equivalent; remove it or add the check manually");
            }

            if (type == "http")
            {
                check.NoteCharset(right);
            }
        }

        if (_maxResponseMs < timeoutSeconds * 1000)
        {
            check.Set("slower-than", FormatDuration(_maxResponseMs / 1000));
        }

        if (type == "http")
        {
            var ranges = _statuses.Index().GroupBy(entry => entry.Item - entry.Index, entry => entry.Item)
                .Select(range => range.Count() == 1 ? $"{range.First()}" : $"{range.First()}-{range.Last()}");
            check.SetStatuses(_statuses.Count > 0 ? ranges : throw Unsupported("no status code meets the conditions"));
        }

        NoteDifferences();
    }

    private static string? GetArgument(string function, string text) =>
        text.StartsWith($"{function}(", StringComparison.Ordinal) && text.EndsWith(')') ? text[(function.Length + 1)..^1] : null;

    private static string[] GetOptions(string text) => GetArgument("any", text)?.Split(',', StringSplitOptions.TrimEntries) ?? [text];

    private static int? ParseInteger(string text) => int.TryParse(text, CultureInfo.InvariantCulture, out var number) ? number : null;

    private static double? ParseMilliseconds(string text) => GoDuration.ParseSeconds(text) * 1000 ?? ParseInteger(text);

    private static int ToDays(double ms) => (int)Math.Ceiling(Math.Min(ms / 86_400_000, 36_500));

    private static string? GetJsonPath(string? text) => BodyPathRegex().Match(text ?? "") is { Success: true } match
        ? PlannedEntryExtensions.ToJsonPath(match.Groups["path"].Value)
        : null;

    /// <summary>Compares the probe with the client of the same protocol in client/client.go of Gatus.</summary>
    private void NoteDifferences()
    {
        var (sends, expects) = (check.Body.ContainsKey("send"), check.Body.ContainsKey("expect"));
        check.NoteStreaming();
        check.NoteStricterIf(
            type == "http" && check.Body.ContainsKey("slower-than"),
            "the response time includes connecting and reading the body; raise \"slower-than\" if needed");
        check.NoteWeakerIf(!expects && (sends || type == "websocket"), "does not wait for a response; set \"expect\" to require one");
        check.NoteWeakerIf(expects, "the text can be in any response, not only in the first one; make \"expect\" specific");
        check.NoteStricterIf(expects && !sends && type == "websocket", "does not send an empty message first; set \"send\" if needed");
        check.NoteWeakerIf(
            type is "ping" or "dns",
            "a probe sends up to three requests instead of one, so it tolerates packet loss; use a command check to detect it");
        check.NoteStricterIf(
            type == "dns" && !check.Body.ContainsKey("values"),
            "the answer must have a record of the queried type; correct \"type\" if needed");
        check.NoteStricterIf(type == "grpc" && !_requiresServing, "the health status must be SERVING; use a TCP check to ignore it");
    }

    private bool TryAdd(string left, string op, string right, bool isOnly)
    {
        switch (left.ToUpperInvariant(), op, right)
        {
            case ("[CONNECTED]", "==", "true") or ("[CONNECTED]", "!=", "false"):
                return true;
            case ("[CONNECTED]", "==", "false") or ("[CONNECTED]", "!=", "true") when isOnly && type != "dns":
                IsInverted = true;
                return true;
            case ("[DNS_RCODE]", "==", "NOERROR"):
                return type == "dns";
            case ("[STATUS]", _, _):
                return type == "http" && TryRestrictStatuses(op, right);
            case ("[RESPONSE_TIME]", "<" or "<=", _) when ParseMilliseconds(right) is { } limit:
                _maxResponseMs = Math.Min(_maxResponseMs, op == "<" ? limit - 1 : limit);
                return true;
            case ("[CERTIFICATE_EXPIRATION]", ">" or ">=", _) when type is "http" or "tls" or "smtp" && ParseMilliseconds(right) is { } ms:
                var days = ToDays(ms);
                check.Body["min-days-valid"] = Math.Max(days, (int?)check.Body["min-days-valid"] ?? 0);
                check.Note(
                    $"weaker condition: a certificate that expires within {days} days raises an alert, but the check stays up; "
                        + "for a critical alert, edit the rule certificate-expiring");
                return true;
            case ("[DOMAIN_EXPIRATION]", ">" or ">=", _) when ParseMilliseconds(right) is { } validMs:
                DomainDays = Math.Max(DomainDays ?? 0, ToDays(validMs));
                return true;
            case ("[BODY]", "==", _) when type == "dns" && GetArgument("pat", right) is null:
                // Gatus compares only the last record. For addresses, the default match requires that every record is listed.
                var recordType = (string?)check.Body["type"];
                check.Set("match", recordType is "A" or "AAAA" ? null : "any");
                check.NoteIf(
                    recordType is "NS" or "PTR",
                    "weaker condition: any record of the answer can match, not only the last one; set match = all to compare all records");
                return recordType is "A" or "AAAA" or "CNAME" or "NS" or "PTR" && check.Body.TryAdd("values", ToArray(GetOptions(right)));
            case ("[BODY]", "==" or "!=", _):
                return TryAddText(op == "==" ? "" : "not-", right);
            case ("[BODY].STATUS", "==", "SERVING") when type == "grpc":
                _requiresServing = true;
                return true;
            default:
                return type == "http" && TryAddJson(left, op, right);
        }
    }

    private bool TryRestrictStatuses(string op, string right)
    {
        var codes = GetOptions(right).Select(ParseInteger).ToHashSet();
        if (codes.Contains(null) || (op is not ("==" or "!=") && ParseInteger(right) is null))
        {
            return false;
        }

        var limit = codes.First();
        _statuses.RemoveWhere(status => !(op switch
        {
            "==" => codes.Contains(status),
            "!=" => !codes.Contains(status),
            "<" => status < limit,
            "<=" => status <= limit,
            ">" => status > limit,
            _ => status >= limit,
        }));
        return true;
    }

    /// <summary>A pattern must match the whole body, as in Go's filepath.Match. Character classes and escapes are not converted.</summary>
    private bool TryAddText(string prefix, string right)
    {
        var pattern = GetArgument("pat", right);
        if (pattern?.AsSpan().ContainsAny('[', '\\') is true)
        {
            return false;
        }

        // Gatus removes all slashes from the pattern and the body, so a pattern for one tag also rejects its closing and empty forms.
        var ignoresSlashes = prefix.Length > 0 && pattern?.AsSpan().ContainsAny('/', '<', '>') is true;
        var text = !ignoresSlashes && pattern is ['*', .. { Length: > 0 } inner, '*'] && !inner.AsSpan().ContainsAny('*', '?')
            ? inner
            : null;
        if (type != "http")
        {
            return type is "tcp" or "websocket" && prefix.Length == 0 && text is not null && check.Body.TryAdd("expect", text);
        }

        var regex = pattern is null
            ? string.Join('|', GetOptions(right).Select(Regex.Escape))
            : string.Join(ignoresSlashes ? "/*" : "", pattern.EnumerateRunes().Where(rune => !ignoresSlashes || rune.Value != '/')
                .Select(rune => rune.Value switch { '*' => ".*", '?' => ".", _ => Regex.Escape($"{rune}") }));
        return (text is not null && check.Body.TryAdd($"{prefix}text", text))
            || check.Body.TryAdd($"{prefix}regex", $@"(?s)\A\s*({regex})\s*\z");
    }

    private bool TryAddJson(string left, string op, string right)
    {
        if (GetArgument("has", left) is { } tested)
        {
            return TryAddPresence(tested, op, right);
        }

        if (GetArgument("len", left) is { } measured)
        {
            return TryAddLength(measured, op, right);
        }

        return GetJsonPath(left) is { } path && TryAddComparison(path, op, right);
    }

    private bool TryAddPresence(string argument, string op, string right)
    {
        if (GetJsonPath(argument) is not { } path || op is not ("==" or "!=") || right is not ("true" or "false"))
        {
            return false;
        }

        if ((op, right) is ("==", "true") or ("!=", "false"))
        {
            // Gatus treats null as a missing value. Unlike has(), this form also works on 0.2.0 agents.
            AddComparison(path, "!=", "null");
            return true;
        }

        AddComparison($"has({path})", "=", "false");
        check.NoteStricterIf(true, "has() fails if the response is not JSON; use \"not-text\" for other responses");
        return true;
    }

    /// <summary>Gatus counts the elements of an array and the bytes of any other value (jsonpath/jsonpath.go).</summary>
    private bool TryAddLength(string argument, string op, string right)
    {
        if (argument == "[BODY]" && (op, right) is (">" or "!=", "0") or (">=", "1"))
        {
            return check.Body.TryAdd("not-regex", @"\A(\[\s*\])?\z");
        }

        var path = argument == "[BODY]" ? "$" : GetJsonPath(argument);
        if (path is null || !GetOptions(right).All(value => ParseInteger(value) >= 0))
        {
            return false;
        }

        check.Note(path == "$"
            ? "len($) is equivalent only for a JSON array; for other responses, replace it with a limit on the body size"
            : "len() is equivalent only for arrays and ASCII strings; Gatus counts the bytes of other values, so adjust their limits");
        return TryAddComparison($"len({path})", op, right);
    }

    private bool TryAddComparison(string path, string op, string right)
    {
        if (op is not ("==" or "!="))
        {
            return TryAddLimit(path, op, right);
        }

        // Gatus compares arrays and objects as formatted by Go, which is guaranteed to match JSON only if they are empty.
        var values = GetOptions(right);
        if (GetArgument("pat", right) is not null || Array.Exists(values, value => value is ['[' or '{', ..] and not ("[]" or "{}"))
            || (op == "==" && values is not [not "null"]))
        {
            return false;
        }

        foreach (var value in values)
        {
            AddComparison(path, op == "==" ? "=" : op, value);
        }

        check.NoteStricterIf(op == "!=", "a comparison with != fails if the JSON path is missing; remove it if the value is optional");
        return true;
    }

    /// <summary>Gatus truncates both sides to integers, so 5.5 is not greater than 5, and treats a missing value as 0.</summary>
    private bool TryAddLimit(string path, string op, string right)
    {
        if (ParseInteger(right) is not (>= 0 and var number))
        {
            return false;
        }

        var isMinimum = op is ">" or ">=";
        var limit = op is ">" or "<=" ? number + 1L : number;
        AddComparison(path, isMinimum ? ">=" : "<", $"{limit}");
        var acceptsZero = isMinimum ? limit == 0 : limit > 0;
        check.NoteStricterIf(acceptsZero, $"a missing or non-numeric {path} fails instead of counting as 0; remove it if it is optional");
        return true;
    }

    private void AddComparison(string path, string op, string value)
    {
        JsonNode comparison = new JsonObject { ["path"] = path, ["op"] = op, ["value"] = value };
        ((JsonArray)(check.Body["json"] ??= new JsonArray())).Add(comparison);
    }

    [GeneratedRegex(@"\A\[BODY\](?<path>(\.[\w-]+|\[[0-9]+\])+)\z")]
    private static partial Regex BodyPathRegex();

    [GeneratedRegex(@"\[(STATUS|IP|DNS_RCODE|RESPONSE_TIME|BODY|CONNECTED|CONTEXT|[A-Z]+_EXPIRATION)\]", RegexOptions.IgnoreCase)]
    private static partial Regex PlaceholderRegex();
}
