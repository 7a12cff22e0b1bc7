using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.ControlPlane.Auth.Accounts;

namespace ClusterMonitor.Seed.Tests.ControlPlane.Auth;

public sealed class SessionManagerTests : DataFolderTestBase
{
    private static readonly ClientInfo Browser = new("192.0.2.1", "Firefox");

    private readonly ManualTimeProvider _clock = new(DateTimeOffset.FromUnixTimeSeconds(1_800_000_000));
    private readonly AccountStore _accounts;
    private readonly SessionManager _sessions;

    public SessionManagerTests()
    {
        _accounts = TestAccounts.Open(Folder, _clock);
        _sessions = new SessionManager(_accounts, _clock);
    }

    [Theory]
    [InlineData("")]
    [InlineData("viewer")]
    public void A_create_only_invitation_does_not_modify_an_existing_user(string role)
    {
        var user = _accounts.AddUser("ann", Role.Admin);
        var handler = new InvitationHandler(_accounts, _clock);

        var error = Assert.Throws<UserError>(() => handler.Invite(new InviteUser { Name = "Ann", Role = role, CreateOnly = true }, "/"));

        Assert.StartsWith("ann already exists", error.Message, StringComparison.Ordinal);
        Assert.Equal(user, _accounts.Current.Users.Find("ann"));
        Assert.False(handler.Invite(new InviteUser { Name = "bob", Role = role, CreateOnly = true }, "/").IsExistingUser);
    }

    [Fact]
    public void An_unused_invitation_expires_after_30_days()
    {
        var first = _accounts.Invite(new InvitationOptions("ann"), "test");
        var second = _accounts.Invite(new InvitationOptions("bob"), "test");
        _clock.Advance(TimeSpan.FromDays(30) - TimeSpan.FromSeconds(1));
        Assert.NotNull(Redeem(first));
        _clock.Advance(TimeSpan.FromSeconds(1));
        Assert.Null(Redeem(second));
    }

    [Fact]
    public void A_session_expires_after_30_days_and_the_password_remains_valid()
    {
        _accounts.AddUser("ann", Role.Viewer);
        AssertExpiresAfter(TimeSpan.FromDays(30), _sessions.SignInWithPassword("ANN", TestAccounts.Password, Browser)!.Secret);
        Assert.NotNull(_sessions.SignInWithPassword("ann", TestAccounts.Password, Browser));
    }

    [Fact]
    public void A_token_expires() => AssertExpiresAfter(
        TimeSpan.FromHours(1), _accounts.CreateToken("ci", new AccessRights(Role.Viewer), _clock.GetUtcNow().AddHours(1), "test"));

    [Fact]
    public void A_password_does_not_extend_the_lifetime_of_an_invitation()
    {
        var invitation = _accounts.Invite(new InvitationOptions("ann") { Lifetime = TimeSpan.FromHours(2) }, "test");
        AssertExpiresAfter(TimeSpan.FromHours(2), Redeem(invitation, TestAccounts.PasswordHash)!.Secret);
        Assert.Null(_sessions.SignInWithPassword("ann", TestAccounts.Password, Browser));
    }

    [Fact]
    public void An_invitation_without_a_role_grants_viewer_and_leaves_an_existing_operator_unchanged()
    {
        var ann = _accounts.AddUser("ann", Role.Operator);
        var session = Redeem(_accounts.Invite(new InvitationOptions("ann"), "test"), "bmV3")!;
        Assert.Equal(Role.Viewer, FindCaller(session.Secret)!.Role);
        Assert.Equal(ann, _accounts.Current.Users.Find("ann"));
    }

    [Fact]
    public void A_temporary_invitation_does_not_promote_an_existing_user()
    {
        var ann = _accounts.AddUser("ann", Role.Viewer);
        var options = new InvitationOptions("ann") { Role = Role.Operator, Lifetime = TimeSpan.FromHours(2) };
        var session = Redeem(_accounts.Invite(options, "test"))!;
        Assert.Equal(Role.Operator, FindCaller(session.Secret)!.Role);
        AssertExpiresAfter(TimeSpan.FromHours(2), session.Secret);
        Assert.Equal(ann, _accounts.Current.Users.Find("ann"));
    }

    [Fact]
    public void A_password_reset_ends_the_other_sessions()
    {
        _accounts.AddSession(_accounts.AddUser("ann", Role.Operator), "phone");
        var session = Redeem(_accounts.Invite(new InvitationOptions("ann") { Role = Role.Operator }, "test"), "bmV3")!;
        Assert.Equal(Role.Operator, FindCaller(session.Secret)!.Role);
        Assert.Null(FindCaller("phone"));
    }

    [Fact]
    public void Revocation_ends_sessions_and_cancels_links_even_if_the_name_is_reused()
    {
        _accounts.AddSession(_accounts.AddUser("ann", Role.Operator), "phone");
        var reset = _accounts.Invite(new InvitationOptions("ann") { Role = Role.Operator }, "test");
        var guest = _accounts.Invite(new InvitationOptions("ann"), "test");
        _accounts.Delete(User.Kind, "ann", _clock);
        _accounts.AddUser("ann", Role.Admin);
        Assert.Null(FindCaller("phone"));
        Assert.Null(Redeem(reset));
        Assert.Null(Redeem(guest));
    }

    [Fact]
    public async Task An_external_user_cannot_take_over_a_local_user()
    {
        var identity = new ExternalIdentity("https://id.example", "42");
        User[] localUsers =
        [
            _accounts.AddUser("ann", Role.Admin),
            _accounts.AddUser(ApiToken.CreateUniqueKey("Ann", Secrets.Hash("https://id.example\n42")), Role.Admin),
        ];
        var session = await _sessions.SignInExternalAsync("Ann", identity, new AccessRights(Role.Viewer), Browser);
        Assert.Equal(Role.Viewer, FindCaller(session.Secret)!.Role);
        Assert.All(localUsers, user => Assert.Equal(user, _accounts.Current.Users.Find(user.Name)));

        var renamed = await _sessions.SignInExternalAsync("bob", identity, new AccessRights(Role.Viewer), Browser);
        Assert.Equal(session.Caller.Name, renamed.Caller.Name);
        Assert.Throws<UserError>(() => _accounts.Invite(new InvitationOptions(session.Caller.Name), "test"));
        AssertExpiresAfter(TimeSpan.FromHours(12), session.Secret);
    }

    [Theory]
    [InlineData("prometheus")]
    [InlineData("a/b")]
    [InlineData("..")]
    public async Task An_external_user_gets_another_name_if_it_belongs_to_a_token_or_is_invalid_in_a_path(string name)
    {
        _accounts.CreateToken(Role.Viewer, name: "prometheus");
        var session = await _sessions.SignInExternalAsync(name, new("https://id.example", "42"), new AccessRights(Role.Viewer), Browser);
        Assert.Matches("^[a-z-]+-[0-9a-f]{8}$", session.Caller.Name);
    }

    private NewSession? Redeem(CreatedInvitation invitation, string? passwordHash = null) =>
        _sessions.Redeem(Secrets.Hash(invitation.Secret), "", passwordHash, Browser);

    private Caller? FindCaller(string secret) => _accounts.Current.FindCredential(Secrets.Hash(secret), _clock.GetUtcNow())?.Caller;

    private void AssertExpiresAfter(TimeSpan lifetime, string secret)
    {
        _clock.Advance(lifetime - TimeSpan.FromSeconds(1));
        Assert.NotNull(FindCaller(secret));
        _clock.Advance(TimeSpan.FromSeconds(1));
        Assert.Null(FindCaller(secret));
    }
}
