using ClusterMonitor.Hosting.Seeds;
using ClusterMonitor.Seed.Certificates;
using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.ControlPlane.Auth.Accounts;
using ClusterMonitor.Seed.Tests.ControlPlane.Auth;

namespace ClusterMonitor.Seed.Tests.Host.Cli;

/// <summary>Tests the commands that list and revoke access in the data directory of a seed that is not running.</summary>
public sealed class StoppedSeedTests : CliTestBase
{
    [Fact]
    public async Task Access_is_revoked_and_audited_while_the_seed_is_stopped()
    {
        await RunSuccessfullyAsync("node", "add", "--name", "web-*");
        var secret = (await RunSuccessfullyAsync("token", "create", "ci")).Trim();
        await ReleaseDataDirectoryAsync();
        var accounts = TestAccounts.Open(Folder);
        accounts.AddSession(accounts.AddUser("ann", Role.Admin), "phone");
        accounts.AddSecondFactor(accounts.AddUser("bob", Role.Viewer));
        var joinToken = Assert.Single(await ListAsync("join-token", "id"));

        var (code, output, error) = await RunAsync("token", "revoke", "ci");
        await RunSuccessfullyAsync("user", "remove", "ann", "--revoke-tokens");
        await RunSuccessfullyAsync("user", "reset-2fa", "bob");
        await RunSuccessfullyAsync("join-token", "revoke", joinToken);
        await RunSuccessfullyAsync("cert", "revoke", LocalCertificateManager.OperatorName);

        Assert.Equal((ExitCodes.Success, "Revoked token ci\n"), (code, output));
        Assert.Equal($"clustermonitor: the seed is not running; using its data in {Folder.Path}\n", error);
        Assert.False(IsAccepted(secret));
        Assert.False(IsAccepted("phone"));
        Assert.Empty(await ListAsync("token", "name"));
        Assert.Equal(["False"], await ListAsync("user", "two_factor"));
        Assert.Equal(["revoked"], await ListAsync("join-token", "state"));
        Assert.Single(await ListAsync("cert", "state"), state => state == "revoked");
        Assert.Equal(
            ["tokens/ci", "users/ann", "second-factors/bob", joinToken, LocalCertificateManager.OperatorName],
            (await ListAsync("audit", "target")).TakeLast(5));
        Assert.DoesNotContain(secret, await RunSuccessfullyAsync("audit", "list", "--json"), StringComparison.Ordinal);
        Assert.Contains("web-*", await RunSuccessfullyAsync("audit", "list", "--action", "join-token"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_imported_guest_invitation_is_revoked_by_the_name_of_the_guest(bool isStopped)
    {
        await File.WriteAllTextAsync(WebJsonImporter.GetPath(Folder), $$"""
            {"guests":[
              {"name":"ann","is_operator":false,"invitation":"{{Secrets.Hash("kept")}}","session":"","until":"2200-01-01T00:00:00Z"},
              {"name":"bob","is_operator":false,"invitation":"{{Secrets.Hash("link")}}","session":"","until":"2200-01-01T00:00:00Z"},
              {"name":"bob","is_operator":false,"invitation":"","session":"{{Secrets.Hash("cookie")}}","until":"2200-01-01T00:00:00Z"}]}
            """);
        if (isStopped)
        {
            await ReleaseDataDirectoryAsync();
        }
        else
        {
            WebJsonImporter.Import(Folder, TestAccounts.Open(Folder).Store, TimeProvider.System);
        }

        var (code, _, error) = await RunAsync("user", "remove", "bob");

        Assert.Equal(ExitCodes.Success, code);
        Assert.Contains("has the same name and remains valid", error, StringComparison.Ordinal);
        await RunSuccessfullyAsync("token", "revoke", Assert.Single(await ListAsync("token", "name")));
        Assert.False(IsAccepted("cookie"));
        var sessions = new SessionManager(TestAccounts.Open(Folder), TimeProvider.System);
        Assert.Null(sessions.Redeem(Secrets.Hash("link"), "", null, new ClientInfo("", "")));
        Assert.NotNull(sessions.Redeem(Secrets.Hash("kept"), "", null, new ClientInfo("", "")));
        Assert.Contains("users/bob not found", (await RunAsync("user", "remove", "bob")).Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Mistakes_are_reported_as_they_are_by_a_running_seed()
    {
        string[] lines =
        [
            "token revoke nobody", "user remove nobody", "user reset-2fa nobody", "cert revoke nobody", "join-token revoke nobody",
            "audit list --outcome maybe", "audit list --since soon", "audit list --action confg",
        ];
        var whileRunning = await RunAllAsync();
        await ReleaseDataDirectoryAsync();

        Assert.All(whileRunning, result => Assert.NotEqual(ExitCodes.Success, result.Code));
        Assert.Equal(whileRunning, await RunAllAsync());

        async Task<List<(int Code, string Error)>> RunAllAsync()
        {
            List<(int, string)> results = [];
            foreach (var line in lines)
            {
                var (code, _, error) = await RunAsync(line.Split(' '));
                results.Add((code, error.TrimEnd().Split('\n')[^1]));
            }

            return results;
        }
    }

    [Slow]
    [Fact]
    public async Task A_change_warns_that_other_seeds_lack_it()
    {
        await RunSuccessfullyAsync("token", "create", "ci");
        await ReleaseDataDirectoryAsync();
        using var silentSeed = new System.Net.Sockets.TcpListener(System.Net.IPAddress.Loopback, 0);
        silentSeed.Start();
        var silentAddress = new HostPort("127.0.0.1", ((System.Net.IPEndPoint)silentSeed.LocalEndpoint).Port);
        var roster = SeedRoster.Empty.Merge([("seed-1", Host.Address), ("seed-2", silentAddress)], []);
        SeedRosterStore.Write(Folder.DashboardSeedListFile, roster, FileModes.GroupFile);

        var (code, _, error) = await RunAsync("token", "revoke", "ci");

        Assert.Equal(ExitCodes.Success, code);
        Assert.Contains("warning: no other seed responds", error, StringComparison.Ordinal);
    }

    private bool IsAccepted(string secret) =>
        TestAccounts.Open(Folder).Current.FindCredential(Secrets.Hash(secret), DateTimeOffset.UtcNow) is not null;

    private async Task<List<string>> ListAsync(string noun, string property) =>
    [
        .. (await RunSuccessfullyAsync(noun, "list", "--json")).Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Select(line => JsonElement.Parse(line).GetProperty(property).ToString()),
    ];
}
