namespace ClusterMonitor.Seed.Fleet.Changes;

/// <param name="IsStillBusy">Whether the process was busy in one of the last two steps, of which the last can be almost empty.</param>
internal sealed record BusyProcess(BusyWorkload Workload, bool IsStillBusy);

/// <summary>Finds the processes that became busy. Processes are grouped by name, so a restarted worker does not count as new.</summary>
internal static class BusyProcessDetector
{
    /// <summary>Shorter than the baseline of metrics, because processes have no rollups and are decoded from raw samples.</summary>
    public const long BaselineMs = 30 * 60_000;

    /// <summary>Usage is averaged over this period to ignore short-lived commands.</summary>
    private const long StepMs = 10_000;
    private const double MinChangeInCores = 0.2;

    /// <summary>Keeps the threshold at 5% of a core or more, because lower values report routine background work.</summary>
    private const double MaxLoadPerCore = 4;

    /// <summary>Returns the processes with the highest usage first, or null if the baseline or the window has no process data.</summary>
    /// <param name="loadPerCore">Scales the threshold, because a busy process gets only a share of a core on an overloaded node.</param>
    public static List<BusyProcess>? Detect(IEnumerable<SampleColumns> runs, long fromMs, long toMs, double loadPerCore)
    {
        const int WindowStart = (int)(BaselineMs / StepMs);
        var sampleCounts = new int[WindowStart + ((toMs - fromMs) / StepMs) + 1];
        var usageByName = new Dictionary<string, Dictionary<int, double>>(StringComparer.Ordinal);
        var scriptUsage = new Dictionary<(string Name, string Script), long>();
        foreach (var (timeMs, processes) in runs.SelectMany(run => run.Times.Zip(run.Processes)))
        {
            var step = (int)((timeMs - fromMs + BaselineMs) / StepMs);
            sampleCounts[step]++;
            foreach (var process in processes)
            {
                if (!usageByName.TryGetValue(process.Name, out var usage))
                {
                    usageByName.Add(process.Name, usage = []);
                }

                usage[step] = usage.GetValueOrDefault(step) + (process.CpuPermyriad / 10_000.0);
                if (step >= WindowStart)
                {
                    var key = (process.Name, process.Script);
                    scriptUsage[key] = scriptUsage.GetValueOrDefault(key) + process.CpuPermyriad;
                }
            }
        }

        if (!sampleCounts.AsSpan(..WindowStart).ContainsAnyExcept(0) || !sampleCounts.AsSpan(WindowStart..).ContainsAnyExcept(0))
        {
            return null;
        }

        var minChange = MinChangeInCores / Math.Clamp(loadPerCore, 1, MaxLoadPerCore);
        var busy = new List<(double Usage, BusyProcess Process)>();
        foreach (var (name, usage) in usageByName)
        {
            // A partial step is averaged over at least half of its length, so that a single busy second is not reported at full usage.
            double[] means = [.. sampleCounts.Select((n, step) => n == 0 ? double.NaN : usage.GetValueOrDefault(step) / Math.Max(n, 5))];
            var score = ChangeScore.Calculate(means, means, WindowStart);
            if (score.IsIncrease && score.IsSignificant(minChange))
            {
                var workload = new BusyWorkload { Kind = "process", Name = name, Text = Format(name, score) + DescribeScript(name) };
                var isStillBusy = means.Where(mean => !double.IsNaN(mean)).TakeLast(2).Any(mean => score.IsChanged(mean, minChange));
                busy.Add((score.Value, new BusyProcess(workload, isStillBusy)));
            }
        }

        return [.. busy.OrderByDescending(p => p.Usage).Select(p => p.Process)];

        string DescribeScript(string name)
        {
            var busiest = scriptUsage.Where(pair => pair.Key.Name == name).OrderByDescending(pair => pair.Value).FirstOrDefault();
            return string.IsNullOrEmpty(busiest.Key.Script) ? "" : $" (busiest script: {busiest.Key.Script})";
        }
    }

    private static string Format(string name, ChangeScore score)
    {
        var usual = score.High == 0 ? "not among the busiest before" : $"usually up to {MetricChangeFormatter.FormatCpuUsage(score.High)}";
        return $"process {name} CPU: {MetricChangeFormatter.FormatCpuUsage(score.Value)}, {usual}";
    }
}
