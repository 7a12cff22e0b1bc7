using ClusterMonitor.NodeAgent.Sampling;
using ClusterMonitor.NodeAgent.Uplink;

namespace ClusterMonitor.NodeAgent.Host;

/// <summary>
/// Starts the agent actors in an actor system. Used by <see cref="AgentHost"/> for a standalone agent, and by the seed to monitor its own
/// host.
/// </summary>
internal static class AgentActorLauncher
{
    /// <summary>The actor path of the node registry when the agent runs inside the seed process.</summary>
    public const string LocalRegistryPath = "/user/nodes";

    /// <summary>Starts the uplink and sampler actors, and registers a task that flushes the outbox on graceful shutdown.</summary>
    /// <param name="state">The agent state, which outlives the actors. The caller is responsible for disposing it.</param>
    /// <param name="random">The source of retry jitter, which prevents agents from reconnecting simultaneously.</param>
    /// <param name="onReport">Receives link status changes. Invoked on an actor thread.</param>
    /// <param name="onFailed">Invoked with an error message if an actor keeps failing. It must stop the process.</param>
    /// <returns>The supervisor, which forwards messages to the uplink.</returns>
    public static IActorRef Start(
        ActorSystem system,
        AgentState state,
        UplinkSettings settings,
        TimeProvider time,
        Random random,
        Action<UplinkReport> onReport,
        Action<string> onFailed)
    {
        state.ActorSystems.Current = system;
        var session = new UplinkSession();
        var uplink = Props.Create(() => new UplinkActor(state, session, settings, time, random, onReport));
        var sampler = Props.Create(() => new SamplerActor(state, time));
        var supervisor = system.ActorOf(Props.Create(() => new AgentSupervisor(sampler, uplink, onFailed)), "agent");
        var shutdown = ProgramShutdown.Get(system);
        CoordinatedShutdown.Get(system).AddTask(
            CoordinatedShutdown.PhaseServiceRequestsDone, "agent-flush", () => FlushAsync(shutdown, state, supervisor));
        return supervisor;
    }

    // The flush times out after 500 ms, which is enough for a responsive seed. The most recent samples have already been sent on the live
    // stream.
    private static async Task<Done> FlushAsync(ProgramShutdown shutdown, AgentState state, IActorRef uplink)
    {
        // When the node is downed, the process keeps running, so sampling continues and the outbox retains its data.
        if (shutdown.Reason is CoordinatedShutdown.ClusterDowningReason)
        {
            return Done.Instance;
        }

        try
        {
            // Stop sampling first, because a sample taken after the final block would be lost.
            state.StopSampling();
            return await uplink.Ask<Done>(new FlushOutbox(), TimeSpan.FromMilliseconds(500)).ConfigureAwait(false);
        }
        catch (AskTimeoutException)
        {
            return Done.Instance;
        }
    }
}
