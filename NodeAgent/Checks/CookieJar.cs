namespace ClusterMonitor.NodeAgent.Checks;

/// <summary>
/// Stores cookies (RFC 6265) for one probe, because some sites set a cookie and redirect to verify it. The .NET cookie container is not
/// used because it rejects values that browsers accept, such as values with commas.
/// </summary>
internal sealed class CookieJar
{
    private const int MaxCookies = 50;

    private readonly List<Cookie> _cookies = [];

    /// <summary>Applies a <c>Set-Cookie</c> header received from the specified URL.</summary>
    public void SetCookie(Uri url, string header, DateTimeOffset now)
    {
        var parts = header.Split(';', StringSplitOptions.TrimEntries);
        var separatorIndex = parts[0].IndexOf('=', StringComparison.Ordinal);
        var attributes = parts.Skip(1).Select(p => p.Split('=', 2, StringSplitOptions.TrimEntries))
            .GroupBy(p => p[0], StringComparer.OrdinalIgnoreCase)
            .ToDictionary(g => g.Key, g => g.Last().ElementAtOrDefault(1) ?? "", StringComparer.OrdinalIgnoreCase);
        var domain = attributes.GetValueOrDefault("Domain", "").TrimStart('.');
        var path = attributes.GetValueOrDefault("Path", "");
        var cookie = new Cookie(
            parts[0][..Math.Max(separatorIndex, 0)].TrimEnd(),
            parts[0][(separatorIndex + 1)..].TrimStart(),
            domain.Length > 0 ? domain : url.IdnHost,
            IncludeSubdomains: domain.Length > 0,
            path.StartsWith('/') ? path : url.AbsolutePath[..Math.Max(1, url.AbsolutePath.LastIndexOf('/'))],
            IsSecure: attributes.ContainsKey("Secure"));
        if (!cookie.MatchesDomain(url.IdnHost) || (cookie.Name.Length == 0 && cookie.Value.Length == 0))
        {
            return;
        }

        _cookies.RemoveAll(c => c.Name == cookie.Name && c.Domain == cookie.Domain && c.Path == cookie.Path);

        // An expired cookie only deletes the existing one.
        var isDeleted = attributes.TryGetValue("Max-Age", out var maxAge)
            ? maxAge.StartsWith('-') || maxAge == "0"
            : DateTimeOffset.TryParse(attributes.GetValueOrDefault("Expires"), CultureInfo.InvariantCulture, out var expires)
                && expires < now;
        if (!isDeleted && _cookies.Count < MaxCookies)
        {
            _cookies.Add(cookie);
        }
    }

    /// <summary>Returns the <c>Cookie</c> header value for a URL, or an empty string if no cookies match.</summary>
    public string GetCookieHeader(Uri url) => string.Join("; ", _cookies
        .Where(c => c.MatchesDomain(url.IdnHost) && c.MatchesPath(url.AbsolutePath) && (!c.IsSecure || url.Scheme == Uri.UriSchemeHttps))
        .Select(c => c.Name.Length == 0 ? c.Value : $"{c.Name}={c.Value}"));

    private sealed record Cookie(string Name, string Value, string Domain, bool IncludeSubdomains, string Path, bool IsSecure)
    {
        public bool MatchesDomain(string host) => host.Equals(Domain, StringComparison.OrdinalIgnoreCase)
            || (IncludeSubdomains && host.EndsWith("." + Domain, StringComparison.OrdinalIgnoreCase));

        public bool MatchesPath(string path) => path.StartsWith(Path, StringComparison.Ordinal)
            && (path.Length == Path.Length || Path.EndsWith('/') || path[Path.Length] == '/');
    }
}
