using Microsoft.Data.Sqlite;

namespace ClusterMonitor.Seed.Tests.Host.Cli;

public sealed class CheckImportCommandTests : CliTestBase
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

    [Fact]
    public async Task Kuma_database_that_exceeds_the_message_size_is_imported_while_it_is_open()
    {
        var file = Path.Combine(Folder.Path, "kuma.db");
        await using var database = new SqliteConnection($"Data Source={file};Pooling=false");
        await database.OpenAsync();
        await using var command = database.CreateCommand();
        command.CommandText = """
            CREATE TABLE heartbeat (data);
            INSERT INTO heartbeat VALUES (zeroblob(5000000));
            PRAGMA journal_mode = WAL;
            CREATE TABLE monitor (id INTEGER PRIMARY KEY, name, type, hostname, port, accepted_statuscodes_json);
            INSERT INTO monitor VALUES (1, 'Database', 'port', 'db.example', 5432, '[]');
            """;
        await command.ExecuteNonQueryAsync();

        Assert.Matches("created +checks/database", await RunSuccessfullyAsync("import", "uptime-kuma", file));
        Assert.Empty(Directory.GetFiles(Folder.SeedDirectory, "kuma*"));
    }

    [Fact]
    public async Task Directory_is_merged_and_variables_are_expanded_on_request()
    {
        const string Alerting = "alerting: { slack: { webhook-url: 'https://chat.example/' } }";
        const string Settings = "url: 'tcp://db.example:1', conditions: ['[CONNECTED] == true'], alerts: [{ type: slack }]";
        var directory = Path.Combine(Folder.Path, "gatus");
        Write("config.yaml", Alerting);
        Write("..data/config.yaml", Alerting);
        Write("a.yml", $"endpoints: [{{ name: a, {Settings} }}]");
        Write("sites/b.yaml", $"endpoints: [{{ name: b, body: '$MONITOR_DATA', {Settings} }}]");

        Assert.Contains("b.yaml:1: body refers to", await RunSuccessfullyAsync("import", "gatus", directory), StringComparison.Ordinal);
        Assert.Matches(
            "unchanged +checks/a(?s:.*)created +checks/b", await RunSuccessfullyAsync("import", "gatus", directory, "--expand-env"));
        Write("copy.yaml", Alerting);
        Assert.Contains("webhook-url conflicts with", (await RunAsync("import", "gatus", directory)).Error, StringComparison.Ordinal);

        void Write(string name, string text)
        {
            var path = Path.Combine(directory, name);
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            File.WriteAllText(path, text);
        }
    }
}
