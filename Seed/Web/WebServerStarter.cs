using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace ClusterMonitor.Seed.Web;

/// <summary>
/// Starts the web server in the background and retries while the port is in use or the certificate cannot be read, so that neither error
/// stops monitoring.
/// </summary>
/// <param name="start">Starts the server, or throws a <see cref="UserError"/> on failure.</param>
internal sealed class WebServerStarter(
    Func<Task<WebServer>> start, DataFolder folder, TimeProvider time, TimeSpan retryDelay, ILogger<WebServerStarter> logger)
    : IHostedService, IAsyncDisposable
{
    private readonly CancellationTokenSource _shutdown = new();
    private Task<WebServer?> _startTask = Task.FromResult<WebServer?>(null);

    public Task StartAsync(CancellationToken cancellationToken)
    {
        _startTask = StartWithRetryAsync();
        return Task.CompletedTask;
    }

    /// <summary>Leaves the server running until disposal, because a drained seed must still respond to health probes.</summary>
    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        await _shutdown.CancelAsync().ConfigureAwait(false);
        if (await _startTask.ConfigureAwait(false) is { } server)
        {
            await server.DisposeAsync().ConfigureAwait(false);
        }

        _shutdown.Dispose();
    }

    private async Task<WebServer?> StartWithRetryAsync()
    {
        var lastError = "";
        while (!_shutdown.IsCancellationRequested)
        {
            try
            {
                var server = await start().ConfigureAwait(false);
                logger.LogInformation(
                    "Web UI at {Address}; run `Seed web invite NAME {DataOption}` to get a sign-in link",
                    server.Address,
                    folder.CommandLineOption);
                return server;
            }
            catch (UserError e)
            {
                if (e.Message != lastError)
                {
                    lastError = e.Message;
                    logger.LogWarning("{Error}; retrying every {Seconds}s", e.Message, retryDelay.TotalSeconds);
                }
            }

            await Task.Delay(retryDelay, time, _shutdown.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        return null;
    }
}
