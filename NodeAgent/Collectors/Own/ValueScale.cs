namespace ClusterMonitor.NodeAgent.Collectors.Own;

/// <summary>Chooses the decimal exponent with which a floating-point value is stored as a 64-bit integer.</summary>
internal static class ValueScale
{
    private const double MaxStored = 1e18;

    // Twelve significant digits need no finer scale. This keeps a value near a boundary from switching back and forth.
    private const double PreciseEnough = 1e11;

    /// <summary>Whether the largest scale of a schema, 12, can hold the value. NaN stands for no value and is in range.</summary>
    public static bool IsInRange(double value) => double.IsNaN(value) || Math.Abs(value) < 1e30;

    public static int For(double value) => Math.Abs(value) switch
    {
        double.NaN => 0,
        >= 1e24 => 12,
        >= 1e18 => 6,
        >= 1e12 => 0,
        _ when double.IsInteger(value) => 0,
        >= 1e-3 => -6,
        _ when Math.Round(value, 6) == value => -6,
        _ => -12,
    };

    /// <summary>Whether a column of this scale holds the value without overflow or loss of precision.</summary>
    public static bool Fits(double value, int scale)
    {
        var stored = Math.Abs(Scaled(value, scale));
        return double.IsNaN(value) || value == 0 || (stored <= MaxStored && (scale <= For(value) || stored >= PreciseEnough));
    }

    public static long ToStored(double value, int scale)
    {
        var stored = Math.Round(Scaled(value, scale));
        return double.IsNaN(stored) || Math.Abs(stored) >= long.MaxValue ? MetricValue.Missing : (long)stored;
    }

    private static double Scaled(double value, int scale) => scale switch
    {
        -12 => value * 1e12,
        -6 => value * 1e6,
        6 => value / 1e6,
        12 => value / 1e12,
        _ => value,
    };
}
