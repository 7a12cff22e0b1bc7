using System.Security.Cryptography;
using System.Text.Encodings.Web;
using ClusterMonitor.Seed.Audit;
using ClusterMonitor.Seed.Auth.Accounts;
using ClusterMonitor.Seed.Configuration.Store;
using ClusterMonitor.Seed.Outbound;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace ClusterMonitor.Seed.Web.SignIn;

/// <summary>Maps the routes for signing in with an OpenID Connect provider.</summary>
internal sealed class OidcEndpoints(
    WebSettings web,
    OidcSettings settings,
    ConfigStore store,
    SessionManager sessions,
    SessionCookies cookies,
    AuditLog audit,
    ILogger logger)
{
    private const string BackLink = """<p><a href="signin">Back to sign-in</a></p>""";

    private readonly Lock _lock = new();
    private OidcClient? _client;

    public void Map(WebApplication app)
    {
        app.MapGet("/signin-sso", context => InvokeAsync(context, client => client.ChallengeAsync(context)))
            .WithMetadata(new AllowAnonymousMetadata());
        app.MapGet(OidcClient.CallbackPath, context => InvokeAsync(context, client => client.HandleCallbackAsync(context)))
            .WithMetadata(new AllowAnonymousMetadata());
        app.Lifetime.ApplicationStopped.Register(() => _client?.Dispose());
        logger.LogInformation(
            "OpenID Connect redirect URL: {Url}", web.PublicUrl!.AbsoluteUri.TrimEnd('/') + OidcClient.CallbackPath);
    }

    private async Task InvokeAsync(HttpContext context, Func<OidcClient, Task> action)
    {
        try
        {
            await action(GetClient()).ConfigureAwait(false);
        }
        catch (Exception e) when (e is InvalidOperationException or IOException or UnauthorizedAccessException or SecretException
            or CryptographicException)
        {
            logger.LogWarning("Failed to use the identity provider {Provider}: {Error}", settings.Provider, e.GetBaseException().Message);
            await new MessagePage(
                "Single sign-on is unavailable",
                "The seed cannot use the identity provider; the seed log has the cause. Passwords and invitation links still work.",
                BackLink).SendAsync(context, StatusCodes.Status503ServiceUnavailable).ConfigureAwait(false);
        }
    }

    private OidcClient GetClient()
    {
        lock (_lock)
        {
            return _client ??= new OidcClient(
                settings, settings.ClientSecret.Read(Environment.GetEnvironmentVariable), web.PublicUrl!, store, SignInAsync, FailAsync);
        }
    }

    private async Task SignInAsync(HttpContext context, OidcUser user)
    {
        var client = SignInEndpoints.GetClient(web, context);
        var detail = $"OpenID Connect from {client.Address}, subject {user.Identity.Subject}";
        if (settings.FindRole(user.Groups, user.VerifiedEmail) is not { } role)
        {
            var claims = $"Groups: {(user.Groups.IsEmpty ? "none" : string.Join(", ", user.Groups))}. "
                + $"Verified email address: {user.VerifiedEmail ?? "none"}.";
            AuditDenial(user.Name, detail, $"No role matches. {claims}");
            await new MessagePage(
                "Access denied",
                HtmlEncoder.Default.Encode($"No role is assigned to {user.Name}. Ask an admin for access. {claims}"),
                BackLink).SendAsync(context, StatusCodes.Status403Forbidden).ConfigureAwait(false);
            return;
        }

        var session = await sessions.SignInExternalAsync(user.Name, user.Identity, new AccessRights(role), client).ConfigureAwait(false);
        audit.Append(session.Caller, new AuditEvent("session.create", session.Caller.Name, detail) { IsAdminOnly = true });
        cookies.Set(context, session);
        context.Response.Redirect("./");
    }

    private Task FailAsync(HttpContext context, Exception? error)
    {
        AuditDenial("", $"OpenID Connect from {web.GetClientAddress(context)}", error?.GetBaseException().Message ?? "");
        return new MessagePage(
            "Sign-in failed",
            "The sign-in was canceled, has expired or could not be verified; the audit log has the cause. "
                + "Passwords and invitation links still work.",
            BackLink).SendAsync(context, StatusCodes.Status400BadRequest);
    }

    private void AuditDenial(string target, string detail, string error) => audit.Append(
        "", "none", new AuditEvent("session.create", target, detail) { IsAdminOnly = true, Outcome = AuditOutcome.Denied, Error = error });
}
