using System.Net;
using System.Text.RegularExpressions;
using Hocon;

namespace ClusterMonitor.Client.Configuration;

/// <param name="Host">The host in the target, or empty if the target has no host.</param>
internal readonly partial record struct CheckTarget(CheckKind Kind, string Text, string Host)
{
    private const int MaxLength = 2_000;

    /// <summary>Maps each target configuration key to its check kind.</summary>
    public static readonly (string Key, CheckKind Kind)[] Kinds = [.. CheckCatalog.Types.Select(type => (type.Key, type.Kind))];

    /// <summary>Parses an address and infers the check kind from its format.</summary>
    /// <returns>The target, or null and an error message that starts with "must".</returns>
    public static (CheckTarget? Target, string Error) ParseAddress(string text)
    {
        // IPAddress also accepts [ADDRESS]:PORT, which must be treated as a TCP target.
        var kind = HostNames.TryParseWebSocketUrl(text, out _) ? CheckKind.Websocket
            : text.Contains("://", StringComparison.Ordinal) ? CheckKind.Http
            : HostNames.ToAscii(text) is not null && !text.Contains("]:", StringComparison.Ordinal) ? CheckKind.Ping
            : CheckKind.Tcp;
        var (target, error) = Parse(kind, text);
        if (target is not null || kind is CheckKind.Http or CheckKind.Websocket)
        {
            return (target, error);
        }

        // Browsers display URLs without the scheme, so detect this common mistake.
        var isUrlWithoutScheme = text.Contains('/', StringComparison.Ordinal)
            && Parse(CheckKind.Http, "https://" + text).Target is not null;
        return (null, isUrlWithoutScheme
            ? "must start with https:// or http://"
            : "must be a URL (https://shop.example/), HOST:PORT (TCP) or HOST (ping)");
    }

    /// <summary>Adds the secure scheme to a URL that has neither a scheme nor a port. A port does not imply whether TLS is used.</summary>
    public static string AddDefaultScheme(CheckKind kind, string url) =>
        SchemeOrPortRegex().IsMatch(url) ? url : GetSecureScheme(kind) + url;

    public static bool IsUrl(string target) => target.Contains("://", StringComparison.Ordinal);

    /// <summary>Masks every query value of a check's URL, because any parameter can be a credential.</summary>
    public static string RedactUrl(string url) => url.Split('?', 2) is [var path, var query]
        ? $"{RedactCredentials(path)}?{string.Join('&', query.Split('&').Select(RedactParameter))}"
        : RedactCredentials(url);

    /// <summary>
    /// Masks only the parameters whose names suggest a credential, such as <c>api_key</c>, and the user info of a URL in a parameter.
    /// </summary>
    public static string RedactCredentials(string target) => target.AsSpan().IndexOfAny('?', ';') is var query and >= 0
        ? target[..query] + HiddenLogin.In(RedactTokens(target[query..]))
        : target;

    /// <summary>Masks the secrets in an invalid target. Everything before the last "@" is treated as user info.</summary>
    public static string RedactInvalid(string target) => RedactUrl(UserInfoRegex().Replace(RedactTokens(target), "${scheme}***@"));

    /// <summary>Masks the query values of the URLs in an error message or in JSON.</summary>
    public static string RedactMessage(string message) => QuotedQueryRegex().Replace(
        message, query => query.Value.Contains('=', StringComparison.Ordinal) ? RedactUrl(query.Value) : query.Value);

    /// <summary>Returns the block for a check that is written as only an address.</summary>
    public static HoconObject ExpandAddress(HoconScalar address) =>
        new([new((ParseAddress(address.Text).Target?.Kind ?? CheckKind.Http).ToName(), address)], address.Origin);

    public static CheckTarget Read(ConfigBlock fields)
    {
        string[] keys = [.. Kinds.Select(k => k.Key)];
        var present = Kinds.Where(k => fields.Contains(k.Key)).ToList();

        // "tls" is both a type and a setting of other types.
        var settings = present.Count > 1 ? CheckCatalog.Get(present[0].Kind).Settings : [];
        present.RemoveAll(k => settings.Any(setting => setting.Key == k.Key));
        return present switch
        {
            [var (key, kind)] => Parse(kind, fields.GetString(key)) is var (target, error) && target is { } parsedTarget
                ? parsedTarget
                : throw fields.CreateError(key, $"has invalid value \"{RedactInvalid(fields.GetString(key))}\": {error}"),
            [] => throw fields.CreateMissingKeyError(keys, $"missing check target; set one of {string.Join(", ", keys)}"),
            var conflicting => throw fields.CreateError($"{string.Join(" and ", conflicting.Select(k => k.Key))} are mutually exclusive"),
        };
    }

    /// <returns>The target, or null and an error message that starts with "must".</returns>
    public static (CheckTarget? Target, string Error) Parse(CheckKind kind, string text)
    {
        if (text.Length is 0 or > MaxLength || text.Any(char.IsControl))
        {
            return (null, $"must be 1 to {MaxLength} printable characters");
        }

        var type = CheckCatalog.Get(kind);
        switch (type.Syntax)
        {
            case TargetSyntax.Url:
                var isWebSocket = kind == CheckKind.Websocket;
                if (!text.Contains("://", StringComparison.Ordinal) && Parse(kind, GetSecureScheme(kind) + text).Target is not null)
                {
                    return (null, isWebSocket ? "must start with wss:// or ws://" : "must start with https:// or http://");
                }

                return !(isWebSocket ? HostNames.TryParseWebSocketUrl(text, out var url) : HostNames.TryParseUrl(text, out url))
                    ? (null, isWebSocket
                        ? "must be a URL such as wss://api.example/feed or ws://10.0.0.5:8080/"
                        : "must be a URL such as https://shop.example/ or http://10.0.0.5:8080/health")
                    : url.UserInfo.Length > 0
                    ? (null, "must not contain credentials because the URL is visible to all users; use user and password, or "
                        + "headers { Authorization = … } instead")
                    : (new CheckTarget(kind, text, url.IdnHost.Trim('[', ']')), "");
            case TargetSyntax.HostPort:
                return HostPort.TryParse(text, type.DefaultPort, out var endpoint, out var parseError)
                    ? (new CheckTarget(kind, endpoint.ToString(), endpoint.Host), "")
                    : (null, parseError);
            case TargetSyntax.Host when kind == CheckKind.Domain:
                return HostNames.ToAscii(text)?.TrimEnd('.').ToLowerInvariant() is { } domain
                    && domain.Contains('.', StringComparison.Ordinal) && !IPAddress.TryParse(domain, out _)
                    ? (new CheckTarget(kind, domain, domain), "")
                    : (null, "must be a registered domain such as example.com");
            case TargetSyntax.None:
                return text is "on" or "true" or "yes" ? (new CheckTarget(kind, "", ""), "") : (null, "must be on");
            case TargetSyntax.Host:
                return HostNames.ToAscii(text) is { } host
                    ? (new CheckTarget(kind, host, host), "")
                    : (null, "must be a host name or IP address");
            default:
                return (new CheckTarget(kind, text, ""), "");
        }
    }

    public string GetDefaultName()
    {
        // A name that starts with a hyphen would be parsed as an option.
        var name = Host.Length == 0 ? Text
            : Host.StartsWith(':') ? "ipv6" + Host
            : Host.StartsWith("www.", StringComparison.OrdinalIgnoreCase) ? Host[4..]
            : Host;
        return name.Replace(':', '-').Trim('-');
    }

    /// <summary>Returns a hint if a target from <see cref="ParseAddress"/> may not behave as the user expects; otherwise, null.</summary>
    /// <param name="howToSelectAgent">An instruction that explains how to set <c>from</c>.</param>
    public string? GetHint(string howToSelectAgent) =>
        Host == "localhost" || (IPAddress.TryParse(Host, out var address) && IPAddress.IsLoopback(address))
            ? $"On each agent, {Host} refers to the agent's own host. To select an agent, {howToSelectAgent}"
        : Kind == CheckKind.Ping ? $"Added a ping check. For HTTP, use https://{Host}/; for TCP, use {Host}:PORT"
        : null;

    private static string RedactTokens(string url) => TokenParameterRegex().Replace(url, "${name}***");

    /// <summary>A parameter without a value is masked completely, because it can be a token that ends with base64 padding.</summary>
    private static string RedactParameter(string parameter) => parameter.TrimEnd('=').Split('=', 2) switch
    {
        [var name, _] => $"{name}=***",
        [""] => parameter,
        _ => "***",
    };

    private static string GetSecureScheme(CheckKind kind) => kind == CheckKind.Websocket ? "wss://" : "https://";

    [GeneratedRegex(@"^[^/?#]*:(//|\d+([/?#]|$))")]
    private static partial Regex SchemeOrPortRegex();

    /// <summary>The lookahead prevents quadratic backtracking. A value ends only at "&amp;", because it can contain ";".</summary>
    [GeneratedRegex(
        "(?<name>[?&;](?=[^=&?;]*=[^&])[^=&?;]*(token|key|secret|pass|pwd|auth|sig|credential)[^=&?;]*=)[^&]+", RegexOptions.IgnoreCase)]
    private static partial Regex TokenParameterRegex();

    [GeneratedRegex(@"^(?<scheme>[a-z]+://)?.*@", RegexOptions.IgnoreCase | RegexOptions.Singleline)]
    private static partial Regex UserInfoRegex();

    [GeneratedRegex("""[?;][^\s"]+""")]
    private static partial Regex QuotedQueryRegex();
}
