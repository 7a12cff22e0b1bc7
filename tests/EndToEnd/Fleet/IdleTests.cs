using System.Diagnostics;
using System.Globalization;

namespace ClusterMonitor.EndToEnd.Fleet;

/// <summary>
/// Measures how often idle processes wake up, using the kernel's voluntary context switch count, which is independent of host speed and
/// load. The thresholds are about twice the typical values.
/// </summary>
[Slow]
public sealed class IdleTests
{
    private static readonly TimeSpan MeasurementWindow = TimeSpan.FromSeconds(4);

    [FactRequires("script")]
    public async Task Idle_seed_agent_and_dashboard_stay_below_their_wakeup_thresholds()
    {
        await using var fleet = new MonitoredFleet();
        var seed = await fleet.StartSeedAsync("--no-agent");
        var agent = fleet.StartAgent("a");
        await agent.WaitForOutputAsync("Connected to seed", () => seed.Transcript);
        await WaitUntilIdleAsync("the agent", agent.Id, 45);
        await WaitUntilIdleAsync("the seed", seed.Id, 110);

        var terminal = fleet.StartOnTerminal(Programs.Tui, "--seed", fleet.Address, "--data", fleet.Data);
        await terminal.WaitForOutputAsync("1/1");
        await WaitUntilIdleAsync("the dashboard", Assert.Single(fleet.FindProcessIds("Tui"), pid => GetProcessName(pid) != "script"), 55);
    }

    [Fact]
    public async Task Seed_does_not_load_assemblies_for_disabled_features()
    {
        await using var fleet = new MonitoredFleet();
        var seed = await fleet.StartSeedAsync("--no-agent");
        var memoryMaps = await File.ReadAllTextAsync($"/proc/{seed.Id}/maps");
        Assert.Contains("Akka.dll", memoryMaps, StringComparison.Ordinal);
        Assert.DoesNotContain("RabbitMQ", memoryMaps, StringComparison.Ordinal);
        Assert.DoesNotContain("OpenIdConnect", memoryMaps, StringComparison.Ordinal);
        Assert.DoesNotContain("MailKit", memoryMaps, StringComparison.Ordinal);
    }

    /// <summary>Retries the measurement because JIT compilation and connection setup cause extra wakeups after startup.</summary>
    private static Task<double> WaitUntilIdleAsync(string description, int processId, int maxWakeupsPerSecond) =>
        Wait.ForAsync($"{description} has fewer than {maxWakeupsPerSecond} wakeups per second", () =>
            MeasureWakeupRateAsync(processId), wakeups => wakeups < maxWakeupsPerSecond);

    private static async Task<double> MeasureWakeupRateAsync(int processId)
    {
        var (before, stopwatch) = (ReadContextSwitches(processId), Stopwatch.StartNew());
        await Task.Delay(MeasurementWindow);
        return ReadContextSwitches(processId).Sum(t => t.Value - before.GetValueOrDefault(t.Key)) / stopwatch.Elapsed.TotalSeconds;
    }

    /// <summary>Returns the cumulative number of voluntary context switches for each thread.</summary>
    private static Dictionary<string, long> ReadContextSwitches(int processId)
    {
        var switches = new Dictionary<string, long>();
        foreach (var thread in Directory.GetDirectories($"/proc/{processId}/task"))
        {
            try
            {
                var line = File.ReadLines(Path.Combine(thread, "status"))
                    .Single(l => l.StartsWith("voluntary_ctxt", StringComparison.Ordinal));
                switches[thread] = long.Parse(line.Split(':')[1], CultureInfo.InvariantCulture);
            }
            catch (IOException)
            {
                // The thread exited after the directory was listed.
            }
        }

        return switches;
    }

    private static string GetProcessName(int processId) => File.ReadAllText($"/proc/{processId}/comm").Trim();
}
