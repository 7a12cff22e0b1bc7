using System.Security.Claims;
using ClusterMonitor.Seed.Api;
using ClusterMonitor.Seed.ControlPlane.Audit;
using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.Web.Endpoints;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterMonitor.Seed.Web.SignIn;

/// <summary>
/// Authenticates requests by session cookie or bearer token, and adds the <see cref="Caller"/> and its
/// <see cref="ControlPlane.Auth.Accounts.Credential"/> to <see cref="HttpContext.Features"/>.
/// </summary>
internal sealed class CredentialAuthenticationHandler(RequestAuthenticator authenticator, IActorRef router, AuditLog audit)
    : IAuthenticationHandler
{
    private const string SchemeName = "ClusterMonitor";

    private HttpContext _context = null!;

    /// <summary>Registers the scheme, and a fallback policy that requires it for every endpoint that is not marked as anonymous.</summary>
    public static void Register(IServiceCollection services, RequestAuthenticator authenticator, IActorRef router, AuditLog audit) =>
        services
            .AddTransient(_ => new CredentialAuthenticationHandler(authenticator, router, audit))

            // Avoid AddAuthentication because it also registers Data Protection, which writes a key ring to the home directory.
            .AddAuthenticationCore(options =>
            {
                options.AddScheme<CredentialAuthenticationHandler>(SchemeName, displayName: null);
                options.DefaultScheme = SchemeName;
            })
            .AddAuthorizationBuilder()
            .SetFallbackPolicy(new AuthorizationPolicyBuilder().RequireAuthenticatedUser().Build());

    public Task InitializeAsync(AuthenticationScheme scheme, HttpContext context)
    {
        _context = context;
        return Task.CompletedTask;
    }

    public async Task<AuthenticateResult> AuthenticateAsync()
    {
        // Skip authentication on public pages so that a stale cookie does not delay them with a database lookup.
        if (_context.GetEndpoint()?.Metadata.GetMetadata<IAllowAnonymous>() is not null
            || await authenticator.AuthenticateAsync(_context.Request).ConfigureAwait(false) is not { } credential)
        {
            return AuthenticateResult.NoResult();
        }

        _context.Features.Set(credential);
        _context.Features.Set(credential.Caller);
        _context.Features.Set<CurrentScopeReader>(() => authenticator.FindCurrentCaller(credential)?.Scope);
        Claim[] claims = [new(ClaimTypes.Name, credential.Caller.Name), new(ClaimTypes.Role, credential.Caller.Role.Name)];
        return AuthenticateResult.Success(
            new AuthenticationTicket(new ClaimsPrincipal(new ClaimsIdentity(claims, SchemeName)), SchemeName));
    }

    public Task ChallengeAsync(AuthenticationProperties? properties)
    {
        var request = _context.Request;
        var notice = authenticator.RestoreNotice is { } text ? $"The {text}." : "";
        _context.Response.Headers.WWWAuthenticate = "Bearer realm=\"ClusterMonitor\"";
        return request.Path.StartsWithSegments("/api") || PrometheusEndpoints.Handles(request)
            ? ErrorMiddleware.WriteErrorAsync(
                _context,
                StatusCodes.Status401Unauthorized,
                "authentication required; "
                    + (authenticator.RestoreNotice ?? "sign in, or create an API token with `clustermonitor token create NAME`"))
            : SignInPages.CreatePasswordPage(returnUrl: (request.Path + request.QueryString)[1..], authenticator.HasAdmin, error: notice)
                .SendAsync(_context, StatusCodes.Status401Unauthorized);
    }

    public async Task ForbidAsync(AuthenticationProperties? properties)
    {
        var caller = _context.Features.GetRequiredFeature<Caller>();
        var unmet = _context.GetEndpoint()!.Metadata.GetOrderedMetadata<AuthorizationPolicy>()
            .SelectMany(policy => policy.Requirements.OfType<PermissionRequirement>())
            .First(requirement => !requirement.IsMetBy(caller));
        var permission = await FindKindPermissionAsync(caller).ConfigureAwait(false) ?? unmet.MinPermission;
        var reason = PermissionMessages.FormatDenial(caller, permission);
        var target = $"{_context.Request.Method} {_context.Request.Path}";
        audit.Append(caller, new AuditEvent("request.send", target) { Outcome = AuditOutcome.Denied, Error = reason });
        if (caller.Role == Role.Viewer && Role.All.First(role => role.Permissions.HasFlag(permission)) == Role.Operator)
        {
            router.Tell(
                new RefusedPeer { Name = caller.Name, User = "web UI viewer", Reason = "operator role required" }, ActorRefs.NoSender);
        }

        await ErrorMiddleware.WriteErrorAsync(_context, StatusCodes.Status403Forbidden, reason).ConfigureAwait(false);
    }

    /// <summary>The routes that change configuration entries require only the lowest permission of any kind.</summary>
    private async Task<Permission?> FindKindPermissionAsync(Caller caller)
    {
        if (HttpMethods.IsGet(_context.Request.Method) || _context.Request.RouteValues["kind"] is not string kind)
        {
            return null;
        }

        var permission = await router.AskAsync<Permission>(new WritePermissionQuery(kind), _context.RequestAborted).ConfigureAwait(false);
        return caller.Has(permission) ? null : permission;
    }
}
