namespace ClusterMonitor.NodeAgent.Tests.Collectors;

/// <summary>Provides access to the /proc fixtures <c>vm-6.18</c>, <c>server-4.14</c>, and <c>container-5.15</c>.</summary>
internal static class ProcFixture
{
    public static string GetProcPath(string fixtureName) => Path.Combine(AppContext.BaseDirectory, "Fixtures", fixtureName, "proc");

    public static byte[] Read(string fixtureName, string file) => File.ReadAllBytes(Path.Combine(GetProcPath(fixtureName), file));

    /// <summary>Runs the collector for the specified number of ticks, disposes it, and returns its values keyed by series.</summary>
    public static Dictionary<string, long> Collect(ICollector collector, int ticks = 1)
    {
        using (collector)
        {
            for (var t = 0; t < ticks; t++)
            {
                collector.Read(new CollectorTick(t, TimeSpan.FromSeconds(t == 0 ? 0 : 1)));
            }

            var values = new long[collector.Descriptors.Length];
            collector.Write(values);
            return collector.Descriptors
                .Select((d, i) => (Key: d.ToString(), Value: values[i]))
                .ToDictionary(p => p.Key, p => p.Value, StringComparer.Ordinal);
        }
    }
}
