using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.ControlPlane.Auth.Accounts;
using ClusterMonitor.Seed.Web.SignIn;

namespace ClusterMonitor.Seed.Web.Endpoints;

/// <summary>Maps the API routes for sessions, passwords and invitations.</summary>
internal sealed class AccountEndpoints(WebSettings settings, AccountService accounts)
{
    public void Map(ApiRoutes routes)
    {
        routes.Get(
            Permission.Read,
            "/sessions",
            "List your sessions, oldest first. For admins, lists the sessions of all users",
            request => Task.FromResult(GetSessions(request)),
            ("user", "Filter by user"));
        routes.Post<EmptyRequest, CommandResultDto>(
            Permission.Read, "/sessions/{id}/end", "End one of your sessions. An admin can end any session", EndSessionAsync);
        routes.Post<PasswordRequest, CommandResultDto>(
            Permission.Read, "/me/password", "Change your password and end your other sessions. Requires a session", ChangePasswordAsync);
        routes.Post<InvitationRequest, InvitationDto>(
            Permission.Administer,
            "/invitations",
            "Create a single-use sign-in link. Equivalent to `clustermonitor user invite`",
            (request, body) => Task.FromResult(ToDto(request, accounts.Invite(request.Caller, ParseInvitation(body)))));
        routes.Post<PasswordResetRequest, InvitationDto>(
            Permission.Administer,
            "/password-resets",
            "Create a single-use password reset link. The user's role, scope and expiration date are unchanged",
            (request, body) => Task.FromResult(ToDto(request, accounts.CreateResetLink(request.Caller, ParseName(body.Name)))));
    }

    public static ScopeDto? ToDto(ControlPlane.Auth.Scope? scope) => scope is null ? null : new ScopeDto(scope.Nodes, scope.Checks);

    private static string ParseName(string? name) =>
        AccountValidators.ValidateName(name ?? "") is { } error ? throw UserError.ForField("name", error) : name!;

    private static InvitationOptions ParseInvitation(InvitationRequest body)
    {
        var name = ParseName(body.Name);
        if (body.For is not null && OptionValidators.ValidateLifetime(body.For) is { } lifetimeError)
        {
            throw UserError.ForField("for", lifetimeError);
        }

        return new InvitationOptions(name)
        {
            Role = body.Role is null ? null
                : Role.All.FirstOrDefault(role => role.Name == body.Role)
                    ?? throw UserError.ForField("role", "must be viewer, operator or admin"),
            Nodes = ParseTerms("nodes", body.Nodes),
            Checks = ParseTerms("checks", body.Checks),
            Lifetime = body.For is null ? null : TimeSpan.FromMilliseconds(ApiRequest.ParseDurationMs("for", body.For)),
        };
    }

    /// <summary>Rejects an empty list, which would otherwise grant access to everything.</summary>
    private static ImmutableArray<string> ParseTerms(string field, IReadOnlyList<string?>? terms)
    {
        if (terms is null)
        {
            return [];
        }

        var errors = terms.DefaultIfEmpty().Select(term => AccountValidators.ValidateScopeTerm(term ?? ""));
        if (errors.FirstOrDefault(e => e is not null) is { } error)
        {
            throw UserError.ForField(field, $"must be omitted or have at least one item, and each item {error}");
        }

        return [.. terms.OfType<string>()];
    }

    private IEnumerable<SessionDto> GetSessions(ApiRequest request)
    {
        var user = request.GetQueryValue("user");
        return accounts.GetSessions(request.Credential)
            .Where(s => user.Length == 0 || s.UserName.Equals(user, StringComparison.OrdinalIgnoreCase))
            .Select(s => new SessionDto(
                s.Id, s.UserName, s.CreatedAt, s.ExpiresAt, s.Client.Address, s.Client.UserAgent, s.Hash == request.Credential.Hash));
    }

    private async Task<CommandResultDto> EndSessionAsync(ApiRequest request, EmptyRequest body)
    {
        await accounts.EndSessionAsync(request.Credential, request.Id).ConfigureAwait(false);
        return new CommandResultDto("Session ended");
    }

    private async Task<CommandResultDto> ChangePasswordAsync(ApiRequest request, PasswordRequest body)
    {
        if (body is not { CurrentPassword: { } currentPassword, NewPassword: { } newPassword })
        {
            throw new UserError("\"current_password\" and \"new_password\" are required");
        }

        await accounts.ChangePasswordAsync(request.Credential, settings.GetClientAddress(request.HttpContext), currentPassword, newPassword)
            .ConfigureAwait(false);
        return new CommandResultDto("Password changed");
    }

    private InvitationDto ToDto(ApiRequest request, CreatedInvitation invitation)
    {
        var http = request.HttpContext.Request;
        var baseUrl = settings.PublicUrl?.AbsoluteUri.TrimEnd('/') ?? $"{http.Scheme}://{http.Host}";
        return new InvitationDto(
            $"{baseUrl}/signin?k={invitation.Secret}",
            invitation.Name,
            invitation.Rights.Role.Name,
            invitation.ExpiresAt,
            CanSetPassword: invitation.User is not null,
            ToDto(invitation.Rights.Scope));
    }
}
