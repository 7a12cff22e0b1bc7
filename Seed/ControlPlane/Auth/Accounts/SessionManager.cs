using ClusterMonitor.Seed.ControlPlane.Store;
using ClusterMonitor.Seed.Storage;

namespace ClusterMonitor.Seed.ControlPlane.Auth.Accounts;

/// <param name="Secret">The cookie value, or the secret of the challenge.</param>
internal sealed record NewSession(string Secret, Caller Caller, DateTimeOffset ExpiresAt)
{
    /// <summary>Gets a value indicating whether this is only a <see cref="SignInChallenge"/>, which grants no access.</summary>
    public bool IsChallenge { get; init; }
}

/// <summary>
/// Manages sessions. Sign-in and sign-out work even if the database is unavailable. Redeeming an invitation, changing a password and
/// verifying a code block the calling thread and throw <see cref="DatabaseUnavailableError"/> if the database is unavailable.
/// </summary>
internal sealed class SessionManager(AccountStore accounts, TimeProvider time)
{
    /// <summary>When this limit is exceeded, the user's oldest session is revoked.</summary>
    public const int MaxSessionsPerUser = 100;

    private const int MaxChallengesPerUser = 5;

    private static readonly TimeSpan SessionLifetime = TimeSpan.FromDays(30);

    /// <summary>Leaves enough time to install an authenticator app.</summary>
    private static readonly TimeSpan ChallengeLifetime = TimeSpan.FromMinutes(15);

    /// <summary>Limits how long a user keeps access after being removed from the identity provider.</summary>
    private static readonly TimeSpan ExternalSessionLifetime = TimeSpan.FromHours(12);

    private static readonly TimeSpan FlushTimeout = TimeSpan.FromSeconds(1);

    public bool IsKnownUser(string name) => accounts.Current.Users.Find(name) is not null;

    public bool HasSecondFactor(string name) =>
        accounts.Current is var snapshot && snapshot.Users.Find(name) is { } user && snapshot.HasSecondFactor(user);

    /// <summary>Verifies a password and starts a session or challenge. Call <see cref="FlushAsync"/> before responding.</summary>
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

        accounts.Store.UpdateEventually(current.Name, StartSessionOrChallenge(snapshot, current, client, out var session));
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
            .SelectMany(snapshot.GetRevocableSessions)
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

        var changes = snapshot.GetSignOutChanges(user);
        var demoted = user with { Rights = user.Rights with { Role = Role.Viewer } };
        accounts.Store.UpdateEventually(user.Name, demoted == user ? changes : changes.Append(demoted.ToChange()));
        await FlushAsync().ConfigureAwait(false);
    }

    /// <summary>Consumes an invitation and starts a session. If a code is required, starts a challenge and defers both.</summary>
    /// <param name="name">The name of the first admin. It is used only for a <see cref="SetupInvitation"/>.</param>
    /// <param name="passwordHash">
    /// The hash of the new password, or null to keep the password and create a session that expires with the invitation.
    /// </param>
    /// <returns>Null if the invitation is unknown, used or expired.</returns>
    /// <exception cref="UsageError">The first admin's name is in use, or a guest's role requires a second factor.</exception>
    public NewSession? Redeem(string invitationHash, string name, string? passwordHash, ClientInfo client)
    {
        var now = time.GetUtcNow();
        NewSession? session = null;
        var author = accounts.Current.Invitations.Find(invitationHash) switch
        {
            UserInvitation invitation => invitation.UserName,
            GuestInvitation invitation => invitation.Name,
            SetupInvitation or null => name,
        };
        accounts.Update(author, snapshot => snapshot.FindInvitation(invitationHash, now) switch
        {
            UserInvitation invitation => RedeemForUser(snapshot, invitation),
            SetupInvitation => CreateFirstAdmin(snapshot),
            GuestInvitation { Rights.Role: var role } when snapshot.RequiresSecondFactor(role) => throw new UsageError(
                $"The {role.Name} role requires two-factor authentication, which guest links do not support. Ask an admin for an account."),
            GuestInvitation invitation => RedeemForGuest(invitation),
            null => [],
        });
        return session;

        List<ConfigChange> RedeemForUser(AccountSnapshot snapshot, UserInvitation invitation)
        {
            var user = snapshot.FindUser(invitation.UserName, now)!;
            return NeedsChallenge(snapshot, user) ? StartChallenge(snapshot, user, invitation.Hash, passwordHash, out session)
                : passwordHash is null
                ? [invitation.ToDeletion(), .. Start(snapshot, user, invitation.ExpiresAt, client, out session)]
                :
                [
                    (user with { PasswordHash = passwordHash }).ToChange(),
                    .. snapshot.GetSignOutChanges(user),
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
                .. StartSessionOrChallenge(snapshot, admin, client, out session),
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
                CreatedBy = accounts.Store.Current.Find(Invitation.Kind, invitation.Hash)?.Author,
            };
            return [invitation.ToDeletion(), token.ToChange()];
        }
    }

    /// <summary>
    /// Verifies the code for a challenge and starts a session. The attempt is stored in the same transaction, so neither concurrent
    /// requests nor a restart can bypass throttling or reuse the code.
    /// </summary>
    /// <param name="key">The key to enroll. It is used only if the user has no second factor.</param>
    public (CodeVerification Verification, NewSession? Session) CompleteChallenge(
        SignInChallenge challenge, string code, string key, ClientInfo client)
    {
        var now = time.GetUtcNow();
        (CodeVerification Verification, NewSession? Session) result = (new CodeVerification(CodeResult.Expired), null);
        accounts.Update(challenge.UserName, snapshot =>
        {
            result = (new CodeVerification(CodeResult.Expired), null);
            if (snapshot.FindChallenge(challenge.Hash, now) is null)
            {
                return [];
            }

            var user = snapshot.FindUser(challenge.UserName, now)!;
            SecondFactor? enrolled = null;
            var verification = snapshot.HasSecondFactor(user)
                ? Verify(snapshot, user, code, now)
                : Enroll(user, key, code, now, out enrolled);
            result = (verification, null);
            if (!verification.IsAccepted)
            {
                return verification.Attempt is { } failure ? [failure.ToChange()] : [];
            }

            var invitation = challenge.InvitationHash is { } hash ? snapshot.FindInvitation(hash, now) : null;
            var expiresAt = invitation is not null && challenge.NewPasswordHash is null ? invitation.ExpiresAt : now + SessionLifetime;
            var updated = user with { IsEnrolled = true, PasswordHash = challenge.NewPasswordHash ?? user.PasswordHash };
            List<ConfigChange?> changes = enrolled is null && challenge.NewPasswordHash is null
                ? [challenge.ToDeletion(), invitation?.ToDeletion()]
                : [updated.ToChange(), enrolled?.ToChange(), .. snapshot.GetSignOutChanges(user)];
            changes.AddRange(Start(snapshot, user, expiresAt, client, out var session));
            changes.Add((verification.Attempt! with { SessionHash = Secrets.Hash(session.Secret) }).ToChange());
            result = (verification, session);
            return changes.OfType<ConfigChange>();
        });
        return result;
    }

    /// <summary>Enrolls a signed-in user, and ends the user's other sessions, which were started without a code.</summary>
    /// <param name="session">The user's session. The caller must have already verified the password.</param>
    public CodeVerification AddSecondFactor(Credential session, string key, string code) =>
        ChangeSecondFactor(session, isEnrolled: true, key, code);

    /// <summary>Removes the second factor of a signed-in user, and ends the user's other sessions.</summary>
    /// <param name="session">The user's session. The caller must have already verified the password.</param>
    public CodeVerification RemoveSecondFactor(Credential session, string code) =>
        ChangeSecondFactor(session, isEnrolled: false, key: "", code);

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
                ? snapshot.GetSignOutChanges(user!).Where(change => change.Name != session.Hash)
                    .Append((user! with { PasswordHash = newHash }).ToChange())
                : [];
        });
        return isChanged;
    }

    /// <summary>Revokes the session or token with the specified hash.</summary>
    public Task EndAsync(string hash, string author)
    {
        var snapshot = accounts.Current.WithSuspended();
        accounts.Store.UpdateEventually(
            author, snapshot.Sessions.Find(hash) is { } session ? [session.ToDeletion()] : snapshot.Tokens.Find(hash)?.ToDeletions() ?? []);
        return FlushAsync();
    }

    /// <summary>Revokes sessions that are no longer accepted, because a clock correction could make them valid again.</summary>
    public async Task EndExpiredAsync(IEnumerable<string> secrets)
    {
        var snapshot = accounts.Current.WithSuspended();
        foreach (var hash in secrets.Select(Secrets.Hash))
        {
            if ((snapshot.Sessions.Find(hash)?.UserName ?? snapshot.Tokens.Find(hash)?.Name) is { } name)
            {
                await EndAsync(hash, name).ConfigureAwait(false);
            }
        }
    }

    /// <summary>
    /// Waits briefly for the changes to be persisted so that another seed can serve the browser's next request. Failures are ignored
    /// because the changes are already applied in memory, and the periodic refresh retries the write and logs any error.
    /// </summary>
    public async Task FlushAsync() =>
        await Task.Run(accounts.Store.Flush).WaitAsync(FlushTimeout, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    private static bool NeedsChallenge(AccountSnapshot snapshot, User user) => snapshot.HasSecondFactor(user) || snapshot.MustEnroll(user);

    private static CodeVerification Verify(AccountSnapshot snapshot, User user, string code, DateTimeOffset now) =>
        snapshot.FindSecondFactor(user)?.Verify(code, snapshot.CodeAttempts.Values, now) ?? new CodeVerification(CodeResult.Incorrect);

    /// <summary>Incorrect codes are not recorded, because the client already knows the key.</summary>
    private static CodeVerification Enroll(User user, string key, string code, DateTimeOffset now, out SecondFactor factor)
    {
        factor = SecondFactor.Create(user, key, out var recoveryCodes);
        return SecondFactor.IsValidKey(key) && factor.Verify(code, [], now) is { IsAccepted: true } verification
            ? verification with { RecoveryCodes = recoveryCodes }
            : new CodeVerification(CodeResult.Incorrect);
    }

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

    private CodeVerification ChangeSecondFactor(Credential session, bool isEnrolled, string key, string code)
    {
        var now = time.GetUtcNow();
        var verification = new CodeVerification(CodeResult.Expired);
        accounts.Update(session.Caller.Name, snapshot =>
        {
            if (snapshot.FindCredential(session.Hash, now)?.User is not { } user || snapshot.HasSecondFactor(user) == isEnrolled)
            {
                verification = new CodeVerification(CodeResult.Expired);
                return [];
            }

            SecondFactor? factor = null;
            verification = isEnrolled ? Enroll(user, key, code, now, out factor) : Verify(snapshot, user, code, now);
            List<ConfigChange> changes = verification.Attempt is { } attempt ? [attempt.ToChange()] : [];
            if (verification.IsAccepted)
            {
                changes.Add(factor?.ToChange() ?? new ConfigChange(SecondFactor.Kind, user.Name, null));
                changes.Add((user with { IsEnrolled = isEnrolled }).ToChange());
                changes.AddRange(snapshot.GetSignOutChanges(user).Where(change => change.Name != session.Hash));
            }

            return changes;
        });
        return verification;
    }

    private List<ConfigChange> StartSessionOrChallenge(AccountSnapshot snapshot, User user, ClientInfo client, out NewSession result) =>
        NeedsChallenge(snapshot, user)
            ? StartChallenge(snapshot, user, invitationHash: null, newPasswordHash: null, out result)
            : Start(snapshot, user, time.GetUtcNow() + SessionLifetime, client, out result);

    private List<ConfigChange> StartChallenge(
        AccountSnapshot snapshot, User user, string? invitationHash, string? newPasswordHash, out NewSession result)
    {
        var caller = user.Rights.ToCaller(user.Name, "session");
        result = new NewSession(Secrets.Generate(), caller, time.GetUtcNow() + ChallengeLifetime) { IsChallenge = true };
        var challenge = new SignInChallenge(Secrets.Hash(result.Secret), user.Name, user.Id, result.ExpiresAt)
        {
            InvitationHash = invitationHash,
            NewPasswordHash = newPasswordHash,
        };
        return [.. snapshot.GetChallenges(user).SkipLast(MaxChallengesPerUser - 1).Select(old => old.ToDeletion()), challenge.ToChange()];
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
