using ClusterMonitor.Seed.Auth;
using ClusterMonitor.Seed.Tests.Certificates;

namespace ClusterMonitor.Seed.Tests.Auth;

public sealed class WebUsersTests : DataFolderTestBase
{
    private static readonly DateTimeOffset Now = DateTimeOffset.UnixEpoch.AddYears(56);

    private static WebUser CreateInvitedUser(string name, string secret) =>
        new(name, IsOperator: false, WebUsers.Hash(secret), "", Now.AddDays(30));

    [Fact]
    public void A_sign_in_link_can_be_used_only_once()
    {
        var users = WebUsers.Empty.Add(CreateInvitedUser("ann", "link"));
        var (signedIn, user) = users.SignIn("link", "session", Now);
        Assert.Equal("ann", user?.Name);
        Assert.Equal("ann", signedIn.Find("session", Now)?.Name);
        Assert.Null(signedIn.SignIn("link", "other", Now).User);
    }

    [Theory]
    [InlineData("")]
    [InlineData("Link")]
    public void Rejects_an_empty_or_incorrect_secret(string secret)
    {
        var users = WebUsers.Empty.Add(CreateInvitedUser("ann", "link"));
        Assert.Null(users.Find(secret, Now));
        Assert.Null(users.SignIn(secret, "session", Now).User);
    }

    [Fact]
    public void Rejects_and_prunes_expired_users()
    {
        var users = WebUsers.Empty.Add(CreateInvitedUser("ann", "link"));
        var (signedIn, _) = users.SignIn("link", "session", Now);
        Assert.Null(signedIn.Find("session", Now.AddDays(31)));
        Assert.Null(users.SignIn("link", "session", Now.AddDays(31)).User);
        Assert.Empty(signedIn.Prune(Now.AddDays(31)).Guests);
    }

    [Fact]
    public void A_running_seed_detects_a_user_removed_through_another_store_instance()
    {
        Folder.CreateSubdirectory(Folder.SeedDirectory);
        var clock = new ManualTimeProvider(Now);
        var (cliStore, seedStore) = (new WebUserStore(Folder, clock), new WebUserStore(Folder, clock));
        cliStore.Add(CreateInvitedUser("ann", "link"));
        Assert.NotNull(seedStore.Update(users => users.SignIn("link", "session", Now)));
        Assert.NotNull(seedStore.Read().Find("session", Now));
        cliStore.Update(users => (users.Remove("ANN"), true));
        Assert.Null(seedStore.Read().Find("session", Now));
    }

    [Fact]
    public async Task Concurrent_updates_are_persisted_and_a_no_op_update_does_not_write()
    {
        Folder.CreateSubdirectory(Folder.SeedDirectory);
        var clock = new ManualTimeProvider(Now);
        await Task.WhenAll(Enumerable.Range(0, 20).Select(n => Task.Run(() =>
            new WebUserStore(Folder, clock).Add(new WebUser($"guest-{n}", false, "", "", clock.GetUtcNow().AddDays(1))))));
        Assert.Equal(20, new WebUserStore(Folder, clock).Read().Guests.Length);

        var file = Path.Combine(Folder.SeedDirectory, "web.json");
        File.SetLastWriteTimeUtc(file, DateTime.UnixEpoch);
        Assert.Null(new WebUserStore(Folder, clock).Update(users => users.SignIn("guessed", "mine", clock.GetUtcNow())));
        Assert.Equal(DateTime.UnixEpoch, File.GetLastWriteTimeUtc(file));
    }

    [Fact]
    public void A_corrupt_file_fails_with_its_path_and_a_remedy()
    {
        Folder.CreateSubdirectory(Folder.SeedDirectory);
        var path = Path.Combine(Folder.SeedDirectory, "web.json");
        File.WriteAllText(path, "{ \"version\": 1, \"gue");
        var error = Assert.Throws<UserError>(() => new WebUserStore(Folder, new ManualTimeProvider(Now)).Read());
        Assert.Contains(path, error.Message, StringComparison.Ordinal);
        Assert.Contains("invite all users again", error.Message, StringComparison.Ordinal);
    }
}
