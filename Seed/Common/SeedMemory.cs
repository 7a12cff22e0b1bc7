namespace ClusterMonitor.Seed.Common;

/// <summary>Determines how much memory the managed heap may use. All cache sizes and query limits are fractions of it.</summary>
internal static class SeedMemory
{
    /// <summary>The smallest amount of memory in which the seed is known to run its largest queries. See bench/memory-cap.py.</summary>
    public const long MinTotalBytes = 256 << 20;

    /// <summary>The memory outside the managed heap: type data, frequently executed code, SQLite, OpenSSL and kernel structures.</summary>
    private const long ReservedBytes = 136 << 20;

    private static readonly GCMemoryInfo StartupInfo = GC.GetGCMemoryInfo();
    private static readonly IReadOnlyDictionary<string, object> RuntimeSettings = GC.GetConfigurationVariables();

    // The runtime exposes the total only through a threshold that is a percentage of it.
    private static readonly long StartupTotalBytes = (long)Math.Round(
        StartupInfo.HighMemoryLoadThresholdBytes * 100.0 / (long)RuntimeSettings["GCHighMemPercent"] / (1 << 20)) << 20;

    private static readonly long StartupHeapBytes = GetHeapBytes(StartupTotalBytes, StartupInfo.TotalAvailableMemoryBytes);

    /// <summary>Gets the memory of the host, or the limit of the seed's container or service if that is lower.</summary>
    public static long TotalBytes { get; private set; } = StartupTotalBytes;

    public static long HeapBytes { get; private set; } = StartupHeapBytes;

    /// <summary>
    /// Lowers the heap limit of a container or service. The runtime leaves a quarter of the limit for other memory, which is too little in
    /// a small container: the kernel would kill the process before the garbage collector sees any pressure.
    /// </summary>
    public static void ApplyHeapLimit()
    {
        if (HeapBytes < (long)RuntimeSettings["GCHeapHardLimit"])
        {
            SetHeapLimit();
        }
    }

    /// <summary>
    /// Adapts to the current limit, and returns true if it has changed. The heap cannot outgrow the address range reserved at startup.
    /// </summary>
    /// <exception cref="InvalidOperationException">The heap is too large. Caches and queries shrink, so a retry may succeed.</exception>
    public static bool Update(long limitBytes)
    {
        // The total at startup is rounded to a whole MiB.
        var isLower = limitBytes < StartupTotalBytes - (1 << 20);
        var totalBytes = isLower ? limitBytes : StartupTotalBytes;
        HeapBytes = isLower ? GetHeapBytes(totalBytes, Math.Min(StartupHeapBytes, totalBytes / 4 * 3)) : StartupHeapBytes;
        if (totalBytes == TotalBytes)
        {
            return false;
        }

        MemoryTrimmer.TrimAll();
        SetHeapLimit();
        TotalBytes = totalBytes;
        return true;
    }

    /// <param name="runtimeLimitBytes">The heap limit of the runtime, which equals the total if there is none.</param>
    internal static long GetHeapBytes(long totalBytes, long runtimeLimitBytes) =>
        Math.Min(runtimeLimitBytes, Math.Max(totalBytes - ReservedBytes, totalBytes / 3));

    private static void SetHeapLimit()
    {
        AppContext.SetData("GCHeapHardLimit", (ulong)HeapBytes);
        GC.RefreshMemoryLimit();
    }
}
