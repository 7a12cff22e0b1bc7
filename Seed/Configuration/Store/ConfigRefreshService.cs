using ClusterMonitor.Seed.Storage;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace ClusterMonitor.Seed.Configuration.Store;

/// <summary>Polls the store for changes made by commands and other seeds. The last snapshot stays in use while polling fails.</summary>
internal sealed class ConfigRefreshService(ConfigStore store, TimeProvider time, ILogger<ConfigRefreshService> logger) : BackgroundService
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var lastError = "";
        using var timer = new PeriodicTimer(PollInterval, time);
        while (await timer.WaitForNextTickAsync(stoppingToken).ConfigureAwait(false))
        {
            try
            {
                store.Refresh();
                lastError = "";
            }
            catch (DatabaseUnavailableError e)
            {
                if (e.Message != lastError)
                {
                    lastError = e.Message;
                    logger.LogWarning("Failed to refresh the settings; using the last known settings: {Error}", e.Message);
                }
            }
        }
    }
}
