namespace ClusterMonitor.Seed.Web;

/// <summary>Opens the pages of a running seed, and tries again while their port is taken or their key can't be read.</summary>
internal sealed class WebServerStarter : IAsyncDisposable
{
    private readonly CancellationTokenSource _end = new();
    private readonly Task<WebServer?> _opening;

    /// <param name="start">Starts the server; fails with a <see cref="UserError"/>.</param>
    /// <param name="pause">Time between two attempts.</param>
    /// <param name="warn">Called once for each reason.</param>
    public WebServerStarter(Func<Task<WebServer>> start, TimeProvider time, TimeSpan pause, Action<WebServer> opened, Action<string> warn) =>
        _opening = OpenAsync(start, time, pause, opened, warn);

    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync().ConfigureAwait(false);
        if (await _opening.ConfigureAwait(false) is { } server)
        {
            await server.DisposeAsync().ConfigureAwait(false);
        }

        _end.Dispose();
    }

    private async Task<WebServer?> OpenAsync(
        Func<Task<WebServer>> start, TimeProvider time, TimeSpan pause, Action<WebServer> opened, Action<string> warn)
    {
        var told = "";
        while (!_end.IsCancellationRequested)
        {
            try
            {
                var server = await start().ConfigureAwait(false);
                opened(server);
                return server;
            }
            catch (UserError e)
            {
                if (e.Message != told)
                {
                    warn(told = e.Message);
                }
            }

            await Task.Delay(pause, time, _end.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        return null;
    }
}
