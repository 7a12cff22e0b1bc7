using ClusterMonitor.Seed.Web.SignIn;

namespace ClusterMonitor.Seed.Web;

/// <summary>The web server settings from <c>monitor.seed.web</c>.</summary>
/// <param name="Port">The port to listen on, or 0 to use any free port.</param>
/// <param name="TrustedProxies">The networks that can connect without TLS, in addition to loopback.</param>
internal sealed record WebSettings(
    IPAddress Host,
    int Port,
    (string Certificate, string Key)? Certificate,
    IReadOnlyList<IPNetwork> TrustedProxies)
{
    /// <summary>Gets a function that returns the shared settings, which are used for values that are not set locally.</summary>
    public Func<SharedWebSettings> GetShared { get; init; } = () => SharedWebSettings.Empty;

    /// <summary>Gets the current public URL of the web UI, or null to use the listen address.</summary>
    public Uri? PublicUrl { get => field ?? GetShared().PublicUrl; init; }

    /// <summary>Gets the current OpenID Connect settings, or null if no provider is configured.</summary>
    public OidcSettings? Oidc { get => field ?? GetShared().Oidc; init; }

    /// <summary>Gets the certificate of a web UI that other hosts can reach without a configured certificate or proxy.</summary>
    public SelfSignedCertificateProvider? SelfSignedCertificate { get; init; }

    public bool UsesTls => Certificate is not null || SelfSignedCertificate is not null;

    /// <summary>Gets the host name or address that links currently use.</summary>
    public string PublicHost => PublicUrl?.IdnHost ?? GetLinkHost();

    /// <summary>Gets a function that returns the host for links if there is no public URL.</summary>
    private Func<string> GetLinkHost { get; init; } = () => "localhost";

    /// <summary>
    /// Gets the path prefix under which a reverse proxy serves the web UI, such as <c>/monitor</c>, or an empty string if there is none.
    /// </summary>
    public string BasePath => PublicUrl?.AbsolutePath.TrimEnd('/') ?? "";

    /// <summary>
    /// Returns true if the address belongs to a trusted proxy. A trusted proxy can connect without TLS and can forward the host and scheme.
    /// </summary>
    public bool IsTrustedProxy(IPAddress remoteAddress) =>
        (remoteAddress.IsIPv4MappedToIPv6 ? remoteAddress.MapToIPv4() : remoteAddress) is var address
            && (IPAddress.IsLoopback(address) || TrustedProxies.Any(network => network.Contains(address)));

    /// <summary>Returns the base URL of the web UI on the specified port, or null if the port is 0 and there is no public URL.</summary>
    public string? GetBaseUrl(int port)
    {
        if (PublicUrl is { } publicUrl)
        {
            return publicUrl.OriginalString.TrimEnd('/') + "/";
        }

        return port > 0 ? $"{(UsesTls ? "https" : "http")}://{new HostPort(GetLinkHost(), port)}/" : null;
    }

    /// <summary>Returns the base URL for links that are opened on other devices, or an empty string if none is known.</summary>
    /// <param name="web">The settings, or null if the web UI is disabled on this seed.</param>
    /// <param name="sharedUrl">The public URL that applies to all seeds, or an empty string.</param>
    public static string GetExternalUrl(WebSettings? web, string sharedUrl) =>
        sharedUrl.Length == 0 && web is { SelfSignedCertificate: not null } ? web.GetBaseUrl(web.Port) ?? "" : sharedUrl;

    /// <summary>
    /// Returns the public key pin that a client needs for a base URL, or an empty string if the URL does not lead to a self-signed
    /// certificate. A URL with another scheme or port belongs to a proxy.
    /// </summary>
    public string GetPublicKeyPin(string baseUrl) =>
        SelfSignedCertificate is { } certificate && new Uri(baseUrl) is { Scheme: "https" } url && (url.Port == Port || Port == 0)
            ? certificate.PublicKeyPin
            : "";

    /// <summary>Reads the settings, or returns null if the web UI is disabled.</summary>
    /// <exception cref="UserError">A setting is invalid.</exception>
    public static WebSettings? From(MonitorSettings settings, DataFolder folder, TimeProvider time)
    {
        if (!settings.GetBoolean("monitor.seed.web.enabled"))
        {
            return null;
        }

        var hostText = settings.GetHost("monitor.seed.web.host");
        var host = IPAddress.TryParse(hostText, out var parsedHost)
            ? parsedHost
            : throw CreateError($"invalid monitor.seed.web.host \"{hostText}\": must be a local IP address such as 127.0.0.1 or 0.0.0.0");
        var certificate = settings.GetOptionalString("monitor.seed.web.certificate");
        var key = settings.GetOptionalString("monitor.seed.web.key");
        if (certificate is null != key is null)
        {
            throw CreateError("monitor.seed.web.certificate and monitor.seed.web.key must be set together");
        }

        var proxies = settings.GetStrings("monitor.seed.web.proxies").Select(ParseProxy).ToList();
        var port = settings.GetPort("monitor.seed.web.port");
        var web = new WebSettings(host, port, certificate is null ? null : (certificate, key!), proxies)
        {
            PublicUrl = ReadPublicUrl(settings),
            Oidc = ReadOidc(settings),
        };
        if (IPAddress.IsLoopback(host) || certificate is not null || proxies.Count > 0)
        {
            return web;
        }

        var resolver = new LinkHostResolver(host, settings.GetOptionalString("monitor.seed.public-host"), time);
        return web with
        {
            GetLinkHost = resolver.GetHost,
            SelfSignedCertificate = new SelfSignedCertificateProvider(folder, time),
        };
    }

    /// <summary>Parses an IP address or a network in CIDR notation.</summary>
    public static IPNetwork ParseProxy(string text)
    {
        // IPAddress also accepts abbreviated IPv4 addresses, and would read 10.1/16 as 10.0.0.1/16.
        if (text.Contains(':') || text.Count(c => c == '.') == 3)
        {
            if (IPNetwork.TryParse(text, out var network))
            {
                return network;
            }

            if (IPAddress.TryParse(text, out var address))
            {
                // A dual-stack listener reports IPv4 clients as ::ffff:a.b.c.d, but they are matched as IPv4 addresses.
                address = address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address;
                return new IPNetwork(address, address.GetAddressBytes().Length * 8);
            }
        }

        throw CreateError(
            $"invalid entry \"{text}\" in monitor.seed.web.proxies: must be an IP address such as 10.0.0.2 "
                + "or a network such as 10.0.0.0/24");
    }

    private static UserError CreateError(string message) => new(message) { ExitCode = ExitCodes.Usage };

    private static OidcSettings? ReadOidc(MonitorSettings settings)
    {
        var block = settings.GetObject(OidcSettings.Path);
        try
        {
            if (!block.Fields.Any())
            {
                return null;
            }

            if (ReadPublicUrl(settings) is null)
            {
                throw new HoconException(block.Origin, $"{OidcSettings.Path} requires monitor.seed.web.address");
            }

            return OidcSettings.ReadFile(block);
        }
        catch (HoconException e)
        {
            throw new UserError(e.Message, e) { ExitCode = ExitCodes.Usage };
        }
    }

    private static Uri? ReadPublicUrl(MonitorSettings settings)
    {
        if (settings.GetOptionalString("monitor.seed.web.address") is not { } address)
        {
            return null;
        }

        if (Uri.TryCreate(address, UriKind.Absolute, out var uri) && uri.Scheme is "http" or "https")
        {
            return uri;
        }

        throw settings.CreateInvalidValueError("monitor.seed.web.address", "a URL such as https://monitor.example/");
    }
}
