using ClusterMonitor.NodeAgent.Collectors;
using ClusterMonitor.NodeAgent.Collectors.Linux;

namespace ClusterMonitor.Benchmarks;

/// <summary>
/// Measures the CPU time per second of each collector, averaged over one hour because most collectors read their source less than once per
/// second.
/// </summary>
/// <param name="root">The mount point of the host's root filesystem, without a trailing slash.</param>
internal sealed class CollectorBenchmark(string root)
{
    private const int SecondsPerHour = 3600;

    /// <summary>Prints one line per collector, followed by the total.</summary>
    public void Run()
    {
        var totalMicroseconds = 0.0;
        foreach (var collector in CollectorCatalog.CreateAll(new LinuxMachine(root, TimeProvider.System)))
        {
            using (collector)
            {
                Read(collector, 0, SecondsPerHour / 10); // Warm up the JIT and buffers.
                var cpuBefore = Environment.CpuUsage.TotalTime;
                Read(collector, SecondsPerHour / 10, SecondsPerHour);
                var microsecondsPerTick = (Environment.CpuUsage.TotalTime - cpuBefore).TotalMicroseconds / SecondsPerHour;
                totalMicroseconds += microsecondsPerTick;
                var seriesCount = collector.Descriptors.Length;
                Console.WriteLine(
                    FormattableString.Invariant($"{collector.Name,-16} {seriesCount,5} series {microsecondsPerTick,8:0.0} us"));
            }
        }

        Console.WriteLine(FormattableString.Invariant($"{"total",-29} {totalMicroseconds,8:0.0} us"));
    }

    private static void Read(ICollector collector, int firstTick, int count)
    {
        for (var tick = firstTick; tick < firstTick + count; tick++)
        {
            try
            {
                collector.Read(new CollectorTick(tick, TimeSpan.FromSeconds(1)));
            }
            catch (IOException)
            {
                return; // The source is unavailable on this host.
            }
        }
    }
}
