using ClusterMonitor.Seed.Configuration.Store;

namespace ClusterMonitor.Seed.Auth.Accounts;

/// <summary>An authenticated session or token.</summary>
/// <param name="Hash">The hash of the secret.</param>
/// <param name="User">The user of a session, or null for a token.</param>
internal sealed record Credential(string Hash, Caller Caller, DateTimeOffset ExpiresAt, User? User);

/// <summary>An immutable view of the users and their credentials. The <c>Find</c> methods use indexes.</summary>
internal sealed record AccountSnapshot(
    ConfigSnapshot Config,
    EntryIndex<User> Users,
    EntryIndex<ApiToken> Tokens,
    EntryIndex<Session> Sessions,
    EntryIndex<Invitation> Invitations,
    EntryIndex<WallLink> WallLinks)
{
    public static AccountSnapshot Empty { get; } = new(
        ConfigSnapshot.Empty,
        new EntryIndex<User>(User.Kind, User.Read, user => user.Name) { GetRevocationId = user => user.Id },
        new EntryIndex<ApiToken>(ApiToken.Kind, ApiToken.Read, token => token.Hash) { GetRevocationId = token => token.RevocationId },
        new EntryIndex<Session>(Session.Kind, Session.Read, session => session.Hash),
        new EntryIndex<Invitation>(Invitation.Kind, Invitation.Read, invitation => invitation.Hash),
        new EntryIndex<WallLink>(WallLink.Kind, WallLink.Read, link => link.Hash) { GetRevocationId = link => link.Hash });

    public AccountSnapshot Update(ConfigSnapshot config, Action<string> warn) => new(
        config,
        Users.Update(config, warn),
        Tokens.Update(config, warn),
        Sessions.Update(config, warn),
        Invitations.Update(config, warn),
        WallLinks.Update(config, warn));

    public User? FindUser(string name, DateTimeOffset now) => Users.Find(name) is { } user && !user.IsExpired(now) ? user : null;

    /// <summary>Returns the session or token with the specified hash, or null if it is unknown, revoked or expired.</summary>
    public Credential? FindCredential(string hash, DateTimeOffset now)
    {
        if (Tokens.Find(hash) is { } token && token.ExpiresAt > now)
        {
            return new Credential(hash, token.Rights.ToCaller(token.Name, "token"), token.ExpiresAt, User: null);
        }

        if (Sessions.Find(hash) is { } session && FindUser(session, now) is { } user)
        {
            var expiresAt = user.ExpiresAt < session.ExpiresAt ? user.ExpiresAt.Value : session.ExpiresAt;
            return new Credential(hash, user.Rights.ToCaller(user.Name, "session"), expiresAt, user);
        }

        return null;
    }

    /// <summary>Returns the invitation with the specified hash, or null if it cannot be used.</summary>
    public Invitation? FindInvitation(string hash, DateTimeOffset now) => Invitations.Find(hash) switch
    {
        null => null,
        var invitation when invitation.ExpiresAt <= now => null,
        UserInvitation invitation when FindUser(invitation.UserName, now)?.Id != invitation.UserId => null,
        SetupInvitation when HasAdmin(now) => null,
        var invitation => invitation,
    };

    /// <summary>Returns the valid sessions of all users, oldest first.</summary>
    public IEnumerable<Session> GetSessions(DateTimeOffset now) =>
        Sessions.Values.Where(session => FindUser(session, now) is not null).OrderBy(session => session.CreatedAt);

    public IEnumerable<Session> GetSessions(User user, DateTimeOffset now) =>
        Sessions.Values.Where(session => session.UserId == user.Id && session.ExpiresAt > now).OrderBy(session => session.CreatedAt);

    public IEnumerable<UserInvitation> GetInvitations(User user, DateTimeOffset now) =>
        Invitations.Values.OfType<UserInvitation>().Where(invitation => invitation.UserId == user.Id && invitation.ExpiresAt > now);

    /// <summary>Returns true if an admin user is signed in or is able to sign in.</summary>
    public bool HasAdmin(DateTimeOffset now) => Users.Values.Any(user => user.Rights.IsAdmin && !user.IsExpired(now)
        && (user.CanSignIn || GetSessions(user, now).Any() || GetInvitations(user, now).Any()));

    /// <summary>Returns the changes that delete a user together with the user's sessions and invitations.</summary>
    public IEnumerable<ConfigChange> GetDeletions(User user, DateTimeOffset now) =>
        [new ConfigChange(User.Kind, user.Name, null), Revocation.Create(user.Id), .. GetSignOutChanges(user, now)];

    /// <summary>Returns the changes that revoke the unused guest links with the specified name.</summary>
    public IEnumerable<ConfigChange> GetGuestDeletions(string name) => Invitations.Values.OfType<GuestInvitation>()
        .Where(invitation => invitation.Name.Equals(name, StringComparison.OrdinalIgnoreCase))
        .SelectMany(invitation => new[] { invitation.ToDeletion(), Revocation.Create(invitation.Hash) });

    /// <summary>Returns the changes that end the sessions of a user and cancel the user's invitations.</summary>
    public IEnumerable<ConfigChange> GetSignOutChanges(User user, DateTimeOffset now) =>
        GetSessions(user, now).Select(session => session.ToDeletion())
            .Concat(GetInvitations(user, now).Select(invitation => invitation.ToDeletion()));

    private User? FindUser(Session session, DateTimeOffset now) =>
        session.ExpiresAt > now && FindUser(session.UserName, now) is { } user && user.Id == session.UserId ? user : null;
}
