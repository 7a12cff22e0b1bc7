namespace ClusterMonitor.Seed.Nodes;

/// <summary>Reports a problem while live samples are being dropped.</summary>
internal sealed class SheddingReporter : ReceiveActor
{
    private const string Name = "load-shedding";
    private const string Text = "the seed is overloaded and is dropping live samples, so alerts may be late; the history is not affected";

    /// <summary>An overload drops samples intermittently, which must not make the problem flap.</summary>
    private static readonly TimeSpan Lifetime = TimeSpan.FromMinutes(1);

    public SheddingReporter(SeedProblemRegistry problems)
    {
        var log = Context.GetLogger();
        Receive<SamplesShed>(shed =>
        {
            if (problems.Set(SeedProblemKind.General, Name, Text, Lifetime))
            {
                log.Warning("Dropping live samples because {Actor} is not keeping up", shed.Consumer.ToStringWithoutAddress());
            }
        });
    }

    public static IActorRef Start(ActorSystem system, SeedProblemRegistry problems)
    {
        var reporter = system.ActorOf(Props.Create(() => new SheddingReporter(problems)), Name);
        system.EventStream.Subscribe(reporter, typeof(SamplesShed));
        return reporter;
    }
}
