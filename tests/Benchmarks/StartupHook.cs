using System.Globalization;
using System.Runtime.InteropServices;
using ClusterMonitor.Benchmarks;
using ClusterMonitor.Hosting.Links;
using ClusterMonitor.Hosting.Links.Managed;

/// <summary>
/// Configures a process that names this assembly in <c>DOTNET_STARTUP_HOOKS</c>. The runtime requires this class name, without a namespace.
/// <c>BENCH_GC_LOG</c> is a file for the reports of <see cref="GcMonitor"/>, and <c>BENCH_CRYPTO=managed</c> selects the TLS implementation
/// that is used on Windows. <c>BENCH_HEAP_LOG</c> is a file to which the live heap in bytes is appended on each <c>SIGWINCH</c>.
/// </summary>
internal static class StartupHook
{
    /// <summary>Gets the monitor, which must stay reachable for its timer to run.</summary>
    public static GcMonitor? Monitor { get; private set; }

    /// <summary>Gets the registration, which must stay reachable for its handler to run.</summary>
    public static PosixSignalRegistration? HeapSignal { get; private set; }

    public static void Initialize()
    {
        if (Environment.GetEnvironmentVariable("BENCH_GC_LOG") is { } path)
        {
            Monitor = new GcMonitor(report => File.AppendAllLines(path, [report]));
        }

        if (Environment.GetEnvironmentVariable("BENCH_HEAP_LOG") is { } heapLog && !OperatingSystem.IsWindows())
        {
            HeapSignal = PosixSignalRegistration.Create(PosixSignal.SIGWINCH, _ => LogLiveHeap(heapLog));
        }

        if (Environment.GetEnvironmentVariable("BENCH_CRYPTO") == "managed")
        {
            LinkCryptoProvider.Default = new ManagedCryptoProvider();
        }
    }

    private static void LogLiveHeap(string path)
    {
        GC.Collect();
        GC.WaitForPendingFinalizers();
        GC.Collect();
        File.AppendAllLines(path, [GC.GetGCMemoryInfo(GCKind.FullBlocking).PromotedBytes.ToString(CultureInfo.InvariantCulture)]);
    }
}
