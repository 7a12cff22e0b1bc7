using ClusterMonitor.Seed.ControlPlane.Store;

namespace ClusterMonitor.Seed.ControlPlane.Auth.Accounts;

/// <summary>
/// A credential that has its own rights and does not belong to a user. Browser sessions in <c>web.json</c> are also imported as tokens,
/// because that file does not distinguish sessions from tokens.
/// </summary>
/// <param name="Key">The unique name of the entry.</param>
/// <param name="Name">The name shown in events. Multiple tokens can share a name, for example during token rotation.</param>
internal sealed record ApiToken(string Key, string Name, AccessRights Rights, string Hash, DateTimeOffset ExpiresAt)
{
    public const string Kind = "tokens";
    public const string HashKey = "hash";
    public const string LinkHashKey = "link-hash";
    public const string OriginKey = "origin";
    public const string GuestOrigin = "guest";
    public const string ImportOrigin = "import";

    /// <summary>Gets the token's origin: <see cref="GuestOrigin"/>, <see cref="ImportOrigin"/>, or null for a regular API token.</summary>
    public string? Origin { get; init; }

    /// <summary>Gets the name of the caller who created the token. Releases before 0.7.0 recorded only the author of the entry.</summary>
    public string? CreatedBy { get; init; }

    /// <summary>Gets the hash of the guest link that created this token, or null if this is not a guest token.</summary>
    public string? LinkHash { get; init; }

    /// <summary>
    /// Gets the ID used to revoke the token. Guest tokens use the link's hash, because a seed might redeem a revoked link before the
    /// revocation is replicated.
    /// </summary>
    public string RevocationId => LinkHash ?? Hash;

    /// <summary>Returns an entry name that is unique and valid in a URL.</summary>
    public static string CreateUniqueKey(string name, string hash) => $"{Slugify(name)}-{hash[..8]}";

    /// <summary>Returns the name if it is a valid, unused entry name; otherwise, generates a unique name.</summary>
    public static string CreateKey(string name, string hash, ConfigSnapshot snapshot) =>
        Slugify(name) == name && snapshot.Find(Kind, name) is null ? name : CreateUniqueKey(name, hash);

    /// <exception cref="HoconException">The entry is invalid.</exception>
    public static ApiToken Read(string key, ConfigBlock block) => new(
        key,
        block.GetOptionalString("name") ?? key,
        AccessRights.Read(block, allowPurpose: true),
        block.GetString(HashKey),
        EntryBody.ReadRequiredTime(block, "expires"))
    {
        Origin = block.GetOptionalString(OriginKey),
        CreatedBy = block.GetOptionalString(AccountEntry.CreatedByKey),
        LinkHash = block.GetOptionalString(LinkHashKey),
    };

    public string? GetCreator(ConfigSnapshot snapshot) => CreatedBy ?? snapshot.Find(Kind, Key)?.Author;

    public ConfigChange ToChange() => new(
        Kind,
        Key,
        Rights.ToBody().Add("name", Name == Key ? null : Name).Add("expires", ExpiresAt).Add(OriginKey, Origin).Add(HashKey, Hash)
            .Add(LinkHashKey, LinkHash).Add(AccountEntry.CreatedByKey, CreatedBy).ToString(),
        ExpiresAt.ToUnixTimeMilliseconds());

    /// <summary>
    /// Returns the changes that delete the token. The tombstone never expires, because another seed may still have a version of the token
    /// with a later expiration date.
    /// </summary>
    public ImmutableArray<ConfigChange> ToDeletions() => [new(Kind, Key, null), Revocation.Create(RevocationId)];

    private static string Slugify(string name) =>
        string.Concat(name.Take(48).Select(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '_' ? c : '-')).TrimStart('-', '.', '_')
            is { Length: > 0 } slug
            ? slug
            : "token";
}
