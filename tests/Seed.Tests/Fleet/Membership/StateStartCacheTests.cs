using ClusterMonitor.Seed.Fleet.Membership;

namespace ClusterMonitor.Seed.Tests.Fleet.Membership;

public sealed class StateStartCacheTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void The_remembered_start_equals_that_of_a_full_search(int seed)
    {
        AvailabilityState[] states =
            [AvailabilityUp, AvailabilityUp, AvailabilitySuspect, AvailabilitySuspect, AvailabilityDown, AvailabilityUnknown];
        var random = new Random(seed);
        var (remembering, searching) = (new AvailabilityHistory(), new AvailabilityHistory());
        var timeMs = 1_000_000L;
        for (var step = 0; step < 2_000; step++)
        {
            timeMs += random.Next(4) * random.Next(2_000_000);
            var change = new StateChanged { TimeMs = timeMs, From = searching.State, To = states[random.Next(states.Length)] };
            var correction = new AvailabilityCorrection
            {
                FromMs = timeMs - random.Next(5_000_000),
                ToMs = timeMs,
                State = states[random.Next(states.Length)],
            };
            foreach (var history in new[] { remembering, searching })
            {
                history.Add(change);
                if (step % 10 == 0)
                {
                    history.Add(correction);
                    history.Compact(timeMs, maxTransitions: 8);
                }
            }

            searching.KnownStateStart = null;
            Assert.Equal(StateStartFinder.Find(searching), StateStartFinder.Find(remembering));
        }
    }

    [Fact]
    public void The_status_of_a_flapping_node_does_not_allocate_for_each_transition()
    {
        var history = new AvailabilityHistory();
        for (var i = 1; i < AvailabilityHistory.MaxTransitions; i++)
        {
            history.Add(new StateChanged { TimeMs = i * 1000, To = i % 2 == 1 ? AvailabilityUp : AvailabilitySuspect });
        }

        StateStartFinder.Find(history);
        history.Add(new StateChanged { TimeMs = 20_000_000, To = AvailabilitySuspect });
        history.Add(new StateChanged { TimeMs = 20_001_000, To = AvailabilityUp });
        var before = GC.GetAllocatedBytesForCurrentThread();

        Assert.Equal(1000, StateStartFinder.Find(history));
        Assert.Equal(1, history.GetAvailability(0, 20_002_000).Availability30D);

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 50_000);
    }
}
