using ClusterMonitor.Benchmarks;

/// <summary>
/// Appends the reports of <see cref="GcMonitor"/> to the file in <c>BENCH_GC_LOG</c>, in a process that names this assembly in
/// <c>DOTNET_STARTUP_HOOKS</c>. The runtime requires this class name, without a namespace.
/// </summary>
internal static class StartupHook
{
    /// <summary>Gets the monitor, which must stay reachable for its timer to run.</summary>
    public static GcMonitor? Monitor { get; private set; }

    public static void Initialize()
    {
        var path = Environment.GetEnvironmentVariable("BENCH_GC_LOG") ?? throw new InvalidOperationException("BENCH_GC_LOG is not set.");
        Monitor = new GcMonitor(report => File.AppendAllLines(path, [report]));
    }
}
