using System.Net.Http.Headers;

namespace ClusterMonitor.NodeAgent.Collectors.Applications;

/// <summary>
/// Sends GET requests with the credentials and TLS settings of an application. Proxies are not used and redirects must have the same
/// origin, so that a request and its credentials can only reach the application itself.
/// </summary>
internal sealed class ApplicationHttpClient : IDisposable
{
    private const int MaxRedirects = 5;

    private readonly ApplicationTarget _target;
    private readonly ApplicationContext _context;
    private readonly HttpClient _client;

    public ApplicationHttpClient(ApplicationTarget target, ApplicationContext context, int maxResponseBytes = 1024 * 1024)
    {
        _target = target;
        _context = context;
        FollowsRedirects = target.Process is null;
        var handler = new SocketsHttpHandler
        {
            UseProxy = false,
            UseCookies = false,
            AllowAutoRedirect = false,
            ConnectCallback = ConnectAsync,
            ConnectTimeout = target.Timeout,

            // A server that is shutting down can keep serving an open connection, and wait for it, while it refuses new ones.
            PooledConnectionLifetime = ApplicationTarget.NewConnectionInterval,
        };
        _client = new HttpClient(handler) { Timeout = Timeout.InfiniteTimeSpan, MaxResponseContentBufferSize = maxResponseBytes };
        _client.DefaultRequestHeaders.TryAddWithoutValidation("User-Agent", "clustermonitor");
    }

    /// <summary>Gets whether redirects are followed. By default, they are not for a discovered server, whose URLs are guessed.</summary>
    public bool FollowsRedirects { get; init; }

    /// <summary>Gets the headers that are sent with every request.</summary>
    public HttpRequestHeaders Headers => _client.DefaultRequestHeaders;

    /// <summary>Returns the body of a successful response.</summary>
    /// <exception cref="ApplicationStatusException">The response has a status code other than 200.</exception>
    public async Task<byte[]> GetAsync(Uri url, CancellationToken cancellationToken)
    {
        using var response = await SendAsync(url, HttpCompletionOption.ResponseContentRead, cancellationToken).ConfigureAwait(false);
        EnsureSuccess(response);
        return await response.Content.ReadAsByteArrayAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Returns the response with any status code. The size limit applies only if the content is buffered.</summary>
    public Task<HttpResponseMessage> SendAsync(Uri url, HttpCompletionOption completion, CancellationToken cancellationToken) =>
        SendAsync(url, host: null, completion, cancellationToken);

    /// <inheritdoc cref="SendAsync(Uri, HttpCompletionOption, CancellationToken)"/>
    /// <param name="host">The Host header, or null to use the host of the URL.</param>
    public async Task<HttpResponseMessage> SendAsync(
        Uri url, string? host, HttpCompletionOption completion, CancellationToken cancellationToken)
    {
        for (var redirects = 0; ; redirects++)
        {
            var response = await SendOnceAsync(url, host, completion, cancellationToken).ConfigureAwait(false);
            if (!FollowsRedirects || redirects == MaxRedirects || GetRedirect(response) is not { } next || !IsSameOrigin(url, next))
            {
                return response;
            }

            response.Dispose();
            url = next;
        }
    }

    private static Uri? GetRedirect(HttpResponseMessage response) =>
        (int)response.StatusCode is 301 or 302 or 303 or 307 or 308 && response.Headers.Location is { } location
            && Uri.TryCreate(response.RequestMessage!.RequestUri, location, out var url)
            ? url
            : null;

    private static bool IsSameOrigin(Uri a, Uri b) => (a.Scheme, a.IdnHost, a.Port) == (b.Scheme, b.IdnHost, b.Port);

    // The credentials and the query of the location are omitted because they can contain secrets.
    private static string DescribeRedirect(HttpResponseMessage response) => GetRedirect(response) switch
    {
        null => "the response has no valid redirect location",
        var url when IsSameOrigin(response.RequestMessage!.RequestUri!, url) => $"too many redirects, the last to {url.AbsolutePath}",
        var url => $"redirected to {url.GetComponents(UriComponents.SchemeAndServer | UriComponents.Path, UriFormat.UriEscaped)}, "
            + "which is another origin; configure that URL if it is correct",
    };

    private async Task<HttpResponseMessage> SendOnceAsync(
        Uri url, string? host, HttpCompletionOption completion, CancellationToken cancellationToken)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, url) { Headers = { Host = host } };
        if (_context.ReadSecret(_target.Token) is { } token)
        {
            request.Headers.Authorization = token.Any(char.IsControl)
                ? throw new SecretException($"secret {_target.Token!.Reference} must be a single line")
                : new AuthenticationHeaderValue("Bearer", token);
        }
        else if (_target.User is { } user)
        {
            var credentials = Encoding.UTF8.GetBytes($"{user}:{_context.ReadSecret(_target.Password)}");
            request.Headers.Authorization = new AuthenticationHeaderValue("Basic", Convert.ToBase64String(credentials));
        }

        return await _client.SendAsync(request, completion, cancellationToken).ConfigureAwait(false);
    }

    /// <exception cref="ApplicationStatusException">The response has a status code other than 200.</exception>
    public void EnsureSuccess(HttpResponseMessage response)
    {
        var code = (int)response.StatusCode;
        if (code == 200)
        {
            return;
        }

        var reason = $"HTTP {code} {response.ReasonPhrase}".TrimEnd();
        throw new ApplicationStatusException(code switch
        {
            401 or 403 when _target.Assignment is not null => ApplicationStatus.LoginRefused(
                $"{reason}; check the credentials of the scrape target and the server's access rules"),
            401 or 403 when _target.Process is null => ApplicationStatus.LoginRefused(
                $"{reason}; check the credentials in agent.conf and the server's access rules"),
            401 or 403 when _target.Process.Pod is not null => ApplicationStatus.NeedsSetup(
                $"{reason}; pods are scraped without credentials, so annotate a port that requires none or remove prometheus.io/scrape"),
            401 or 403 => ApplicationStatus.NeedsSetup(
                $"{reason}; add the credentials to agent.conf and restart the agent",
                _target.FormatConfig($"{response.RequestMessage?.RequestUri}", "user = USER", "password = \"file:/PATH\"")),
            >= 300 and < 400 => ApplicationStatus.InvalidResponse($"{reason}; {DescribeRedirect(response)}", (ApplicationError)code),
            < 100 => ApplicationStatus.InvalidResponse(reason),
            _ => ApplicationStatus.InvalidResponse(reason, (ApplicationError)code),
        });
    }

    public void Dispose() => _client.Dispose();

    // The handler skips its own handshake if the stream is already encrypted.
    private async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext connection, CancellationToken cancellationToken)
    {
        var url = connection.InitialRequestMessage.RequestUri!;

        // Skip verification for discovered servers: the host name is unknown and no credentials are sent.
        var tls = url.Scheme == Uri.UriSchemeHttps ? _target.Tls ?? new ApplicationTls(SkipVerify: _target.Process is not null) : null;
        return await ApplicationAddress.FromUrl(url)
            .ConnectAsync(tls?.CreateOptions(url.IdnHost, _context), _target.Assignment?.Egress, cancellationToken)
            .ConfigureAwait(false);
    }
}
