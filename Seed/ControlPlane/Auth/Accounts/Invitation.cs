using ClusterMonitor.Seed.ControlPlane.Store;

namespace ClusterMonitor.Seed.ControlPlane.Auth.Accounts;

/// <summary>A single-use sign-in link.</summary>
/// <param name="Hash">The hash of the link's secret. Also used as the entry name.</param>
internal closed record Invitation(string Hash, DateTimeOffset ExpiresAt)
{
    public const string Kind = "invitations";

    /// <exception cref="HoconException">The entry is invalid.</exception>
    public static Invitation Read(string hash, ConfigBlock block)
    {
        var expiresAt = EntryBody.ReadRequiredTime(block, "expires");
        return block.Contains("user") ? new UserInvitation(hash, expiresAt, block.GetString("user"), block.GetString("user-id"))
            : block.Contains("seed") ? new SetupInvitation(hash, expiresAt, block.GetString("seed"))
            : new GuestInvitation(hash, expiresAt, block.GetString("name"), AccessRights.Read(block, allowPurpose: true));
    }

    public ConfigChange ToChange() => new(Kind, Hash, ToBody().Add("expires", ExpiresAt).ToString(), ExpiresAt.ToUnixTimeMilliseconds());

    public ConfigChange ToDeletion() => new(Kind, Hash, null, ExpiresAt.ToUnixTimeMilliseconds());

    protected abstract EntryBody ToBody();
}

/// <summary>An invitation that signs in an existing user and allows the user to set a password.</summary>
internal sealed record UserInvitation(string Hash, DateTimeOffset ExpiresAt, string UserName, string UserId) : Invitation(Hash, ExpiresAt)
{
    protected override EntryBody ToBody() => new EntryBody().Add("user", UserName).Add("user-id", UserId);
}

/// <summary>An invitation to create the first admin. Valid only while no admin exists.</summary>
/// <param name="Seed">The name of the seed that issued the link.</param>
internal sealed record SetupInvitation(string Hash, DateTimeOffset ExpiresAt, string Seed) : Invitation(Hash, ExpiresAt)
{
    protected override EntryBody ToBody() => new EntryBody().Add("seed", Seed);
}

/// <summary>
/// An invitation that grants one browser fixed rights until the expiration date, without a user account. Equivalent to the invitations in
/// <c>web.json</c>.
/// </summary>
internal sealed record GuestInvitation(string Hash, DateTimeOffset ExpiresAt, string Name, AccessRights Rights)
    : Invitation(Hash, ExpiresAt)
{
    protected override EntryBody ToBody() => Rights.ToBody().Add("name", Name);
}
