using System.Globalization;
using System.Text.RegularExpressions;

namespace ClusterMonitor.EndToEnd.Storage;

/// <summary>Kills the seed repeatedly while it compacts history, takes backups and ingests an agent's backlog.</summary>
[Slow]
public sealed class ArchiveCrashTests
{
    private const int KillCount = 20;

    [Fact]
    public async Task Does_not_lose_or_duplicate_samples_when_the_seed_is_killed_during_compaction()
    {
        await using var fleet = new MonitoredFleet();
        var config = Path.Combine(fleet.Folder, "seed.conf");
        await File.WriteAllTextAsync(config, "monitor.seed.history { compact-every = 1s, compact-after = 0s }\n");
        var random = new Random(6);
        var seed = await fleet.StartSeedAsync("--config", config, "--no-agent");
        var agent = fleet.StartAgent("a");
        await fleet.WaitForStateAsync("a", "up");
        var startTime = DateTimeOffset.UtcNow.AddSeconds(2);

        for (var kill = 1; kill <= KillCount; kill++)
        {
            // The random delay spreads the kills across ingestion, compaction and recovery.
            await Task.Delay(TimeSpan.FromMilliseconds(random.Next(50, 2500)));
            await seed.KillAsync();
            seed = kill % 4 == 0
                ? await fleet.StartSeedAsync("--config", config, "--no-agent")
                : fleet.LaunchSeed("--config", config, "--no-agent");
        }

        await fleet.WaitForStateAsync("a", "up");
        var endTime = DateTimeOffset.UtcNow;

        // On a busy host, only the last seed process may run long enough to compact anything.
        Task<ProgramResult> CheckAsync() => fleet.RunHostedAsync(Programs.Seed, "db", "verify", "--data", fleet.Data);
        await Wait.ForAsync(
            "at least one row is archived",
            CheckAsync,
            c => c.ExitCode == 0 && !c.Out.Contains(" 0 archived rows", StringComparison.Ordinal));

        // An agent that is not scheduled for a second misses that sample, and logs the number of missed samples on shutdown.
        var summary = Regex.Match((await agent.StopAsync()).Error, "samples collected: [0-9]+, intervals missed: ([0-9]+)");
        var missedSeconds = int.Parse(summary.Groups[1].Value, CultureInfo.InvariantCulture);
        var seconds = await Wait.ForAsync(
            $"the number of missing samples is at most {missedSeconds}",
            () => GetUptimeAsync(fleet, startTime, endTime, 1),
            points => points.Count >= (endTime - startTime).TotalSeconds - 1 - missedSeconds);

        // A duplicated or missing uptime sample would skew the mean for its minute.
        foreach (var (minute, mean) in await GetUptimeAsync(fleet, startTime, endTime, 60))
        {
            var minuteValues = seconds.Where(s => s.Key >= minute && s.Key < minute + 60).Select(s => s.Value).ToList();
            if (minuteValues.Count == 60)
            {
                Assert.Equal(minuteValues.Average(), mean, 3);
            }
        }

        (await CheckAsync()).GetOutputOrThrow();
    }

    /// <summary>Returns the node's uptime at each step, keyed by Unix time in seconds.</summary>
    private static async Task<IReadOnlyDictionary<long, double>> GetUptimeAsync(
        MonitoredFleet fleet, DateTimeOffset from, DateTimeOffset to, int step)
    {
        var history = await fleet.QueryAsync(
            "metric", "history", "a", "system.uptime",
            "--from", from.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture),
            "--to", to.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture),
            "--step", step.ToString(CultureInfo.InvariantCulture) + "s",
            "--json");
        return history.MeansByTimestamp;
    }
}
