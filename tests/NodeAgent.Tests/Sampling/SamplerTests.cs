using ClusterMonitor.NodeAgent.Sampling;

namespace ClusterMonitor.NodeAgent.Tests.Sampling;

public sealed class SamplerTests
{
    private readonly ManualTimeProvider _clock = new(DateTimeOffset.FromUnixTimeMilliseconds(1_000_000_400));

    [Fact]
    public void Overlapping_samplers_collect_each_second_once()
    {
        var state = Samples.CreateAgentState();
        var oldSampler = new Sampler(state, _clock);
        var newSampler = new Sampler(state, _clock);

        AdvanceTime(600);
        oldSampler.Tick();
        newSampler.Tick();
        AdvanceTime(1000);
        newSampler.Tick();
        oldSampler.Tick();

        state.Outbox.Flush();
        var block = Assert.Single(state.Outbox.CreateSnapshot().Blocks);
        Assert.Equal([1_000_001_000, 1_000_002_000], SampleBlock.Open(block.Bytes).Times.ToArray());
        Assert.Equal((2L, 0L), (state.SampleCount, state.MissedSampleCount));
    }

    [Fact]
    public void Replacement_sampler_waits_for_the_next_second()
    {
        var state = Samples.CreateAgentState();
        var first = new Sampler(state, _clock);
        AdvanceTime(600);
        first.Tick();
        AdvanceTime(300);

        Assert.Equal(TimeSpan.FromMilliseconds(700), new Sampler(state, _clock).TimeUntilNextSample);
    }

    [Fact]
    public void Machine_info_is_refreshed_periodically()
    {
        var refreshCount = 0;
        var machine = Samples.CreateAgentState().Profile.Machine;
        var state = Samples.CreateAgentState(getMachineInfo: () =>
        {
            refreshCount++;
            return machine with { Cores = 64 };
        });
        var sampler = new Sampler(state, _clock);
        AdvanceTime(600);
        for (var second = 0; second < 60; second++)
        {
            sampler.Tick();
            AdvanceTime(1000);
        }

        Assert.Equal((2, 64), (refreshCount, state.Profile.Machine.Cores));
    }

    private void AdvanceTime(int ms) => _clock.Advance(TimeSpan.FromMilliseconds(ms));
}
