namespace ClusterMonitor.TestKit;

public static class ExtremeValues
{
    /// <summary>The limits of numeric types, time types and text buffers, followed by reproducible random bit patterns.</summary>
    public static IReadOnlyList<double> All { get; } = Create();

    private static double[] Create()
    {
        double[] limits =
        [
            0, double.Epsilon, 1e-300, 1e-9, 1, int.MaxValue, TimeSpan.MaxValue.TotalSeconds, 9.9e11, 1e15, long.MaxValue, 1e29, 1.5e37,
            float.MaxValue, double.MaxValue, double.PositiveInfinity,
        ];
        var random = new Random(1);
        var patterns = Enumerable.Range(0, 10).Select(_ => BitConverter.Int64BitsToDouble(random.NextInt64(long.MinValue, long.MaxValue)));
        return [double.NaN, .. limits, .. limits.Select(value => -value), .. patterns];
    }
}
