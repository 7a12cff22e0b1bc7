using Akka.Pattern;

namespace ClusterMonitor.NodeAgent.Host;

/// <summary>
/// Restarts the sampler and the uplink with backoff, and gives up if one keeps failing. Their state lives outside the actors, so they
/// restart independently, and sampling continues while the uplink is down. Messages are forwarded to the uplink.
/// </summary>
internal sealed class AgentSupervisor : ReceiveActor
{
    public const int MaxRestarts = 8;

    private const double JitterFactor = 0.2;

    private static readonly TimeSpan MinBackoff = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan MaxBackoff = TimeSpan.FromSeconds(5);

    /// <summary>How long an actor must run before its earlier failures no longer count.</summary>
    private static readonly TimeSpan ResetInterval = TimeSpan.FromMinutes(1);

    /// <param name="onFailed">Invoked with an error message if restarts do not help. It must stop the process.</param>
    public AgentSupervisor(Props samplerProps, Props uplinkProps, Action<string> onFailed)
    {
        var uplink = Supervise(uplinkProps, "uplink");
        Supervise(samplerProps, "sampler");
        Receive<Terminated>(stopped =>
            onFailed($"the agent's {stopped.ActorRef.Path.Name} is still failing after {MaxRestarts} restarts; see the log"));
        ReceiveAny(uplink.Forward);
    }

    private static IActorRef Supervise(Props props, string name)
    {
        // Unlike the default strategy, this one also retries an actor that fails to start.
        var options = Backoff.OnFailure(props, name, MinBackoff, MaxBackoff, JitterFactor, MaxRestarts)
            .WithAutoReset(ResetInterval)
            .WithSupervisorStrategy(new OneForOneStrategy(_ => Directive.Restart).WithMaxNrOfRetries(MaxRestarts));
        return Context.Watch(Context.ActorOf(BackoffSupervisor.Props(options), name));
    }
}
