using ClusterMonitor.Hosting.Seeds;
using ClusterMonitor.Seed.Alerting;
using ClusterMonitor.Seed.Certificates;
using ClusterMonitor.Seed.Configuration.Mirroring;
using ClusterMonitor.Seed.ControlPlane.Store;
using ClusterMonitor.Seed.Fleet.Membership;
using ClusterMonitor.Seed.Fleet.Nodes;
using ClusterMonitor.Seed.Host.Backup;
using ClusterMonitor.Seed.Host.Supervision;
using ClusterMonitor.Seed.Storage;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace ClusterMonitor.Seed.Host.Startup;

/// <summary>Prepares the data directory and runs the actor system in the configured topology.</summary>
/// <param name="services">Resolves the actor system, which can only be created after the certificates exist.</param>
internal sealed class ActorSystemService(
    SeedOptions options, ISeedTopology topology, IServiceProvider services, ILogger<ActorSystemService> logger) : IHostedService
{
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(2);

    private (HostPort Address, IActorRef RequestRouter)? _startupResult;

    public HostPort Address => StartupResult.Address;

    public IActorRef RequestRouter => StartupResult.RequestRouter;

    /// <summary>Gets the path of the backup saved at shutdown because the database was deleted, or null if there is none.</summary>
    public string? EmergencyBackupPath { get; private set; }

    private (HostPort Address, IActorRef RequestRouter) StartupResult =>
        _startupResult ?? throw new InvalidOperationException("The actor system has not been started.");

    public async Task StartAsync(CancellationToken cancellationToken)
    {
        try
        {
            await Task.Run(() =>
                new DatabaseOwnershipValidator(options.Settings, options.Folder, options.Time).Validate(options.Name), cancellationToken)
                .ConfigureAwait(false);
            var reserve = new DiskReserve(options.Folder.SeedDirectory);
            reserve.Refill();
            reserve.ReleaseIfNeeded();
            await SeedTrustManager.PrepareAsync(options.Folder, options.Name, options.Time, logger).ConfigureAwait(false);
            var marker = new HistoryMarker(options.Folder, SeedStorageOptions.FromSettings(options.Settings));
            marker.Validate();
            LoadConfigStore();
            if (options.HasPeers)
            {
                services.GetRequiredService<FileMirrorService>().Poll();
            }

            services.GetRequiredService<AlertingConfigService>().Poll();

            // Release the disk reserve again: creating the control database refills it, and the journal needs free space to open.
            reserve.ReleaseIfNeeded();
            await StartActorsAsync(services.GetRequiredService<ActorSystem>()).ConfigureAwait(false);
            marker.Save(text => logger.LogWarning("{Text}", text));
        }
        catch (UserError e)
        {
            await topology.OnStartupFailedAsync(e).ConfigureAwait(false);
            throw;
        }

        _ = PersistSeedListAsync();
    }

    public async Task StopAsync(CancellationToken cancellationToken)
    {
        var system = services.GetRequiredService<ActorSystem>();
        try
        {
            await system.SelectTopLevelActor(topology.MembershipActorPath).Ask<Done>(new SeedStopping(), StopTimeout).ConfigureAwait(false);
        }
        catch (Exception e) when (e is AskTimeoutException or ArgumentException)
        {
            // Ask throws an ArgumentException if the actor responds with a refusal.
            logger.LogWarning(
                "Failed to record the seed stop time; the availability history will show the time since the last successful database "
                    + "write as not observed");
        }

        EmergencyBackupPath = await topology.StopAsync(system).ConfigureAwait(false);
    }

    private void LoadConfigStore()
    {
        try
        {
            services.GetRequiredService<ConfigStore>().Refresh();
        }
        catch (DatabaseUnavailableError e) when (ControlDatabaseFile.IsDiskFull(e.InnerException))
        {
            // A full disk only prevents creating the database, not reading it. It is safe to continue because no settings are stored yet.
            logger.LogWarning("Starting without a settings database: {Error}", e.Message);
        }
    }

    private async Task StartActorsAsync(ActorSystem system)
    {
        try
        {
            // Creating this service installs link authorization, which must precede all application actors.
            services.GetRequiredService<SeedTrustManager>();
            var problems = services.GetRequiredService<SeedProblemRegistry>();
            system.ActorOf(Props.Create<FailureReporter>(problems), "failures");
            var watchdog = services.GetRequiredService<MonitoringWatchdog>();
            var backlog = PeerLinkManager.Get(system).Backlog;
            watchdog.Start(() => backlog.IsCatchingUp);
            system.RegisterOnTermination(watchdog.Dispose);
            Func<bool> isBehind = () => backlog.Load.IsBehind;
            system.ActorOf(Props.Create<SheddingReporter>(problems, isBehind), SheddingReporter.Name);
            var self = Cluster.Get(system).SelfAddress;
            var address = new HostPort(self.Host ?? options.ListenAddress.Host, self.Port ?? options.ListenAddress.Port);
            _startupResult = (address, await topology.StartAsync(system, address).ConfigureAwait(false));
        }
        catch (Exception) when (!services.GetRequiredService<MonitoringHealth>().IsHung)
        {
            await system.Terminate().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>
    /// Saves the seed list on every change, for use by the next start and by local dashboards. Nothing is written for a single seed.
    /// </summary>
    private async Task PersistSeedListAsync()
    {
        var loop = services.GetRequiredService<SeedProblemRegistry>().CreateLoop("seed list update");
        while (true)
        {
            var changed = options.Seeds.Changed;
            loop.RunOnce(SaveSeedList);
            await changed.ConfigureAwait(false);
        }
    }

    private void SaveSeedList()
    {
        var roster = options.Seeds.Current;
        if (roster.Seeds.Length <= 1 && roster.Removed.IsEmpty)
        {
            return;
        }

        try
        {
            SeedRosterStore.Write(options.Folder.SeedListFile, roster, FileModes.OwnerFile);
            SeedRosterStore.Write(options.Folder.DashboardSeedListFile, roster, FileModes.GroupFile);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            logger.LogInformation("Failed to save the seed list: {Reason}", e.Message);
        }
    }
}
