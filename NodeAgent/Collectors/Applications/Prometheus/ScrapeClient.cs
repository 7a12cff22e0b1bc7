namespace ClusterMonitor.NodeAgent.Collectors.Applications.Prometheus;

/// <summary>Requests the Prometheus text format and streams the response to a handler.</summary>
internal sealed class ScrapeClient : IDisposable
{
    public const string DefaultPath = "/metrics";

    private readonly ApplicationHttpClient _http;

    public ScrapeClient(ApplicationTarget target, ApplicationContext context)
    {
        _http = new ApplicationHttpClient(target, context) { FollowsRedirects = true };
        _http.Headers.TryAddWithoutValidation("Accept", "text/plain;version=0.0.4,application/openmetrics-text;q=0.5,*/*;q=0.1");

        // Exporters use this header to limit the time that they spend on a slow backend.
        _http.Headers.TryAddWithoutValidation(
            "X-Prometheus-Scrape-Timeout-Seconds", target.Timeout.TotalSeconds.ToString(CultureInfo.InvariantCulture));
    }

    /// <summary>Adds the default path to a configured URL that has none. A trailing slash selects the root path.</summary>
    public static Uri WithDefaultPath(Uri url) => url.AbsolutePath == "/" && !url.OriginalString.Split('?')[0].EndsWith('/')
        ? new UriBuilder(url) { Path = DefaultPath }.Uri
        : url;

    public async Task ScrapeAsync(Uri url, IExpositionHandler handler, CancellationToken cancellationToken)
    {
        using var response = await _http.SendAsync(url, HttpCompletionOption.ResponseHeadersRead, cancellationToken).ConfigureAwait(false);
        _http.EnsureSuccess(response);
        if (response.Content.Headers.ContentEncoding.Any(encoding => !encoding.Equals("identity", StringComparison.OrdinalIgnoreCase)))
        {
            throw new InvalidDataException("compressed responses are not supported");
        }

        using var body = await response.Content.ReadAsStreamAsync(cancellationToken).ConfigureAwait(false);
        await ExpositionReader.ReadAsync(body, handler, cancellationToken).ConfigureAwait(false);
    }

    public void Dispose() => _http.Dispose();
}
