using System.Buffers;
using System.Buffers.Binary;
using System.Security.Cryptography;

namespace ClusterMonitor.Seed.ControlPlane.Store;

/// <summary>Provides the last configuration that was read successfully. Reading it never accesses the database.</summary>
internal interface IConfigSource
{
    ConfigSnapshot Current { get; }
}

/// <summary>An immutable view of the configuration store.</summary>
internal sealed class ConfigSnapshot
{
    /// <summary>Keeps keys below the size limit of a PostgreSQL index row, which is about 2,700 bytes.</summary>
    public const int MaxNameLength = 512;

    private static readonly ImmutableSortedDictionary<string, ConfigEntry> NoEntries =
        ImmutableSortedDictionary.Create<string, ConfigEntry>(StringComparer.Ordinal);

    private readonly ImmutableDictionary<string, ImmutableSortedDictionary<string, ConfigEntry>> _entriesByKind;
    private readonly ImmutableDictionary<(string Kind, string Name), ConfigEntry> _entriesAndTombstones;

    /// <summary>Expired entries that would become valid again if the clock were corrected.</summary>
    private readonly ImmutableDictionary<(string Kind, string Name), ConfigEntry> _suspended;

    /// <summary>A lower bound for the earliest expiry time.</summary>
    private readonly long _nextExpiryMs;

    /// <summary>The names by kind, indexed on first use. A derived snapshot inherits them, so a batch takes linear time.</summary>
    private ImmutableDictionary<string, ImmutableHashSet<string>> _namesIgnoringCase = [];

    private ConfigSnapshot(
        ImmutableDictionary<string, ImmutableSortedDictionary<string, ConfigEntry>> entriesByKind,
        ImmutableDictionary<(string Kind, string Name), ConfigEntry> entriesAndTombstones,
        ImmutableDictionary<(string Kind, string Name), ConfigEntry> suspended,
        ulong digest,
        long nextExpiryMs)
    {
        _entriesByKind = entriesByKind;
        _entriesAndTombstones = entriesAndTombstones;
        _suspended = suspended;
        Digest = digest;
        _nextExpiryMs = nextExpiryMs;
    }

    public static ConfigSnapshot Empty { get; } = new([], [], [], 0, long.MaxValue);

    /// <summary>Gets an order-independent hash of all entries and tombstones.</summary>
    public ulong Digest { get; }

    public IEnumerable<ConfigEntry> EntriesAndTombstones => _entriesAndTombstones.Values;

    /// <summary>
    /// Returns the entries of a kind, keyed by name. The same instance is returned until an entry of that kind changes, so consumers can
    /// detect changes by reference.
    /// </summary>
    public ImmutableSortedDictionary<string, ConfigEntry> GetAll(string kind) => _entriesByKind.GetValueOrDefault(kind, NoEntries);

    public ConfigEntry? Find(string kind, string name) => GetAll(kind).GetValueOrDefault(name);

    public string? FindNameIgnoringCase(string kind, string name)
    {
        var names = ImmutableInterlocked.GetOrAdd(
            ref _namesIgnoringCase, kind, key => GetAll(key).Keys.ToImmutableHashSet(StringComparer.OrdinalIgnoreCase));
        return names.TryGetValue(name, out var stored) ? stored : null;
    }

    public ConfigEntry? FindEntryOrTombstone(string kind, string name) => _entriesAndTombstones.GetValueOrDefault((kind, name));

    public ConfigSnapshot With(ConfigEntry entry)
    {
        var previous = FindEntryOrTombstone(entry.Kind, entry.Name);
        if (entry == previous)
        {
            return this;
        }

        var entries = GetAll(entry.Kind);
        return new ConfigSnapshot(
            _entriesByKind.SetItem(entry.Kind, entry.Body is null ? entries.Remove(entry.Name) : entries.SetItem(entry.Name, entry)),
            _entriesAndTombstones.SetItem((entry.Kind, entry.Name), entry),
            _suspended.Remove((entry.Kind, entry.Name)),
            Digest ^ Hash(previous) ^ Hash(entry),
            entry.ExpiresMs == 0 ? _nextExpiryMs : Math.Min(_nextExpiryMs, entry.ExpiresMs))
        {
            _namesIgnoringCase = entry.Body is not null && _namesIgnoringCase.TryGetValue(entry.Kind, out var names)
                ? _namesIgnoringCase.SetItem(entry.Kind, names.Add(entry.Name))
                : _namesIgnoringCase.Remove(entry.Kind),
        };
    }

    /// <summary>Adds an entry or tombstone unless the snapshot has the same or a later version.</summary>
    public ConfigSnapshot Merge(ConfigEntry entry) => entry.Supersedes(FindEntryOrTombstone(entry.Kind, entry.Name)) ? With(entry) : this;

    /// <summary>Removes entries and tombstones without leaving a tombstone.</summary>
    public ConfigSnapshot RemoveAll(Func<ConfigEntry, bool> predicate)
    {
        var entriesByKind = _entriesByKind;
        var entriesAndTombstones = _entriesAndTombstones;
        var digest = Digest;
        var nextExpiryMs = long.MaxValue;
        foreach (var entry in EntriesAndTombstones)
        {
            if (predicate(entry))
            {
                entriesByKind = entriesByKind.SetItem(entry.Kind, entriesByKind[entry.Kind].Remove(entry.Name));
                entriesAndTombstones = entriesAndTombstones.Remove((entry.Kind, entry.Name));
                digest ^= Hash(entry);
            }
            else if (entry.ExpiresMs != 0)
            {
                nextExpiryMs = Math.Min(nextExpiryMs, entry.ExpiresMs);
            }
        }

        return new ConfigSnapshot(entriesByKind, entriesAndTombstones, _suspended, digest, nextExpiryMs);
    }

    /// <param name="retentionTimeMs">Entries that expire after this time remain available through <see cref="WithSuspended"/>.</param>
    public ConfigSnapshot RemoveExpired(long nowMs, long retentionTimeMs)
    {
        if (nowMs < _nextExpiryMs)
        {
            return this;
        }

        var suspended = EntriesAndTombstones.Where(entry => entry.Body is not null && entry.IsExpired(nowMs))
            .Concat(_suspended.Values)
            .Where(entry => !entry.IsExpired(retentionTimeMs))
            .ToImmutableDictionary(entry => (entry.Kind, entry.Name));
        var valid = RemoveAll(entry => entry.IsExpired(nowMs));
        return new ConfigSnapshot(valid._entriesByKind, valid._entriesAndTombstones, suspended, valid.Digest, valid._nextExpiryMs);
    }

    /// <summary>Adds the expired entries that a clock correction would restore, so that they can be deleted.</summary>
    public ConfigSnapshot WithSuspended() => _suspended.Values.Aggregate(this, (snapshot, entry) => snapshot.With(entry));

    /// <summary>Creates the entry that a change would store.</summary>
    /// <exception cref="UserError">The change cannot be represented in every supported database.</exception>
    public ConfigEntry CreateEntry(ConfigChange change, string author, long nowMs)
    {
        if (change.Name.Length > MaxNameLength)
        {
            throw new UserError($"entry names in {change.Kind} must be at most {MaxNameLength} characters");
        }

        if (!IsStorable(change.Name) || !IsStorable(change.Body) || !IsStorable(author))
        {
            throw new UserError($"an entry in {change.Kind} contains a NUL character or invalid Unicode; remove the character");
        }

        // A tombstone must outlive the entry that it replaces, which another seed may still have.
        var previous = FindEntryOrTombstone(change.Kind, change.Name);
        var expiresMs = change.Body is not null || change.ExpiresMs == 0 || previous is null ? change.ExpiresMs
            : previous.ExpiresMs == 0 ? 0
            : Math.Max(previous.ExpiresMs, change.ExpiresMs);
        var revision = Math.Max(nowMs, (previous?.Revision ?? 0) + 1);
        return new ConfigEntry(change.Kind, change.Name, revision, author, nowMs, change.Body, expiresMs);
    }

    private static bool IsStorable(ReadOnlySpan<char> text)
    {
        while (!text.IsEmpty)
        {
            if (Rune.DecodeFromUtf16(text, out var rune, out var length) != OperationStatus.Done || rune.Value == 0)
            {
                return false;
            }

            text = text[length..];
        }

        return true;
    }

    // Seeds compare digests, so this format is part of the protocol.
    private static ulong Hash(ConfigEntry? entry)
    {
        if (entry is null)
        {
            return 0;
        }

        var text = string.Create(
            CultureInfo.InvariantCulture,
            $"{entry.Kind}\0{entry.Name}\0{entry.Revision}\0{entry.UpdatedMs}\0{entry.ExpiresMs}\0{entry.Author}\0{entry.Body ?? "\0"}");
        return BinaryPrimitives.ReadUInt64LittleEndian(SHA256.HashData(Encoding.UTF8.GetBytes(text)));
    }
}
