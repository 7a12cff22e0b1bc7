using ClusterMonitor.Seed.ControlPlane.Audit;
using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.ControlPlane.Auth.Accounts;
using ClusterMonitor.Seed.Storage;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace ClusterMonitor.Seed.Web.SignIn;

/// <summary>Maps the pages for signing in with a password or an invitation and a second factor, and for signing out.</summary>
internal sealed class SignInEndpoints(
    WebSettings settings,
    RequestAuthenticator authenticator,
    SessionManager sessions,
    SessionCookies cookies,
    SignInThrottle throttle,
    OidcEndpoints oidc,
    AuditLog audit,
    ILogger logger)
{
    private const int MaxUserAgentLength = 200;

    public void Map(WebApplication app)
    {
        app.MapGet("/signin", ShowAsync).WithMetadata(new AllowAnonymousMetadata());
        app.MapPost("/signin", SignInAsync).WithMetadata(new AllowAnonymousMetadata());
        app.MapPost("/signout", SignOutAsync).WithMetadata(new AllowAnonymousMetadata());
    }

    public static void Redirect(HttpContext context, string relativeUrl)
    {
        // Prefix the URL with "./" to prevent open redirects through a URL that starts with a scheme or slashes.
        context.Response.StatusCode = StatusCodes.Status303SeeOther;
        context.Response.Headers.Location = "./" + (relativeUrl.All(c => c is > ' ' and <= '~') ? relativeUrl : "");
    }

    public static async Task<IFormCollection> ReadFormAsync(HttpContext context)
    {
        try
        {
            return context.Request.HasFormContentType
                ? await context.Request.ReadFormAsync(context.RequestAborted).ConfigureAwait(false)
                : FormCollection.Empty;
        }
        catch (InvalidDataException e)
        {
            throw new BadHttpRequestException($"invalid form data: {e.Message}", e);
        }
    }

    private static string? ValidateInvitationForm(Invitation invitation, string name, string password, IFormCollection form) =>
        invitation is SetupInvitation && AccountValidators.ValidateName(name) is { } nameError ? $"The name {nameError}."
        : invitation is GuestInvitation && password.Length > 0 ? "This link cannot set a password. Ask an admin for a new link."
        : (invitation is SetupInvitation || password.Length > 0) && Passwords.Validate(password) is { } error ? $"The password {error}."
        : form.TryGetValue("confirm", out var confirmation) && confirmation != password ? "The passwords do not match."
        : null;

    private static string DescribeInvitation(string? passwordHash) =>
        passwordHash is null ? "invitation" : "invitation with a new password";

    private async Task ShowAsync(HttpContext context)
    {
        var secret = context.Request.Query["k"].ToString();
        if (secret.Length == 0)
        {
            await SignInPages.CreatePasswordPage(returnUrl: "", authenticator.HasAdmin)
                .SendAsync(context, StatusCodes.Status200OK).ConfigureAwait(false);
        }
        else if (await authenticator.FindInvitationAsync(secret).ConfigureAwait(false) is { } invitation)
        {
            await SignInPages.CreateInvitationPage(invitation, secret).SendAsync(context, StatusCodes.Status200OK).ConfigureAwait(false);
        }
        else
        {
            await RejectInvitationAsync(context).ConfigureAwait(false);
        }
    }

    private async Task SignInAsync(HttpContext context)
    {
        var form = await ReadFormAsync(context).ConfigureAwait(false);
        await (form.ContainsKey("challenge") ? CompleteChallengeAsync(context, form)
            : form.ContainsKey("name") && !form.ContainsKey("k") ? SignInWithPasswordAsync(context, form)
            : RedeemAsync(context, form)).ConfigureAwait(false);
    }

    private async Task CompleteChallengeAsync(HttpContext context, IFormCollection form)
    {
        var secret = form["challenge"].ToString();
        var returnUrl = form["next"].ToString();
        var key = form["key"].ToString();
        if (await authenticator.FindChallengeAsync(secret).ConfigureAwait(false) is not { } challenge)
        {
            var expired = TwoFactorPages.CreateError(new CodeVerification(CodeResult.Expired));
            var message = authenticator.RestoreNotice is { } notice ? $"The {notice}." : expired.Message;
            await SignInPages.CreatePasswordPage(returnUrl, authenticator.HasAdmin, error: message)
                .SendAsync(context, expired.StatusCode).ConfigureAwait(false);
            return;
        }

        BadHttpRequestException error;
        try
        {
            var client = GetClient(settings, context);
            var (verification, session) = sessions.CompleteChallenge(challenge, form["code"].ToString(), key, client);
            var method = challenge.InvitationHash is null ? "password" : DescribeInvitation(challenge.NewPasswordHash);
            if (session is not null)
            {
                cookies.Set(context, session);
                var codeType = verification.Result == CodeResult.RecoveryCodeAccepted ? "recovery code" : "code";
                Audit(context, session.Caller, "session.create", $"{method} and {codeType}");
                if (verification.RecoveryCodes.IsEmpty)
                {
                    Redirect(context, returnUrl);
                    return;
                }

                Audit(context, session.Caller, "second-factor.create", "at sign-in");
                await TwoFactorPages.CreateRecoveryCodesPage(verification.RecoveryCodes, returnUrl)
                    .SendAsync(context, StatusCodes.Status200OK).ConfigureAwait(false);
                return;
            }

            var failure = new AuditEvent("session.create", challenge.UserName, $"{method} from {client.Address}") { IsAdminOnly = true };
            audit.Append("anonymous", "none", TwoFactorPages.ToDenial(failure, verification));
            error = TwoFactorPages.CreateError(verification);
        }
        catch (DatabaseUnavailableError e)
        {
            logger.LogWarning("Failed to verify a two-factor code: {Error}", e.Message);
            error = new BadHttpRequestException("The database is unavailable. Try again later.", StatusCodes.Status503ServiceUnavailable);
        }

        await SendChallengeAsync(context, secret, challenge.UserName, returnUrl, key, error).ConfigureAwait(false);
    }

    private Task SendChallengeAsync(
        HttpContext context, string secret, string userName, string returnUrl, string key = "", BadHttpRequestException? error = null)
    {
        var fields = SignInPages.CreateHiddenField("challenge", secret) + SignInPages.CreateHiddenField("next", returnUrl);
        var page = sessions.HasSecondFactor(userName)
            ? TwoFactorPages.CreateCodePage(fields, error?.Message ?? "")
            : TwoFactorPages.CreateEnrollmentPage(context.Request, "signin", userName, key, fields, error?.Message ?? "");
        return page.SendAsync(context, error?.StatusCode ?? StatusCodes.Status200OK);
    }

    private async Task SignInWithPasswordAsync(HttpContext context, IFormCollection form)
    {
        var name = form["name"].ToString().Trim();
        var returnUrl = form["next"].ToString();
        var client = GetClient(settings, context);
        NewSession? session = null;
        var result = await throttle.RunAsync(
            name,
            settings.GetClientAddress(context),
            () => (session = sessions.SignInWithPassword(name, form["password"].ToString(), client)) is not null).ConfigureAwait(false);
        if (session is not null)
        {
            await sessions.FlushAsync().ConfigureAwait(false);
            if (session.IsChallenge)
            {
                await SendChallengeAsync(context, session.Secret, session.Caller.Name, returnUrl).ConfigureAwait(false);
                return;
            }

            cookies.Set(context, session);
            Audit(context, session.Caller, "session.create", "password");
            Redirect(context, returnUrl);
        }
        else if (result == SignInAttemptResult.Throttled)
        {
            context.Response.Headers.RetryAfter = SignInThrottle.MaxDelay.TotalSeconds.ToString(CultureInfo.InvariantCulture);
            await SignInPages.CreatePasswordPage(
                    returnUrl, authenticator.HasAdmin, name, "Too many sign-in attempts. Try again in a few seconds.")
                .SendAsync(context, StatusCodes.Status429TooManyRequests).ConfigureAwait(false);
        }
        else
        {
            // Do not log unknown names because the user may have typed a password into the name field.
            var failure = new AuditEvent("session.create", sessions.IsKnownUser(name) ? name : "", $"password from {client.Address}")
            {
                IsAdminOnly = true,
                Outcome = AuditOutcome.Denied,
                Error = "incorrect name or password",
            };
            audit.Append("anonymous", "none", failure);
            await SignInPages.CreatePasswordPage(returnUrl, authenticator.HasAdmin, name, "Incorrect name or password.")
                .SendAsync(context, StatusCodes.Status403Forbidden).ConfigureAwait(false);
        }
    }

    private async Task RedeemAsync(HttpContext context, IFormCollection form)
    {
        var secret = form["k"].ToString();
        if (await authenticator.FindInvitationAsync(secret).ConfigureAwait(false) is not { } invitation)
        {
            await RejectInvitationAsync(context).ConfigureAwait(false);
            return;
        }

        var name = form["name"].ToString().Trim();
        var password = form["password"].ToString();
        try
        {
            if (ValidateInvitationForm(invitation, name, password, form) is { } error)
            {
                throw new UsageError(error);
            }

            var passwordHash = password.Length == 0 ? null : Passwords.Hash(password);
            if (sessions.Redeem(invitation.Hash, name, passwordHash, GetClient(settings, context)) is not { } session)
            {
                await RejectInvitationAsync(context).ConfigureAwait(false);
                return;
            }

            if (invitation is SetupInvitation)
            {
                Audit(context, session.Caller, "user.create", "role admin, first admin link");
            }

            if (session.IsChallenge)
            {
                await SendChallengeAsync(context, session.Secret, session.Caller.Name, returnUrl: "").ConfigureAwait(false);
                return;
            }

            cookies.Set(context, session);
            Audit(context, session.Caller, "session.create", DescribeInvitation(passwordHash));
            Redirect(context, "");
        }
        catch (UsageError e)
        {
            await SignInPages.CreateInvitationPage(invitation, secret, name, e.Message)
                .SendAsync(context, StatusCodes.Status400BadRequest).ConfigureAwait(false);
        }
        catch (DatabaseUnavailableError e)
        {
            logger.LogWarning("Failed to redeem an invitation: {Error}", e.Message);
            await SignInPages.CreateInvitationPage(invitation, secret, name, "The database is unavailable. Try this link again later.")
                .SendAsync(context, StatusCodes.Status503ServiceUnavailable).ConfigureAwait(false);
        }
    }

    private async Task RejectInvitationAsync(HttpContext context) =>
        await SignInPages.CreateExpiredLinkPage(await authenticator.AuthenticateAsync(context.Request).ConfigureAwait(false))
            .SendAsync(context, StatusCodes.Status403Forbidden).ConfigureAwait(false);

    private async Task SignOutAsync(HttpContext context)
    {
        var credential = await authenticator.AuthenticateCookieAsync(context.Request).ConfigureAwait(false);
        cookies.Clear(context);
        if (credential is null)
        {
            await sessions.EndExpiredAsync(SessionCookies.Read(context.Request).Select(cookie => cookie.Secret)).ConfigureAwait(false);
        }
        else
        {
            var providerSession = sessions.FindProviderSession(credential.Hash);
            await sessions.EndAsync(credential.Hash, credential.Caller.Name).ConfigureAwait(false);
            Audit(context, credential.Caller, "session.end", "sign-out");
            if (credential.User?.External is { } identity
                && await oidc.FindLogoutUrlAsync(context, identity, providerSession).ConfigureAwait(false) is { } url)
            {
                context.Response.Headers.CacheControl = "no-store";
                await SignInPages.CreateSignedOutPage(url).SendAsync(context, StatusCodes.Status200OK).ConfigureAwait(false);
                return;
            }
        }

        Redirect(context, "signin");
    }

    private void Audit(HttpContext context, Caller caller, string action, string method) => audit.Append(
        caller, new AuditEvent(action, caller.Name, $"{method} from {settings.GetClientAddress(context)}") { IsAdminOnly = true });

    public static ClientInfo GetClient(WebSettings settings, HttpContext context) => new(
        settings.GetClientAddress(context).ToString(),
        string.Concat(context.Request.Headers.UserAgent.ToString().Where(c => !char.IsControl(c)).Take(MaxUserAgentLength)));
}
