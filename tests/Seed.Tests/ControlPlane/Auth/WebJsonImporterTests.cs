using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.ControlPlane.Auth.Accounts;

namespace ClusterMonitor.Seed.Tests.ControlPlane.Auth;

public sealed class WebJsonImporterTests : DataFolderTestBase
{
    private string FilePath => Path.Combine(Folder.SeedDirectory, "web.json");

    [Theory]
    [InlineData("")]
    [InlineData("\"id\": \"0123abcd\",")]
    public void Entries_keep_their_rights_and_stay_revoked_after_a_second_import(string idField)
    {
        var accounts = TestAccounts.Open(Folder);
        var now = DateTimeOffset.UtcNow;
        File.WriteAllText(FilePath, $$"""
            {"version": 1, {{idField}} "guests": [
              {"name": "ann", "is_operator": true, "invitation": "", "session": "{{Secrets.Hash("a")}}", "until": "2200-01-01T00:00:00Z"},
              {"name": "ann", "is_operator": false, "invitation": "{{Secrets.Hash("b")}}", "session": "", "until": "2200-01-01T00:00:00Z"}]}
            """);
        WebJsonImporter.Import(Folder, accounts.Store, TimeProvider.System);

        var sessions = new SessionManager(accounts, TimeProvider.System);
        var client = new ClientInfo("127.0.0.1", "test");
        var viewer = sessions.Redeem(Secrets.Hash("b"), "", null, client)!;
        Assert.Null(sessions.Redeem(Secrets.Hash("b"), "", null, client));
        Assert.Equal(Role.Viewer.Permissions, GetPermissions(viewer.Secret));
        Assert.Equal(Role.Operator.Permissions & ~(Permission.Configure | Permission.ManageNodes), GetPermissions("a"));

        foreach (var token in accounts.Current.Tokens.Values.ToList())
        {
            accounts.Delete(ApiToken.Kind, token.Key, TimeProvider.System);
        }

        File.AppendAllText(FilePath, "\n");
        WebJsonImporter.Import(Folder, accounts.Store, TimeProvider.System);
        Assert.Null(GetPermissions("a"));
        Assert.Null(GetPermissions(viewer.Secret));

        Permission? GetPermissions(string secret) =>
            TestAccounts.Open(Folder).Current.FindCredential(Secrets.Hash(secret), now)?.Caller.Permissions;
    }

    [Fact]
    public void A_corrupt_file_fails_with_its_path_and_a_remedy()
    {
        var accounts = TestAccounts.Open(Folder);
        File.WriteAllText(FilePath, "{ \"version\": 1, \"gue");
        var error = Assert.Throws<UserError>(() => WebJsonImporter.Import(Folder, accounts.Store, TimeProvider.System));
        Assert.Contains(FilePath, error.Message, StringComparison.Ordinal);
        Assert.Contains("invite all users again", error.Message, StringComparison.Ordinal);
    }
}
