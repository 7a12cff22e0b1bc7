using ClusterMonitor.NodeAgent.Sampling;

namespace ClusterMonitor.NodeAgent.Tests.Sampling;

/// <summary>
/// Measures allocations per sample, which are independent of the hardware and determine how often an agent collects garbage. The end-to-end
/// tests cover idle wakeups.
/// </summary>
[LinuxOnly]
public sealed class SampleAllocationTests
{
    private const int Seconds = 600;
    private const int Rounds = 4;

    // Collectors allocate paths, so the length of the root must not depend on the location of the clone. Tests run in the output directory.
    private const string FixtureRoot = "/proc/self/cwd/Fixtures/vm-6.18";

    private readonly ManualTimeProvider _clock = new(DateTimeOffset.FromUnixTimeMilliseconds(1_000_000_000));

    [Fact]
    public void Collecting_and_queuing_a_sample_allocates_at_most_6000_bytes()
    {
        using var collectors = new CollectorSet(CollectorCatalog.CreateAll(new LinuxMachine(FixtureRoot, _clock)), _clock, _ => { });
        var state = Samples.CreateAgentState(collectors);
        var sampler = new Sampler(state, _clock);
        long sentBytes = 0;

        // The first round opens files and grows buffers. Any round can allocate pooled buffers again, because the pool is shared with the
        // tests that run in parallel, and their garbage collections trim it.
        var bytesPerSample = Enumerable.Range(0, Rounds).Min(_ => MeasureBytesPerSample());

        // The clock metrics do not come from the fixture.
        var columns = state.LatestSample!.Schema.Descriptors.Count(d => !d.Name.Contains(".clock.", StringComparison.Ordinal));
        Assert.Equal((Rounds * Seconds, 84), (state.SampleCount, columns));
        Assert.InRange(bytesPerSample, 1, 6_000);

        long MeasureBytesPerSample()
        {
            var before = GC.GetAllocatedBytesForCurrentThread();
            for (var second = 0; second < Seconds; second++)
            {
                _clock.Advance(TimeSpan.FromSeconds(1));
                sampler.Tick();
                sentBytes += state.CreateLiveSample(state.LatestSample!, 0).CalculateSize();
            }

            return (GC.GetAllocatedBytesForCurrentThread() - before) / Seconds;
        }
    }
}
