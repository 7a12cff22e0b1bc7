namespace ClusterMonitor.Seed.Configuration.Store;

/// <summary>Provides the last configuration that was read successfully. Reading it never accesses the database.</summary>
internal interface IConfigSource
{
    ConfigSnapshot Current { get; }
}

/// <summary>An immutable view of the configuration store.</summary>
internal sealed class ConfigSnapshot
{
    private static readonly ImmutableSortedDictionary<string, ConfigEntry> NoEntries =
        ImmutableSortedDictionary.Create<string, ConfigEntry>(StringComparer.Ordinal);

    private readonly ImmutableDictionary<string, ImmutableSortedDictionary<string, ConfigEntry>> _entriesByKind;
    private readonly ImmutableDictionary<(string Kind, string Name), ConfigEntry> _entriesAndTombstones;

    private ConfigSnapshot(
        ImmutableDictionary<string, ImmutableSortedDictionary<string, ConfigEntry>> entriesByKind,
        ImmutableDictionary<(string Kind, string Name), ConfigEntry> entriesAndTombstones)
    {
        _entriesByKind = entriesByKind;
        _entriesAndTombstones = entriesAndTombstones;
    }

    public static ConfigSnapshot Empty { get; } = new([], []);

    /// <summary>
    /// Returns the entries of a kind by name. The same instance is returned until an entry of that kind changes, so consumers can detect
    /// changes by reference.
    /// </summary>
    public ImmutableSortedDictionary<string, ConfigEntry> GetAll(string kind) => _entriesByKind.GetValueOrDefault(kind, NoEntries);

    public ConfigEntry? Find(string kind, string name) => GetAll(kind).GetValueOrDefault(name);

    public ConfigEntry? FindEntryOrTombstone(string kind, string name) => _entriesAndTombstones.GetValueOrDefault((kind, name));

    public ConfigSnapshot With(ConfigEntry entry)
    {
        var entries = GetAll(entry.Kind);
        return new ConfigSnapshot(
            _entriesByKind.SetItem(entry.Kind, entry.Body is null ? entries.Remove(entry.Name) : entries.SetItem(entry.Name, entry)),
            _entriesAndTombstones.SetItem((entry.Kind, entry.Name), entry));
    }

    /// <summary>Creates the entry that a change would store.</summary>
    public ConfigEntry CreateEntry(ConfigChange change, string author, long nowMs) => new(
        change.Kind,
        change.Name,
        Math.Max(nowMs, (FindEntryOrTombstone(change.Kind, change.Name)?.Revision ?? 0) + 1),
        author,
        nowMs,
        change.Body,
        change.ExpiresMs);
}
