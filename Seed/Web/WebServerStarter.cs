namespace ClusterMonitor.Seed.Web;

/// <summary>Starts the web server in the background and retries while the port is in use or the certificate cannot be read.</summary>
internal sealed class WebServerStarter : IAsyncDisposable
{
    private readonly CancellationTokenSource _shutdown = new();
    private readonly Task<WebServer?> _startTask;

    /// <param name="start">Starts the server, or throws a <see cref="UserError"/> on failure.</param>
    /// <param name="retryDelay">The delay between attempts.</param>
    /// <param name="logWarning">Called with the error message whenever it differs from the previous one.</param>
    public WebServerStarter(
        Func<Task<WebServer>> start, TimeProvider time, TimeSpan retryDelay, Action<WebServer> onStarted, Action<string> logWarning) =>
            _startTask = StartWithRetryAsync(start, time, retryDelay, onStarted, logWarning);

    public async ValueTask DisposeAsync()
    {
        await _shutdown.CancelAsync().ConfigureAwait(false);
        if (await _startTask.ConfigureAwait(false) is { } server)
        {
            await server.DisposeAsync().ConfigureAwait(false);
        }

        _shutdown.Dispose();
    }

    private async Task<WebServer?> StartWithRetryAsync(
        Func<Task<WebServer>> start, TimeProvider time, TimeSpan retryDelay, Action<WebServer> onStarted, Action<string> logWarning)
    {
        var lastError = "";
        while (!_shutdown.IsCancellationRequested)
        {
            try
            {
                var server = await start().ConfigureAwait(false);
                onStarted(server);
                return server;
            }
            catch (UserError e)
            {
                if (e.Message != lastError)
                {
                    logWarning(lastError = e.Message);
                }
            }

            await Task.Delay(retryDelay, time, _shutdown.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        return null;
    }
}
