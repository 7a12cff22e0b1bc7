namespace ClusterMonitor.NodeAgent.Collectors.Applications;

/// <summary>A candidate URL for a web server's status page.</summary>
/// <param name="Host">The Host header that selects a virtual host, or null to use the host of the URL.</param>
internal sealed record StatusPage(Uri Url, string? Host = null);

/// <summary>Reads the status page of a web server. The page of a discovered server is located among several candidates.</summary>
/// <param name="isStatusPage">Distinguishes the page from other content, because many sites respond to any path.</param>
/// <param name="getCandidates">Returns the pages to try on a discovered server, in order of preference.</param>
/// <param name="notFound">The status to report if no candidate matches on a discovered server.</param>
internal sealed class StatusPageClient(
    ApplicationTarget target,
    ApplicationContext context,
    Func<string, bool> isStatusPage,
    Func<IEnumerable<StatusPage>> getCandidates,
    ApplicationStatus notFound) : IDisposable
{
    private const int MaxResponseBytes = 256 * 1024;

    /// <summary>The timeout per candidate, so that an unresponsive non-HTTP port does not block discovery.</summary>
    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(3);

    private readonly ApplicationHttpClient _client = new(target, context, MaxResponseBytes);
    private StatusPage? _page = target.Addresses is [{ Url: { } url }] ? new StatusPage(url) : null;

    /// <summary>Gets or sets whether the connection is closed after each request.</summary>
    public bool ClosesConnection
    {
        get => _client.Headers.ConnectionClose == true;
        set => _client.Headers.ConnectionClose = value;
    }

    public static Uri CreateUrl(ApplicationAddress address, string path, bool useTls) =>
        new($"{(useTls ? "https" : "http")}://{address}{path}");

    /// <summary>Returns the candidates for each TCP port and path. Only port 443 is assumed to use TLS.</summary>
    public static IEnumerable<StatusPage> GetDefaultCandidates(ApplicationTarget target, params string[] paths) => target.Addresses
        .Where(address => address.SocketPath is null)
        .SelectMany(address => paths.Select(path => new StatusPage(CreateUrl(address, path, useTls: address.ListenPort == 443))));

    public async Task<string> ReadAsync(ApplicationReading reading, CancellationToken cancellationToken)
    {
        if (_page is { } page)
        {
            reading.Address = ApplicationAddress.FromUrl(page.Url).ToString();
            using var response = await SendAsync(page, cancellationToken).ConfigureAwait(false);
            if (await GetStatusTextAsync(response, cancellationToken).ConfigureAwait(false) is { } text)
            {
                return text;
            }

            // On a discovered server, any other response means that the page was moved or disabled.
            if (target.Process is null || response.StatusCode >= HttpStatusCode.InternalServerError)
            {
                _client.EnsureSuccess(response);
                throw new InvalidDataException($"the response is not a valid {target.Type.Name} status page; check the URL");
            }

            _page = null;
        }

        return await LocateAsync(reading, cancellationToken).ConfigureAwait(false);
    }

    public void Dispose() => _client.Dispose();

    private Task<HttpResponseMessage> SendAsync(StatusPage page, CancellationToken cancellationToken) =>
        _client.SendAsync(page.Url, page.Host, HttpCompletionOption.ResponseContentRead, cancellationToken);

    private async Task<string?> GetStatusTextAsync(HttpResponseMessage response, CancellationToken cancellationToken) =>
        response.StatusCode == HttpStatusCode.OK
            && Encoding.UTF8.GetString(await response.Content.ReadAsByteArrayAsync(cancellationToken).ConfigureAwait(false)) is var text
            && isStatusPage(text)
            ? text
            : null;

    private async Task<string> LocateAsync(ApplicationReading reading, CancellationToken cancellationToken)
    {
        using var timeout = new CancellationTokenSource(ProbeTimeout, context.Time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
        var probes = await Task.WhenAll(getCandidates().Select(page => ProbeAsync(page, linked.Token))).ConfigureAwait(false);
        if (Array.Find(probes, probe => probe.Text is not null) is { } found)
        {
            _page = found.Page;
            reading.Address = ApplicationAddress.FromUrl(found.Page.Url).ToString();
            return found.Text!;
        }

        throw new ApplicationStatusException(
            probes is [{ Failure: { } failure }, ..] && Array.TrueForAll(probes, probe => probe.Failure is not null)
                ? failure
                : notFound with { HasResponded = probes.Length > 0 });
    }

    private async Task<Probe> ProbeAsync(StatusPage page, CancellationToken cancellationToken)
    {
        try
        {
            using var response = await SendAsync(page, cancellationToken).ConfigureAwait(false);
            return new Probe(page, await GetStatusTextAsync(response, cancellationToken).ConfigureAwait(false), null);
        }
        catch (OperationCanceledException)
        {
            return new Probe(page, null, ApplicationStatus.TimedOut(ProbeTimeout));
        }
        catch (HttpRequestException e)
        {
            var isUnreachable = e.HttpRequestError == HttpRequestError.ConnectionError;
            return new Probe(page, null, isUnreachable ? ApplicationStatus.FromException(e) : null);
        }
    }

    /// <param name="Text">The status page, or null if the candidate is not the status page.</param>
    /// <param name="Failure">The status if the server did not respond at all.</param>
    private sealed record Probe(StatusPage Page, string? Text, ApplicationStatus? Failure);
}
