using ClusterMonitor.Seed.ControlPlane.Auth;

namespace ClusterMonitor.Seed.ControlPlane.Store;

/// <summary>A kind of entry that is managed through <c>/api/v1/config/KIND</c>, <c>clustermonitor config</c> and the dashboard.</summary>
internal interface IConfigKind
{
    /// <summary>Gets the plural name that is used in routes and as <see cref="ConfigEntry.Kind"/>, such as <c>checks</c>.</summary>
    string Name { get; }

    Permission ReadPermission { get; }

    Permission WritePermission { get; }

    /// <summary>Gets the built-in entries, which a stored entry or a file can override.</summary>
    IReadOnlyDictionary<string, HoconObject> DefaultEntries => ImmutableDictionary<string, HoconObject>.Empty;

    /// <summary>Gets the keys that determine where secrets are sent. If one of them changes, all secrets must be provided again.</summary>
    IEnumerable<string> DestinationKeys => ["type", "url", "server", "tls"];

    /// <summary>Gets whether a change keeps the stored keys that it omits. Such a key is removed by setting it to null.</summary>
    bool KeepsOmittedKeys => false;

    /// <summary>Returns the entries that are defined in files, which are read-only. Each block's origin gives its file and line.</summary>
    IReadOnlyDictionary<string, HoconObject> GetFileEntries(ConfigSnapshot snapshot);

    /// <summary>Returns true if the value at a key path within a body is write-only.</summary>
    bool IsSecret(HoconObject body, IReadOnlyList<string> path);

    /// <summary>Validates a change. Has no side effects, because it also runs for dry runs.</summary>
    /// <param name="body">The new body, with unchanged secrets filled in, or null to delete the entry.</param>
    /// <param name="snapshot">The store before the change.</param>
    /// <exception cref="HoconException">The change is invalid.</exception>
    /// <exception cref="ConfigError">The change is rejected for another reason, such as a conflict with another entry.</exception>
    PreparedChange Prepare(string name, HoconObject? body, ConfigSnapshot snapshot, Caller caller);

    /// <summary>Returns the warnings about a saved entry that depend on other entries. A batch asks after its last change.</summary>
    IEnumerable<string> GetWarnings(string name, ConfigSnapshot snapshot) => [];

    /// <summary>Prepares the deletion of what is stored under a name that has no entry. Returns null if there is nothing.</summary>
    PreparedChange? PrepareUnlistedDeletion(string name, ConfigSnapshot snapshot) => null;

    /// <summary>Returns the reasons why stored entries are fully or partially ignored, keyed by entry name.</summary>
    IReadOnlyDictionary<string, string> GetProblems(ConfigSnapshot snapshot) => ImmutableDictionary<string, string>.Empty;

    /// <summary>Returns the names in the order in which the entries are listed.</summary>
    IEnumerable<string> Sort(IEnumerable<string> names, ConfigSnapshot snapshot) => names.Order(StringComparer.Ordinal);

    /// <summary>Removes the generated keys from a body for an export. Returns null if the whole entry is generated.</summary>
    HoconObject? ToPortable(HoconObject body, ConfigSnapshot snapshot) => body;

    /// <summary>Adapts a body from a file, so that its result depends neither on the time nor on the order of the changes.</summary>
    /// <exception cref="HoconException">The body cannot be applied repeatedly.</exception>
    HoconObject FromPortable(HoconObject body) => body;

    /// <summary>Returns whether a body from a file describes access that has ended, and which is therefore not created.</summary>
    bool HasExpired(HoconObject body) => false;

    /// <summary>Returns why an entry is kept although the applied files lack it, or null if it can be deleted.</summary>
    string? GetPruneRefusal(string name, ConfigSnapshot snapshot, Caller caller) => null;
}

/// <param name="Changes">The change itself, followed by any dependent changes, which are stored atomically.</param>
internal sealed record PreparedChange(ImmutableArray<ConfigChange> Changes)
{
    public ImmutableArray<string> Warnings { get; init; } = [];

    /// <inheritdoc cref="ConfigResult.FieldWarnings"/>
    public ImmutableArray<FieldWarning> FieldWarnings { get; init; } = [];

    /// <summary>Gets a generated secret, such as a new token, which is returned once and never stored in plain text.</summary>
    public string? GeneratedSecret { get; init; }
}
