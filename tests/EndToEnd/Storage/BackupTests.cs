using System.IO.Enumeration;

namespace ClusterMonitor.EndToEnd.Storage;

[Slow]
public sealed class BackupTests
{
    /// <summary>Files in the data directory that a restored seed does not need. All other files must be in the backup.</summary>
    private static readonly string[] ExcludedFiles =
    [
        "seed/journal.db*", // Backed up as tables.
        "seed/unwritten-alerts.*", // Valid only with the database that they were written for.
        "seed/address", "dashboard/address", // Last listen address.
        "seed/config-path", // Valid only on the host that wrote it.
        "agents/*/last-run", // An outdated record would report an outage.
        "seed/unconfirmed-access", // Written by the restore.
        "seed/lock", "agents/*/lock", "seed/*.lock",
    ];

    [Fact]
    public async Task Restores_a_working_seed_with_its_config_secrets_and_users_from_a_backup()
    {
        await using var fleet = new MonitoredFleet();
        var webPort = MonitoredFleet.GetFreePort();
        string[] configFiles = ["rules.conf", "checks.conf", "seed.conf", "secrets/mail", "secrets/tls/page.pem"];
        string[] contents =
        [
            $$"""
            receivers.ops {
              type = email, server = "127.0.0.1:9", from = "a@mail.test", to = "b@mail.test"
              user = ann, password = "file:{{fleet.Data}}/secrets/mail"
            }
            """,
            $$"""shop { tcp = "127.0.0.1:{{fleet.Port}}", every = 1s }""",
            $$"""monitor.seed.web { port = {{webPort}}, status-page { enabled = on, groups { Shop { Orders { check = shop } } } } }""",
            "open sesame",
            "pem",
        ];
        for (var i = 0; i < configFiles.Length; i++)
        {
            Directory.CreateDirectory(Path.GetDirectoryName(Path.Combine(fleet.Data, configFiles[i]))!);
            await File.WriteAllTextAsync(Path.Combine(fleet.Data, configFiles[i]), contents[i]);
        }

        string[] settings = ["--config", Path.Combine(fleet.Data, "seed.conf")];
        var seed = await fleet.StartSeedAsync(settings);
        fleet.StartAgent("web-1");
        await fleet.WaitForAsync("both nodes report metrics", s => s.GetCpu("seed") is >= 0 && s.GetCpu("web-1") is >= 0);
        await AssertSucceedsAsync(fleet, fleet.Data, "join-token", "create");
        await AssertSucceedsAsync(fleet, fleet.Data, ["user", "invite", "ann", .. settings]);
        await AssertSucceedsAsync(fleet, fleet.Data, ["token", "create", "script", .. settings]);
        await AssertSucceedsAsync(
            fleet, fleet.Data, ["incident", "open", "Orders are slow", "--text", "We look into it.", .. settings]);

        var file = Path.Combine(fleet.Folder, "backup");
        await AssertSucceedsAsync(fleet, fleet.Data, "backup", file);
        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, new FileInfo(file).UnixFileMode);
        await AssertFailsAsync(fleet, fleet.Data, "exists", "backup", file);
        await AssertFailsAsync(fleet, fleet.Data, "stop it", "restore", file);

        // Stopping the seed flushes remaining files, such as check history.
        await seed.StopAsync();
        var second = Path.Combine(fleet.Folder, "second");
        await AssertSucceedsAsync(fleet, fleet.Data, "backup", second);
        var restoredData = Path.Combine(fleet.Folder, "other");
        await AssertSucceedsAsync(fleet, restoredData, "restore", second);
        Assert.Equal(ListFiles(fleet.Data), ListFiles(restoredData));
        foreach (var relativePath in configFiles.Append("ca/ca.key").Append("agents/seed/node-id"))
        {
            Assert.Equal(
                await File.ReadAllBytesAsync(Path.Combine(fleet.Data, relativePath)),
                await File.ReadAllBytesAsync(Path.Combine(restoredData, relativePath)));
        }

        await AssertSucceedsAsync(fleet, restoredData, "db", "verify");
        var restoredSeed = fleet.Start(
            Programs.Seed,
            [
                "--headless",
                "--port",
                $"{fleet.Port}",
                "--data",
                restoredData,
                "--name",
                "seed",
                "--config",
                Path.Combine(restoredData, "seed.conf"),
            ]);
        await fleet.WaitForAsync("both nodes are up again", s => s.GetState("seed") == "up" && s.GetState("web-1") == "up");
        await Wait.ForAsync(
            "the check is up", () => fleet.QueryAsync("check", "show", "shop"), e => e.Out.Contains("up"), () => restoredSeed.Transcript);
        Assert.Contains("ann", await AssertSucceedsAsync(fleet, restoredData, "user", "list"), StringComparison.Ordinal);

        var corruptBackup = Path.Combine(fleet.Folder, "damaged");
        await File.WriteAllBytesAsync(corruptBackup, (await File.ReadAllBytesAsync(file))[..8192]);
        await AssertFailsAsync(fleet, Path.Combine(fleet.Folder, "third"), "is corrupt or truncated", "restore", corruptBackup);
    }

    private static IEnumerable<string> ListFiles(string data) => Directory.EnumerateFiles(data, "*", SearchOption.AllDirectories)
        .Select(f => Path.GetRelativePath(data, f))
        .Where(f => !ExcludedFiles.Any(n => FileSystemName.MatchesSimpleExpression(n, f)))
        .Order(StringComparer.Ordinal);

    private static async Task<string> AssertSucceedsAsync(MonitoredFleet fleet, string data, params string[] args)
    {
        var result = await RunningProgram.RunAsync(Programs.Seed, fleet.Folder, [.. args, "--data", data]);
        Assert.DoesNotContain("Skipped:", result.Error, StringComparison.Ordinal);
        return result.GetOutputOrThrow();
    }

    private static async Task AssertFailsAsync(MonitoredFleet fleet, string data, string expectedError, params string[] args)
    {
        var result = await RunningProgram.RunAsync(Programs.Seed, fleet.Folder, [.. args, "--data", data]);
        Assert.Equal(1, result.ExitCode);
        Assert.Contains(expectedError, result.Error, StringComparison.Ordinal);
    }
}
