using ClusterMonitor.Seed.Configuration.Store;
using ClusterMonitor.Seed.Storage;

namespace ClusterMonitor.Seed.Auth.Accounts;

/// <param name="Secret">The cookie value.</param>
internal sealed record NewSession(string Secret, Caller Caller, DateTimeOffset ExpiresAt);

/// <summary>
/// Manages sessions. Sign-in and sign-out work even if the database is unavailable. Redeeming an invitation and changing a password block
/// the calling thread and throw <see cref="DatabaseUnavailableError"/> if the database is unavailable.
/// </summary>
internal sealed class SessionManager(AccountStore accounts, TimeProvider time)
{
    /// <summary>When this limit is exceeded, the user's oldest session is revoked.</summary>
    public const int MaxSessionsPerUser = 100;

    private static readonly TimeSpan SessionLifetime = TimeSpan.FromDays(30);

    /// <summary>Limits how long a user keeps access after being removed from the identity provider.</summary>
    private static readonly TimeSpan ExternalSessionLifetime = TimeSpan.FromHours(12);

    private static readonly TimeSpan FlushTimeout = TimeSpan.FromSeconds(1);

    public bool IsKnownUser(string name) => accounts.Current.Users.Find(name) is not null;

    /// <summary>Verifies a password and starts a session. Call <see cref="FlushAsync"/> before responding.</summary>
    /// <returns>Null if the name or password is incorrect.</returns>
    public NewSession? SignInWithPassword(string name, string password, ClientInfo client)
    {
        var now = time.GetUtcNow();
        var user = accounts.Current.FindUser(name, now);
        if (!Passwords.Verify(user?.PasswordHash, password))
        {
            return null;
        }

        // The password may have been changed while it was being verified.
        var snapshot = accounts.Current;
        if (snapshot.FindUser(name, now) is not { } current || current.PasswordHash != user!.PasswordHash)
        {
            return null;
        }

        accounts.Store.UpdateEventually(current.Name, Start(snapshot, current, now + SessionLifetime, client, out var session));
        return session;
    }

    /// <summary>Creates or updates a user authenticated by an identity provider, and starts a session.</summary>
    /// <param name="name">The preferred name. A suffix is added if the name belongs to another user or is not valid.</param>
    public async Task<NewSession> SignInExternalAsync(
        string name, ExternalIdentity identity, AccessRights rights, ClientInfo client, ProviderSession? provider = null)
    {
        var snapshot = accounts.Current;
        var existing = FindExternalUser(snapshot, identity);
        var user = existing is null ? CreateExternalUser(snapshot, name, identity, rights) : existing with { Rights = rights };
        var changes = Start(snapshot, user, time.GetUtcNow() + ExternalSessionLifetime, client, out var session, provider);
        accounts.Store.UpdateEventually(user.Name, user.ToChange() == existing?.ToChange() ? changes : [user.ToChange(), .. changes]);
        await FlushAsync().ConfigureAwait(false);
        return session;
    }

    public ProviderSession? FindProviderSession(string hash) => accounts.Current.Sessions.Find(hash)?.Provider;

    /// <summary>Ends the sessions that an identity provider names by subject, session ID or both. Returns the affected users.</summary>
    public async Task<IReadOnlyList<string>> EndExternalAsync(string issuer, string? subject, string? sessionId)
    {
        var snapshot = accounts.Current;
        var sessions = snapshot.Users.Values
            .Where(user => user.External?.Issuer == issuer && (subject is null || user.External.Subject == subject))
            .SelectMany(user => snapshot.GetSessions(user, time.GetUtcNow()))
            .Where(session => sessionId is null || session.Provider?.Id == sessionId
                || (subject is not null && session.Provider?.Id is null))
            .ToLookup(session => session.UserName);
        foreach (var userSessions in sessions)
        {
            accounts.Store.UpdateEventually(userSessions.Key, userSessions.Select(session => session.ToDeletion()));
        }

        await FlushAsync().ConfigureAwait(false);
        return [.. sessions.Select(userSessions => userSessions.Key)];
    }

    public bool IsExpired(ExternalIdentity identity) => FindExternalUser(accounts.Current, identity)?.IsExpired(time.GetUtcNow()) is true;

    /// <summary>
    /// Signs out a user who no longer has a role at the identity provider. Also demotes the user to viewer so that the user is not counted
    /// as an admin.
    /// </summary>
    public async Task WithdrawExternalAsync(ExternalIdentity identity)
    {
        var snapshot = accounts.Current;
        if (FindExternalUser(snapshot, identity) is not { } user)
        {
            return;
        }

        var changes = snapshot.GetSignOutChanges(user, time.GetUtcNow());
        var demoted = user with { Rights = user.Rights with { Role = Role.Viewer } };
        accounts.Store.UpdateEventually(user.Name, demoted == user ? changes : changes.Append(demoted.ToChange()));
        await FlushAsync().ConfigureAwait(false);
    }

    /// <summary>Consumes an invitation and starts a session.</summary>
    /// <param name="name">The name of the first admin. It is used only for a <see cref="SetupInvitation"/>.</param>
    /// <param name="passwordHash">
    /// The hash of the new password, or null to keep the password and create a session that expires with the invitation.
    /// </param>
    /// <returns>Null if the invitation is unknown, used or expired.</returns>
    /// <exception cref="UsageError">The name of the first admin is already in use.</exception>
    public NewSession? Redeem(string invitationHash, string name, string? passwordHash, ClientInfo client)
    {
        var now = time.GetUtcNow();
        NewSession? session = null;
        var author = accounts.Current.Invitations.Find(invitationHash) switch
        {
            UserInvitation invitation => invitation.UserName,
            GuestInvitation invitation => invitation.Name,
            _ => name,
        };
        accounts.Update(author, snapshot => snapshot.FindInvitation(invitationHash, now) switch
        {
            UserInvitation invitation => RedeemForUser(snapshot, invitation),
            SetupInvitation => CreateFirstAdmin(snapshot),
            GuestInvitation invitation => RedeemForGuest(invitation),
            _ => [],
        });
        return session;

        List<ConfigChange> RedeemForUser(AccountSnapshot snapshot, UserInvitation invitation)
        {
            var user = snapshot.FindUser(invitation.UserName, now)!;
            return passwordHash is null
                ? [invitation.ToDeletion(), .. Start(snapshot, user, invitation.ExpiresAt, client, out session)]
                :
                [
                    (user with { PasswordHash = passwordHash }).ToChange(),
                    .. snapshot.GetSignOutChanges(user, now),
                    .. Start(snapshot, user, now + SessionLifetime, client, out session),
                ];
        }

        List<ConfigChange> CreateFirstAdmin(AccountSnapshot snapshot)
        {
            var existing = snapshot.Users.Find(name);
            if (existing is { Rights.IsAdmin: false } && !existing.IsExpired(now))
            {
                throw new UsageError($"A user named {existing.Name} already exists. Choose a different name.");
            }

            var admin = User.Create(existing?.Name ?? name, new AccessRights(Role.Admin)) with { PasswordHash = passwordHash };
            return
            [
                admin.ToChange(),
                .. snapshot.Invitations.Values.OfType<SetupInvitation>().Select(invitation => invitation.ToDeletion()),
                .. Start(snapshot, admin, now + SessionLifetime, client, out session),
            ];
        }

        List<ConfigChange> RedeemForGuest(GuestInvitation invitation)
        {
            var secret = Secrets.Generate();
            var hash = Secrets.Hash(secret);
            var key = ApiToken.CreateUniqueKey(invitation.Name, hash);
            session = new NewSession(secret, invitation.Rights.ToCaller(invitation.Name, "token"), invitation.ExpiresAt);
            var token = new ApiToken(key, invitation.Name, invitation.Rights, hash, invitation.ExpiresAt)
            {
                Origin = ApiToken.GuestOrigin,
                LinkHash = invitation.Hash,
            };
            return [invitation.ToDeletion(), token.ToChange()];
        }
    }

    /// <summary>Changes the password of a signed-in user, ends the user's other sessions and cancels the user's invitations.</summary>
    /// <param name="session">The user's session. The caller must have already verified the current password.</param>
    /// <returns>False if the password has changed since it was verified, or the session has ended.</returns>
    public bool ChangePassword(Credential session, string newPassword)
    {
        var verifiedHash = session.User?.PasswordHash;
        var now = time.GetUtcNow();
        var newHash = Passwords.Hash(newPassword);
        var isChanged = false;
        accounts.Update(session.Caller.Name, snapshot =>
        {
            var user = snapshot.FindCredential(session.Hash, now)?.User;
            isChanged = user is not null && user.PasswordHash == verifiedHash;
            return isChanged
                ? snapshot.GetSignOutChanges(user!, now).Where(change => change.Name != session.Hash)
                    .Append((user! with { PasswordHash = newHash }).ToChange())
                : [];
        });
        return isChanged;
    }

    /// <summary>Revokes the session or token with the specified hash.</summary>
    public Task EndAsync(string hash, string author)
    {
        var snapshot = accounts.Current;
        accounts.Store.UpdateEventually(
            author, snapshot.Sessions.Find(hash) is { } session ? [session.ToDeletion()] : snapshot.Tokens.Find(hash)?.ToDeletions() ?? []);
        return FlushAsync();
    }

    /// <summary>
    /// Waits briefly for the changes to be persisted so that another seed can serve the browser's next request. Failures are ignored
    /// because the changes are already applied in memory, and the periodic refresh retries the write and logs any error.
    /// </summary>
    public async Task FlushAsync() =>
        await Task.Run(accounts.Store.Flush).WaitAsync(FlushTimeout, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    private static User? FindExternalUser(AccountSnapshot snapshot, ExternalIdentity identity) =>
        snapshot.Users.Values.FirstOrDefault(user => user.External == identity);

    private static User CreateExternalUser(AccountSnapshot snapshot, string name, ExternalIdentity identity, AccessRights rights)
    {
        var candidate = name;
        for (var hash = Secrets.Hash($"{identity.Issuer}\n{identity.Subject}"); !IsAvailable(candidate); hash = Secrets.Hash(hash))
        {
            candidate = ApiToken.CreateUniqueKey(name, hash);
        }

        return User.Create(candidate, rights) with { External = identity };

        // Many identity providers let users choose a name, so ensure that the name is valid in an API path and unambiguous in the audit
        // log.
        bool IsAvailable(string text) => AccountValidators.ValidateName(text) is null && !text.Contains('/') && text.Any(c => c != '.')
            && snapshot.Users.Find(text) is null
            && !snapshot.Tokens.Values.Any(token => token.Name.Equals(text, StringComparison.OrdinalIgnoreCase));
    }

    private List<ConfigChange> Start(
        AccountSnapshot snapshot,
        User user,
        DateTimeOffset expiresAt,
        ClientInfo client,
        out NewSession result,
        ProviderSession? provider = null)
    {
        var now = time.GetUtcNow();
        var secret = Secrets.Generate();
        result = new NewSession(secret, user.Rights.ToCaller(user.Name, "session"), expiresAt);
        return
        [
            .. snapshot.GetSessions(user, now).SkipLast(MaxSessionsPerUser - 1).Select(session => session.ToDeletion()),
            new Session(Secrets.Hash(secret), user.Name, user.Id, now, expiresAt, client) { Provider = provider }.ToChange(),
        ];
    }
}
