using ClusterMonitor.Seed.ControlPlane.Store;

namespace ClusterMonitor.Seed.ControlPlane.SharedConfig;

/// <summary>The definition of an output, status page or identity provider that is in effect on this seed.</summary>
/// <param name="Seeds">The seeds whose <c>seed.conf</c> defines the entry. Empty for an entry that was created at run time.</param>
/// <param name="IsLocal">Whether the settings of this process define the entry.</param>
internal sealed record SharedEntry(string Name, HoconObject Body, ImmutableArray<string> Seeds, bool IsLocal)
{
    public bool IsStored => Seeds.IsEmpty;
}

/// <summary>
/// The effective monitor-wide settings, outputs and status pages. The sources, from highest to lowest precedence, are this seed's file,
/// another seed's file, the store and the defaults. If the files of several seeds set a retention period, the longest one applies.
/// </summary>
internal sealed class SharedSettings
{
    /// <summary>
    /// A marker that the first seed writes when it publishes its settings. The marker is kept if the settings are removed.
    /// </summary>
    public static readonly (string Kind, string Name) PublishedMarker = ("meta", "settings-published");

    private readonly LocalSettings _local;
    private readonly List<string> _warnings = [];
    private readonly Dictionary<SettingDefinition, object> _values = [];
    private readonly Dictionary<SettingDefinition, FileValue> _fileValues = [];
    private readonly Dictionary<string, HoconObject> _storedBlocks;
    private readonly Dictionary<string, AppliedRetention> _appliedRetention;
    private readonly ILookup<(string Kind, string Name), FileValue> _definitions;

    public SharedSettings(LocalSettings local, ConfigSnapshot snapshot)
    {
        _local = local;
        IsComplete = !local.IsJoined || snapshot.Find(PublishedMarker.Kind, PublishedMarker.Name) is not null;
        var otherSeeds = snapshot.GetAll(SharedKinds.SeedSettings).Values.Where(e => e.Name != local.Explicit.Seed);
        Seeds = [local.Explicit, .. ParseEach(otherSeeds, SeedSettings.Parse)];
        _definitions = Seeds.SelectMany(s => s.Values).ToLookup(v => (v.Kind, v.Name));
        _storedBlocks = ParseEach(snapshot.GetAll(SharedKinds.Settings).Values, e => (e.Name, e.ParseBody())).ToDictionary();
        foreach (var definition in SettingDefinition.All)
        {
            _values[definition] = ResolveFromFiles(definition) ?? ResolveFromStore(definition)
                ?? (definition.IsRetention && !IsComplete ? SettingDefinition.MaxDuration : local.Defaults[definition]);
        }

        _appliedRetention = ReadAppliedRetention(snapshot);
        Outputs = ResolveEntries(SharedKinds.Outputs, snapshot, _ => true);
        StatusPages = ResolveEntries(SharedKinds.StatusPages, snapshot, _ => true);
        SignIn = ResolveEntries(SharedKinds.Settings, snapshot, name => name == SharedKinds.SignIn).SingleOrDefault();
    }

    /// <summary>
    /// Gets a value indicating whether this seed has the first seed's settings. While false, default retention periods do not apply.
    /// </summary>
    public bool IsComplete { get; }

    /// <summary>Gets the values of each seed, starting with this one.</summary>
    public ImmutableArray<SeedSettings> Seeds { get; }

    public ImmutableArray<SharedEntry> Outputs { get; }

    public ImmutableArray<SharedEntry> StatusPages { get; }

    /// <summary>Gets the OpenID Connect settings, or null if there are none.</summary>
    public SharedEntry? SignIn { get; }

    /// <summary>Gets the conflicts between seeds and the errors of entries that were skipped.</summary>
    public IReadOnlyList<string> Warnings => _warnings;

    /// <summary>Gets the base URL for links, with a trailing slash, or an empty string if none is configured.</summary>
    public string ExternalUrl => (string)_values[SettingDefinition.WebAddress];

    public bool IsMeshEnabled => (bool)_values[SettingDefinition.Mesh];

    public TimeSpan GetDuration(SettingDefinition definition) => (TimeSpan)_values[definition];

    /// <summary>Returns the effective retention period, which temporarily exceeds the setting after a reduction.</summary>
    public TimeSpan GetRetention(SettingDefinition definition) =>
        TimeSpan.FromMilliseconds(Math.Max(GetDuration(definition).TotalMilliseconds, GetAppliedRetention(definition).PeriodMs));

    public AppliedRetention GetAppliedRetention(SettingDefinition definition) =>
        _appliedRetention.GetValueOrDefault(definition.Key) ?? new AppliedRetention(0);

    /// <summary>Returns the effective value from the seeds' config files, or null if no file sets the key.</summary>
    public FileValue? FindFileValue(SettingDefinition definition) => _fileValues.GetValueOrDefault(definition);

    /// <summary>Returns the blocks in which a file sets at least one key, including the stored values of the other keys.</summary>
    public Dictionary<string, HoconObject> GetFileBlocks() => _fileValues.GroupBy(v => v.Key.Block).ToDictionary(
        block => block.Key,
        block => new HoconObject(
            HoconBuilder.CreateObject(block.Select(v => (v.Key.Key, (HoconValue?)v.Value.Value)))
                .Over(_storedBlocks.GetValueOrDefault(block.Key, HoconObject.Empty)).Fields,
            block.First().Value.Location));

    private static string ToCanonicalText(HoconValue value) => value is HoconObject block
        ? $"{{{string.Join(',', block.Fields.Select(f => $"{f.Key}={ToCanonicalText(f.Value)}").Order(StringComparer.Ordinal))}}}"
        : value.ToHocon();

    private Dictionary<string, AppliedRetention> ReadAppliedRetention(ConfigSnapshot snapshot)
    {
        if (snapshot.Find(AppliedRetention.Entry.Kind, AppliedRetention.Entry.Name) is { } entry)
        {
            return ParseEach([entry], AppliedRetention.Parse).SingleOrDefault() ?? [];
        }

        // The store was emptied, so the periods under which the history was written are unknown.
        if (_local is { HasHistory: true, IsJoined: false } && snapshot.Find(PublishedMarker.Kind, PublishedMarker.Name) is null)
        {
            var unlimited = new AppliedRetention((long)SettingDefinition.MaxDuration.TotalMilliseconds);
            return SettingDefinition.All.Where(d => d.IsRetention).ToDictionary(d => d.Key, _ => unlimited);
        }

        // An earlier release recorded only the values in the config file, which the upgrade may have replaced.
        var ownEntries = snapshot.GetAll(SharedKinds.SeedSettings).Values.Where(e => e.Name == _local.Explicit.Seed);
        var previous = ParseEach(ownEntries, SeedSettings.Parse).SelectMany(seed => seed.Values).ToLookup(v => (v.Kind, v.Name));
        var periods = new Dictionary<string, AppliedRetention>(StringComparer.Ordinal);
        foreach (var definition in SettingDefinition.All.Where(d => d.IsRetention))
        {
            if (ParseEach(previous[(SharedKinds.Settings, definition.Name)], v => definition.Parse(v.Value)) is [TimeSpan period])
            {
                periods[definition.Key] = new AppliedRetention((long)period.TotalMilliseconds);
            }
        }

        return periods;
    }

    private object? ResolveFromFiles(SettingDefinition definition)
    {
        var candidates = ParseEach(_definitions[(SharedKinds.Settings, definition.Name)], v => (File: v, Value: definition.Parse(v.Value)));
        if (candidates.Count == 0)
        {
            return null;
        }

        var (file, value) = definition.IsRetention ? candidates.MaxBy(c => (TimeSpan)c.Value) : candidates[0];
        _warnings.AddRange(candidates.Where(c => !c.Value.Equals(value)).Select(c =>
            $"seeds disagree on {definition.Path}: {Format(file)} and {Format(c.File)}; "
                + (definition.IsRetention ? "the longer period applies" : "set the same value or remove one")));
        _fileValues[definition] = file;
        return value;

        static string Format(FileValue file) => $"{(file.Value as HoconScalar)?.Text} ({file.Location})";
    }

    private object? ResolveFromStore(SettingDefinition definition)
    {
        if (_storedBlocks.GetValueOrDefault(definition.Block)?.Find(
            [definition.Key]) is not (not HoconScalar { IsNull: true } and { } value))
        {
            return null;
        }

        // Treat an invalid retention period as unlimited, because the intended period may be longer than the default.
        return ParseEach([value], definition.Parse) is [var parsed] ? parsed
            : definition.IsRetention ? SettingDefinition.MaxDuration
            : null;
    }

    private ImmutableArray<SharedEntry> ResolveEntries(string kind, ConfigSnapshot snapshot, Func<string, bool> includesName)
    {
        var entries = new SortedDictionary<string, SharedEntry>(StringComparer.Ordinal);
        foreach (var definitions in _definitions.Where(d => d.Key.Kind == kind && includesName(d.Key.Name)))
        {
            var file = definitions.First();
            var body = new HoconObject((file.Value as HoconObject)?.Fields ?? [], file.Location);
            entries[file.Name] = new SharedEntry(file.Name, body, [.. definitions.Select(d => d.Seed)], file.Seed == _local.Explicit.Seed);
            _warnings.AddRange(definitions.Skip(1).Where(d => ToCanonicalText(d.Value) != ToCanonicalText(file.Value)).Select(d =>
                $"seeds disagree on {kind}/{file.Name}: the definitions at {file.Location} and {d.Location} differ; "
                    + "use the same definition or remove one"));
        }

        var stored = snapshot.GetAll(kind).Values.Where(e => includesName(e.Name) && !entries.ContainsKey(e.Name));
        return [.. entries.Values, .. ParseEach(stored, e => new SharedEntry(e.Name, e.ParseBody(), [], IsLocal: false))];
    }

    private List<TResult> ParseEach<T, TResult>(IEnumerable<T> items, Func<T, TResult> parse)
    {
        var results = new List<TResult>();
        foreach (var item in items)
        {
            try
            {
                results.Add(parse(item));
            }
            catch (HoconException e)
            {
                _warnings.Add($"ignoring invalid settings: {e.Message}");
            }
        }

        return results;
    }
}
