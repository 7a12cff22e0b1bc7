using System.Collections.Concurrent;
using ClusterMonitor.NodeAgent.Host;
using ClusterMonitor.NodeAgent.Sampling;
using ClusterMonitor.NodeAgent.Tests.Sampling;
using ClusterMonitor.NodeAgent.Uplink;

namespace ClusterMonitor.NodeAgent.Tests.Host;

public sealed class AgentSupervisorTests() : AkkaTestKit("akka.scheduler.implementation = \"Akka.TestKit.TestScheduler, Akka.TestKit\"")
{
    private readonly ManualTimeProvider _clock = new(DateTimeOffset.FromUnixTimeMilliseconds(1_000_000_000));
    private readonly ConcurrentQueue<UplinkReport> _reports = new();
    private readonly ConcurrentQueue<string> _errors = new();
    private readonly AgentState _state = Samples.CreateAgentState();
    private int _joinCount;

    [Fact]
    public void Restarted_uplink_resends_unacknowledged_blocks()
    {
        _state.Outbox.Add(Samples.CreateSchema(), Samples.CreateSample(1));
        _state.Outbox.Flush();
        var uplink = Start();
        Accept(uplink);
        var block = FishForMessage<BlockOffered>(_ => true);

        Accept(Crash(uplink));

        Assert.Equal(block, FishForMessage<BlockOffered>(_ => true));
        Assert.Contains(UplinkReport.ConnectionLost, _reports);
        Assert.Empty(_errors);
    }

    [Fact]
    public void Restarted_uplink_detects_that_the_seed_was_replaced()
    {
        var uplink = Start();
        Accept(uplink);

        Accept(Crash(uplink), seedIncarnation: 2);

        AwaitCondition(() => _reports.Contains(UplinkReport.SeedReplaced));
    }

    [Fact]
    public void Restarted_uplink_completes_a_pending_join()
    {
        var uplink = Start();
        Accept(uplink, joinAfterMs: int.MaxValue);

        Accept(Crash(uplink));

        AdvanceUntil(() => Volatile.Read(ref _joinCount) == 1);
    }

    [Fact]
    public async Task Sampling_resumes_after_a_crash()
    {
        Start();
        AdvanceUntil(() => _state.SampleCount > 0);

        await (await Sys.ActorSelection("/user/agent/sampler/sampler").ResolveOne(RemainingOrDefault))
            .GracefulStop(RemainingOrDefault, Kill.Instance);

        var count = _state.SampleCount;
        AdvanceUntil(() => _state.SampleCount > count);
        Assert.Empty(_errors);
    }

    [Fact]
    public void Gives_up_if_restarts_do_not_help()
    {
        var uplink = Start();
        for (var i = 0; i < AgentSupervisor.MaxRestarts; i++)
        {
            uplink = Crash(uplink);
        }

        Assert.Empty(_errors);
        uplink.Tell(Kill.Instance);

        AwaitAssert(() => Assert.Contains("uplink is still failing", Assert.Single(_errors), StringComparison.Ordinal));
    }

    private IActorRef Start()
    {
        var settings = new UplinkSettings([TestActor.Path.ToString()], "akka://x")
        {
            JoinCluster = () => Interlocked.Increment(ref _joinCount),
            HelloInterval = TimeSpan.FromDays(1),
            AckTimeout = TimeSpan.FromDays(1),
        };
        AgentActorLauncher.Start(Sys, _state, settings, _clock, new Random(1), _reports.Enqueue, _errors.Enqueue);
        ExpectMsg<NodeHello>();
        return LastSender;
    }

    private void Accept(IActorRef uplink, ulong seedIncarnation = 1, int joinAfterMs = 0) =>
        uplink.Tell(
            new HelloAccepted { SeedIncarnation = seedIncarnation, Window = 16, JoinAfterMs = joinAfterMs, SupportsSchemaDeltas = true },
            TestActor);

    /// <summary>Returns the new uplink.</summary>
    private IActorRef Crash(IActorRef uplink)
    {
        Watch(uplink);
        uplink.Tell(Kill.Instance);
        FishForMessage<Terminated>(_ => true);

        // Time advances only while there is no uplink, so that a busy machine cannot reset the restart count.
        var backoff = Sys.ActorSelection(uplink.Path.Parent);
        var probe = CreateTestProbe();
        AdvanceUntil(() =>
        {
            backoff.Tell(Akka.Pattern.BackoffSupervisor.GetCurrentChild.Instance, probe);
            return probe.ExpectMsg<Akka.Pattern.BackoffSupervisor.CurrentChild>().Ref is { } child
                && !child.IsNobody() && !child.Equals(uplink);
        });
        ExpectMsg<NodeHello>();
        return LastSender;
    }

    private void AdvanceUntil(Func<bool> condition) => AwaitCondition(
        () =>
        {
            _clock.Advance(TimeSpan.FromSeconds(1));
            ((TestScheduler)Sys.Scheduler).Advance(TimeSpan.FromSeconds(1));
            return condition();
        },
        RemainingOrDefault,
        TimeSpan.FromMilliseconds(10));
}
