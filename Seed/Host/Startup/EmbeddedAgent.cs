using ClusterMonitor.NodeAgent.Cli;
using ClusterMonitor.NodeAgent.Helper;
using ClusterMonitor.NodeAgent.Host;
using ClusterMonitor.NodeAgent.Profile;
using ClusterMonitor.NodeAgent.Sampling;
using ClusterMonitor.NodeAgent.Uplink;
using ClusterMonitor.Seed.Certificates;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace ClusterMonitor.Seed.Host.Startup;

/// <summary>
/// The agent that monitors the seed's host. It runs in the seed's actor system and connects to other seeds as a regular agent.
/// </summary>
internal sealed class EmbeddedAgent : IHostedLifecycleService, IAsyncDisposable
{
    private readonly SeedOptions _options;
    private readonly ISeedTopology _topology;
    private readonly IServiceProvider _services;
    private readonly ILogger<EmbeddedAgent> _logger;
    private readonly AgentOptions _agentOptions;
    private readonly AgentIdentity _identity;
    private readonly AgentState _state;
    private readonly IDisposable? _statusSocket;
    private readonly TaskCompletionSource _startupCompleted = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly CancellationTokenSource _stoppingCts = new();
    private Task _startupSamplingTask = Task.CompletedTask;
    private Task _peerReportingTask = Task.CompletedTask;

    /// <param name="services">Resolves the actor system, which does not exist yet when the agent is created.</param>
    /// <exception cref="UserError">An agent with the same name is already running with this data directory.</exception>
    public EmbeddedAgent(SeedOptions options, ISeedTopology topology, IServiceProvider services, ILogger<EmbeddedAgent> logger)
    {
        _options = options;
        _topology = topology;
        _services = services;
        _logger = logger;
        _agentOptions = new AgentOptions([], options.Name, AgentOptions.GetLabels(options.Settings), options.Folder, options.Settings)
        {
            DisabledHelperTasks = HelperCatalog.GetDisabledTasks(options.Settings),
        };
        _identity = AgentIdentity.Open(options.Folder, options.Name, options.Random);
        _state = AgentCommand.CreateState(_agentOptions, _identity, options.Time, text => logger.LogInformation("{Text}", text));
        _statusSocket = AgentStatusReport.Serve(_state, options.Folder, options.Time, text => logger.LogWarning("{Text}", text));
    }

    /// <summary>Collects samples while the actor system starts, because replaying a large journal can be slow.</summary>
    public Task StartingAsync(CancellationToken cancellationToken)
    {
        _startupSamplingTask = _state.SampleWhileWaitingAsync(_startupCompleted.Task, _options.Time);
        return Task.CompletedTask;
    }

    public async Task StartAsync(CancellationToken cancellationToken)
    {
        _startupCompleted.TrySetResult();
        await _startupSamplingTask.ConfigureAwait(false);
        var system = _services.GetRequiredService<ActorSystem>();
        var settings = new UplinkSettings([AgentActorLauncher.LocalRegistryPath], Cluster.Get(system).SelfAddress.ToString());

        // Uplink reports drive reconnection, which does not apply to an uplink within the same actor system.
        AgentActorLauncher.Start(system, _state, settings, _options.Time, new Random(_options.Random.Next()), onReport: _ => { }, StopSeed);
        if (_topology.AgentsReportToEverySeed)
        {
            _peerReportingTask = ReportToPeerSeedsAsync(_stoppingCts.Token);
        }
    }

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>Disconnects from peer seeds. The local uplink is flushed later, when the actor system shuts down.</summary>
    public async Task StopAsync(CancellationToken cancellationToken)
    {
        await _stoppingCts.CancelAsync().ConfigureAwait(false);
        await _peerReportingTask.ConfigureAwait(false);
    }

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        // Sampling is still running if the seed failed to start. A sampling error must not replace the startup error.
        _startupCompleted.TrySetResult();
        await _startupSamplingTask.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stoppingCts.Dispose();
        _statusSocket?.Dispose();
        _state.Dispose();
        _identity.Dispose();
    }

    /// <summary>Waits until the local seed announces peer seeds, then reports to those peers until canceled.</summary>
    private async Task ReportToPeerSeedsAsync(CancellationToken cancellationToken)
    {
        try
        {
            while (_state.Seeds.Current.Seeds.IsEmpty)
            {
                await _state.Seeds.Changed.WaitAsync(cancellationToken).ConfigureAwait(false);
            }

            await _services.GetRequiredService<SeedTrustManager>()
                .EnsureAgentCertificateAsync(_identity.Name, _identity.NodeId, cancellationToken).ConfigureAwait(false);
            var log = _services.GetRequiredService<ProgramLog>();
            var environment = new AgentEnvironment(
                _options.Time, new Random(_options.Random.Next()), log)
            { LocalSeedName = _options.Name };
            await new AgentHost(_agentOptions, _state, environment).RunAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            // The seed stopped before any peer was discovered.
        }
        catch (UserError e)
        {
            _logger.LogError("Failed to report this node to peer seeds: {Reason}", e.Message);
        }
        catch (AgentFailedException e)
        {
            StopSeed(e.Message);
        }
    }

    private void StopSeed(string error) => _services.GetRequiredService<MonitoringHealth>().Fail(error);
}
