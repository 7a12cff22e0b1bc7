using ClusterMonitor.Seed.Storage;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace ClusterMonitor.Seed.Configuration.Store;

/// <summary>
/// Polls the store for changes made by commands and other seeds, and saves pending entries. The last snapshot stays in use while polling
/// fails.
/// </summary>
internal sealed class ConfigRefreshService(ConfigStore store, TimeProvider time, ILogger<ConfigRefreshService> logger) : BackgroundService
{
    public static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500);

    private static readonly TimeSpan FinalFlushTimeout = TimeSpan.FromSeconds(2);

    public override async Task StopAsync(CancellationToken cancellationToken)
    {
        await base.StopAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            await Task.Run(store.Flush, cancellationToken).WaitAsync(FinalFlushTimeout, time, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception e) when (e is DatabaseUnavailableError or TimeoutException)
        {
            logger.LogWarning("Failed to save pending settings before shutdown: {Error}", e.Message);
        }
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var lastError = "";
        using var timer = new PeriodicTimer(PollInterval, time);
        while (await timer.WaitForNextTickAsync(stoppingToken).ConfigureAwait(false))
        {
            // Database calls cannot be canceled, so shutdown stops waiting for them instead.
            var error = await Task.Run(Poll, stoppingToken).WaitAsync(stoppingToken).ConfigureAwait(false);
            if (error != lastError && error.Length > 0)
            {
                logger.LogWarning("Using the last known settings: {Error}", error);
            }

            lastError = error;
        }
    }

    /// <returns>The error message, or an empty string on success.</returns>
    private string Poll()
    {
        try
        {
            store.Refresh();
            store.Flush();
            return "";
        }
        catch (DatabaseUnavailableError e)
        {
            return e.Message;
        }
    }
}
