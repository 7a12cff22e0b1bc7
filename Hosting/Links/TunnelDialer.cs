using System.Net.WebSockets;
using System.Security.Cryptography.X509Certificates;

namespace ClusterMonitor.Hosting.Links;

/// <summary>Opens a WebSocket to the web server of a seed, through the proxy in <c>HTTPS_PROXY</c> if there is one.</summary>
public static class TunnelDialer
{
    /// <summary>The route of the WebSocket, relative to the web UI.</summary>
    public const string Route = "/link";

    /// <summary>Web application firewalls and some proxies reject requests without this header.</summary>
    private static string UserAgent => $"ClusterMonitor/{ProgramContext.Version}";

    /// <summary>Returns the address to which the TCP connection for a seed is made.</summary>
    public static HostPort GetFirstHop(HostPort seed)
    {
        try
        {
            return seed.IsTunnel && GetProxy(seed)?.Address is { } proxy ? new HostPort(proxy.IdnHost, proxy.Port) : seed;
        }
        catch (InvalidDataException)
        {
            // The connection attempt reports an invalid proxy.
            return seed;
        }
    }

    /// <exception cref="InvalidDataException">The server or a proxy cannot be reached, or does not accept the WebSocket.</exception>
    internal static Task<ILinkConnection> ConnectAsync(HostPort seed, CancellationToken cancellationToken) =>
        ConnectAsync(seed, GetProxy(seed), cancellationToken);

    internal static async Task<ILinkConnection> ConnectAsync(HostPort seed, WebProxy? proxy, CancellationToken cancellationToken)
    {
        using var invoker = new HttpMessageInvoker(CreateHandler(proxy));

        // The link's own heartbeats replace pings, which a seed that is behind would answer too late.
        var socket = new ClientWebSocket { Options = { CollectHttpResponseDetails = true, KeepAliveInterval = TimeSpan.Zero } };
        socket.Options.SetRequestHeader("User-Agent", UserAgent);
        try
        {
            var url = new UriBuilder(Uri.UriSchemeWss, seed.Host, seed.Port, seed.TunnelPath + Route).Uri;
            await socket.ConnectAsync(url, invoker, cancellationToken).ConfigureAwait(false);
            return new TunnelConnection(socket, remoteAddress: null);
        }
        catch (WebSocketException e)
        {
            // The socket disposes of itself after a failed attempt.
            throw new InvalidDataException(DescribeFailure(seed, socket.HttpStatusCode, e));
        }
    }

    private static WebProxy? GetProxy(HostPort seed) => OutboundProxy.Select(seed, Environment.GetEnvironmentVariable);

    private static SocketsHttpHandler CreateHandler(WebProxy? proxy) => new()
    {
        Proxy = proxy,
        UseProxy = proxy is not null,
        AllowAutoRedirect = false,
        UseCookies = false,
        ConnectCallback = (context, cancellationToken) => OpenStreamAsync(context, proxy, cancellationToken),
        SslOptions =
        {
            // The inner TLS connection authenticates both ends, so the proxy is no more trusted than the network. Monitoring must also
            // continue when the certificate of the proxy expires.
            RemoteCertificateValidationCallback = (_, certificate, _, _) => certificate is not null,
            CertificateChainPolicy = new X509ChainPolicy
            {
                DisableCertificateDownloads = true,
                RevocationMode = X509RevocationMode.NoCheck,
            },
        },
    };

    private static async ValueTask<Stream> OpenStreamAsync(
        SocketsHttpConnectionContext context, WebProxy? proxy, CancellationToken cancellationToken)
    {
        // The CONNECT request to a proxy is accessible only here.
        if (context.InitialRequestMessage is { Method.Method: "CONNECT", Headers: var headers })
        {
            headers.Remove("User-Agent");
            headers.TryAddWithoutValidation("User-Agent", UserAgent);

            // As curl does, because some proxies reject an anonymous request without a challenge.
            if (proxy?.Credentials is NetworkCredential login)
            {
                var token = Convert.ToBase64String(System.Text.Encoding.UTF8.GetBytes($"{login.UserName}:{login.Password}"));
                headers.ProxyAuthorization ??= new("Basic", token);
            }
        }

        var endpoint = context.DnsEndPoint;
        return (await TcpConnection.ConnectAsync(endpoint.Host, endpoint.Port, cancellationToken).ConfigureAwait(false)).Stream;
    }

    private static string DescribeFailure(HostPort seed, HttpStatusCode status, WebSocketException error)
    {
        if (error.InnerException is HttpRequestException { HttpRequestError: HttpRequestError.InvalidResponse })
        {
            return "the server is not a web server; if this is the agent port of the seed, omit https://";
        }

        if (status == 0)
        {
            var reason = error.InnerException is HttpRequestException { StatusCode: { } proxyStatus }
                ? $"status {(int)proxyStatus}"
                : error.GetBaseException().Message.TrimEnd('.');
            return GetFirstHop(seed) is { IsTunnel: false } proxy
                ? $"the connection through proxy {proxy} failed: {reason}; check HTTPS_PROXY and NO_PROXY"
                : $"{reason}; check the URL, or set HTTPS_PROXY if this host needs a proxy";
        }

        var remedy = status switch
        {
            HttpStatusCode.UpgradeRequired => "configure the reverse proxy to forward the Upgrade and Connection headers",
            HttpStatusCode.Conflict => "allow remote agents with `clustermonitor node add --address URL` on the seed",
            HttpStatusCode.NotFound => "check that the URL matches monitor.seed.web.address, and that the seed has been upgraded",
            >= HttpStatusCode.InternalServerError => "check that the seed and its web UI are running",
            _ => $"check that the reverse proxy forwards {seed.TunnelPath}{Route} to the seed without a sign-in",
        };
        return $"the server responded with status {(int)status}; {remedy}";
    }
}
