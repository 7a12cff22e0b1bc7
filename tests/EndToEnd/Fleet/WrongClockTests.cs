using System.Globalization;
using System.Text.RegularExpressions;

namespace ClusterMonitor.EndToEnd.Fleet;

/// <summary>Uses libfaketime to change the clock of the seed's process.</summary>
public sealed class WrongClockTests
{
    [FactRequires("faketime")]
    public async Task A_seed_that_starts_years_ahead_keeps_history_revocations_and_usable_certificates()
    {
        await using var fleet = new MonitoredFleet();
        var config = Path.Combine(fleet.Folder, "seed.conf");
        var clockFile = Path.Combine(fleet.Folder, "clock");
        await File.WriteAllTextAsync(config, "monitor.seed.history { compact-every = 1s, compact-after = 0s }\n");
        var seed = await fleet.StartSeedAsync("--config", config);
        var agentData = Path.Combine(fleet.Folder, "agent");
        await Wait.ForSuccessAsync(async () => await RunningProgram.RunAsync(
            Programs.NodeAgent,
            fleet.Folder,
            [
                "agent", "join", fleet.Address, "--token", await fleet.CreateTokenAsync("agent"),
                "--name", "a", "--data", agentData, "--no-run",
            ]));
        await fleet.RunSeedCommandAsync("cert", "revoke", "a");
        await Wait.ForAsync("samples are archived", GetArchivedRowCountAsync, count => count > 0);
        var before = await GetSampleTimesAsync();
        Assert.NotEmpty(before);
        await seed.StopAsync();
        var rowCount = await GetArchivedRowCountAsync();

        await File.WriteAllTextAsync(clockFile, "+1100d\n");
        seed = await StartWithFakeClockAsync();
        await seed.KillAsync();
        await StartWithFakeClockAsync();
        await Wait.ForAsync("compaction adds rows with the wrong time", GetArchivedRowCountAsync, count => count > rowCount);
        var status = await Wait.ForAsync("the client connects", () => fleet.QueryAsync("node", "list"), result => result.ExitCode == 0);
        Assert.Contains("expired data is kept", status.Error, StringComparison.Ordinal);

        var correctedAt = DateTimeOffset.UtcNow.ToUnixTimeSeconds();
        await File.WriteAllTextAsync(clockFile + ".new", "+0d\n");
        File.Move(clockFile + ".new", clockFile, overwrite: true);

        await Wait.ForAsync("the restart has its true time", () => fleet.GetStateHistoryAsync("seed"), s => s is [.., "up"]);
        Assert.Superset(before, await Wait.ForAsync("new samples", GetSampleTimesAsync, times => times.Any(time => time > correctedAt)));
        await fleet.StartAgentWithData("a", agentData).WaitForOutputAsync("was revoked");

        async Task<RunningProgram> StartWithFakeClockAsync()
        {
            var program = fleet.Start(
                "env",
                [
                    "LD_PRELOAD=/usr/$LIB/faketime/libfaketimeMT.so.1", $"FAKETIME_TIMESTAMP_FILE={clockFile}", "FAKETIME_CACHE_DURATION=1",
                    "FAKETIME_DONT_FAKE_MONOTONIC=1", "FAKETIME_FORCE_MONOTONIC_FIX=0", "NO_FAKE_STAT=1",
                    .. Programs.GetCommand(Programs.Seed),
                    "--headless", "--port", $"{fleet.Port}", "--data", fleet.Data, "--name", "seed", "--config", config,
                ]);
            await program.WaitForOutputAsync("offline for");
            return program;
        }

        async Task<int> GetArchivedRowCountAsync() =>
            int.Parse(
                Regex.Match(await fleet.RunSeedCommandAsync("db", "verify"), "[0-9]+(?= archived row)").Value,
                CultureInfo.InvariantCulture);

        async Task<HashSet<long>> GetSampleTimesAsync()
        {
            var history = await Wait.ForAsync(
                "the history is read",
                () => fleet.QueryAsync("metric", "history", "seed", "system.uptime", "--step", "1s", "--json"),
                result => result.ExitCode == 0);
            return [.. history.MeansByTimestamp.Keys];
        }
    }
}
