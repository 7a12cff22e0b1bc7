using ClusterMonitor.NodeAgent.Sampling;

namespace ClusterMonitor.NodeAgent.Tests.Sampling;

public sealed class SamplerActorTests : AkkaTestKit
{
    private readonly ManualTimeProvider _clock = new(DateTimeOffset.FromUnixTimeMilliseconds(1_000_000_400));

    private IActorRef? _sampler;

    public SamplerActorTests()
        : base("akka.scheduler.implementation = \"Akka.TestKit.TestScheduler, Akka.TestKit\"")
    {
    }

    private TestScheduler Scheduler => (TestScheduler)Sys.Scheduler;

    [Fact]
    public void Samples_are_aligned_to_whole_seconds()
    {
        var state = Samples.CreateAgentState();
        StartSampler(state);
        AdvanceTime(600);
        Assert.Equal(1_000_001_000, ExpectMsg<CollectedSample>().Sample.TimeMs);
        AdvanceTime(1000);
        var second = ExpectMsg<CollectedSample>().Sample;
        Assert.Equal((1_000_002_000, SampleFlags.None), (second.TimeMs, second.Flags));
        Assert.Equal([2L], second.Values);
        Assert.Equal(0, state.MissedSampleCount);
    }

    [Fact]
    public void Tenth_sample_seals_a_block_and_notifies_the_uplink_after_the_sample()
    {
        var state = Samples.CreateAgentState();
        StartSampler(state);
        AdvanceTime(600);
        for (var tick = 1; tick < 10; tick++)
        {
            ExpectMsg<CollectedSample>();
            AdvanceTime(1000);
        }

        ExpectMsg<CollectedSample>();
        ExpectMsg<BlockSealed>();
        Assert.Equal(1, state.Outbox.Counters.Blocks);
    }

    [Fact]
    public void Suspended_process_marks_the_next_sample_late_and_counts_missed_and_late_ticks()
    {
        var state = Samples.CreateAgentState();
        StartSampler(state);
        AdvanceTime(600);
        ExpectMsg<CollectedSample>();

        // Simulate a system suspend, during which both clocks advance but timers do not fire.
        WaitForIdle();
        _clock.Advance(TimeSpan.FromMilliseconds(4_300));
        Scheduler.Advance(TimeSpan.FromSeconds(1));
        var late = ExpectMsg<CollectedSample>().Sample;
        Assert.Equal((1_000_005_000, SampleFlags.Late), (late.TimeMs, late.Flags));
        Assert.Equal(3, state.MissedSampleCount);
        Assert.Equal(1, state.GetCounters().LateTicks);
    }

    [Fact]
    public void Clock_rollback_uses_the_new_time_and_seals_the_open_block()
    {
        var state = Samples.CreateAgentState();
        StartSampler(state);
        AdvanceTime(600);
        ExpectMsg<CollectedSample>();
        WaitForIdle();
        _clock.AdjustWallClock(TimeSpan.FromHours(-1));
        AdvanceTime(1000);
        Assert.Equal(1_000_002_000 - 3_600_000, ExpectMsg<CollectedSample>().Sample.TimeMs);
        ExpectMsg<BlockSealed>();
        Assert.Equal(0, state.MissedSampleCount);
    }

    [Fact]
    public void Restarted_sampler_collects_the_second_missed_during_the_restart()
    {
        var state = Samples.CreateAgentState();
        var first = StartSampler(state);
        AdvanceTime(600);
        ExpectMsg<CollectedSample>();
        Watch(first);
        Sys.Stop(first);
        ExpectTerminated(first);
        _clock.Advance(TimeSpan.FromMilliseconds(1_300));
        StartSampler(state);
        Scheduler.Advance(TimeSpan.FromMilliseconds(1));
        var caughtUp = ExpectMsg<CollectedSample>().Sample;
        Assert.Equal((1_000_002_000, SampleFlags.Late), (caughtUp.TimeMs, caughtUp.Flags));
        Assert.Equal(0, state.MissedSampleCount);
    }

    private IActorRef StartSampler(AgentState state)
    {
        state.Detach(TestActor);
        state.Attach(TestActor);
        TimeProvider clock = _clock;
        var sampler = Sys.ActorOf(Props.Create(() => new SamplerActor(state, clock)));
        _sampler = sampler;
        WaitForIdle();
        return sampler;
    }

    /// <summary>
    /// Waits until the sampler has processed its mailbox. The sampler sets its next timer after publishing a sample, and time must not
    /// advance before that.
    /// </summary>
    private void WaitForIdle() => _sampler!.Ask<ActorIdentity>(new Identify(0), TimeSpan.FromSeconds(10)).Wait();

    private void AdvanceTime(int milliseconds)
    {
        WaitForIdle();
        _clock.Advance(TimeSpan.FromMilliseconds(milliseconds));
        Scheduler.Advance(TimeSpan.FromMilliseconds(milliseconds));
    }
}
