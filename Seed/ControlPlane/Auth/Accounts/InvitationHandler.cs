namespace ClusterMonitor.Seed.ControlPlane.Auth.Accounts;

/// <summary>Handles <see cref="InviteUser"/> requests. Methods block the calling thread.</summary>
internal sealed class InvitationHandler(AccountStore accounts, TimeProvider time)
{
    /// <exception cref="UserError">The request is invalid.</exception>
    public static InvitationOptions ToOptions(InviteUser request)
    {
        if (AccountValidators.ValidateName(request.Name) is { } nameError)
        {
            throw new UserError($"the name {nameError}");
        }

        if (request.Nodes.Concat(request.Checks).Select(AccountValidators.ValidateScopeTerm).FirstOrDefault(e => e is not null)
            is { } error)
        {
            throw new UserError($"each node and check {error}");
        }

        if (OptionValidators.ValidateLifetime($"{request.ForMs}ms") is { } lifetimeError)
        {
            throw new UserError($"the lifetime {lifetimeError}");
        }

        return new InvitationOptions(request.Name)
        {
            IsCreateOnly = request.CreateOnly,
            Role = request.Role.Length == 0 ? null
                : Role.All.FirstOrDefault(role => role.Name == request.Role)
                    ?? throw new UserError("the role must be viewer, operator or admin"),
            Nodes = [.. request.Nodes],
            Checks = [.. request.Checks],
            Lifetime = request.HasForMs ? TimeSpan.FromMilliseconds(request.ForMs) : null,
        };
    }

    /// <param name="baseUrl">The URL of the web UI, with a trailing slash.</param>
    public SignInLink Invite(InviteUser request, string baseUrl)
    {
        var options = ToOptions(request);
        var invitation = (accounts.Current.FindUser(options.UserName, time.GetUtcNow()), options) switch
        {
            ({ } user, { IsCreateOnly: false, Role: null, Lifetime: null, Nodes: [], Checks: [] }) =>
                accounts.CreateResetLink(user.Name, request.User),
            ({ } user, { Role: null, Lifetime: null }) => accounts.Invite(options with { Role = user.Rights.Role }, request.User),
            _ => accounts.Invite(options, request.User),
        };
        return new SignInLink
        {
            Url = $"{baseUrl}signin?k={invitation.Secret}",
            Name = invitation.Name,
            Role = invitation.Rights.Role.Name,
            ExpiresMs = invitation.ExpiresAt.ToUnixTimeMilliseconds(),
            UserExpiresMs = invitation.User?.ExpiresAt?.ToUnixTimeMilliseconds() ?? 0,
            IsExistingUser = invitation.ExistingUser is not null,
            IsGuest = invitation.User is null,
        };
    }
}
