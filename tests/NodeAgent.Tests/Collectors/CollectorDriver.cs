namespace ClusterMonitor.NodeAgent.Tests.Collectors;

/// <summary>Reads a collector in simulated seconds and returns its values by column.</summary>
internal sealed class CollectorDriver(ICollector collector) : IDisposable
{
    private long _tick = -1;

    public IReadOnlyList<string> Faults => collector.Faults;

    /// <summary>Skips ahead and reads once.</summary>
    public Dictionary<string, long> Advance(int seconds)
    {
        collector.Read(new CollectorTick(_tick += seconds, TimeSpan.FromSeconds(seconds)));
        var values = new long[collector.Descriptors.Length];
        collector.Write(values);
        return collector.Descriptors.Select((d, i) => KeyValuePair.Create(d.ToString(), values[i])).ToDictionary(StringComparer.Ordinal);
    }

    /// <summary>Reads second by second until the condition holds, for sources that answer on another thread.</summary>
    public Dictionary<string, long> Until(Func<Dictionary<string, long>, bool> condition)
    {
        var start = TimeProvider.System.GetTimestamp();
        while (true)
        {
            var values = Advance(1);
            if (condition(values))
            {
                return values;
            }

            Assert.True(
                TimeProvider.System.GetElapsedTime(start) < TimeSpan.FromSeconds(30),
                $"Timed out with values {string.Join(", ", values)} and faults {string.Join(", ", Faults)}");
            SpinWait.SpinUntil(() => false, 10);
        }
    }

    public void Dispose() => collector.Dispose();
}
