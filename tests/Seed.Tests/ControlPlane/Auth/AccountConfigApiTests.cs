using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.ControlPlane.Auth.Accounts;
using static ClusterMonitor.Seed.Tests.Fleet.Nodes.NodeRegistryHarness;

namespace ClusterMonitor.Seed.Tests.ControlPlane.Auth;

/// <summary>Manages users and tokens through <c>/api/v1/config</c> of a complete seed.</summary>
[Slow]
public sealed class AccountConfigApiTests : SeedApiTestBase
{
    [Fact]
    public Task Only_an_admin_can_read_or_change_users_and_tokens() => RunAsync(async _ =>
    {
        var accounts = TestAccounts.Open(Folder);
        accounts.AddUser("bob", Role.Viewer);
        string[] secrets =
        [
            accounts.CreateToken(Role.Viewer, name: "bob"),
            accounts.CreateToken(Role.Operator),
            accounts.CreateToken(Role.Admin, purpose: "config"),
        ];
        foreach (var (secret, kind) in secrets.SelectMany(secret => new[] { (secret, "users"), (secret, "tokens") }))
        {
            Assert.Equal(403, (await SendAsync(secret, "GET", $"config/{kind}")).Status);
            Assert.Equal(403, (await SendAsync(secret, "GET", $"config/{kind}?format=hocon")).Status);
            Assert.Equal(403, (await SendAsync(secret, "GET", $"config/{kind}/bob")).Status);
            Assert.Equal(403, (await SendAsync(secret, "PUT", $"config/{kind}/bob", """{"role":"admin"}""")).Status);
            Assert.Equal(403, (await SendAsync(secret, "DELETE", $"config/{kind}/bob")).Status);
        }

        var admin = accounts.CreateToken(Role.Admin);
        foreach (var kind in new[] { "sessions", "invitations", "keys", "files", "meta", "code-attempts", "sign-in-challenges" })
        {
            Assert.Equal(404, (await SendAsync(admin, "GET", $"config/{kind}")).Status);
        }
    });

    [Fact]
    public Task A_token_secret_is_returned_once_and_survives_a_round_trip() => RunAsync(async _ =>
    {
        var admin = TestAccounts.CreateToken(Folder, Role.Admin);
        var created = await SendAsync(admin, "PUT", "config/tokens/ci", """{"purpose":"jobs","for":"1h"}""");
        Assert.Equal(201, created.Status);
        var secret = JsonElement.Parse(created.Body).GetProperty("secret").GetString()!;
        var me = await SendAsync(secret, "GET", "me");
        Assert.Equal(200, me.Status);

        var responses = await RoundTripAsync(admin, "tokens", "ci");
        Assert.DoesNotContain(secret, responses, StringComparison.Ordinal);
        Assert.DoesNotContain(Secrets.Hash(secret), created.Body + responses, StringComparison.Ordinal);
        Assert.Equal(me, await SendAsync(secret, "GET", "me"));
        Assert.Equal(400, (await SendAsync(admin, "PUT", "config/tokens/ci", $$"""{"hash":"{{Secrets.Hash("weak")}}"}""")).Status);

        Assert.Equal(200, (await SendAsync(admin, "DELETE", "config/tokens/ci")).Status);
        Assert.Equal(401, (await SendAsync(secret, "GET", "me")).Status);
        Assert.Equal(409, (await SendAsync(admin, "DELETE", "config/tokens/ann")).Status);
        Assert.Equal(409, (await SendAsync(admin, "PUT", "config/tokens/ann", """{"role":"operator"}""")).Status);
    });

    [Fact]
    public Task Changes_to_a_user_keep_the_password_and_apply_to_existing_sessions() => RunAsync(async _ =>
    {
        var admin = TestAccounts.CreateToken(Folder, Role.Admin);
        var created = await SendAsync(admin, "PUT", "config/users/bob", """{"role":"operator","password":"correct horse"}""");
        Assert.Equal(201, created.Status);
        var accounts = TestAccounts.Open(Folder);
        var bob = accounts.Current.Users.Find("bob")!;
        Assert.True(Passwords.Verify(bob.PasswordHash, "correct horse"));
        accounts.AddSession(bob, "phone");

        var responses = created.Body + await RoundTripAsync(admin, "users", "bob");
        Assert.DoesNotContain("correct horse", responses, StringComparison.Ordinal);

        // Every hash starts with this Base64-encoded header, whereas later characters may be escaped in JSON.
        Assert.DoesNotContain(bob.PasswordHash![..12], responses, StringComparison.Ordinal);
        Assert.Equal(200, (await SendAsync("phone", "PUT", "config/checks/a?dry-run", """{"ping":"a.example"}""")).Status);

        Assert.Equal(200, (await SendAsync(admin, "PUT", "config/users/bob", """{"role":"viewer"}""")).Status);
        Assert.Equal(bob.PasswordHash, TestAccounts.Open(Folder).Current.Users.Find("bob")!.PasswordHash);
        Assert.Equal(403, (await SendAsync("phone", "PUT", "config/checks/a?dry-run", """{"ping":"a.example"}""")).Status);
        Assert.Equal(409, (await SendAsync(admin, "PUT", "config/users/BOB", "{}")).Status);

        Assert.Equal(200, (await SendAsync(admin, "DELETE", "config/users/bob")).Status);
        Assert.Equal(201, (await SendAsync(admin, "PUT", "config/users/bob", "{}")).Status);
        Assert.Equal(401, (await SendAsync("phone", "GET", "me")).Status);
    });

    [Fact]
    public Task A_second_factor_is_never_returned_and_survives_changes_to_the_user() => RunAsync(async _ =>
    {
        var accounts = TestAccounts.Open(Folder);
        accounts.AddSecondFactor(accounts.AddUser("bob", Role.Viewer));
        var admin = accounts.CreateToken(Role.Admin);
        var responses = await RoundTripAsync(admin, "users", "bob")
            + (await SendAsync(admin, "GET", "config/second-factors")).Body
            + (await SendAsync(admin, "GET", "config/second-factors?format=hocon")).Body;
        Assert.Contains(SecondFactor.RecoveryHashesKey, responses, StringComparison.Ordinal);
        Assert.All(
            accounts.Current.SecondFactors.Find("bob")!.RecoveryHashes.Add(TestAccounts.TotpKey),
            secret => Assert.DoesNotContain(secret, responses, StringComparison.Ordinal));

        Assert.Equal(400, (await SendAsync(admin, "PUT", "config/users/bob", """{"two-factor":"off"}""")).Status);
        Assert.Contains("\"two-factor\":", (await SendAsync(admin, "PUT", "config/users/bob", "{}")).Body, StringComparison.Ordinal);
        var invalid = await SendAsync(admin, "PUT", "config/settings/two-factor", """{"required-role":"owner"}""");
        Assert.Contains("required-role must be one of none, admin, operator, viewer", invalid.Body, StringComparison.Ordinal);
        Assert.Equal(403, (await SendAsync(accounts.CreateToken(Role.Operator), "DELETE", "config/second-factors/bob")).Status);
        Assert.Equal(200, (await SendAsync(admin, "DELETE", "config/users/bob")).Status);
        Assert.Empty(TestAccounts.Open(Folder).Current.SecondFactors.Values);
    });

    [Fact]
    public Task Sessions_ended_by_a_two_factor_requirement_stay_invalid_after_it_is_lifted() => RunAsync(async _ =>
    {
        var accounts = TestAccounts.Open(Folder);
        var admin = accounts.CreateToken(Role.Admin);
        foreach (var (name, role) in new[] { ("bob", Role.Operator), ("dan", Role.Operator), ("eve", Role.Viewer) })
        {
            accounts.AddSession(accounts.AddUser(name, role), name);
        }

        var link = accounts.Invite(new InvitationOptions("eve") { Role = Role.Operator, Lifetime = TimeSpan.FromHours(1) }, "test");
        var guest = new SessionManager(accounts, TimeProvider.System).Redeem(Secrets.Hash(link.Secret), "", null, new("192.0.2.1", ""))!;
        Assert.Equal(200, (await SendAsync(guest.Secret, "GET", "me")).Status);
        Assert.Equal(201, (await SendAsync(admin, "PUT", "config/settings/two-factor", """{"required-role":"operator"}""")).Status);

        Assert.Equal(200, (await SendAsync(admin, "PUT", "config/users/bob", """{"role":"viewer"}""")).Status);
        Assert.Equal(200, (await SendAsync(admin, "DELETE", "config/settings/two-factor")).Status);

        foreach (var secret in new[] { "bob", "dan", guest.Secret })
        {
            Assert.Equal(401, (await SendAsync(secret, "GET", "me")).Status);
        }

        Assert.Equal(200, (await SendAsync("eve", "GET", "me")).Status);
    });

    [Fact]
    public Task The_first_admin_link_creates_an_admin_who_cannot_be_removed_until_there_is_another() => RunAsync(async seed =>
    {
        await WaitUntilAsync(() => seed.FirstAdminLink.Length > 0);
        using var http = new HttpClient(new HttpClientHandler { AllowAutoRedirect = false });
        using var form = new FormUrlEncodedContent(
            [new("k", seed.FirstAdminLink.Split("?k=")[1]), new("name", "root"), new("password", "correct horse")]);
        using var response = await http.PostAsync(new Uri(seed.FirstAdminLink), form);
        var root = response.Headers.GetValues("Set-Cookie").Single().Split('=', ';')[1];
        await WaitUntilAsync(() => seed.FirstAdminLink.Length == 0);
        Assert.Contains("\"author\":\"root\"", (await SendAsync(root, "GET", "config/users")).Body, StringComparison.Ordinal);

        Assert.Equal(201, (await SendAsync(root, "PUT", "config/users/bob", """{"role":"admin"}""")).Status);
        Assert.Contains("role admin, first admin", (await SendAsync(root, "GET", "audit?action=user")).Body, StringComparison.Ordinal);
        Assert.Equal(409, (await SendAsync(root, "DELETE", "config/users/root")).Status);
        Assert.Equal(409, (await SendAsync(root, "PUT", "config/users/root", """{"role":"operator"}""")).Status);
        Assert.Equal(409, (await SendAsync(root, "PUT", "config/users/root", """{"role":"admin","expires":"2200-01-01"}""")).Status);
        Assert.Equal(200, (await SendAsync(root, "PUT", "config/users/bob", """{"role":"admin","password":"battery staple"}""")).Status);
        Assert.Equal(200, (await SendAsync(root, "DELETE", "config/users/root")).Status);
    });

    [Fact]
    public Task Omitting_a_limit_causes_a_warning_and_the_audit_log_finds_the_change_by_resource() => RunAsync(async _ =>
    {
        var admin = TestAccounts.CreateToken(Folder, Role.Admin);
        foreach (var (path, body, warning) in new[]
        {
            ("config/users/eve", """{"nodes":["beta"]}""", "eve is no longer limited to nodes beta"),
            ("config/users/fay", """{"expires":"2200-01-01"}""", "the access of fay no longer expires"),
            ("config/tokens/ci", """{"checks":["shop"]}""", "ci is no longer limited to checks shop"),
            ("config/tokens/cron", """{"purpose":"jobs"}""", "cron is no longer limited to the purpose jobs"),
        })
        {
            await SendAsync(admin, "PUT", path, body);
            Assert.Contains("\"warnings\":[]", (await SendAsync(admin, "PUT", path, body)).Body, StringComparison.Ordinal);
            Assert.Contains(warning, (await SendAsync(admin, "PUT", path, """{"role":"viewer"}""")).Body, StringComparison.Ordinal);
        }

        var entries = JsonElement.Parse((await SendAsync(admin, "GET", "audit?action=token&user=ANN")).Body).EnumerateArray();
        Assert.Equal(["tokens/ci", "tokens/cron"], entries.Select(e => e.GetProperty("target").GetString()).Order(StringComparer.Ordinal)
            .Distinct());
    });

    [Fact]
    public Task A_denied_query_names_the_fix_and_is_audited_with_its_resource() => RunAsync(async _ =>
    {
        var admin = TestAccounts.CreateToken(Folder, Role.Admin);
        var denied = await SendAsync(TestAccounts.CreateToken(Folder, Role.Operator, name: "ci"), "GET", "config/users");
        Assert.Contains("`clustermonitor token create NAME --role admin`", denied.Body, StringComparison.Ordinal);

        // A command waits until the audit log has been written.
        await SendAsync(admin, "PUT", "config/users/bob", "{}");
        var entry = Assert.Single(JsonElement.Parse((await SendAsync(admin, "GET", "audit?user=ci")).Body).EnumerateArray());
        Assert.Equal("config.list users", $"{entry.GetProperty("action")} {entry.GetProperty("target")}");
    });

    /// <summary>Sends an entry back unchanged, and returns the text of all responses that contain it.</summary>
    private async Task<string> RoundTripAsync(string secret, string kind, string name)
    {
        var entry = await SendAsync(secret, "GET", $"config/{kind}/{name}");
        (int Status, string Body)[] responses =
        [
            entry,
            await SendAsync(secret, "PUT", $"config/{kind}/{name}", entry.Body),
            await SendAsync(secret, "GET", $"config/{kind}"),
            await SendAsync(secret, "GET", $"config/{kind}?format=hocon"),
            await SendAsync(secret, "GET", "audit"),
        ];
        Assert.All(responses, response => Assert.Equal(200, response.Status));
        return string.Concat(responses.Select(response => response.Body));
    }
}
