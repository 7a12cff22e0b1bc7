using System.Text.RegularExpressions;
using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.ControlPlane.Auth.Accounts;
using ClusterMonitor.Seed.Tests.ControlPlane.Auth;
using static System.Net.HttpStatusCode;

namespace ClusterMonitor.Seed.Tests.Web;

/// <summary>Submits the two-factor forms as a browser does, including their hidden fields.</summary>
[Slow]
public sealed partial class TwoFactorPageTests : WebTestKit
{
    private string _page = "";

    private string Key => GetHiddenFields()["key"];

    public override Task InitializeAsync() => StartAsync(Sys.ActorOf(Props.Create(() => new FakeApiRouter())));

    [Fact]
    public async Task A_user_enrolls_signs_in_with_a_recovery_code_and_turns_it_off()
    {
        Users.AddUser("ann", Role.Viewer);
        Assert.Equal(SeeOther, await SignInAsync());
        Assert.Equal(OK, await SubmitAsync("/account", ("two-factor", "add")));
        var key = Key;
        Assert.Equal(Forbidden, await SubmitAsync("/account", ("current", "incorrect"), ("code", GetCode())));
        Assert.Equal(Forbidden, await SubmitAsync("/account", ("current", TestAccounts.Password), ("code", "12")));
        Assert.Equal(key, Key);
        Assert.Empty(Users.Current.SecondFactors.Values);
        Assert.Equal(OK, await SubmitAsync("/account", ("current", TestAccounts.Password), ("code", GetCode())));
        var codes = RecoveryCodeRegex().Matches(_page).Select(match => match.Value).ToList();
        Assert.Equal(10, codes.Distinct().Count());

        // Reloading the page with the codes sends the form again.
        Assert.Equal(SeeOther, await SubmitAsync("/account", ("two-factor", "add"), ("key", key)));

        await SubmitAsync("/signout");
        Assert.Equal(OK, await SignInAsync());
        Assert.Equal(Unauthorized, await GetStatusAsync());
        Assert.Equal(Forbidden, await SubmitAsync("/signin", ("code", "12")));
        Assert.Equal(SeeOther, await SubmitAsync("/signin", ("code", codes[0])));
        Assert.Contains("Recovery codes left: 9", await Http.GetStringAsync(GetUrl("/account")), StringComparison.Ordinal);

        (string, string)[] form = [("two-factor", "remove"), ("current", TestAccounts.Password)];
        Assert.Equal(Forbidden, await SubmitAsync("/account", [.. form, ("code", codes[0])]));
        Assert.Equal(SeeOther, await SubmitAsync("/account", [.. form, ("code", codes[1])]));
        Assert.Equal(SeeOther, await SignInAsync());

        var audit = "";
        string[] expected = ["second-factor.create", "password and recovery code", "incorrect code", "second-factor.delete"];
        await AwaitAssertAsync(
            () =>
            {
                audit = AuditStore.Query(new AuditQuery { ToMs = long.MaxValue }, includeAdminOnly: true).ToString();
                Assert.All(expected, text => Assert.Contains(text, audit, StringComparison.Ordinal));
            },
            TimeSpan.FromSeconds(30));
        Assert.All(codes.Append(key), secret => Assert.DoesNotContain(secret, audit, StringComparison.Ordinal));
    }

    [Fact]
    public async Task The_first_admin_must_enroll_if_the_role_requires_it()
    {
        Users.RequireSecondFactor(Role.Admin);
        Users.Update("test", _ => [new SetupInvitation(Secrets.Hash("link"), DateTimeOffset.UtcNow.AddDays(1), "seed").ToChange()]);
        Assert.Equal(OK, await SubmitAsync("/signin", ("k", "link"), ("name", "a&b <c>"), ("password", TestAccounts.Password)));
        Assert.Contains("otpauth://totp/ClusterMonitor:a%26b%20%3Cc%3E%40127.0.0.1?secret=" + Key, _page, StringComparison.Ordinal);
        Assert.Equal(Unauthorized, await GetStatusAsync());

        var challenge = GetHiddenFields()["challenge"];
        Assert.Equal(OK, await SubmitAsync("/signin", ("code", GetCode())));
        Assert.Equal(OK, await GetStatusAsync());
        Assert.Equal(Forbidden, await SubmitAsync("/signin", ("challenge", challenge), ("code", "123456")));
        Assert.Contains("The sign-in has expired", _page, StringComparison.Ordinal);
    }

    [GeneratedRegex("<input type=\"hidden\" name=\"([^\"]+)\" value=\"([^\"]*)\">")]
    private static partial Regex HiddenFieldRegex();

    [GeneratedRegex("[A-Z2-7]{4}(-[A-Z2-7]{4}){3}")]
    private static partial Regex RecoveryCodeRegex();

    private string GetCode() => TestAccounts.GetCode(Key, DateTimeOffset.UtcNow);

    private Dictionary<string, string> GetHiddenFields() =>
        HiddenFieldRegex().Matches(_page).ToDictionary(match => match.Groups[1].Value, match => match.Groups[2].Value);

    private Task<HttpStatusCode> SignInAsync() => SubmitAsync("/signin", ("name", "ann"), ("password", TestAccounts.Password));

    private async Task<HttpStatusCode> GetStatusAsync()
    {
        using var response = await Http.GetAsync(GetUrl("/api/v1/me"));
        return response.StatusCode;
    }

    private async Task<HttpStatusCode> SubmitAsync(string path, params (string Name, string Value)[] fields)
    {
        using var form = new FormUrlEncodedContent(
            GetHiddenFields().Concat(fields.Select(field => KeyValuePair.Create(field.Name, field.Value))));
        using var response = await Http.PostAsync(GetUrl(path), form);
        _page = await response.Content.ReadAsStringAsync();
        return response.StatusCode;
    }
}
