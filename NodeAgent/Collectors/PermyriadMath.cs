namespace ClusterMonitor.NodeAgent.Collectors;

/// <summary>Computes ratios in units of 1/10000.</summary>
internal static class PermyriadMath
{
    public static long FromRatio(long part, long whole) =>
        whole <= 0 ? MetricValue.Missing : (long)Math.Round((double)part / whole * 10_000, MidpointRounding.AwayFromZero);

    /// <summary>
    /// Computes the fraction of time that a core spent in each state between two readings. Fractions are relative to the core's own total,
    /// so a late or missed tick does not distort them. A counter that decreased, as idle and iowait can, counts as zero. Cumulative
    /// rounding ensures that the fractions sum to exactly 1.
    /// </summary>
    public static void FromDeltas(ReadOnlySpan<long> previous, ReadOnlySpan<long> current, Span<long> destination)
    {
        long total = 0;
        for (var state = 0; state < destination.Length; state++)
        {
            destination[state] = Math.Max(0, current[state] - previous[state]);
            total += destination[state];
        }

        if (total == 0)
        {
            destination.Fill(MetricValue.Missing);
            return;
        }

        long cumulative = 0;
        long assigned = 0;
        foreach (ref var share in destination)
        {
            cumulative += share;
            var roundedCumulative = ((cumulative * 10_000) + (total / 2)) / total;
            share = roundedCumulative - assigned;
            assigned = roundedCumulative;
        }
    }
}
