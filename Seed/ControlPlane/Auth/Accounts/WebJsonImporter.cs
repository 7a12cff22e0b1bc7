using System.Security.Cryptography;
using System.Text.Json;
using System.Text.Json.Serialization;
using ClusterMonitor.Seed.ControlPlane.Store;

namespace ClusterMonitor.Seed.ControlPlane.Auth.Accounts;

/// <summary>Imports the invitations, sessions and tokens of data formats 1 and 2 from <c>DATA/seed/web.json</c>.</summary>
internal static partial class WebJsonImporter
{
    private const string MetaKind = "meta";
    private const string RecoveryHint = "delete the file and invite all users again";

    public static string GetPath(DataFolder folder) => Path.Combine(folder.SeedDirectory, "web.json");

    /// <summary>Imports the file in one transaction unless it has already been imported. The file is left in place.</summary>
    /// <exception cref="UserError">The file is corrupt or cannot be read, or the database is unavailable.</exception>
    public static void Import(DataFolder folder, ConfigStore store, TimeProvider time)
    {
        var path = GetPath(folder);
        if (ReadFile(path) is not { } content)
        {
            return;
        }

        // Key the marker by content hash instead of seed name, because commands often run without the config file that sets the name.
        var marker = $"imported-web@{Convert.ToHexStringLower(SHA256.HashData(content).AsSpan(0, 8))}";
        var config = store.Refresh();
        if (config.Find(MetaKind, marker) is not null)
        {
            return;
        }

        var now = time.GetUtcNow();
        var changes = Parse(content, path)
            .Where(guest => guest.Until > now && config.Find(MetaKind, CreateRevocationMarker(guest.Name).Name) is null)
            .SelectMany(ToChanges)
            .Append(new ConfigChange(MetaKind, marker, ""));

        // Use the lowest revision so that any update or deletion takes precedence, including those not yet replicated to this seed.
        store.Merge(
            changes.Select(c => new ConfigEntry(c.Kind, c.Name, Revision: 1, "import", UpdatedMs: 0, c.Body, c.ExpiresMs)),
            completesSync: false);
        store.Flush();
    }

    /// <summary>Creates a marker that prevents a revoked name from being imported from another seed's <c>web.json</c>.</summary>
    public static ConfigChange CreateRevocationMarker(string name) => new(MetaKind, $"revoked-web@{name.ToUpperInvariant()}", "");

    private static IEnumerable<ConfigChange> ToChanges(Guest guest)
    {
        // Operators in web.json could not change the configuration.
        var rights = guest.IsOperator ? new AccessRights(Role.Operator, Purpose: TokenPurpose.Operations) : new AccessRights(Role.Viewer);
        if (guest.Invitation.Length > 0)
        {
            yield return new GuestInvitation(guest.Invitation, guest.Until, guest.Name, rights).ToChange();
        }

        if (guest.Session.Length > 0)
        {
            var key = ApiToken.CreateUniqueKey(guest.Name, guest.Session);
            yield return new ApiToken(key, guest.Name, rights, guest.Session, guest.Until) { Origin = ApiToken.ImportOrigin }.ToChange();
        }
    }

    private static byte[]? ReadFile(string path)
    {
        try
        {
            return PathProbe.FileExists(path) ? File.ReadAllBytes(path) : null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw DataFolder.CreateIOError(path, "read", e);
        }
    }

    private static Guest[] Parse(byte[] content, string path)
    {
        try
        {
            return JsonSerializer.Deserialize(content, WebJsonContext.Default.Document) switch
            {
                null => throw new UserError($"{path} is corrupt (empty document); {RecoveryHint}"),
                { Version: not 1 and var version } =>
                    throw new UserError($"{path} has unsupported version {version} (expected 1); {RecoveryHint}"),
                { Guests: var guests } when guests.All(g => g is { Invitation.Length: 0 or 64, Session.Length: 0 or 64 }) => guests,
                _ => throw new UserError($"{path} is corrupt (invalid hash); {RecoveryHint}"),
            };
        }
        catch (JsonException e)
        {
            throw new UserError($"{path} is corrupt (line {e.LineNumber + 1}: {e.Message.TrimEnd('.')}); {RecoveryHint}", e);
        }
    }

    private sealed record Document(Guest[] Guests, int Version = 1);

    /// <param name="Invitation">The hash of the secret in an unused link, or an empty string.</param>
    /// <param name="Session">The hash of a cookie value or token, or an empty string.</param>
    private sealed record Guest(string Name, bool IsOperator, string Invitation, string Session, DateTimeOffset Until);

    [JsonSourceGenerationOptions(
        PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower,
        RespectNullableAnnotations = true,
        RespectRequiredConstructorParameters = true)]
    [JsonSerializable(typeof(Document))]
    private sealed partial class WebJsonContext : JsonSerializerContext;
}
