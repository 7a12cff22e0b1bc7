using ClusterMonitor.Seed.Alerting;
using ClusterMonitor.Seed.Certificates;
using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.Fleet.Projection;
using ClusterMonitor.Seed.Web;
using ClusterMonitor.Seed.Web.SignIn;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace ClusterMonitor.Seed.Host.Startup;

/// <summary>Reports startup progress to the process that runs the seed. Each callback receives the seed's address.</summary>
/// <param name="OnListening">Invoked when agents and dashboards can connect, before the address is logged.</param>
/// <param name="OnReady">Invoked when monitoring has started. The web server starts afterward and does not delay readiness.</param>
internal sealed record SeedHostEvents(Action<HostPort> OnListening, Action<HostPort> OnReady);

/// <summary>The composition root of the seed. Builds the generic host and exposes the running seed.</summary>
internal sealed class SeedHost : IAsyncDisposable
{
    private static readonly TimeSpan AskTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan FailedStopTimeout = TimeSpan.FromSeconds(8);

    private readonly IHost _host;
    private readonly ActorSystemService _actorSystem;
    private readonly FirstAdminService? _firstAdmin;

    private SeedHost(IHost host)
    {
        _host = host;
        _actorSystem = host.Services.GetRequiredService<ActorSystemService>();
        _firstAdmin = host.Services.GetService<FirstAdminService>();
        System = host.Services.GetRequiredService<ActorSystem>();
        Health = host.Services.GetRequiredService<MonitoringHealth>();
        Watchdog = host.Services.GetRequiredService<MonitoringWatchdog>();
        Trust = host.Services.GetRequiredService<SeedTrustManager>();
    }

    public ActorSystem System { get; }

    public MonitoringHealth Health { get; }

    public MonitoringWatchdog Watchdog { get; }

    /// <summary>Controls which peers may connect.</summary>
    public SeedTrustManager Trust { get; }

    /// <summary>The address the seed is listening on.</summary>
    public HostPort Address => _actorSystem.Address;

    /// <summary>The request pipeline. Commands must be wrapped in a <see cref="CallerRequest"/>.</summary>
    public IActorRef RequestRouter => _actorSystem.RequestRouter;

    /// <summary>The link that creates the first admin, or an empty string if an admin exists or the web UI is disabled.</summary>
    public string FirstAdminLink => _firstAdmin?.Link ?? "";

    /// <summary>Starts the seed. Agents and dashboards can connect when the task completes.</summary>
    /// <exception cref="UserError">Startup failed, for example because the port is in use or the database is corrupt.</exception>
    public static async Task<SeedHost> StartAsync(SeedOptions options, ProgramLog log, SeedHostEvents events)
    {
        // The empty builder adds no configuration sources or log providers. The caller handles signals, so the console lifetime is
        // replaced.
        var builder = Microsoft.Extensions.Hosting.Host.CreateEmptyApplicationBuilder(
            new HostApplicationBuilderSettings { ContentRootPath = AppContext.BaseDirectory });
        builder.Services
            .AddSingleton<IHostLifetime>(new NoopHostLifetime())
            .AddSingleton(options)
            .AddProgramLog(log)
            .AddStorage()
            .AddConfigStore(options)
            .AddSharedSettings(options)
            .AddCertificates()
            .AddAgentDownloads(options)
            .AddConfigRequests(options)
            .AddAuditLog(options)
            .AddRequestHandlers(options)
            .AddAccessRequests(options)
            .AddMonitoring()
            .AddWatchdog(options)
            .AddTopology(options);

        // Hosted services start in this order and stop in reverse order.
        builder.Services
            .AddActorSystem()
            .AddConfigRefresh(options)
            .AddFileMirroring(options)
            .AddHostedService(provider => ActivatorUtilities.CreateInstance<AlertingConfigPoller>(provider, options.Time))
            .AddSettingsPublisher(options)
            .AddNodeSettings(options)
            .AddStartupCallback(events.OnListening)
            .AddListeningMessage()
            .AddEmbeddedAgent(options)
            .AddReadyCallback(events.OnReady)
            .AddAccounts(options)
            .AddExpiryMonitor(options)
            .AddStatusPage(options)
            .AddWebServer(options)
            .AddFirstAdminLink(options)
            .AddBackups(options);

        var host = builder.Build();
        try
        {
            await host.StartAsync().ConfigureAwait(false);
            return new SeedHost(host);
        }
        catch
        {
            await DisposeHostAsync(host, host.Services.GetRequiredService<MonitoringHealth>()).ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>
    /// Stops monitoring: records the stop time in the availability history, leaves the cluster and closes the links. The web server keeps
    /// running until the host is disposed, so that a drained seed still responds to health probes.
    /// </summary>
    /// <returns>The path of the backup created if the database was deleted while running; otherwise null.</returns>
    /// <exception cref="UserError">The database was deleted and could not be saved.</exception>
    public async Task<string?> StopAsync()
    {
        Watchdog.Dispose();
        await _host.StopAsync().ConfigureAwait(false);
        return _actorSystem.EmergencyBackupPath;
    }

    /// <summary>Notifies the receivers and leaves the cluster after <see cref="MonitoringHealth.Failed"/> has completed.</summary>
    /// <returns>The error with which to exit.</returns>
    public async Task<UserError> StopAfterFailureAsync()
    {
        var report = Watchdog.ReportFailureAsync();
        try
        {
            await Task.Run(StopAsync).WaitAsync(FailedStopTimeout).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            _host.Services.GetLogger<SeedHost>().LogWarning("Exiting without waiting for the actors to stop");
        }

        return await report.ConfigureAwait(false);
    }

    /// <summary>Returns the peers that would be disconnected if the seed stopped.</summary>
    public Task<ConnectedPeers> GetConnectedPeersAsync() => RequestRouter.Ask<ConnectedPeers>(new GetConnectedPeers(), AskTimeout);

    public ValueTask DisposeAsync() => DisposeHostAsync(_host, Health);

    // Disposing the actor system waits for all actors, so the resources of a stalled seed are left to the exit of the process.
    private static ValueTask DisposeHostAsync(IHost host, MonitoringHealth health) =>
        health.IsHung ? ValueTask.CompletedTask : ((IAsyncDisposable)host).DisposeAsync();
}
