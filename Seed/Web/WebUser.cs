using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text.Json.Serialization;

namespace ClusterMonitor.Seed.Web;

/// <summary>A person, or a script, that may use the pages.</summary>
/// <param name="IsOperator">May acknowledge, silence and announce maintenance.</param>
/// <param name="Invitation">Hash of the secret in the link; empty once it was used.</param>
/// <param name="Session">Hash of the secret in the browser's cookie; empty until the link was used.</param>
internal sealed record WebUser(string Name, bool IsOperator, string Invitation, string Session, DateTimeOffset Until)
{
    [JsonIgnore]
    public string Role => IsOperator ? "operator" : "viewer";
}

/// <summary>The people and scripts with access to the pages. Pure: secrets and times are passed in, and only hashes are stored.</summary>
/// <param name="Guests">In the order of their invitations.</param>
internal sealed record WebUsers(ImmutableArray<WebUser> Guests) : IVersionedDocument
{
    public int Version { get; init; } = 1;

    /// <summary>Part of the names of this seed's cookies; empty until the first browser signs in.</summary>
    public string Id { get; init; } = "";

    public static WebUsers Empty { get; } = new([]);

    public static string NewSecret() => Base64Url.EncodeToString(RandomNumberGenerator.GetBytes(24));

    public WebUsers Add(WebUser guest) => this with { Guests = Guests.Add(guest) };

    /// <summary>Lets the browser in that shows the secret of a link; the link is used up then.</summary>
    /// <returns>Null: nobody was invited with that.</returns>
    public (WebUsers Book, WebUser? Guest) SignIn(string invitation, string session, DateTimeOffset now)
    {
        var hash = Hash(invitation);
        var guest = Guests.FirstOrDefault(g => g.Invitation == hash && g.Until > now);
        if (guest is null)
        {
            return (this, null);
        }

        var signed = guest with { Invitation = "", Session = Hash(session) };
        return (this with { Guests = Guests.Replace(guest, signed), Id = Id.Length > 0 ? Id : signed.Session[..8] }, signed);
    }

    /// <summary>Finds the guest with this secret; null: unknown or expired.</summary>
    public WebUser? Find(string session, DateTimeOffset now)
    {
        var hash = Hash(session);
        return Guests.FirstOrDefault(g => g.Session == hash && g.Until > now);
    }

    public WebUsers Remove(string name) =>
        this with { Guests = Guests.RemoveAll(g => string.Equals(g.Name, name, StringComparison.OrdinalIgnoreCase)) };

    public WebUsers Prune(DateTimeOffset now) => this with { Guests = Guests.RemoveAll(g => g.Until <= now) };

    /// <summary>A secret of 192 bits needs no slow hash.</summary>
    public static string Hash(string secret) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(secret)));
}

/// <summary>The book on disk, <c>DATA/seed/web.json</c>.</summary>
internal sealed class WebUserStore(DataFolder folder, TimeProvider time)
{
    private readonly JsonFileStore<WebUsers> _file = new(
        Path.Combine(folder.Seed, "web.json"), WebJsonContext.Default.WebUsers, WebUsers.Empty, "remove it, and invite everybody again");

    public WebUsers Read() => _file.Read();

    public void Add(WebUser guest) => Update(book => (book.Add(guest), true));

    /// <summary>Changes it, and forgets whose time is over.</summary>
    public T Update<T>(Func<WebUsers, (WebUsers Book, T Result)> change) => _file.Update(book =>
    {
        var (after, result) = change(book);
        return (after.Prune(time.GetUtcNow()), result);
    });
}
