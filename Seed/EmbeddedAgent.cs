using ClusterMonitor.NodeAgent;
using ClusterMonitor.Seed.Trust;

namespace ClusterMonitor.Seed;

/// <summary>The agent of the seed's own machine: in the seed's own actor system, and with other seeds like any agent.</summary>
internal sealed class EmbeddedAgent(SeedOptions options, AgentOptions agent, AgentIdentity identity, AgentState state) : IDisposable
{
    /// <exception cref="UserError">An agent of this name runs on this data folder already.</exception>
    public static EmbeddedAgent Prepare(SeedOptions options, ProgramLog log)
    {
        var labels = AgentOptions.LabelsOf(options.Settings);
        var agent = new AgentOptions([], options.Name, labels, options.Folder, options.Settings);
        var identity = AgentIdentity.Open(options.Folder, options.Name, options.Dice);
        return new EmbeddedAgent(
            options, agent, identity, AgentCommand.NewState(agent, identity, options.Time, text => log.Info("agent", text)));
    }

    /// <summary>Samples before there is an actor system: a large journal takes its time to read.</summary>
    public Task SampleDuring(Task start) => state.SampleDuring(start, options.Time);

    public void Start(ActorSystem system)
    {
        var address = Cluster.Get(system).SelfAddress.ToString();
        var dice = new Random(options.Dice.Next());
        AgentActors.Start(system, state, new UplinkSettings([AgentActors.LocalRegistry], address), options.Time, dice, _ => { });
    }

    /// <summary>
    /// Reports to the other seeds too, as soon as there are any, until it is asked to leave. It learns of them from the seed, as every
    /// agent does.
    /// </summary>
    public async Task ReportElsewhereAsync(SeedTrust trust, ProgramLog log, CancellationToken leave)
    {
        try
        {
            while (state.Seeds.Now.Seeds.IsEmpty)
            {
                await state.Seeds.Changed.WaitAsync(leave).ConfigureAwait(false);
            }

            await trust.CertifyAgentAsync(identity.Name, identity.NodeId, leave).ConfigureAwait(false);
            var around = new AgentEnvironment(options.Time, new Random(options.Dice.Next()), log) { Own = options.Name };
            await new AgentHost(agent, state, around).RunAsync(leave).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (leave.IsCancellationRequested)
        {
            // The seed stops before there was another one.
        }
        catch (UserError e)
        {
            log.Error("agent", $"this machine is not shown by the other seeds: {e.Message}");
        }
    }

    public void Dispose()
    {
        state.Dispose();
        identity.Dispose();
    }
}
