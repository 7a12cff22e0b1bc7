namespace ClusterMonitor.Seed.Tests.Cli;

public sealed class CheckImportCommandTests : UnifiedCliTestBase
{
    [Fact]
    public async Task Import_prints_a_report_and_does_not_test_its_receivers()
    {
        await using var chat = FakeHttpServer.WithResponse("200 OK", "ok");
        var file = Path.Combine(Folder.Path, "config.yaml");
        await File.WriteAllTextAsync(file, $$"""
            alerting: { slack: { webhook-url: "{{chat.Url}}" } }
            endpoints:
            - { name: db, url: "tcp://db.example:1", conditions: ["[CONNECTED] == true"], alerts: [{ type: slack }] }
            - { name: game, url: "udp://db.example:1" }
            """);

        var preview = await RunSuccessfullyAsync("import", "gatus", file, "--dry-run", "--json");
        var report = await RunSuccessfullyAsync("import", "gatus", file);

        Assert.Equal(4, preview.Count(c => c == '\n'));
        Assert.Matches(@"skipped +checks/game\s+config\.yaml:4: udp endpoints are not supported", report);
        Assert.EndsWith(
            "2 equivalent, 1 with differences, 1 unsupported. Created 3, updated 0; 0 unchanged\n", report, StringComparison.Ordinal);
        Assert.Empty(chat.Requests);
        Assert.Equal(ExitCodes.Failure, (await RunAsync("import", "uptime-kuma", file)).Code);
    }
}
