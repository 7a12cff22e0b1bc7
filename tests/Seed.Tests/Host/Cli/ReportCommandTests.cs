using ClusterMonitor.Seed.Storage;

namespace ClusterMonitor.Seed.Tests.Host.Cli;

public sealed class ReportCommandTests : DataFolderTestBase
{
    [Fact]
    public async Task Uses_receiver_settings_unless_options_override_them()
    {
        await using var smtp = new ScriptedServer(connection => SmtpScript.AcceptMailAsync(connection));
        Folder.CreateSubdirectory(Folder.SeedDirectory);
        await File.WriteAllTextAsync(
            Folder.RulesFile,
            $$"""
            receivers.boss {
              type = email, server = "127.0.0.1:{{smtp.Port}}", tls = none, from = "monitor@example.org", to = ["boss@example.org"]
              zone = Europe/Berlin, report { decimal-comma = on }
            }
            """);
        var settings = SettingsLoader.Load(
            new Dictionary<string, string> { ["MONITOR_SEED_PORT"] = "0", ["MONITOR_SEED_AGENT"] = "off" }, HoconObject.Empty);
        var seed = await TestSeed.StartAsync(
            TestSeed.CreateOptions(settings, Folder, "seed-1", TimeProvider.System, new Random(1)),
            ProgramLog.CreateForStandardError(TestCli.CreateContext(), settings));
        using var seedLock = SeedLock.TryAcquire(Folder, out _)!;
        seedLock.WriteAddress(seed.Address);

        string[] command = ["report", "--data", Folder.Path, "--to", "boss", "--csv", "outages"];
        var byDefault = await TestCli.RunAsync(command);
        var overridden = await TestCli.RunAsync([.. command, "--zone", "Asia/Tokyo", "--decimal-comma", "false"]);
        await seed.StopAsync();

        Assert.True(byDefault.Code == 0, byDefault.Error);
        Assert.Contains("\uFEFFname;kind;from (Europe/Berlin);", byDefault.Output, StringComparison.Ordinal);
        Assert.Contains("\uFEFFname,kind,from (Asia/Tokyo),", overridden.Output, StringComparison.Ordinal);
    }
}
