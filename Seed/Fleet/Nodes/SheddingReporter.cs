namespace ClusterMonitor.Seed.Fleet.Nodes;

/// <summary>Reports a problem while live samples or check results are being dropped.</summary>
internal sealed class SheddingReporter : ReceiveActor
{
    public const string Name = "load-shedding";

    private const string Text =
        "the seed is overloaded and is dropping live samples or check results, so alerts may be late; agent history is not affected";

    /// <summary>An overload drops samples intermittently, which must not make the problem flap.</summary>
    private static readonly TimeSpan Lifetime = TimeSpan.FromMinutes(1);

    public SheddingReporter(SeedProblemRegistry problems, Func<bool> isSeedBehind)
    {
        var log = Context.GetLogger();
        Receive<SamplesShed>(shed =>
        {
            if (isSeedBehind())
            {
                // A seed that is behind has its own alert. This problem may have been raised before the seed counted as behind.
                problems.Set(SeedProblemKind.General, Name, "");
            }
            else if (problems.Set(SeedProblemKind.General, Name, Text, Lifetime))
            {
                log.Warning(
                    "Dropping live samples or check results because {Actor} is not keeping up", shed.Consumer.ToStringWithoutAddress());
            }
        });
    }

    protected override void PreStart() => Context.System.EventStream.Subscribe(Self, typeof(SamplesShed));
}
