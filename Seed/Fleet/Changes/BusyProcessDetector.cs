namespace ClusterMonitor.Seed.Fleet.Changes;

/// <param name="IsStillBusy">Whether the process was busy in one of the last two steps, of which the last can be almost empty.</param>
internal sealed record BusyProcess(BusyWorkload Workload, bool IsStillBusy);

/// <summary>Finds the programs that became busy. Process IDs are ignored, so a restarted worker does not count as new.</summary>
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
        var usageByProgram = new Dictionary<ProgramKey, Dictionary<int, double>>();
        foreach (var (timeMs, processes) in runs.SelectMany(run => run.Times.Zip(run.Processes)))
        {
            var step = (int)((timeMs - fromMs + BaselineMs) / StepMs);
            sampleCounts[step]++;
            foreach (var process in processes)
            {
                var program = ProgramKey.From(process);
                if (!usageByProgram.TryGetValue(program, out var usage))
                {
                    usageByProgram.Add(program, usage = []);
                }

                usage[step] = usage.GetValueOrDefault(step) + (process.CpuPermyriad / 10_000.0);
            }
        }

        if (!sampleCounts.AsSpan(..WindowStart).ContainsAnyExcept(0) || !sampleCounts.AsSpan(WindowStart..).ContainsAnyExcept(0))
        {
            return null;
        }

        var minChange = MinChangeInCores / Math.Clamp(loadPerCore, 1, MaxLoadPerCore);
        var busy = new List<(double Usage, BusyProcess Process)>();
        foreach (var (program, usage) in usageByProgram.Where(pair => !pair.Key.IsSuperseded(usageByProgram.Keys)))
        {
            // Older agents store no user. Without their samples, every busy program would be new after an upgrade.
            if (program.User.Length > 0 && usageByProgram.TryGetValue(program with { User = "" }, out var withoutUser))
            {
                foreach (var (step, cores) in withoutUser.Where(pair => pair.Key < WindowStart))
                {
                    usage[step] = usage.GetValueOrDefault(step) + cores;
                }
            }

            // A partial step is averaged over at least half of its length, so that a single busy second is not reported at full usage.
            double[] means = [.. sampleCounts.Select((n, step) => n == 0 ? double.NaN : usage.GetValueOrDefault(step) / Math.Max(n, 5))];
            var score = ChangeScore.Calculate(means, means, WindowStart);
            if (score.IsIncrease && score.IsSignificant(minChange))
            {
                var name = ProcessSample.FormatName(program.Name, program.Script);
                var workload = new BusyWorkload { Kind = "process", Name = name, User = program.User };
                workload.Text = Format(workload, score);
                var isStillBusy = means.Where(mean => !double.IsNaN(mean)).TakeLast(2).Any(mean => score.IsChanged(mean, minChange));
                busy.Add((score.Value, new BusyProcess(workload, isStillBusy)));
            }
        }

        return [.. busy.OrderByDescending(p => p.Usage).Select(p => p.Process)];
    }

    private static string Format(BusyWorkload process, ChangeScore score)
    {
        var usual = score.High == 0 ? "not among the busiest before" : $"usually up to {MetricChangeFormatter.FormatCpuUsage(score.High)}";
        var owner = process.User.Length > 0 ? $" (user {process.User})" : "";
        return $"process {process.Name} CPU: {MetricChangeFormatter.FormatCpuUsage(score.Value)}, {usual}{owner}";
    }
}
