using System.Net.Http.Json;
using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.ControlPlane.Auth.Accounts;
using ClusterMonitor.Seed.Tests.ControlPlane.Auth;
using static System.Net.HttpStatusCode;

namespace ClusterMonitor.Seed.Tests.Web;

/// <summary>Tests the account page and the routes for sessions, passwords and invitations.</summary>
[Slow]
public sealed class AccountTests : WebTestKit
{
    public override Task InitializeAsync() => StartAsync(Sys.ActorOf(Props.Create(() => new FakeApiRouter())));

    [Fact]
    public async Task Users_list_and_end_only_their_own_sessions_and_admins_all()
    {
        var ann = Users.AddUser("ann", Role.Viewer);
        var phone = Users.AddSession(ann, "phone");
        Users.AddSession(ann, "laptop");
        var bob = Users.AddSession(Users.AddUser("bob", Role.Operator), "bob");
        Users.AddSession(Users.AddUser("root", Role.Admin), "root");

        Assert.Equal(["ann", "ann"], await ListUsersAsync("laptop", ""));
        Assert.Empty(await ListUsersAsync("laptop", "?user=bob"));
        Assert.Equal(NotFound, await PostAsync("laptop", $"sessions/{bob.Id}/end", new { }));
        Assert.Equal(OK, await PostAsync("laptop", $"sessions/{phone.Id}/end", new { }));
        Assert.Equal((Unauthorized, OK), (await GetStatusAsync("phone"), await GetStatusAsync("bob")));

        Assert.Equal(["ann", "bob", "root"], await ListUsersAsync("root", ""));
        Assert.Equal(["bob"], await ListUsersAsync("root", "?user=BOB"));
        Assert.Equal(OK, await PostAsync("root", $"sessions/{bob.Id}/end", new { }));
        Assert.Equal(Unauthorized, await GetStatusAsync("bob"));
    }

    [Fact]
    public async Task A_token_has_no_access_to_the_account_of_a_user_with_the_same_name()
    {
        Users.AddSession(Users.AddUser("ann", Role.Viewer), "laptop");
        var token = Users.CreateToken(Role.Operator);
        Assert.Empty(await ListUsersAsync(token, ""));
        Assert.Equal(BadRequest, await ChangePasswordAsync(token, TestAccounts.Password, "battery staple"));
    }

    [Fact]
    public async Task Changing_the_password_requires_the_current_one_and_ends_the_other_sessions()
    {
        var ann = Users.AddUser("ann", Role.Viewer);
        Users.AddSession(ann, "phone");
        Users.AddSession(ann, "laptop");
        Assert.Equal(Forbidden, await ChangePasswordAsync("laptop", "incorrect", "battery staple"));
        Assert.Equal(BadRequest, await ChangePasswordAsync("laptop", TestAccounts.Password, "short"));
        Assert.Equal(OK, await GetStatusAsync("phone"));

        Assert.Equal(OK, await ChangePasswordAsync("laptop", TestAccounts.Password, "battery staple"));
        Assert.Equal((Unauthorized, OK), (await GetStatusAsync("phone"), await GetStatusAsync("laptop")));
        Assert.Equal(Forbidden, await SubmitAsync("/signin", ("name", "ann"), ("password", TestAccounts.Password)));
        Assert.Equal(SeeOther, await SubmitAsync("/signin", ("name", "ann"), ("password", "battery staple")));
    }

    [Fact]
    public async Task A_viewer_uses_the_account_page_with_plain_forms()
    {
        var phone = Users.AddSession(Users.AddUser("<i>ann", Role.Viewer), "phone");
        var bob = Users.AddSession(Users.AddUser("bob", Role.Viewer), "bob");
        Assert.Equal(SeeOther, await SubmitAsync("/signin", ("name", "<i>ann"), ("password", TestAccounts.Password)));
        Assert.Contains("href=\"account\"", await Http.GetStringAsync(GetUrl("/")), StringComparison.Ordinal);
        var page = await Http.GetStringAsync(GetUrl("/account"));
        Assert.Contains($"name=\"end\" value=\"{phone.Id}\"", page, StringComparison.Ordinal);
        Assert.DoesNotContain(bob.Id, page, StringComparison.Ordinal);
        Assert.DoesNotContain("<i>", page, StringComparison.Ordinal);

        Assert.Equal(NotFound, await SubmitAsync("/account", ("end", bob.Id)));
        Assert.Equal(SeeOther, await SubmitAsync("/account", ("end", phone.Id)));
        Assert.DoesNotContain(phone.Id, await Http.GetStringAsync(GetUrl("/account")), StringComparison.Ordinal);

        (string, string)[] form = [("current", TestAccounts.Password), ("password", "battery staple")];
        Assert.Equal(BadRequest, await SubmitAsync("/account", [.. form, ("confirm", "battery stable")]));
        Assert.Equal(SeeOther, await SubmitAsync("/account", [.. form, ("confirm", "battery staple")]));
        Assert.True(Passwords.Verify(Users.Current.Users.Find("<i>ann")!.PasswordHash, "battery staple"));
    }

    [Fact]
    public async Task An_admin_creates_a_link_that_signs_in_once()
    {
        Users.AddSession(Users.AddUser("root", Role.Admin), "root");
        Assert.Equal(Forbidden, await PostAsync(Users.CreateToken(Role.Operator), "invitations", new { name = "bob" }));
        Assert.Equal(Conflict, await PostAsync("root", "invitations", new { name = "root", role = "viewer" }));
        Assert.Equal(BadRequest, await PostAsync("root", "invitations", new { name = "bob", nodes = Array.Empty<string>() }));
        Assert.Equal(BadRequest, await PostAsync("root", "invitations", new { name = "bob", role = "owner" }));
        Assert.Equal(BadRequest, await PostAsync("root", "invitations", new { name = "bob", @for = "9999999d" }));

        using var response = await Http.PostAsJsonAsync(GetUrl("/api/v1/invitations"), new { name = "bob", role = "operator" });
        var url = (await response.Content.ReadFromJsonAsync<JsonElement>()).GetProperty("url").GetString()!.Split("?k=");
        Assert.Equal(GetUrl("/signin").AbsoluteUri, url[0]);
        Assert.Equal(SeeOther, await SubmitAsync("/signin", ("k", url[1])));
        Assert.Equal("operator", (await Http.GetFromJsonAsync<JsonElement>(GetUrl("/api/v1/me"))).GetProperty("role").GetString());
        Assert.Equal(Forbidden, await SubmitAsync("/signin", ("k", url[1])));
    }

    [Fact]
    public async Task An_invitation_never_changes_an_existing_user()
    {
        Users.AddSession(Users.AddUser("root", Role.Admin), "root");
        var expiresAt = DateTimeOffset.FromUnixTimeSeconds(DateTimeOffset.UtcNow.AddHours(1).ToUnixTimeSeconds());
        var bob = Users.AddUser("bob", Role.Operator) with { ExpiresAt = expiresAt };
        Users.Update("test", _ => [bob.ToChange()]);

        Assert.Equal(Conflict, await PostAsync("root", "invitations", new { name = "bob", role = "viewer" }));
        Assert.Equal(Conflict, await PostAsync("root", "invitations", new { name = "bob", role = "admin" }));
        Assert.Equal(Conflict, await PostAsync("root", "invitations", new { name = "bob", role = "operator", nodes = new[] { "a" } }));
        Assert.Equal(OK, await PostAsync("root", "invitations", new { name = "bob", role = "operator" }));

        Assert.Equal(bob, Users.Current.Users.Find("bob"));
    }

    [Fact]
    public async Task A_reset_link_does_not_change_the_user_and_expires_with_the_access()
    {
        Users.AddSession(Users.AddUser("root", Role.Admin), "root");
        var expiresAt = DateTimeOffset.FromUnixTimeSeconds(DateTimeOffset.UtcNow.AddHours(1).ToUnixTimeSeconds());
        var bob = Users.AddUser("bob", Role.Operator) with { ExpiresAt = expiresAt };
        var eve = Users.AddUser("eve", Role.Viewer) with { ExpiresAt = expiresAt.AddHours(-2) };
        Users.Update("test", _ => [bob.ToChange(), eve.ToChange()]);
        Assert.Equal(Forbidden, await PostAsync(Users.CreateToken(Role.Operator), "password-resets", new { name = "bob" }));
        Assert.Equal(BadRequest, await PostAsync("root", "password-resets", new { name = "eve" }));
        Assert.Equal(BadRequest, await PostAsync("root", "password-resets", new { name = "hal" }));
        Assert.Null(Users.Current.Users.Find("hal"));

        using var response = await Http.PostAsJsonAsync(GetUrl("/api/v1/password-resets"), new { name = "bob" });
        var link = await response.Content.ReadFromJsonAsync<JsonElement>();
        Assert.Equal(expiresAt, link.GetProperty("until").GetDateTimeOffset());
        var secret = link.GetProperty("url").GetString()!.Split("?k=")[1];
        Assert.Equal(SeeOther, await SubmitAsync("/signin", ("k", secret), ("password", "battery staple"), ("confirm", "battery staple")));
        var updated = Users.Current.Users.Find("bob")!;
        Assert.True(Passwords.Verify(updated.PasswordHash, "battery staple"));
        Assert.Equal(expiresAt, updated.ExpiresAt);
        Assert.Equal(Role.Operator, updated.Rights.Role);
    }

    [Theory]
    [InlineData("POST", "invitations", """{"name":"hal","node":"beta"}""", BadRequest, "\"field\":\"node\"")]
    [InlineData("POST", "invitations", """{"name":"hal","nodes":"beta"}""", BadRequest, "\"field\":\"nodes\"")]
    [InlineData("POST", "invitations?nodes=beta", """{"name":"hal"}""", BadRequest, "unknown query parameter")]
    [InlineData("POST", "join-tokens", """{"name":"web-*"}""", BadRequest, "did you mean names?")]
    [InlineData("POST", "join-tokens", """{"kubernetes":"my cluster"}""", BadRequest, "such as prod")]
    [InlineData("POST", "join-tokens", """{"kubernetes":"prod","names":"web-*"}""", BadRequest, "named after the cluster")]
    [InlineData("GET", "audit?usr=root", "", BadRequest, "did you mean user?")]
    [InlineData("GET", "config/checks?fromat=hocon", "", BadRequest, "did you mean format?")]
    [InlineData("DELETE", "nodes/web-1?dryrun", "", BadRequest, "unknown query parameter")]
    [InlineData("POST", "config/checks", "{}", MethodNotAllowed, "use PUT or DELETE")]
    [InlineData("POST", "silences", """{"why":"a","reason":"b"}""", BadRequest, "specify only one")]
    [InlineData("POST", "silences", """{"why":"a","why":"b"}""", BadRequest, "duplicate key")]
    [InlineData("GET", "events?since=1h&since=2h", "", BadRequest, "is repeated")]
    [InlineData("GET", "nodes/web-1/history?metric=cpu&step=10", "", BadRequest, "10s, 10m or 10h")]
    [InlineData("GET", "nodes/web-1/history?step=10s", "", BadRequest, "is required\"")]
    [InlineData("GET", "me?_=1", "", BadRequest, "unknown query parameter")]
    [InlineData("POST", "alerts/a1/acknowledge", """{"other":1}""", BadRequest, "\"field\":\"other\"")]
    public async Task Routes_reject_unknown_input(string method, string path, string body, HttpStatusCode status, string text)
    {
        SignIn(Role.Admin);
        using var request = new HttpRequestMessage(
            HttpMethod.Parse(method), GetUrl("/api/v1/" + path))
        { Content = new StringContent(body) };
        using var response = await Http.SendAsync(request);
        Assert.Equal(status, response.StatusCode);
        Assert.Contains(text, await response.Content.ReadAsStringAsync(), StringComparison.Ordinal);
        Assert.Null(Users.Current.Users.Find("hal"));
    }

    [Fact]
    public async Task The_pages_mention_a_missing_admin_and_the_scope()
    {
        Assert.Contains("No admin exists", await Http.GetStringAsync(GetUrl("/signin")), StringComparison.Ordinal);
        Users.AddUser("root", Role.Admin);
        Assert.DoesNotContain("No admin exists", await Http.GetStringAsync(GetUrl("/signin")), StringComparison.Ordinal);

        SignIn(Role.Viewer, new(["beta"], []));
        Assert.Contains("limited to nodes beta", await Http.GetStringAsync(GetUrl("/account")), StringComparison.Ordinal);
        Assert.Contains("\"scope\":{\"nodes\":[\"beta\"]", await Http.GetStringAsync(GetUrl("/api/v1/me")), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Mozilla/5.0 (X11; Linux x86_64) AppleWebKit/537.36 Chrome/140.0 Safari/537.36", "Chrome on Linux")]
    [InlineData("Mozilla/5.0 (iPhone; CPU iPhone OS 18_0 like Mac OS X) Version/18.0 Safari/604.1", "Safari on iOS")]
    [InlineData("curl/8.5.0", "curl/8.5.0")]
    public void Describes_the_browser(string userAgent, string expected) =>
        Assert.Equal(expected, new ClientInfo("", userAgent).DescribeBrowser());

    private async Task<List<string?>> ListUsersAsync(string secret, string query)
    {
        Http.DefaultRequestHeaders.Authorization = new("Bearer", secret);
        var sessions = await Http.GetFromJsonAsync<JsonElement>(GetUrl("/api/v1/sessions" + query));
        return [.. sessions.EnumerateArray().Select(session => session.GetProperty("user").GetString()).Order(StringComparer.Ordinal)];
    }

    private async Task<HttpStatusCode> GetStatusAsync(string secret)
    {
        Http.DefaultRequestHeaders.Authorization = new("Bearer", secret);
        using var response = await Http.GetAsync(GetUrl("/api/v1/me"));
        return response.StatusCode;
    }

    private Task<HttpStatusCode> ChangePasswordAsync(string secret, string current, string updated) =>
        PostAsync(secret, "me/password", new { current_password = current, new_password = updated });

    private async Task<HttpStatusCode> PostAsync(string secret, string path, object body)
    {
        Http.DefaultRequestHeaders.Authorization = new("Bearer", secret);
        using var response = await Http.PostAsJsonAsync(GetUrl("/api/v1/" + path), body);
        return response.StatusCode;
    }

    private async Task<HttpStatusCode> SubmitAsync(string path, params (string Name, string Value)[] fields)
    {
        Http.DefaultRequestHeaders.Authorization = null;
        using var form = new FormUrlEncodedContent(fields.Select(field => KeyValuePair.Create(field.Name, field.Value)));
        using var response = await Http.PostAsync(GetUrl(path), form);
        return response.StatusCode;
    }
}
