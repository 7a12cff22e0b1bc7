using ClusterMonitor.Client.Configuration;
using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.ControlPlane.Auth.Accounts;
using ClusterMonitor.Seed.ControlPlane.Store;
using ClusterMonitor.Seed.Tests.Configuration;

namespace ClusterMonitor.Seed.Tests.ControlPlane.Auth;

public sealed class UserRemovalTests : ConfigTestBase
{
    private AccountStore Accounts => field ??= new AccountStore(Store, TimeProvider.System, _ => { });

    private protected override IEnumerable<IConfigKind> OtherKinds =>
        [new UserKind(Accounts, TimeProvider.System), new TokenKind(Accounts, TimeProvider.System)];

    [Fact]
    public void A_token_that_a_token_created_belongs_to_the_same_user()
    {
        Put("tokens", "first", "role = admin", new Caller("bob", Role.Admin, "session"));
        Put("tokens", "second", "role = admin", new Caller("first", Role.Admin, "token"));
        Put("tokens", "other", "role = admin");

        Assert.Equal(["first", "second"], AccountEntry.FindTokensCreatedBy(Service.List("tokens"), "bob"));
    }

    [Fact]
    public void Removing_a_user_cancels_the_unused_invitations_that_they_created()
    {
        Put("users", "bob", "role = viewer");
        Accounts.Invite(new InvitationOptions("carol") { Role = Role.Viewer }, "bob");
        Accounts.Invite(new InvitationOptions("dave") { Role = Role.Viewer }, "ann");

        var warning = Assert.Single(Delete("users", "bob").Warnings);

        Assert.Equal("canceled the unused invitation that bob created for carol", warning);
        Assert.Equal("dave", Assert.IsType<UserInvitation>(Assert.Single(Accounts.Current.Invitations.Values)).UserName);
    }
}
