using ClusterMonitor.NodeAgent.Cli;
using ClusterMonitor.NodeAgent.Host;
using ClusterMonitor.NodeAgent.Profile;
using ClusterMonitor.NodeAgent.Sampling;
using ClusterMonitor.NodeAgent.Uplink;
using ClusterMonitor.Seed.Certificates;

namespace ClusterMonitor.Seed.Startup;

/// <summary>
/// The agent that monitors the seed's host. It runs in the seed's actor system and connects to other seeds as a regular agent.
/// </summary>
internal sealed class EmbeddedAgent(SeedOptions options, AgentOptions agent, AgentIdentity identity, AgentState state) : IDisposable
{
    /// <exception cref="UserError">An agent with the same name is already running with this data directory.</exception>
    public static EmbeddedAgent Create(SeedOptions options, ProgramLog log)
    {
        var labels = AgentOptions.GetLabels(options.Settings);
        var agent = new AgentOptions([], options.Name, labels, options.Folder, options.Settings);
        var identity = AgentIdentity.Open(options.Folder, options.Name, options.Random);
        return new EmbeddedAgent(
            options, agent, identity, AgentCommand.CreateState(agent, identity, options.Time, text => log.Info("agent", text)));
    }

    /// <summary>Collects samples while the actor system starts, because replaying a large journal can be slow.</summary>
    public Task SampleWhileWaitingAsync(Task startupTask) => state.SampleWhileWaitingAsync(startupTask, options.Time);

    public void Start(ActorSystem system)
    {
        var address = Cluster.Get(system).SelfAddress.ToString();
        var random = new Random(options.Random.Next());
        AgentActors.Start(system, state, new UplinkSettings([AgentActors.LocalRegistryPath], address), options.Time, random, _ => { });
    }

    /// <summary>Waits until the local seed announces peer seeds, then reports to those peers until canceled.</summary>
    public async Task ReportToPeerSeedsAsync(SeedTrust trust, ProgramLog log, CancellationToken cancellationToken)
    {
        try
        {
            while (state.Seeds.Current.Seeds.IsEmpty)
            {
                await state.Seeds.Changed.WaitAsync(cancellationToken).ConfigureAwait(false);
            }

            await trust.EnsureAgentCertificateAsync(identity.Name, identity.NodeId, cancellationToken).ConfigureAwait(false);
            var environment = new AgentEnvironment(options.Time, new Random(options.Random.Next()), log) { LocalSeedName = options.Name };
            await new AgentHost(agent, state, environment).RunAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            // The seed stopped before any peer was discovered.
        }
        catch (UserError e)
        {
            log.Error("agent", $"Failed to report this node to peer seeds: {e.Message}");
        }
    }

    public void Dispose()
    {
        state.Dispose();
        identity.Dispose();
    }
}
