using ClusterMonitor.Seed.ControlPlane.Audit;
using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.ControlPlane.Auth.Accounts;
using ClusterMonitor.Seed.ControlPlane.Store;
using ClusterMonitor.Seed.Storage;
using ClusterMonitor.Seed.Tests.ControlPlane.Auth;
using ClusterMonitor.Seed.Web.StatusPage;

namespace ClusterMonitor.Seed.Tests.Host.Cli;

/// <summary>Tests the <c>Seed web</c> commands against a data directory.</summary>
public sealed class WebCommandTests : DataFolderTestBase
{
    private const StringSplitOptions Columns = StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries;

    public WebCommandTests() => Folder.CreateSubdirectory(Folder.SeedDirectory);

    [Fact]
    public async Task Prints_the_token_to_stdout_and_its_expiry_to_stderr()
    {
        var (code, output, error) = await RunAsync("token", "prometheus", "--for", "2d");
        Assert.Equal(ExitCodes.Success, code);
        var token = Assert.Single(TestAccounts.Open(Folder).Current.Tokens.Values);
        Assert.Equal(token.Hash, Secrets.Hash(output.TrimEnd('\n')));
        Assert.Contains($"{token.ExpiresAt.UtcDateTime:yyyy-MM-dd HH:mm:ss}Z", error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Lists_imported_and_guest_sessions_as_signed_in()
    {
        await File.WriteAllTextAsync(Path.Combine(Folder.SeedDirectory, "web.json"), $$"""
            {"guests":[
              {"name":"ann","is_operator":false,"invitation":"","session":"{{Secrets.Hash("cookie")}}","until":"2200-01-01T00:00:00Z"},
              {"name":"bob","is_operator":false,"invitation":"{{Secrets.Hash("link")}}","session":"","until":"2200-01-01T00:00:00Z"}]}
            """);
        await RunAsync("token", "ci");
        new SessionManager(TestAccounts.Open(Folder), TimeProvider.System).Redeem(Secrets.Hash("link"), "", null, new ClientInfo("", ""));

        Assert.Equal(
            ["STATE", "signed in (imported)", "signed in (guest)", "API token"],
            (await RunAsync("list")).Output.TrimEnd().Split('\n').Select(line => line.Split("  ", Columns)[2]));
    }

    [Fact]
    public async Task Opening_an_incident_needs_no_config_once_the_status_page_info_is_stored()
    {
        string[] open = ["incident", "open", "Orders are slow", "--text", "We are investigating.", "--service", "Orders"];
        var (exitCode, _, error) = await RunAsync(open);
        Assert.NotEqual(ExitCodes.Success, exitCode);
        Assert.Contains("--config", error, StringComparison.Ordinal);

        WriteLegacyFile(new StatusPageInfo(["Orders"], "Etc/UTC"));
        Assert.Equal((ExitCodes.Success, "1\n", ""), await RunAsync(open));
        Assert.Contains(
            "unknown status page component \"Mail\"", (await RunAsync([.. open[..^1], "Mail"])).Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Asia/Tokyo", 21)]
    [InlineData("America/Los_Angeles", 14)]
    public async Task Maintenance_start_time_uses_the_time_zone_of_the_status_page(string zone, int hour)
    {
        WriteLegacyFile(new StatusPageInfo([], zone));
        var (code, _, _) = await RunAsync("incident", "open", "Disks", "--text", "New ones.", "--from", "2030-12-20T06:00", "--for", "1h");
        Assert.Equal(ExitCodes.Success, code);
        Assert.Equal(hour, Assert.Single(ReadIncidents().Incidents).From.UtcDateTime.Hour);
    }

    [Fact]
    public async Task Incident_commands_are_audited()
    {
        WriteLegacyFile(new StatusPageInfo([], "Etc/UTC"));
        await RunAsync("incident", "open", "Slow", "--text", "Investigating.");
        await RunAsync("incident", "update", "1", "A disk is full.");
        await RunAsync("incident", "end", "1", "Fixed.");

        var audit = new AuditStore(ControlDatabase.CreateSqlite(Folder.ConfigDatabaseFile));
        Assert.Equal(
            ["incident.create Slow Investigating.", "incident.resolve 1 Fixed.", "incident.update 1 A disk is full."],
            audit.Query(new AuditQuery { ToMs = long.MaxValue }, includeAdminOnly: false).Entries
                .Select(e => $"{e.Action} {e.Target} {e.Detail}").Order(StringComparer.Ordinal));
    }

    [FactRequires("root")]
    public async Task Incident_updates_record_the_sudo_user()
    {
        WriteLegacyFile(new StatusPageInfo([], "Etc/UTC"));
        var environment = new Dictionary<string, string> { ["USER"] = "root", ["SUDO_USER"] = "alice" };
        string[][] commands = [["open", "Slow", "--text", "Investigating."], ["update", "1", "A disk is full."], ["end", "1", "Fixed."]];
        foreach (var command in commands)
        {
            await TestCli.RunSeedAsync(["web", "incident", .. command, "--data", Folder.Path], environment: environment);
        }

        var incident = Assert.Single(ReadIncidents().Incidents);
        Assert.Equal(["alice", "alice", "alice"], incident.Updates.Select(u => u.User));
    }

    [Fact]
    public async Task Invite_ignores_the_URL_left_by_a_killed_seed()
    {
        using (SeedLock.TryAcquire(Folder, out _))
        {
            new WebUrlFile(Folder).Set("https://monitor.example/");
            Assert.StartsWith("https://monitor.example/signin?k=", (await RunAsync("invite", "ann")).Output, StringComparison.Ordinal);
        }

        Assert.StartsWith("http://localhost:4080/signin?k=", (await RunAsync("invite", "ann")).Output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("web invite ann --for 9999999d", "--for: must be at most 1000000d")]
    [InlineData("web token ann --for 9999999d", "--for: must be at most 1000000d")]
    [InlineData("web token ann --for 30", "--for: must include a unit")]
    [InlineData("web invite ann --for 999", "--for: must include a unit")]
    [InlineData("token create --ttl 30", "--ttl: must include a unit")]
    [InlineData("token create --ttl 9999999d", "--ttl: must be at most 1000000d")]
    [InlineData("web incident open Disks --text New --for 9999999d", "--for: must be a duration of at most 36500d")]
    [InlineData("web incident open Disks --text New --for infinite", "--for: must be a duration of at most 36500d")]
    [InlineData("web incident open Disks --text New --from 9999-12-31T23:00Z --for 2h", "--from: must be a time in the years 1970 to 9000")]
    public async Task Rejects_a_duration_or_time_that_is_out_of_range(string command, string expected)
    {
        var (code, _, error) = await TestCli.RunSeedAsync([.. command.Split(' '), "--data", Folder.Path]);
        Assert.Equal(ExitCodes.Usage, code);
        Assert.Contains(expected, error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Audits_the_effect_of_each_invitation_and_prints_the_reset_command_for_a_guest_link()
    {
        await RunAsync("invite", "dee", "--nodes", "beta");
        await RunAsync("invite", "dee", "--role", "operator");
        Assert.Contains(
            "`clustermonitor user invite dee --role operator`", (await RunAsync("invite", "dee")).Error, StringComparison.Ordinal);
        await RunAsync("token", "dee", "--purpose", "jobs", "--checks", "shop");

        var audit = new AuditStore(ControlDatabase.CreateSqlite(Folder.ConfigDatabaseFile));
        Assert.Equal(
            [
                "changed from role viewer, nodes beta to role operator, nodes beta",
                "guest link, role viewer, nodes beta",
                "new user, role viewer, nodes beta",
                "role operator, purpose jobs, checks shop",
            ],
            audit.Query(new AuditQuery { ToMs = long.MaxValue }, includeAdminOnly: true).Entries
                .Select(e => e.Detail.Split(", until 2")[0]).Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task Lists_entry_names_and_one_row_for_all_sessions_of_a_user()
    {
        var accounts = TestAccounts.Open(Folder);
        var ann = accounts.AddUser("ann", Role.Viewer);
        accounts.AddSession(ann, "phone");
        accounts.AddSession(ann, "laptop");
        Assert.Equal(ExitCodes.Success, (await RunAsync("token", "ci", "--for", "1h")).Code);
        Assert.Contains("`clustermonitor token revoke ci`", (await RunAsync("token", "ci")).Error, StringComparison.Ordinal);

        var rows = (await RunAsync("list")).Output.TrimEnd().Split('\n').Select(line => line.Split("  ", Columns));
        Assert.Matches(
            @"^STATE ENTRY;signed in \(2\) users/ann;API token tokens/ci;API token tokens/ci-\w{8}$",
            string.Join(';', rows.Select(row => $"{row[2]} {row[4]}")));
    }

    private void WriteLegacyFile(StatusPageInfo page) => File.WriteAllText(
        Path.Combine(Folder.SeedDirectory, "incidents.json"),
        JsonSerializer.Serialize(IncidentsDocument.Empty with { Page = page }, IncidentsJsonContext.Default.IncidentsDocument));

    private IncidentsDocument ReadIncidents()
    {
        var store = new ConfigStore(ControlDatabase.CreateSqlite(Folder.ConfigDatabaseFile), new ClockMonitor(TimeProvider.System));
        store.Refresh();
        return new IncidentStore(store, 0).Current;
    }

    private Task<(int Code, string Output, string Error)> RunAsync(params string[] arguments) =>
        TestCli.RunSeedAsync(["web", .. arguments, "--data", Folder.Path]);
}
