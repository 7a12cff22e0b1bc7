using ClusterMonitor.Seed.Alerts.Rules;

namespace ClusterMonitor.Seed.Checks.Reading;

/// <param name="Host">The host that it names; empty: none.</param>
internal readonly record struct CheckTarget(CheckKind Kind, string Text, string Host)
{
    private const int Longest = 2_000;

    /// <summary>The kinds of checks by the key that names their target.</summary>
    private static readonly (string Key, CheckKind Kind)[] Kinds =
        [.. Enum.GetValues<CheckKind>().Where(k => k != CheckKind.Unspecified).Select(k => (k.Word(), k))];

    /// <summary>Reads an address without a key: its form decides about the kind of check.</summary>
    /// <returns>The target, or null and the problem, which follows "it".</returns>
    public static (CheckTarget? Target, string Problem) OfAddress(string text)
    {
        // IPAddress also parses [ADDRESS]:PORT, which names a TCP port.
        var kind = text.Contains("://", StringComparison.Ordinal) ? CheckKind.Http
            : HostNames.Ascii(text) is not null && !text.Contains("]:", StringComparison.Ordinal) ? CheckKind.Ping
            : CheckKind.Tcp;
        var (target, problem) = Of(kind, text);
        if (target is not null || kind == CheckKind.Http)
        {
            return (target, problem);
        }

        // As browsers show it.
        var isPage = text.Contains('/', StringComparison.Ordinal) && Of(CheckKind.Http, "https://" + text).Target is not null;
        return (null, isPage
            ? "must start with https:// or http://, as the address of a page"
            : "must be a URL (https://shop.example/), HOST:PORT (a TCP port) or HOST (ping)");
    }

    public static CheckTarget Read(ConfigBlock fields)
    {
        string[] keys = [.. Kinds.Select(k => k.Key)];
        return Kinds.Where(k => fields.Has(k.Key)).ToList() switch
        {
            [var (key, kind)] => Of(kind, fields.Text(key)) is var (target, problem) && target is { } found
                ? found
                : throw fields.Problem(key, $"is \"{fields.Text(key)}\"; it {problem}"),
            [] => throw fields.Missing(keys, $"what should be checked? Set one of {string.Join(", ", keys)}"),
            var several => throw fields.Problem($"it looks at one of {string.Join(" and ", several.Select(k => k.Key))}, not several"),
        };
    }

    private static (CheckTarget? Target, string Problem) Of(CheckKind kind, string text)
    {
        if (text.Length is 0 or > Longest || text.Any(char.IsControl))
        {
            return (null, $"must have 1 to {Longest} printable characters");
        }

        switch (kind)
        {
            case CheckKind.Http or CheckKind.Version:
                return !HostNames.TryUrl(text, out var url)
                    ? (null, "must be a URL such as https://shop.example/ or http://10.0.0.5:8080/health")
                    : url.UserInfo.Length > 0
                    ? (null, "must not have a name and password in it, as everybody sees the address: write them as headers "
                        + "{ Authorization = … }")
                    : (new CheckTarget(kind, text, url.IdnHost.Trim('[', ']')), "");
            case CheckKind.Tcp or CheckKind.Tls:
                return HostPort.TryParse(text, kind == CheckKind.Tls ? 443 : null, out var at, out var wrong)
                    ? (new CheckTarget(kind, at.ToString(), at.Host), "")
                    : (null, wrong);
            case CheckKind.Dns or CheckKind.Ping:
                return HostNames.Ascii(text) is { } host
                    ? (new CheckTarget(kind, host, host), "")
                    : (null, "must be the name of a host, or its address");
            default:
                return (new CheckTarget(kind, text, ""), "");
        }
    }
}
