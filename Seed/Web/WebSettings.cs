namespace ClusterMonitor.Seed.Web;

/// <summary>Where the pages are served: <c>monitor.seed.web</c>.</summary>
/// <param name="Port">0: any free one.</param>
/// <param name="Proxies">Who may ask without encryption, besides this machine.</param>
internal sealed record WebSettings(
    IPAddress Host,
    int Port,
    (string Certificate, string Key)? Certificate,
    IReadOnlyList<IPAddress> Proxies)
{
    /// <summary>Address that people write in a browser; null: the one at which the seed listens.</summary>
    public Uri? Address { get; init; }

    /// <summary>Path below which a proxy serves the pages, as <c>/monitor</c>; empty: none.</summary>
    public string BasePath => Address?.AbsolutePath.TrimEnd('/') ?? "";

    /// <summary>Whether a connection from there is a proxy's: its forwarded host and scheme count, and it need not encrypt.</summary>
    public bool IsProxy(IPAddress from) =>
        (from.IsIPv4MappedToIPv6 ? from.MapToIPv4() : from) is var address && (IPAddress.IsLoopback(address) || Proxies.Contains(address));

    /// <summary>Reads them; null: the pages are off.</summary>
    /// <exception cref="UserError">They would be open to others without encryption, or one is wrong.</exception>
    public static WebSettings? From(MonitorSettings settings)
    {
        if (!settings.Flag("monitor.seed.web.enabled"))
        {
            return null;
        }

        var text = settings.Host("monitor.seed.web.host");
        var host = IPAddress.TryParse(text, out var literal)
            ? literal
            : throw new UserError($"monitor.seed.web.host is \"{text}\"; it must be an address of this machine, as 127.0.0.1 or 0.0.0.0");
        var certificate = settings.OptionalText("monitor.seed.web.certificate");
        var key = settings.OptionalText("monitor.seed.web.key");
        if (certificate is null != key is null)
        {
            throw new UserError($"monitor.seed.web.certificate and monitor.seed.web.key go together: name both files");
        }

        var proxies = settings.Texts("monitor.seed.web.proxies")
            .Select(p => IPAddress.TryParse(p, out var proxy)
                ? proxy
                : throw new UserError($"monitor.seed.web.proxies names \"{p}\"; it must be an address, as 10.0.0.2"))
            .ToList();
        return IPAddress.IsLoopback(host) || certificate is not null || proxies.Count > 0
            ? new WebSettings(host, settings.Port("monitor.seed.web.port"), certificate is null ? null : (certificate, key!), proxies)
            {
                Address = AddressOf(settings),
            }
            : throw new UserError(
                "monitor.seed.web.host opens the pages to others without encryption: name monitor.seed.web.certificate and "
                    + "monitor.seed.web.key, or the proxy in front that encrypts, in monitor.seed.web.proxies");
    }

    private static Uri? AddressOf(MonitorSettings settings) => settings.OptionalText("monitor.seed.web.address") is not { } address ? null
        : Uri.TryCreate(address, UriKind.Absolute, out var uri) && uri.Scheme is "http" or "https" ? uri
        : throw settings.Wrong("monitor.seed.web.address", "an address such as https://monitor.example/");
}
