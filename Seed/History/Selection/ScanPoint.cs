using System.Runtime.CompilerServices;
using ClusterMonitor.Seed.History.Mapping;

namespace ClusterMonitor.Seed.History.Selection;

internal enum PointKind
{
    /// <summary>The aggregate of the values in a bucket.</summary>
    Values,

    /// <summary>The sum of the per-second rates in a bucket, for a counter whose totals are not used.</summary>
    Rates,

    /// <summary>A single reading of a polled series, which is never aggregated.</summary>
    Reading,

    /// <summary>The first sample that lacks the series.</summary>
    End,
}

/// <summary>
/// The samples of one series in one bucket. A point does not depend on later samples, so it can be cached. The fields are packed into 32
/// bytes, because caches and query rules hold millions of points.
/// </summary>
internal struct ScanPoint
{
    /// <summary>The longest time from the start of a poll to its sample. It exceeds the maximum poll timeout of one minute.</summary>
    public const long MaxDelayMs = 65_000;

    private const int KindShift = 14;
    private const int MaxMissingSeconds = (1 << KindShift) - 1;

    /// <summary>The time of the last sample, which determines the bucket.</summary>
    public long TimeMs;

    /// <summary>The aggregate, which is the sum if the mean is requested.</summary>
    public double Value;

    /// <summary>The change within the bucket, or NaN if it is unknown. For a counter, it is a lower bound that includes resets.</summary>
    public double Increase;

    private ushort _count;
    private ushort _spanSeconds;
    private ushort _delayMs;
    private ushort _kindAndMissingSeconds;

    /// <summary>Gets or sets the number of readings. Without a read clock, each sample is a reading.</summary>
    public int Count
    {
        readonly get => _count;
        set => _count = (ushort)Math.Min(value, ushort.MaxValue);
    }

    /// <summary>Gets or sets the time of the last reading, which is stored relative to <see cref="TimeMs"/>.</summary>
    public long LastMs
    {
        readonly get => TimeMs - _delayMs;
        set => _delayMs = (ushort)(TimeMs - Math.Clamp(value, TimeMs - MaxDelayMs, TimeMs));
    }

    /// <summary>Gets or sets the time of the first reading, which is stored in whole seconds relative to <see cref="LastMs"/>.</summary>
    public long FirstMs
    {
        readonly get => LastMs - (_spanSeconds * 1000L);
        set => _spanSeconds = (ushort)Math.Clamp((LastMs - value + 500) / 1000, 0, ushort.MaxValue);
    }

    /// <summary>Gets or sets for how long a rollup has no value. Rollups do not record which part of the bucket that was.</summary>
    public int MissingSeconds
    {
        readonly get => _kindAndMissingSeconds & MaxMissingSeconds;
        set => _kindAndMissingSeconds = (ushort)(((int)Kind << KindShift) | Math.Clamp(value, 0, MaxMissingSeconds));
    }

    public PointKind Kind
    {
        readonly get => (PointKind)(_kindAndMissingSeconds >> KindShift);
        set => _kindAndMissingSeconds = (ushort)(((int)value << KindShift) | MissingSeconds);
    }

    /// <summary>Returns the increase of a counter from an earlier total to the last reading of this point.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public readonly double GetIncreaseSince(double total, MappedSeries series)
    {
        // A counter can pass its earlier total after a reset. Only the increase within the bucket reveals that, beyond rounding errors.
        var increase = Value < total && series.ResetsToZero ? Value : Math.Max(0, Value - total);
        return Increase > increase * (1 + 1e-9) ? Increase : increase;
    }
}
