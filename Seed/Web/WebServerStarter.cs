using ClusterMonitor.Seed.Storage;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace ClusterMonitor.Seed.Web;

/// <summary>
/// Starts the web server in the background and retries after a failure, so that an error such as a port in use or an unreadable certificate
/// does not stop monitoring.
/// </summary>
/// <param name="start">Starts the server, or throws a <see cref="UserError"/> on failure.</param>
internal sealed class WebServerStarter(
    Func<Task<WebServer>> start,
    WebSettings settings,
    DataFolder folder,
    TimeProvider time,
    TimeSpan retryDelay,
    ILogger<WebServerStarter> logger)
    : IHostedService, IAsyncDisposable
{
    private readonly CancellationTokenSource _shutdown = new();
    private Task<WebServer?> _startTask = Task.FromResult<WebServer?>(null);
    private volatile string? _listeningUrl;

    /// <summary>Gets the base URL of the web UI, or null until the server accepts connections.</summary>
    public string? ListeningUrl => _listeningUrl;

    /// <summary>Gets the action that receives the reason why the server cannot start, or an empty string once it has started.</summary>
    public Action<string> ReportProblem { get; init; } = _ => { };

    public Task StartAsync(CancellationToken cancellationToken)
    {
        // Publish the configured URL first, so that links are also correct while the server is retrying.
        PublishUrl(settings.GetBaseUrl(settings.Port));
        _startTask = StartWithRetryAsync();
        return Task.CompletedTask;
    }

    /// <summary>Leaves the server running until disposal, because a drained seed must still respond to health probes.</summary>
    public async Task StopAsync(CancellationToken cancellationToken)
    {
        await _shutdown.CancelAsync().ConfigureAwait(false);
        (await _startTask.ConfigureAwait(false))?.StopAcceptingPushes();
    }

    public async ValueTask DisposeAsync()
    {
        await _shutdown.CancelAsync().ConfigureAwait(false);
        if (await _startTask.ConfigureAwait(false) is { } server)
        {
            await server.DisposeAsync().ConfigureAwait(false);
        }

        PublishUrl(null);
        _shutdown.Dispose();
    }

    private void PublishUrl(string? url)
    {
        try
        {
            new WebUrlFile(folder).Set(url);
        }
        catch (UserError e)
        {
            logger.LogWarning(
                "Failed to save the web UI address: {Error}; `clustermonitor user invite` may print a link with the wrong address",
                e.Message);
        }
    }

    private async Task<WebServer?> StartWithRetryAsync()
    {
        var lastError = "";
        while (!_shutdown.IsCancellationRequested)
        {
            try
            {
                var server = await start().ConfigureAwait(false);
                ReportProblem("");
                _listeningUrl = settings.GetBaseUrl(server.Address.Port);
                if (settings.Port == 0)
                {
                    PublishUrl(_listeningUrl);
                }

                logger.LogInformation(
                    "Web UI at {Address}; {ExternalUrl}run `clustermonitor user invite NAME {DataOption}` to get a sign-in link",
                    server.Address,
                    settings.PublicUrl is not null || settings.SelfSignedCertificate is not null ? $"external URL {_listeningUrl}; " : "",
                    folder.CommandLineOption);
                return server;
            }
            catch (Exception e)
            {
                if (e.Message != lastError)
                {
                    lastError = e.Message;
                    var unexpected = e is UserError ? null : e;
                    logger.LogWarning(
                        unexpected, "Failed to start the web UI: {Error}; retrying every {Seconds}s", e.Message, retryDelay.TotalSeconds);

                    // Several seeds on a workstation can share the default loopback port, but remote users depend on this server.
                    if (unexpected is not null || !IPAddress.IsLoopback(settings.Host))
                    {
                        ReportProblem($"the web UI is unavailable: {e.Message}");
                    }
                }
            }

            await Task.Delay(retryDelay, time, _shutdown.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        return null;
    }
}
