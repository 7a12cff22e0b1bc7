using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.ControlPlane.Auth.Accounts;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using static ClusterMonitor.Seed.Web.SignIn.SignInPages;

namespace ClusterMonitor.Seed.Web.SignIn;

/// <summary>Serves <c>/account</c>, where users manage their password, second factor and sessions. It needs no JavaScript.</summary>
internal sealed class AccountPage(WebSettings settings, AccountService accounts)
{
    private static readonly string CurrentPasswordField =
        CreatePasswordField("current", "Current password", "current-password", "required");

    public void Map(WebApplication app)
    {
        app.MapGet("/account", context => SendAsync(context, StatusCodes.Status200OK, RenderResult(context.Request)))
            .RequirePermission(Permission.Read);
        app.MapPost("/account", SubmitAsync).RequirePermission(Permission.Read);
    }

    private static string RenderResult(HttpRequest request) => request.Query["done"].ToString() switch
    {
        "password" => """<p class="notice ok" role="status">Your password has been changed, and your other sessions were signed out.</p>""",
        "session" => """<p class="notice ok" role="status">The session has ended.</p>""",
        "enrolled" => """<p class="notice ok" role="status">Two-factor authentication is on. Recovery codes are shown only once.</p>""",
        "two-factor" => """<p class="notice ok" role="status">Two-factor authentication is off.</p>""",
        _ => "",
    };

    private static string RenderPasswordForm(User? user) => user switch
    {
        { External: { } external } => $"""<p class="quiet">Your password is managed by {Encode(external.Issuer)}.</p>""",
        { PasswordHash: not null } => $"""
            <form class="stack" method="post" action="account">
            {CreateNameField(user.Name, "readonly")}
            {CurrentPasswordField}
            {CreateNewPasswordFields("required")}
            <button class="btn primary">Change password</button>
            </form>
            """,
        _ => """<p class="quiet">You are signed in without a password. To set one, ask an admin for a password reset link.</p>""",
    };

    private static string RenderSession(Session session, bool isCurrent)
    {
        var details = $"""
            <p><b>{Encode(session.UserName)}</b> from {Encode(session.Client.Address)}{(isCurrent ? " (this browser)" : "")}<br>
            <span class="quiet">{FormatTime(session.CreatedAt)} to {FormatTime(session.ExpiresAt)} UTC<br>
            {Encode(session.Client.DescribeBrowser())}</span></p>
            """;
        return isCurrent
            ? $"""<form class="session" method="post" action="signout">{details}<button class="btn">Sign out</button></form>"""
            : $"""
                <form class="session" method="post" action="account">
                {details}<button class="btn" name="end" value="{session.Id}">End session</button>
                </form>
                """;
    }

    private static string FormatTime(DateTimeOffset time) => time.UtcDateTime.ToString("yyyy-MM-dd HH:mm", CultureInfo.InvariantCulture);

    private async Task SubmitAsync(HttpContext context)
    {
        var credential = context.Features.GetRequiredFeature<Credential>();
        var form = await SignInEndpoints.ReadFormAsync(context).ConfigureAwait(false);
        try
        {
            if (form.TryGetValue("end", out var id))
            {
                await accounts.EndSessionAsync(credential, id.ToString()).ConfigureAwait(false);
                SignInEndpoints.Redirect(context, "account?done=session");
                return;
            }

            if (form["two-factor"] == "add")
            {
                await EnrollAsync(context, credential, form).ConfigureAwait(false);
                return;
            }

            if (form["two-factor"] == "remove")
            {
                await accounts.RemoveSecondFactorAsync(
                    credential, settings.GetClientAddress(context), form["current"].ToString(), form["code"].ToString())
                    .ConfigureAwait(false);
                SignInEndpoints.Redirect(context, "account?done=two-factor");
                return;
            }

            var password = form["password"].ToString();
            if (form["confirm"].ToString() != password)
            {
                throw new BadHttpRequestException("The passwords do not match.");
            }

            await accounts.ChangePasswordAsync(credential, settings.GetClientAddress(context), form["current"].ToString(), password)
                .ConfigureAwait(false);
            SignInEndpoints.Redirect(context, "account?done=password");
        }
        catch (BadHttpRequestException e)
        {
            await SendAsync(context, e.StatusCode, CreateAlert(e.Message)).ConfigureAwait(false);
        }
    }

    private async Task EnrollAsync(HttpContext context, Credential credential, IFormCollection form)
    {
        if (credential.User is not { PasswordHash: not null } user)
        {
            throw new BadHttpRequestException("To set up two-factor authentication, you must have a password.");
        }

        // Reloading the page with the recovery codes repeats the request.
        if (accounts.CountRecoveryCodes(user) is not null)
        {
            SignInEndpoints.Redirect(context, "account?done=enrolled");
            return;
        }

        var key = form["key"].ToString();
        BadHttpRequestException? error = null;
        MessagePage? page = null;
        if (key.Length > 0)
        {
            try
            {
                var codes = await accounts.AddSecondFactorAsync(
                    credential, settings.GetClientAddress(context), form["current"].ToString(), key, form["code"].ToString())
                    .ConfigureAwait(false);
                page = TwoFactorPages.CreateRecoveryCodesPage(codes, "account");
            }
            catch (BadHttpRequestException e)
            {
                error = e;
            }
        }

        var fields = CreateHiddenField("two-factor", "add") + CurrentPasswordField;
        page ??= TwoFactorPages.CreateEnrollmentPage(context.Request, "account", user.Name, key, fields, error?.Message ?? "");
        await page.SendAsync(context, error?.StatusCode ?? StatusCodes.Status200OK).ConfigureAwait(false);
    }

    private string RenderTwoFactorSection(User? user)
    {
        if (user is not { PasswordHash: not null })
        {
            return "";
        }

        var content = accounts.CountRecoveryCodes(user) is not { } count
            ? """
                <p>Off. Turn it on to require a code from an authenticator app when you sign in.</p>
                <button class="btn" name="two-factor" value="add">Set up</button>
                """
            : $"""
                <p>On. Recovery codes left: {count}. To change your device or get new recovery codes, turn it off and set it up again.
                {(accounts.RequiresSecondFactor(user) ? "Your role requires it, so you must then sign in again." : "")}</p>
                {CurrentPasswordField}{TwoFactorPages.CreateCodeField("")}
                <button class="btn" name="two-factor" value="remove">Turn off</button>
                """;
        return $"""<h2>Two-factor authentication</h2><form class="stack" method="post" action="account">{content}</form>""";
    }

    private Task SendAsync(HttpContext context, int statusCode, string messageHtml)
    {
        var credential = context.Features.GetRequiredFeature<Credential>();
        var sessions = accounts.GetSessions(credential).Reverse()
            .OrderByDescending(session => session.Hash == credential.Hash)
            .Select(session => RenderSession(session, session.Hash == credential.Hash))
            .DefaultIfEmpty("""<p class="quiet">This browser is signed in with a guest link or token and has no other sessions.</p>""");
        var limit = credential.Caller.Scope is { } scope ? $", limited to {Encode(scope.Describe())}" : "";
        return new MessagePage(
            "Account",
            $"""
            Signed in as {Encode(credential.Caller.Name)} with the {credential.Caller.Role.Name} role{limit}. <a href="./">Back to nodes</a>
            """,
            $"""
            {messageHtml}
            <h2>Password</h2>{RenderPasswordForm(credential.User)}
            {RenderTwoFactorSection(credential.User)}
            <h2>{(credential.Caller.Has(Permission.Administer) ? "Sessions of all users" : "Sessions")}</h2>{string.Concat(sessions)}
            """).SendAsync(context, statusCode);
    }
}
