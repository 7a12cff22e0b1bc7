using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.ControlPlane.Auth.Accounts;
using ClusterMonitor.Seed.ControlPlane.Store;

namespace ClusterMonitor.Seed.Tests.ControlPlane.Auth;

/// <summary>Revokes access on one standby seed while another seed, which has not received that change, writes later.</summary>
public sealed class RevocationTests : DataFolderTestBase
{
    private static readonly ClientInfo Browser = new("192.0.2.1", "Firefox");
    private static readonly Caller Admin = new("root", Role.Admin, "token");

    private readonly ManualTimeProvider _clock = new(DateTimeOffset.FromUnixTimeSeconds(1_800_000_000));
    private readonly AccountStore _a;
    private readonly AccountStore _b;

    public RevocationTests()
    {
        _a = TestAccounts.Open(Folder, _clock);
        _b = TestAccounts.Open(new DataFolder(Path.Combine(Folder.Path, "b")), _clock);
    }

    [Theory]
    [InlineData("api")]
    [InlineData("sign-out")]
    public async Task A_later_update_does_not_restore_a_revoked_token(string method)
    {
        var secret = _a.CreateToken(Role.Viewer, name: "ci");
        Synchronize();
        switch (method)
        {
            case "api":
                Change(_a, new TokenKind(_a, _clock), "ci", body: null);
                break;
            default:
                await new SessionManager(_a, _clock).EndAsync(Secrets.Hash(secret), "test");
                break;
        }

        Change(_b, new TokenKind(_b, _clock), "ci", "role = operator");
        Synchronize();

        AssertRejected(secret);
        Assert.All([_a, _b], seed => Assert.Empty(seed.Store.Current.GetAll(ApiToken.Kind)));
        Assert.Equal(_a.Store.Current.Digest, _b.Store.Current.Digest);
    }

    [Fact]
    public void A_later_update_does_not_restore_a_deleted_user_and_the_name_can_be_reused()
    {
        _a.AddUser("ann", Role.Viewer);
        Synchronize();
        Change(_a, new UserKind(_a, _clock), "ann", body: null);
        Change(_b, new UserKind(_b, _clock), "ann", "role = operator");
        var session = SignIn(_b)!;
        Synchronize();

        AssertRejected(session.Secret);
        Assert.All([_a, _b], seed => Assert.Null(SignIn(seed)));
        Assert.All([_a, _b], seed => Assert.Empty(seed.Store.Current.GetAll(User.Kind)));

        _a.AddUser("ann", Role.Viewer);
        Synchronize();
        Assert.NotNull(SignIn(_b));
        AssertRejected(session.Secret);
    }

    [Fact]
    public async Task Later_use_of_a_session_does_not_undo_a_sign_out()
    {
        _a.AddUser("ann", Role.Viewer);
        var secret = SignIn(_a)!.Secret;
        Synchronize();
        await new SessionManager(_a, _clock).EndAsync(Secrets.Hash(secret), "ann");
        _clock.Advance(TimeSpan.FromDays(29));
        var credential = _b.Current.FindCredential(Secrets.Hash(secret), _clock.GetUtcNow())!;
        Assert.True(new SessionManager(_b, _clock).ChangePassword(credential, "battery staple"));
        Synchronize();

        AssertRejected(secret);
    }

    [Fact]
    public void A_canceled_guest_link_leaves_no_token_if_another_seed_redeems_it()
    {
        _a.AddUser("ann", Role.Operator);
        var link = _a.Invite(new InvitationOptions("ann"), "test");
        Synchronize();
        Change(_a, new UserKind(_a, _clock), "ann", body: null);

        var session = new SessionManager(_b, _clock).Redeem(Secrets.Hash(link.Secret), "", null, Browser)!;
        Change(_b, new TokenKind(_b, _clock), _b.Current.Tokens.Values.Single().Key, "role = operator");
        Assert.NotNull(_b.Current.FindCredential(Secrets.Hash(session.Secret), _clock.GetUtcNow()));
        Synchronize();

        AssertRejected(session.Secret);
    }

    [Theory]
    [InlineData("sign-out")]
    [InlineData("password")]
    [InlineData("token")]
    public async Task A_clock_correction_does_not_undo_a_revocation(string method)
    {
        var jump = TimeSpan.FromDays(500);
        var expiresAt = _clock.GetUtcNow().AddDays(30);
        _a.AddUser("ann", Role.Viewer);
        var unaffected = _a.CreateToken("other", new AccessRights(Role.Viewer), expiresAt, "test");
        var secret = method == "token" ? _a.CreateToken("ci", new AccessRights(Role.Viewer), expiresAt, "test") : SignIn(_a)!.Secret;
        _a.Store.Flush();
        Synchronize();
        _clock.AdjustWallClock(jump);
        _a.Store.Refresh();
        switch (method)
        {
            case "sign-out":
                await new SessionManager(_a, _clock).EndExpiredAsync([secret]);
                break;
            case "password":
                Change(_a, new UserKind(_a, _clock), "ann", "role = viewer, password = another-password");
                break;
            default:
                Change(_a, new TokenKind(_a, _clock), "ci", body: null);
                break;
        }

        _clock.AdjustWallClock(-jump);
        _a.Store.Refresh();
        Synchronize();

        AssertRejected(secret);
        Assert.NotNull(_a.Current.FindCredential(Secrets.Hash(unaffected), _clock.GetUtcNow()));
    }

    [Fact]
    public void An_invitation_that_is_dated_in_the_future_is_rejected()
    {
        var hash = Secrets.Hash(_a.Invite(new InvitationOptions("ann"), "test").Secret);

        Assert.NotNull(_a.Current.FindInvitation(hash, _clock.GetUtcNow().AddHours(-1)));
        Assert.Null(_a.Current.FindInvitation(hash, _clock.GetUtcNow().AddDays(-2)));
    }

    private NewSession? SignIn(AccountStore seed) =>
        new SessionManager(seed, _clock).SignInWithPassword("ann", TestAccounts.Password, Browser);

    private void Change(AccountStore seed, IConfigKind kind, string name, string? body)
    {
        _clock.Advance(TimeSpan.FromSeconds(1));
        seed.Store.Update("test", config => kind.Prepare(name, body is null ? null : HoconReader.Read(body, name), config, Admin).Changes);
    }

    private void Synchronize()
    {
        _a.Store.Merge(_b.Store.Current.EntriesAndTombstones, completesSync: true);
        _b.Store.Merge(_a.Store.Current.EntriesAndTombstones, completesSync: true);
    }

    private void AssertRejected(string secret) =>
        Assert.All([_a, _b], seed => Assert.Null(seed.Current.FindCredential(Secrets.Hash(secret), _clock.GetUtcNow())));
}
