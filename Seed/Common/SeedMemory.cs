namespace ClusterMonitor.Seed.Common;

/// <summary>Determines how much memory the managed heap may use. All cache sizes and query limits are fractions of it.</summary>
internal static class SeedMemory
{
    /// <summary>The memory outside the managed heap: type data, frequently executed code, SQLite, OpenSSL and kernel structures.</summary>
    private const long ReservedBytes = 112 << 20;

    /// <summary>The default of System.GC.HighMemoryPercent on hosts with less than 80 GiB.</summary>
    private const double HighMemoryFraction = 0.9;

    private static readonly GCMemoryInfo StartupInfo = GC.GetGCMemoryInfo();

    /// <summary>The memory of the host, or the limit of the seed's container or service if that is lower.</summary>
    private static readonly long TotalBytes = (long)(StartupInfo.HighMemoryLoadThresholdBytes / HighMemoryFraction);

    public static long HeapBytes { get; } = GetHeapBytes(TotalBytes, StartupInfo.TotalAvailableMemoryBytes);

    /// <summary>
    /// Lowers the heap limit of a container or service. The runtime leaves a quarter of the limit for other memory, which is too little in
    /// a small container: the kernel would kill the process before the garbage collector sees any pressure.
    /// </summary>
    public static void ApplyHeapLimit()
    {
        if (GC.GetConfigurationVariables().GetValueOrDefault("GCHeapHardLimit") is long limit && HeapBytes < limit)
        {
            AppContext.SetData("GCHeapHardLimit", (ulong)HeapBytes);
            GC.RefreshMemoryLimit();
        }
    }

    /// <param name="runtimeLimitBytes">The heap limit of the runtime, which equals the total if there is none.</param>
    internal static long GetHeapBytes(long totalBytes, long runtimeLimitBytes) =>
        Math.Min(runtimeLimitBytes, Math.Max(totalBytes - ReservedBytes, totalBytes / 3));
}
