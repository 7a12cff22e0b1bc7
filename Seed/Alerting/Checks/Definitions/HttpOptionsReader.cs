using System.Buffers;
using System.Net.Http.Headers;
using System.Text.RegularExpressions;
using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using static ClusterMonitor.Seed.Alerting.Checks.Definitions.ExpectationReader;

namespace ClusterMonitor.Seed.Alerting.Checks.Definitions;

/// <summary>Reads the request options and response assertions of an HTTP check.</summary>
internal static partial class HttpOptionsReader
{
    /// <summary>RFC 9110, section 5.6.2.</summary>
    private static readonly SearchValues<char> TokenChars =
        SearchValues.Create("!#$%&'*+-.^_`|~0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz");

    public static HttpOptions Read(ConfigBlock fields)
    {
        var http = ReadCredentials(fields);
        http.Method = ReadText(fields, "method").Trim().ToUpperInvariant();
        if (http.Method.AsSpan().ContainsAnyExcept(TokenChars))
        {
            throw fields.CreateInvalidValueError("method", "an HTTP method such as GET or POST");
        }

        http.Body = ReadText(fields, "body", MaxDocumentLength);
        http.ContentType = ReadText(fields, "content-type") is var type
            && (type.Length == 0 || (!type.Any(char.IsControl) && MediaTypeHeaderValue.TryParse(type, out _)))
            ? type
            : throw fields.CreateInvalidValueError("content-type", "a media type such as application/json");
        http.DisableRedirects = !fields.GetBoolean("follow-redirects", defaultValue: true);
        http.KumaCompatible = fields.GetBoolean("kuma-compatible", defaultValue: false);
        http.Text = ReadText(fields, "text");
        http.NotText = ReadText(fields, "not-text");
        http.Regex = ReadRegex(fields, "regex");
        http.NotRegex = ReadRegex(fields, "not-regex");
        http.MinBytes = ReadSize(fields, "min-size");
        http.MaxBytes = ReadSize(fields, "max-size");
        http.ResponseHeaders.Add(ReadHeaders(fields, "response-headers"));
        ReadStatuses(fields, http);
        JsonComparisonReader.Read(fields, http);
        return http;
    }

    /// <summary>Reads the request headers and the credentials for basic authentication.</summary>
    public static HttpOptions ReadCredentials(ConfigBlock fields)
    {
        var http = new HttpOptions { User = ReadText(fields, "user"), Password = ReadText(fields, "password") };
        http.Headers.Add(ReadHeaders(fields, "headers"));

        // RFC 7617, section 2.
        if (http.User.Contains(':', StringComparison.Ordinal))
        {
            throw fields.CreateError("user", "must not contain a colon; set the password with \"password\"");
        }

        return http.User.Length + http.Password.Length > 0 && http.Headers.Keys.Contains("Authorization", StringComparer.OrdinalIgnoreCase)
            ? throw fields.CreateError(http.User.Length > 0 ? "user" : "password", "cannot be combined with an Authorization header")
            : http;
    }

    private static void ReadStatuses(ConfigBlock fields, HttpOptions http)
    {
        foreach (var status in fields.GetStrings("status").SelectMany(text => text.Split(',', StringSplitOptions.TrimEntries)))
        {
            int[] codes = [.. StatusRegex().Match(status).Groups["code"].Captures.Select(
                code => int.Parse(code.ValueSpan, CultureInfo.InvariantCulture))];
            if (codes is [var single])
            {
                http.Statuses.Add(single);
            }
            else if (codes is [var min, var max] && min <= max)
            {
                http.StatusRanges.Add(new StatusRange { Min = min, Max = max });
            }
            else
            {
                throw fields.CreateError(
                    "status",
                    $"has invalid value \"{status}\"; expected HTTP status codes such as 200, \"200-299\" or [200, 301]. "
                        + "If it is not set, 200 to 399 are accepted");
            }
        }
    }

    /// <summary>Agents use the same engine, whose matching time is linear in the size of the body.</summary>
    private static string ReadRegex(ConfigBlock fields, string key)
    {
        var pattern = ReadText(fields, key);
        try
        {
            // Building an automaton takes milliseconds, so a pattern that the engine always supports is only parsed.
            if (pattern.Length > 0 && !AdvancedSyntaxRegex().IsMatch(pattern))
            {
                _ = new Regex(pattern, RegexOptions.CultureInvariant);
                return pattern;
            }

            // The static method caches the parsed pattern, and checks are read again after each configuration change.
            _ = pattern.Length > 0 && Regex.IsMatch("", pattern, RegexOptions.NonBacktracking | RegexOptions.CultureInvariant);
            return pattern;
        }
        catch (RegexParseException e)
        {
            throw fields.CreateError(key, $"is not a valid regular expression: {e.Message}");
        }
        catch (NotSupportedException)
        {
            throw fields.CreateError(
                key, "cannot be matched in linear time; remove lookarounds, backreferences, atomic groups and large repetition counts");
        }
    }

    /// <summary>Reads HTTP headers. Error messages omit header values and invalid names, which can contain secrets.</summary>
    private static ImmutableSortedDictionary<string, string> ReadHeaders(ConfigBlock fields, string key)
    {
        if (fields.Contains(key) && !fields.IsBlock(key))
        {
            throw fields.CreateError(key, "must be a block such as { Accept = \"text/html\" }");
        }

        if (fields.GetSection(key)?.Keys.Any(name => name.Length == 0 || name.AsSpan().ContainsAnyExcept(TokenChars)) is true)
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

    private static long ReadSize(ConfigBlock fields, string key)
    {
        if (fields.GetOptionalString(key) is not { } text)
        {
            return 0;
        }

        if (ThresholdParser.GetUnit(text) is null or "By" && ThresholdParser.TryParse(text, out var bytes)
            && bytes is >= 0 and <= long.MaxValue / 2)
        {
            return (long)bytes;
        }

        throw fields.CreateError(key, "must be a size such as 10KiB");
    }

    [GeneratedRegex(@"\A0*(?<code>[1-9][0-9]{2})( *(-|to) *(?<code>[1-9][0-9]{2}))?\z")]
    private static partial Regex StatusRegex();

    /// <summary>Matches counted and repeated groups, special groups other than (?i:), backreferences and anchors.</summary>
    [GeneratedRegex(@"[{^$]|\)[+*]|\(\?(?!i:)|\\[0-9kGAZzbB<']")]
    private static partial Regex AdvancedSyntaxRegex();
}
