using ClusterMonitor.Seed.ControlPlane.Store;
using ClusterMonitor.Seed.Storage;

namespace ClusterMonitor.Seed.ControlPlane.Auth.Accounts;

/// <summary>
/// Options for inviting a user. The role defaults to viewer. If no scope is specified, an existing user's scope is preserved.
/// </summary>
internal sealed record InvitationOptions(string UserName)
{
    /// <summary>Gets whether the invitation is rejected if the user already exists.</summary>
    public bool IsCreateOnly { get; init; }

    public Role? Role { get; init; }

    public ImmutableArray<string> Nodes { get; init; } = [];

    public ImmutableArray<string> Checks { get; init; } = [];

    /// <summary>Gets the lifetime of the link and of the access that it grants. If null, only the link expires.</summary>
    public TimeSpan? Lifetime { get; init; }
}

/// <param name="User">The user whose password the link can set, or null for a <see cref="GuestInvitation"/>.</param>
/// <param name="ExistingUser">The user of that name, or null if the user did not exist before the invitation.</param>
internal sealed record CreatedInvitation(
    string Secret, DateTimeOffset ExpiresAt, string Name, AccessRights Rights, User? User, User? ExistingUser)
{
    public ConfigChange ToUserInvitation() => new UserInvitation(Secrets.Hash(Secret), ExpiresAt, Name, User!.Id).ToChange();

    /// <summary>Describes the invitation and the access that it grants, for the audit log.</summary>
    public string Describe()
    {
        var rights = Rights.Describe();
        var effect = User is null ? $"guest link, {rights}"
            : ExistingUser is null ? $"new user, {rights}"
            : $"password reset link, {rights}";
        return (User is null ? ExpiresAt : User.ExpiresAt) is { } until
            ? string.Create(CultureInfo.InvariantCulture, $"{effect}, until {until:u}")
            : effect;
    }
}

/// <summary>
/// Manages users, tokens and invitations in the <see cref="ConfigStore"/>. Methods that make changes block the calling thread and throw
/// <see cref="DatabaseUnavailableError"/> if the database cannot be written.
/// </summary>
/// <param name="warn">Reports stored entries that are invalid.</param>
internal sealed class AccountStore(ConfigStore store, TimeProvider time, Action<string> warn)
{
    public static readonly TimeSpan DefaultLifetime = TimeSpan.FromDays(30);

    private readonly Lock _lock = new();
    private volatile AccountSnapshot _cached = AccountSnapshot.Empty;

    public ConfigStore Store => store;

    /// <summary>Gets or sets the users and credentials that are refused although they are in <see cref="Current"/>.</summary>
    public UnconfirmedAccess Unconfirmed { get; set; } = UnconfirmedAccess.None;

    /// <summary>Gets the latest accounts without accessing the database.</summary>
    public AccountSnapshot Current
    {
        get
        {
            var snapshot = GetSnapshot(store.Current);
            if (snapshot.Users.Revoked.Count + snapshot.Tokens.Revoked.Count + snapshot.WallLinks.Revoked.Count > 0)
            {
                // Reuse the revision so that all seeds create identical tombstones and never overwrite a newer entry with the same name.
                var revoked = snapshot.Users.Revoked.Concat(snapshot.Tokens.Revoked).Concat(snapshot.WallLinks.Revoked);
                store.Merge(revoked.Select(entry => entry with { Body = null, ExpiresMs = 0 }), completesSync: false);
            }

            return snapshot;
        }
    }

    public AccountSnapshot GetSnapshot(ConfigSnapshot config)
    {
        if (_cached is var cached && cached.Config == config)
        {
            return cached;
        }

        lock (_lock)
        {
            return _cached = _cached.Update(config, warn);
        }
    }

    public void Update(string author, Func<AccountSnapshot, IEnumerable<ConfigChange>> getChanges) =>
        store.Update(author, config => [.. getChanges(GetSnapshot(config))]);

    /// <summary>Creates a sign-in link, and creates the user if necessary. An existing user is never modified.</summary>
    /// <exception cref="UserError">
    /// The role is incompatible with the scope, or the user exists with other rights or signs in with an identity provider.
    /// </exception>
    public CreatedInvitation Invite(InvitationOptions options, string author)
    {
        var now = time.GetUtcNow();
        var expiresAt = now + (options.Lifetime ?? DefaultLifetime);
        var secret = Secrets.Generate();
        CreatedInvitation? result = null;
        Update(author, accounts =>
        {
            var existing = accounts.FindUser(options.UserName, now);
            if (existing is not null && options.IsCreateOnly)
            {
                throw new UserError($"{existing.Name} already exists; edit that user, or use a different name");
            }

            if (existing?.External is { } external)
            {
                throw new UserError($"{existing.Name} signs in with {external.Issuer} and cannot be invited; use a different name");
            }

            var rights = new AccessRights(
                options.Role ?? Role.Viewer,
                options is { Nodes: [], Checks: [] } ? existing?.Rights.Scope : AccessRights.CreateScope(options.Nodes, options.Checks));
            if (rights.Validate() is { } error)
            {
                throw new UserError($"the role {error}");
            }

            // Use a guest link to avoid modifying the existing user or granting more than the requested role and lifetime.
            if (existing is not null && (options.Lifetime is not null || (options.Role is null && existing.Rights.Role != Role.Viewer)))
            {
                if (accounts.RequiresSecondFactor(rights.Role))
                {
                    throw new UserError($"cannot create a guest link, because the {rights.Role.Name} role requires two-factor "
                        + "authentication; invite a new user name, or specify a role and no lifetime");
                }

                result = new CreatedInvitation(secret, expiresAt, existing.Name, rights, User: null, existing);
                return [new GuestInvitation(Secrets.Hash(secret), expiresAt, existing.Name, rights).ToChange()];
            }

            if (existing is null)
            {
                var user = User.Create(accounts.Users.Find(options.UserName)?.Name ?? options.UserName, rights) with
                {
                    ExpiresAt = options.Lifetime is null ? null : expiresAt,
                };
                result = new CreatedInvitation(secret, expiresAt, user.Name, rights, user, ExistingUser: null);
                return [user.ToChange(), result.ToUserInvitation()];
            }

            if (existing.Rights.Describe() is var current && current != rights.Describe())
            {
                throw new ConfigError(
                    QueryRefusal.Conflict,
                    $"{existing.Name} already exists as {current}; change that with `clustermonitor user edit`, or use a different name");
            }

            result = CreateResetLink(existing, secret, now);
            return [result.ToUserInvitation()];
        });
        return result!;
    }

    /// <summary>Creates a password reset link without modifying the user. The link expires no later than the user account.</summary>
    /// <exception cref="UserError">The user does not exist, has expired or signs in with an identity provider.</exception>
    public CreatedInvitation CreateResetLink(string userName, string author)
    {
        var now = time.GetUtcNow();
        var secret = Secrets.Generate();
        CreatedInvitation? result = null;
        Update(author, accounts =>
        {
            var user = accounts.Users.Find(userName) ?? throw new UserError($"user \"{userName}\" not found");
            if (user.IsExpired(now))
            {
                throw new UserError($"user \"{user.Name}\" has expired; extend the expiration date first");
            }

            if (user.External is { } external)
            {
                throw new UserError($"{user.Name} signs in with {external.Issuer} and has no password");
            }

            result = CreateResetLink(user, secret, now);
            return [result.ToUserInvitation()];
        });
        return result!;
    }

    private static CreatedInvitation CreateResetLink(User user, string secret, DateTimeOffset now)
    {
        var expiresAt = user.ExpiresAt < now + DefaultLifetime ? user.ExpiresAt.Value : now + DefaultLifetime;
        return new CreatedInvitation(secret, expiresAt, user.Name, user.Rights, user, ExistingUser: user);
    }
}
