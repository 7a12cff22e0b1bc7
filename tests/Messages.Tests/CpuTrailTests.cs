namespace ClusterMonitor.Messages.Tests;

public sealed class CpuTrailTests
{
    private const long BaseUnixSeconds = 1_700_000_000;

    private static CpuTrail CreateTrail(params (int At, float Cpu)[] samples)
    {
        var trail = new CpuTrail();
        foreach (var (offsetSeconds, cpu) in samples)
        {
            trail.Add((BaseUnixSeconds + offsetSeconds) * 1000, cpu);
        }

        return trail;
    }

    [Fact]
    public void New_trail_contains_only_gaps() => Assert.All(new CpuTrail().ToArray(), b => Assert.Equal(CpuTrail.Gap, b));

    [Fact]
    public void Values_are_ordered_by_time_with_gaps_for_missing_seconds() =>
        Assert.Equal([0, 255, 100, 200], CreateTrail((0, 0f), (2, 0.5f), (3, 1f)).ToArray()[^4..]);

    [Fact]
    public void Out_of_order_sample_is_stored_at_its_timestamp() =>
        Assert.Equal([2, 4, 6], CreateTrail((0, 0.01f), (2, 0.03f), (1, 0.02f)).ToArray()[^3..]);

    [Fact]
    public void Old_values_are_discarded_after_a_long_gap()
    {
        var trail = CreateTrail((0, 0.5f), (500, 0.25f)).ToArray();
        Assert.Equal(50, trail[^1]);
        Assert.All(trail[..^1], b => Assert.Equal(CpuTrail.Gap, b));
    }

    [Fact]
    public void Ignores_samples_older_than_one_minute() =>
        Assert.Equal(CreateTrail((100, 0.5f)).ToArray(), CreateTrail((100, 0.5f), (30, 1f)).ToArray());

    [Fact]
    public void Starts_a_new_trail_when_the_clock_moves_back_by_hours() =>
        Assert.Equal(200, CreateTrail((10_000, 0.5f), (0, 1f)).ToArray()[^1]);

    [Fact]
    public void Clamps_out_of_range_values() => Assert.Equal([0, 200], CreateTrail((0, -1f), (1, 7f)).ToArray()[^2..]);

    [Fact]
    public void Loaded_trail_is_extended_with_newer_samples()
    {
        var trail = new CpuTrail();
        trail.Load([.. Enumerable.Repeat((byte)10, 60)], BaseUnixSeconds + 58);
        trail.GoOnWith(CreateTrail((60, 0.5f)));
        Assert.Equal([10, 10, 255, 100], trail.ToArray()[^4..]);
    }

    [Fact]
    public void Trail_is_unchanged_when_extended_with_much_older_samples()
    {
        var trail = CreateTrail((7_200, 0.5f));
        trail.GoOnWith(CreateTrail((0, 1f)));
        Assert.Equal(CreateTrail((7_200, 0.5f)).ToArray(), trail.ToArray());
    }

    [Fact]
    public void Peak_returns_NaN_for_ranges_without_samples()
    {
        var trail = new CpuTrail();
        trail.Add(1000_000, 0.5);
        trail.Add(1003_000, 1);
        Assert.Equal(0.5, trail.Peak(1000, 1));
        Assert.True(double.IsNaN(trail.Peak(1002, 2)));
        Assert.Equal(1, trail.Peak(1003, 4));
        Assert.True(double.IsNaN(trail.Peak(1004, 1)));

        // After a long gap, old values must not be returned for recent timestamps.
        trail.Add(2000_000, 0.25);
        Assert.True(double.IsNaN(trail.Peak(1999, CpuTrail.Minute - 1)));
        Assert.True(double.IsNaN(trail.Peak(1003, 1)));
    }

    [Fact]
    public void Out_of_order_sample_fills_its_gap_without_changing_LastSecond()
    {
        var trail = new CpuTrail();
        trail.Add(1000_000, 0.5);
        trail.Add(1002_000, 0.5);
        trail.Add(1001_000, 1);
        Assert.Equal(1, trail.Peak(1001, 1));
        Assert.Equal(1002, trail.LastSecond);
    }

    [Fact]
    public void Load_aligns_the_last_value_with_the_specified_second()
    {
        var trail = new CpuTrail();
        trail.Load([0, 100, CpuTrail.Gap, 200], 500);
        Assert.Equal(1, trail.Peak(500, 1));
        Assert.True(double.IsNaN(trail.Peak(499, 1)));
        Assert.Equal(0.5, trail.Peak(498, 1));
        Assert.Equal(0, trail.Peak(497, 1));
        Assert.True(double.IsNaN(trail.Peak(496, 1)));
    }
}
