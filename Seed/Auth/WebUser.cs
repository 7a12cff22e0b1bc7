using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text.Json.Serialization;
using ClusterMonitor.Seed.Storage;

namespace ClusterMonitor.Seed.Auth;

/// <summary>A user or API client with access to the web UI.</summary>
/// <param name="IsOperator">Whether the user can make changes, such as acknowledging alerts, creating silences and running actions.</param>
/// <param name="Invitation">The hash of the sign-in link secret, or an empty string after the link has been used.</param>
/// <param name="Session">The hash of the session secret, or an empty string until the link has been used.</param>
/// <param name="Until">The time at which the invitation or session expires.</param>
internal sealed record WebUser(string Name, bool IsOperator, string Invitation, string Session, DateTimeOffset Until)
{
    [JsonIgnore]
    public string Role => IsOperator ? "operator" : "viewer";
}

/// <summary>An immutable list of the users and API clients with web access. Only hashes of their secrets are stored.</summary>
/// <param name="Guests">The users in invitation order.</param>
internal sealed record WebUsers(ImmutableArray<WebUser> Guests) : IVersionedDocument
{
    public int Version { get; init; } = 1;

    /// <summary>Gets the suffix of this seed's cookie name, or an empty string before the first sign-in.</summary>
    public string Id { get; init; } = "";

    public static WebUsers Empty { get; } = new([]);

    public static string GenerateSecret() => Base64Url.EncodeToString(RandomNumberGenerator.GetBytes(24));

    public WebUsers Add(WebUser user) => this with { Guests = Guests.Add(user) };

    /// <summary>Redeems a single-use invitation and starts a session.</summary>
    /// <returns>The updated list and the user. The user is null if the invitation is unknown or expired.</returns>
    public (WebUsers Document, WebUser? User) SignIn(string invitationSecret, string sessionSecret, DateTimeOffset now)
    {
        var hash = Hash(invitationSecret);
        var user = Guests.FirstOrDefault(entry => entry.Invitation == hash && entry.Until > now);
        if (user is null)
        {
            return (this, null);
        }

        var signedInUser = user with { Invitation = "", Session = Hash(sessionSecret) };
        return (this with { Guests = Guests.Replace(user, signedInUser), Id = Id.Length > 0 ? Id : signedInUser.Session[..8] },
            signedInUser);
    }

    /// <summary>Returns the user with the specified session secret, or null if the secret is unknown or expired.</summary>
    public WebUser? Find(string sessionSecret, DateTimeOffset now)
    {
        var hash = Hash(sessionSecret);
        return Guests.FirstOrDefault(entry => entry.Session == hash && entry.Until > now);
    }

    public WebUsers Remove(string name) =>
        this with { Guests = Guests.RemoveAll(entry => string.Equals(entry.Name, name, StringComparison.OrdinalIgnoreCase)) };

    public WebUsers Prune(DateTimeOffset now) => this with { Guests = Guests.RemoveAll(entry => entry.Until <= now) };

    /// <summary>Hashes a secret with SHA-256. Secrets have 192 bits of entropy, so a slow password hash is unnecessary.</summary>
    public static string Hash(string secret) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(secret)));
}

/// <summary>Persists web users in <c>DATA/seed/web.json</c>.</summary>
internal sealed class WebUserStore(DataFolder folder, TimeProvider time)
{
    private readonly JsonFileStore<WebUsers> _file = new(
        Path.Combine(folder.SeedDirectory, "web.json"),
        WebUsersJsonContext.Default.WebUsers,
        WebUsers.Empty,
        "delete the file and invite all users again");

    public WebUsers Read() => _file.Read();

    public void Add(WebUser user) => Update(users => (users.Add(user), true));

    /// <summary>Applies an update and removes expired users.</summary>
    public T Update<T>(Func<WebUsers, (WebUsers Document, T Result)> update) => _file.Update(users =>
    {
        var (updated, result) = update(users);
        return (updated.Prune(time.GetUtcNow()), result);
    });
}
