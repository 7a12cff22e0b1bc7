using ClusterMonitor.Seed.ControlPlane.Store;

namespace ClusterMonitor.Seed.ControlPlane.Auth.Accounts;

/// <summary>
/// The base class for the user and token config kinds. These entries are admin-only and cannot be defined in config files.
/// </summary>
internal abstract class AccountKind : IConfigKind
{
    public abstract string Name { get; }

    public Permission ReadPermission => Permission.Administer;

    public Permission WritePermission => Permission.Administer;

    public IReadOnlyDictionary<string, HoconObject> GetFileEntries(ConfigSnapshot snapshot) =>
        ImmutableDictionary<string, HoconObject>.Empty;

    public abstract bool IsSecret(HoconObject body, IReadOnlyList<string> path);

    public abstract PreparedChange Prepare(string name, HoconObject? body, ConfigSnapshot snapshot, Caller caller);

    public virtual IReadOnlyDictionary<string, string> GetProblems(ConfigSnapshot snapshot) => ImmutableDictionary<string, string>.Empty;

    public virtual PreparedChange? PrepareUnlistedDeletion(string name, ConfigSnapshot snapshot) => null;

    public virtual HoconObject? ToPortable(HoconObject body, ConfigSnapshot snapshot) => body;

    public virtual HoconObject FromPortable(HoconObject body) => body;

    public virtual bool HasExpired(HoconObject body) => false;

    public virtual string? GetPruneRefusal(string name, ConfigSnapshot snapshot, Caller caller) => null;

    /// <summary>
    /// Requires certificate authentication to delete the last admin. This prevents lockout, because certificate permissions do not depend
    /// on a user or token.
    /// </summary>
    /// <exception cref="ConfigError">The change is not allowed.</exception>
    protected static void EnsureCanRemoveLastAdmin(Caller caller, bool isDeletion, string error)
    {
        if (!(isDeletion && caller.HasCertificate))
        {
            throw new ConfigError(QueryRefusal.Conflict, error);
        }
    }

    protected static void ValidateName(string name)
    {
        if (AccountValidators.ValidateName(name) is { } error)
        {
            throw new ConfigError(QueryRefusal.Unspecified, $"the name {error}");
        }
    }

    /// <summary>
    /// Throws if a read-only key is modified. Unchanged values are allowed so that clients can send a GET response back in a PUT request.
    /// </summary>
    protected static void EnsureUnchanged(ConfigBlock block, string key, string? storedValue, string hint)
    {
        if (block.GetOptionalString(key) is { } value && value != storedValue)
        {
            throw block.CreateError(key, $"is read-only; {hint}");
        }
    }

    /// <summary>Returns a warning for each access restriction that an update removes by omitting the corresponding key.</summary>
    protected static IEnumerable<string> GetOmittedLimitWarnings(string name, AccessRights? existing, HoconObject body)
    {
        var block = new ConfigBlock(body, "");
        if (existing?.Scope is { } scope && !block.Contains("nodes") && !block.Contains("checks"))
        {
            yield return $"{name} is no longer limited to {scope.Describe()}; set \"nodes\" or \"checks\" to restore the scope";
        }

        if (existing?.Purpose is { } purpose && !block.Contains("purpose"))
        {
            yield return $"{name} is no longer limited to the purpose {purpose.Name}; set \"purpose\" to restore the restriction";
        }
    }

    /// <summary>Returns false for an invalid time, which <see cref="Prepare"/> reports.</summary>
    protected static bool HasExpired(HoconObject body, DateTimeOffset now) => body.Find(["expires"]) is HoconScalar expires
        && DateTimeOffset.TryParse(expires.Text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time) && time <= now;

    protected static DateTimeOffset? ReadExpiry(ConfigBlock block, DateTimeOffset now) =>
        EntryBody.ReadTime(block, "expires") is var expiresAt && expiresAt <= now
            ? throw block.CreateInvalidValueError("expires", "in the future")
            : expiresAt;
}
