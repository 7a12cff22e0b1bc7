using ClusterMonitor.Seed.ControlPlane.Store;

namespace ClusterMonitor.Seed.ControlPlane.Auth.Accounts;

/// <summary>The config kind for API tokens. The secret is returned only when a token is created and is preserved on update.</summary>
internal sealed class TokenKind(AccountStore accounts, TimeProvider time) : AccountKind
{
    private static readonly TimeSpan MaxLifetime = TimeSpan.FromDays(1_000_000);

    public override string Name => ApiToken.Kind;

    public override bool IsSecret(HoconObject body, IReadOnlyList<string> path) => path is [ApiToken.HashKey or ApiToken.LinkHashKey, ..];

    public override IReadOnlyDictionary<string, string> GetProblems(ConfigSnapshot snapshot) => accounts.GetSnapshot(snapshot).Tokens.Values
        .Where(token => accounts.Unconfirmed.Contains(token.Hash))
        .ToDictionary(token => token.Key, _ => UnconfirmedAccess.Message);

    public override PreparedChange Prepare(string name, HoconObject? body, ConfigSnapshot snapshot, Caller caller)
    {
        var now = time.GetUtcNow();
        var current = accounts.GetSnapshot(snapshot);
        var stored = current.Tokens.Values.FirstOrDefault(token => token.Key == name);
        var existing = stored?.ExpiresAt > now ? stored : null;
        if (body is null)
        {
            EnsureAdminRemains(current, caller, existing, updated: null, now);
            return new PreparedChange(stored?.ToDeletions() ?? [new ConfigChange(Name, name, null)]);
        }

        ValidateName(name);
        var block = new ConfigBlock(body, "");
        var rights = AccessRights.Read(block, allowPurpose: true);
        var displayName = block.GetOptionalString("name") ?? existing?.Name ?? name;
        if (AccountValidators.ValidateName(displayName) is { } error)
        {
            throw block.CreateError("name", error);
        }

        var expiresAt = (ReadExpiry(block, now), block.Contains("for")) switch
        {
            (not null, true) => throw block.CreateError("for", "cannot be combined with \"expires\"; specify only one"),
            (null, true) => now + block.GetDuration("for", default, TimeSpan.FromSeconds(1), MaxLifetime),
            var (explicitTime, _) => explicitTime ?? existing?.ExpiresAt ?? now + AccountStore.DefaultLifetime,
        };
        EnsureUnchanged(block, ApiToken.HashKey, stored?.Hash, "to get a new secret, delete the token and create it again");
        EnsureUnchanged(block, ApiToken.OriginKey, stored?.Origin, "remove it");
        EnsureUnchanged(block, ApiToken.LinkHashKey, stored?.LinkHash, "remove it");
        EnsureUnchanged(block, AccountEntry.CreatedByKey, stored?.CreatedBy, "remove it");
        block.RejectUnknownKeys();
        EnsureAdminRemains(current, caller, existing, rights, now);

        var secret = existing is null ? Secrets.Generate() : null;
        var hash = existing?.Hash ?? Secrets.Hash(secret!);
        var change = new ApiToken(name, displayName, rights, hash, expiresAt)
        {
            Origin = existing?.Origin,
            CreatedBy = (existing ?? FindCallerToken(current, caller))?.GetCreator(snapshot) ?? caller.Name,
            LinkHash = existing?.LinkHash,
        }.ToChange();

        // Retain the entry at least as long as the previous version. Otherwise, an offline seed could restore that version later.
        var expiresMs = Math.Max(change.ExpiresMs, snapshot.Find(Name, name)?.ExpiresMs ?? 0);
        return new PreparedChange([change with { ExpiresMs = expiresMs }])
        {
            GeneratedSecret = secret,
            Warnings = [.. GetOmittedLimitWarnings(name, existing?.Rights, body)],
        };
    }

    /// <summary>A token with an origin is the session of a guest or of an earlier release.</summary>
    public override HoconObject? ToPortable(HoconObject body, ConfigSnapshot snapshot) =>
        body.TryGet(ApiToken.OriginKey, out _) ? null : body.Without(ApiToken.HashKey, ApiToken.LinkHashKey, AccountEntry.CreatedByKey);

    public override HoconObject FromPortable(HoconObject body) => body.TryGet("for", out _)
        ? throw new ConfigBlock(body, "").CreateError("for", "would extend the token each time it is applied; set \"expires\" instead")
        : body;

    public override bool HasExpired(HoconObject body) => HasExpired(body, time.GetUtcNow());

    public override string? GetPruneRefusal(string name, ConfigSnapshot snapshot, Caller caller)
    {
        var current = accounts.GetSnapshot(snapshot);
        return current.Tokens.Values.FirstOrDefault(token => token.Key == name) switch
        {
            { } token when caller.Credential == "token" && token.Name == caller.Name => "it is your own token",
            { } token when IsLastAdmin(current, token, time.GetUtcNow()) => "it is the last admin token, and there is no admin user",
            _ => null,
        };
    }

    private static bool IsLastAdmin(AccountSnapshot snapshot, ApiToken existing, DateTimeOffset now) =>
        existing.Rights.IsAdmin
        && !snapshot.HasAdmin(now)
        && !snapshot.Tokens.Values.Any(token => token.Rights.IsAdmin && token.ExpiresAt > now && token != existing);

    /// <summary>A token passes its creator on to the tokens that it creates, so that they are revoked together.</summary>
    private static ApiToken? FindCallerToken(AccountSnapshot accounts, Caller caller) => caller.Credential == "token"
        ? accounts.Tokens.Values.FirstOrDefault(token => token.Name == caller.Name && token.Origin is null)
        : null;

    private static void EnsureAdminRemains(
        AccountSnapshot snapshot, Caller caller, ApiToken? existing, AccessRights? updated, DateTimeOffset now)
    {
        if (existing is not null && updated is not { IsAdmin: true } && IsLastAdmin(snapshot, existing, now))
        {
            EnsureCanRemoveLastAdmin(
                caller,
                isDeletion: updated is null,
                $"{existing.Key} is the last admin token and there is no admin user; first add another admin, "
                    + "or run `clustermonitor token revoke` on the seed host");
        }
    }
}
