using ClusterMonitor.Seed.ControlPlane.Store;

namespace ClusterMonitor.Seed.ControlPlane.Auth.Accounts;

internal sealed class UserKind(AccountStore accounts, TimeProvider time) : AccountKind
{
    private const string PasswordKey = "password";

    public override string Name => User.Kind;

    /// <summary>
    /// Prevents demoting or deleting an admin, or shortening an admin's access, unless another admin can sign in and has no expiration
    /// date.
    /// </summary>
    /// <param name="updated">The new state of the user, or null if the user is deleted.</param>
    /// <exception cref="ConfigError">No admin would remain.</exception>
    private static void EnsureAdminRemains(AccountSnapshot snapshot, Caller caller, User? existing, User? updated, DateTimeOffset now)
    {
        if (existing is { Rights.IsAdmin: true }
            && !existing.IsExpired(now)
            && (existing.CanSignIn || snapshot.GetSessions(existing, now).Any())
            && !(updated is { Rights.IsAdmin: true } && (updated.ExpiresAt is null || updated.ExpiresAt >= existing.ExpiresAt))
            && !snapshot.Users.Values.Any(user => user is { Rights.IsAdmin: true, CanSignIn: true, ExpiresAt: null } && user != existing))
        {
            EnsureCanRemoveLastAdmin(
                caller,
                isDeletion: updated is null,
                $"{existing.Name} is the last admin; first add another admin who has a password, "
                    + "or run `clustermonitor user remove` on the seed host");
        }
    }

    public override bool IsSecret(HoconObject body, IReadOnlyList<string> path) => path is [PasswordKey or User.PasswordHashKey, ..];

    public override IReadOnlyDictionary<string, string> GetProblems(ConfigSnapshot snapshot) => accounts.GetSnapshot(snapshot).Users.Values
        .Where(user => accounts.Unconfirmed.Contains(user.Id))
        .ToDictionary(user => user.Name, _ => UnconfirmedAccess.Message);

    public override PreparedChange Prepare(string name, HoconObject? body, ConfigSnapshot snapshot, Caller caller)
    {
        var now = time.GetUtcNow();
        var current = accounts.GetSnapshot(snapshot);
        var existing = current.Users.Values.FirstOrDefault(user => user.Name == name);
        if (body is null)
        {
            EnsureAdminRemains(current, caller, existing, updated: null, now);
            var deletions = existing is null ? [new ConfigChange(Name, name, null)] : current.GetDeletions(existing);
            var remainingTokens = current.Tokens.Values.Where(token => token.ExpiresAt > now);
            var invitations = FindInvitations(current, name, snapshot, now).ToList();
            var cancellations = invitations.SelectMany(item => new[] { item.Link.ToDeletion(), Revocation.Create(item.Link.Hash) });
            return new PreparedChange([.. deletions, .. current.GetGuestDeletions(name), .. cancellations])
            {
                Warnings =
                [
                    .. remainingTokens.Select(token => DescribeRelatedToken(token, name, snapshot)).OfType<string>(),
                    .. invitations.Select(item => $"canceled the unused invitation that {name} created for {item.Recipient}"),
                ],
            };
        }

        ValidateName(name);
        if (existing is null && current.Users.Find(name) is { } other)
        {
            throw new ConfigError(QueryRefusal.Conflict, $"user names are case-insensitive; use the existing name \"{other.Name}\"");
        }

        var user = Read(name, new ConfigBlock(body, ""), existing, now);
        EnsureAdminRemains(current, caller, existing, user, now);
        var signOutChanges = existing is not null && user.PasswordHash != existing.PasswordHash
            ? current.GetSignOutChanges(user)
            : current.GetBlockedSessionDeletions(existing);
        List<string> warnings = [.. GetOmittedLimitWarnings(name, existing?.Rights, body)];
        if (existing?.ExpiresAt is not null && user.ExpiresAt is null)
        {
            warnings.Add($"the access of {name} no longer expires because \"expires\" was omitted; set \"expires\" to restore the limit");
        }

        if (user.External is { } external)
        {
            warnings.Add($"the next sign-in with {external.Issuer} will overwrite the role and scope");
        }

        return new PreparedChange([user.ToChange(), .. signOutChanges]) { Warnings = [.. warnings] };
    }

    /// <summary>A user of an identity provider is created and updated by signing in.</summary>
    public override HoconObject? ToPortable(HoconObject body, ConfigSnapshot snapshot) =>
        body.TryGet("issuer", out _) ? null : body.Without("id", User.PasswordHashKey, User.TwoFactorKey);

    public override bool HasExpired(HoconObject body) => HasExpired(body, time.GetUtcNow());

    public override string? GetPruneRefusal(string name, ConfigSnapshot snapshot, Caller caller)
    {
        if (caller.Credential == "session" && caller.Name.Equals(name, StringComparison.OrdinalIgnoreCase))
        {
            return "it is your own account";
        }

        var users = accounts.GetSnapshot(snapshot).Users;
        return users.Find(name) is { Rights.IsAdmin: true } admin
            && !users.Values.Any(user => user is { Rights.IsAdmin: true, CanSignIn: true, ExpiresAt: null } && user != admin)
            ? "no other admin can sign in"
            : null;
    }

    /// <summary>Revokes the guest links that were imported from <c>web.json</c>, whose recipient is not a user.</summary>
    public override PreparedChange? PrepareUnlistedDeletion(string name, ConfigSnapshot snapshot)
    {
        var current = accounts.GetSnapshot(snapshot);
        var deletions = current.GetGuestDeletions(name).ToList();

        // A name that differs from a user's only in case must not be reported as removed.
        if (deletions.Count == 0 || current.Users.Find(name) is not null)
        {
            return null;
        }

        var remainingTokens = current.Tokens.Values.Where(token => token.ExpiresAt > time.GetUtcNow());
        return new PreparedChange([.. deletions, WebJsonImporter.CreateRevocationMarker(name)])
        {
            Warnings = [.. remainingTokens.Select(token => DescribeRelatedToken(token, name, snapshot)).OfType<string>()],
        };
    }

    /// <summary>Returns the unused links that a user created for other people. Their author could still open them.</summary>
    private static IEnumerable<(Invitation Link, string Recipient)> FindInvitations(
        AccountSnapshot accounts, string userName, ConfigSnapshot snapshot, DateTimeOffset now) =>
        from invitation in accounts.Invitations.Values
        let recipient = (invitation as GuestInvitation)?.Name ?? (invitation as UserInvitation)?.UserName
        where recipient is not null && !userName.Equals(recipient, StringComparison.OrdinalIgnoreCase) && invitation.ExpiresAt > now
            && userName.Equals(snapshot.Find(Invitation.Kind, invitation.Hash)?.Author, StringComparison.OrdinalIgnoreCase)
        select (invitation, recipient);

    private static string? DescribeRelatedToken(ApiToken token, string userName, ConfigSnapshot snapshot)
    {
        var creator = token.Origin is null ? token.GetCreator(snapshot) : token.CreatedBy;
        if (userName.Equals(creator, StringComparison.OrdinalIgnoreCase))
        {
            return $"tokens/{token.Key} was created by {userName} and remains valid; "
                + $"to revoke it, run `clustermonitor token revoke {ShellQuoting.QuoteIfNeeded(token.Key)}`";
        }

        return token.Name.Equals(userName, StringComparison.OrdinalIgnoreCase)
            ? $"tokens/{token.Key} has the same name and remains valid"
            : null;
    }

    private static User Read(string name, ConfigBlock block, User? existing, DateTimeOffset now)
    {
        var rights = AccessRights.Read(block, allowPurpose: false);
        var expiresAt = ReadExpiry(block, now);
        var password = block.GetOptionalString(PasswordKey);
        EnsureUnchanged(block, User.PasswordHashKey, existing?.PasswordHash, $"set \"{PasswordKey}\" instead");
        EnsureUnchanged(block, "issuer", existing?.External?.Issuer, "it is set by signing in with an identity provider");
        EnsureUnchanged(block, "subject", existing?.External?.Subject, "it is set by signing in with an identity provider");
        EnsureUnchanged(
            block,
            User.TwoFactorKey,
            existing?.IsEnrolled is true ? User.TotpMethod : null,
            "users set it up on their account page, and `clustermonitor user reset-2fa` resets it");
        EnsureUnchanged(block, "id", existing?.Id, "remove it");
        block.RejectUnknownKeys();

        var user = (existing ?? User.Create(name, rights)) with { Rights = rights, ExpiresAt = expiresAt };
        if (password is null)
        {
            return user;
        }

        if (user.External is { } external)
        {
            throw block.CreateError(PasswordKey, $"cannot be set for users of {external.Issuer}");
        }

        if (Passwords.Validate(password) is { } error)
        {
            throw block.CreateError(PasswordKey, error);
        }

        // Keep the hash if the password is unchanged, so that repeating the request does not sign the user out.
        var isUnchanged = user.PasswordHash is not null && Passwords.Verify(user.PasswordHash, password);
        return isUnchanged ? user : user with { PasswordHash = Passwords.Hash(password) };
    }
}
