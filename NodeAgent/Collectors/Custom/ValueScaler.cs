namespace ClusterMonitor.NodeAgent.Collectors.Custom;

/// <summary>Selects the decimal exponent used to store a floating-point value as a 64-bit integer.</summary>
internal static class ValueScaler
{
    /// <summary>Represents infinity, which cannot be stored, so that it still exceeds thresholds.</summary>
    public const double Infinity = 1e29;

    private const double MaxStoredValue = 1e18;

    // Twelve significant digits are sufficient. The threshold prevents values near a boundary from alternating between scales.
    private const double PrecisionThreshold = 1e11;

    /// <summary>
    /// Returns true if the value can be stored at the maximum scale of 12. NaN represents a missing value and is considered in range.
    /// </summary>
    public static bool IsInRange(double value) => double.IsNaN(value) || Math.Abs(value) < 1e30;

    public static int ChooseScale(double value) => Math.Abs(value) switch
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

    /// <summary>Returns true if the value can be stored at the given scale without overflow or loss of precision.</summary>
    public static bool CanRepresent(double value, int scale)
    {
        var stored = Math.Abs(ApplyScale(value, scale));
        return double.IsNaN(value) || value == 0
            || (stored <= MaxStoredValue && (scale <= ChooseScale(value) || stored >= PrecisionThreshold));
    }

    public static long ToStoredValue(double value, int scale)
    {
        var stored = Math.Round(ApplyScale(value, scale));
        return double.IsNaN(stored) || Math.Abs(stored) >= long.MaxValue ? MetricValue.Missing : (long)stored;
    }

    private static double ApplyScale(double value, int scale) => scale switch
    {
        -12 => value * 1e12,
        -6 => value * 1e6,
        6 => value / 1e6,
        12 => value / 1e12,
        _ => value,
    };
}
