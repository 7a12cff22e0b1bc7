using System.Data.Common;
using ClusterMonitor.Seed.Alerting;
using ClusterMonitor.Seed.Clustering.Sharding;
using ClusterMonitor.Seed.ControlPlane.Store;
using ClusterMonitor.Seed.Storage;
using Microsoft.Extensions.Logging;
using Npgsql;

namespace ClusterMonitor.Seed.Host.Startup;

/// <summary>Determines when a seed with a shared database reports an outage through the <see cref="OutageNotifier"/>.</summary>
internal static class OutageMonitor
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Reports a startup failure as an outage if the seed has used the database before. Errors during initial setup do not trigger
    /// notifications.
    /// </summary>
    public static async Task OnStartupFailedAsync(SeedOptions options, UserError error, ILogger logger)
    {
        if (error.InnerException is DbException && PathProbe.FileExists(options.Folder.StoreMarkerFile))
        {
            var config = options.CreateAlertingConfig(LoadCachedConfig(options.Folder, logger));
            config.Poll();
            await CreateNotifier(options, config, logger).ReportAsync().ConfigureAwait(false);
        }
    }

    /// <summary>Runs until the actor system shuts down.</summary>
    public static async Task RunAsync(
        ActorSystem system,
        SeedOptions options,
        AlertingConfigService config,
        SeedHealthTracker health,
        BackgroundLoop loop,
        ILogger logger)
    {
        var notifier = CreateNotifier(options, config, logger);
        var cluster = Cluster.Get(system);
        var shutdown = ProgramShutdown.Get(system);
        while (shutdown.Reason is null && !system.WhenTerminated.IsCompleted)
        {
            await loop.RunOnceAsync(NotifyAsync, CancellationToken.None).ConfigureAwait(false);
            await Task.WhenAny(Task.Delay(Interval, options.Time, shutdown.ShutdownStarted), system.WhenTerminated).ConfigureAwait(false);
        }

        // The last seed downs itself when it has neither a database connection nor a majority.
        if (CoordinatedShutdown.Get(system).ShutdownReason is CoordinatedShutdown.ClusterDowningReason && !IsDatabaseReachable(options))
        {
            await notifier.ReportAsync(isShuttingDown: true).ConfigureAwait(false);
        }

        async Task NotifyAsync()
        {
            if (health.IsEvaluatingAlerts)
            {
                await notifier.ResolveAsync().ConfigureAwait(false);
            }
            else if (health.IsAlertingBlockedByDatabase && cluster.SelfAddress.Equals(cluster.State.Leader))
            {
                await notifier.ReportAsync().ConfigureAwait(false);
            }
        }
    }

    private static OutageNotifier CreateNotifier(SeedOptions options, AlertingConfigService config, ILogger logger) =>
        new(OutageKind.Database, options, config, logger) { IsDatabaseReachable = () => IsDatabaseReachable(options) };

    private static StaticConfigSource LoadCachedConfig(DataFolder folder, ILogger logger)
    {
        try
        {
            return new StaticConfigSource(new AlertingConfigCache(folder).Load());
        }
        catch (UserError e)
        {
            logger.LogWarning("Failed to load stored receivers; using only those in the rules file: {Error}", e.Message);
            return new StaticConfigSource(ConfigSnapshot.Empty);
        }
    }

    private static bool IsDatabaseReachable(SeedOptions options)
    {
        // Pooled connections and cached host states can date from before the network returned.
        var builder = new NpgsqlConnectionStringBuilder(SeedStorageOptions.FromSettings(options.Settings).ConnectionString)
        {
            Pooling = false,
            HostRecheckSeconds = 0,
            Timeout = ControlDatabase.TimeoutSeconds,
            CommandTimeout = ControlDatabase.TimeoutSeconds,
            CancellationTimeout = -1,
        };
        try
        {
            using var connection = HistoryDatabase.CreatePostgres(builder.ToString()).Open();
            HistoryDatabase.Execute(connection, "SELECT 1");
            return true;
        }
        catch (DbException)
        {
            return false;
        }
    }
}
