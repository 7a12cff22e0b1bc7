namespace ClusterMonitor.Hosting.Links;

/// <summary>
/// Selects a proxy as curl does, so that an agent takes the same route as its download. <see cref="HttpClient.DefaultProxy"/> does not
/// support <c>socks5h</c>.
/// </summary>
internal static class OutboundProxy
{
    /// <summary>The port that curl uses if an HTTP or SOCKS proxy has none.</summary>
    private const int DefaultPort = 1080;

    /// <summary>Returns the proxy for an HTTPS server, or null for a direct connection.</summary>
    /// <exception cref="InvalidDataException">The URL of the proxy is invalid.</exception>
    public static WebProxy? Select(HostPort server, Func<string, string?> getVariable)
    {
        return (Read("https_proxy") ?? Read("all_proxy")) is { } url
            && !NoProxyList.Contains(Read("no_proxy") ?? "", server.Host, server.Port)
                ? Parse(url)
                : null;

        string? Read(string name) => new[] { name, name.ToUpperInvariant() }.Select(getVariable).FirstOrDefault(v => v is { Length: > 0 });
    }

    private static WebProxy Parse(string text)
    {
        // Credentials are split off first, because curl accepts characters in them that Uri rejects, as in DOMAIN\user.
        var (prefix, rest) = text.Split("://", 2) is [var name, var remainder] ? (name, remainder) : ("http", text);
        var separator = rest.LastIndexOf('@');

        // The error omits the URL, which can include a password.
        if (!Uri.TryCreate($"{prefix}://{rest[(separator + 1)..]}", UriKind.Absolute, out var url)
            || url.Scheme is not ("http" or "https" or "socks4" or "socks4a" or "socks5" or "socks5h") || url.Host.Length == 0)
        {
            throw new InvalidDataException("HTTPS_PROXY is invalid; expected a URL such as http://proxy.example:3128");
        }

        // With socks5, .NET always lets the proxy resolve the name.
        var scheme = url.Scheme == "socks5h" ? "socks5" : url.Scheme;
        var hasPort = !url.IsDefaultPort || scheme == "https" || text.TrimEnd('/').EndsWith(":80", StringComparison.Ordinal);
        var proxy = new WebProxy(new UriBuilder(scheme, url.Host, hasPort ? url.Port : DefaultPort).Uri);
        if (separator > 0)
        {
            var parts = Array.ConvertAll(rest[..separator].Split(':', 2), Uri.UnescapeDataString);
            proxy.Credentials = new NetworkCredential(parts[0], parts.ElementAtOrDefault(1));
        }

        return proxy;
    }
}
