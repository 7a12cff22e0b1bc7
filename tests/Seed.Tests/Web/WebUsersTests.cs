using ClusterMonitor.Seed.Tests.Trust;
using ClusterMonitor.Seed.Web;

namespace ClusterMonitor.Seed.Tests.Web;

public sealed class WebUsersTests : FolderTest
{
    private static readonly DateTimeOffset Now = DateTimeOffset.UnixEpoch.AddYears(56);

    private static WebUser Invited(string name, string secret) => new(name, IsOperator: false, WebUsers.Hash(secret), "", Now.AddDays(30));

    [Fact]
    public void A_link_signs_one_browser_in_and_no_second_one()
    {
        var book = WebUsers.Empty.Add(Invited("ann", "link"));
        var (signed, guest) = book.SignIn("link", "session", Now);
        Assert.Equal("ann", guest?.Name);
        Assert.Equal("ann", signed.Find("session", Now)?.Name);
        Assert.Null(signed.SignIn("link", "other", Now).Guest);
    }

    [Theory]
    [InlineData("")]
    [InlineData("Link")]
    public void Whoever_has_no_secret_is_nobody(string secret)
    {
        var book = WebUsers.Empty.Add(Invited("ann", "link"));
        Assert.Null(book.Find(secret, Now));
        Assert.Null(book.SignIn(secret, "session", Now).Guest);
    }

    [Fact]
    public void Nobody_is_let_in_after_his_time()
    {
        var book = WebUsers.Empty.Add(Invited("ann", "link"));
        var (signed, _) = book.SignIn("link", "session", Now);
        Assert.Null(signed.Find("session", Now.AddDays(31)));
        Assert.Null(book.SignIn("link", "session", Now.AddDays(31)).Guest);
        Assert.Empty(signed.Prune(Now.AddDays(31)).Guests);
    }

    [Fact]
    public void A_running_seed_sees_who_was_signed_out_beside_it()
    {
        Folder.Create(Folder.Seed);
        var clock = new StandingClock(Now);
        var (verb, seed) = (new WebUserStore(Folder, clock), new WebUserStore(Folder, clock));
        verb.Add(Invited("ann", "link"));
        Assert.NotNull(seed.Update(book => book.SignIn("link", "session", Now)));
        Assert.NotNull(seed.Read().Find("session", Now));
        verb.Update(book => (book.Remove("ANN"), true));
        Assert.Null(seed.Read().Find("session", Now));
    }

    [Fact]
    public async Task Many_may_change_it_at_once_and_who_changes_nothing_writes_nothing()
    {
        Folder.Create(Folder.Seed);
        var clock = new StandingClock(Now);
        await Task.WhenAll(Enumerable.Range(0, 20).Select(n => Task.Run(() =>
            new WebUserStore(Folder, clock).Add(new WebUser($"guest-{n}", false, "", "", clock.GetUtcNow().AddDays(1))))));
        Assert.Equal(20, new WebUserStore(Folder, clock).Read().Guests.Length);

        var file = Path.Combine(Folder.Seed, "web.json");
        File.SetLastWriteTimeUtc(file, DateTime.UnixEpoch);
        Assert.Null(new WebUserStore(Folder, clock).Update(book => book.SignIn("guessed", "mine", clock.GetUtcNow())));
        Assert.Equal(DateTime.UnixEpoch, File.GetLastWriteTimeUtc(file));
    }

    [Fact]
    public void A_damaged_book_is_named_with_the_remedy()
    {
        Folder.Create(Folder.Seed);
        var path = Path.Combine(Folder.Seed, "web.json");
        File.WriteAllText(path, "{ \"version\": 1, \"gue");
        var error = Assert.Throws<UserError>(() => new WebUserStore(Folder, new StandingClock(Now)).Read());
        Assert.Contains(path, error.Message, StringComparison.Ordinal);
        Assert.Contains("invite everybody again", error.Message, StringComparison.Ordinal);
    }
}
