using ClusterMonitor.Seed.Alerting.Notifications;
using ClusterMonitor.Seed.Alerting.Outbound;
using ClusterMonitor.Seed.ControlPlane.Store;

namespace ClusterMonitor.Seed.Alerting.Alerts.Rules;

internal interface IRulesFile
{
    /// <summary>Returns the reloaded rules, or null if nothing has changed since the last call.</summary>
    /// <exception cref="HoconException">The file is invalid. Thrown once per change.</exception>
    RuleSet? ReloadIfChanged();

    /// <summary>Resets change detection so that the next call reloads the rules.</summary>
    void Reset()
    {
    }

    /// <summary>Gets whether stored entries have changed since the last reload. Does not access the file.</summary>
    bool HasStoredChanges => false;

    /// <summary>Gets a description of what is used in place of the file while it is invalid.</summary>
    string Effect => FileFallback.LastValidEffect;

    /// <summary>Gets the errors that disable configured rules, receivers, routes or maintenance schedules.</summary>
    IReadOnlyList<ConfigProblem> Problems => [];

    /// <summary>Gets the rules that apply if the file is missing or fails to load.</summary>
    RuleSet Default { get; }
}

/// <summary>
/// Combines the default rules, the user's rules file and the stored entries. The file is optional and can be created or deleted at runtime.
/// If the file is invalid, a <see cref="FileFallback{T}"/> is used, and changes to stored entries are still applied.
/// </summary>
/// <param name="environment">Resolves <c>${?…}</c> substitutions, which are used for secrets.</param>
internal sealed class RulesFile(string path, Func<string, string?> environment, ChannelDependencies channels, IConfigSource config)
    : IRulesFile
{
    private readonly FileChangeDetector _changeDetector = new(path);
    private readonly StoredRuleMerger _merger = new(channels);
    private IReadOnlyDictionary<string, FileStamp> _secretFileStamps = new Dictionary<string, FileStamp>();
    private FileContent? _file;
    private FileFallback<FileContent>? _fallback;
    private bool _hasUnappliedFallback;
    private string _fileError = "";
    private ConfigSnapshot _appliedSnapshot = ConfigSnapshot.Empty;

    public RuleSet Default => _merger.Merge(Content.Rules, Content.Document, config.Current);

    public string Effect => _fallback?.Effect ?? FileFallback.NoEffect;

    public bool HasFallback => _fallback is not null;

    public IReadOnlyList<ConfigProblem> Problems => ConfigProblems.Describe(SharedFile.RulesName, _fileError, _fallback, _merger.Skipped);

    private FileContent Content => _fallback?.Content ?? _file ?? new FileContent(DefaultRules.RuleSet, RulesDocument.Default);

    public bool HasStoredChanges => !StoredRuleMerger.HasSameEntries(config.Current, _appliedSnapshot);

    public RuleSet? ReloadIfChanged()
    {
        var snapshot = config.Current;
        var hasFileChanged = HasFileChanged();
        if (!hasFileChanged && !_hasUnappliedFallback && StoredRuleMerger.HasSameEntries(snapshot, _appliedSnapshot))
        {
            return null;
        }

        // Retry an invalid file even if it is unchanged, because a receiver that its routes reference may have been added to the store.
        if (hasFileChanged || (_fileError.Length > 0 && !_changeDetector.HasPendingChange))
        {
            LoadFile(snapshot, shouldThrow: hasFileChanged);
        }

        _appliedSnapshot = snapshot;
        _hasUnappliedFallback = false;
        return _merger.Merge(Content.Rules, Content.Document, snapshot) with { FileError = _fileError };
    }

    public void Reset()
    {
        _changeDetector.Reset();
        _appliedSnapshot = ConfigSnapshot.Empty;
    }

    /// <summary>Reads the user's file, which must exist, and combines it with the default rules and stored entries.</summary>
    /// <exception cref="HoconException">The file is invalid.</exception>
    public RuleSet Read()
    {
        var snapshot = config.Current;
        var (rules, document) = ReadFile(snapshot);
        return _merger.Merge(rules, document, snapshot);
    }

    /// <summary>Reads and validates the user's file, which must exist, and returns its syntax tree.</summary>
    /// <exception cref="HoconException">The file is invalid.</exception>
    public RulesDocument ReadDocument() => ReadFile(config.Current, GuardedFile.ReadHocon()).Document;

    /// <summary>Creates a reader for the syntax tree that is used in place of an invalid file.</summary>
    public FileFallbackReader<RulesDocument> CreateDocumentFallbackReader() => new(
        SharedFile.RulesName,
        path,
        (getOverride, filter) => ReadFile(config.Current, GuardedFile.ReadHocon(getOverride), filter).Document,
        (lastValid, current) => lastValid.AddRulesOf(current));

    /// <summary>Like <see cref="Read"/>, but treats a missing file as empty.</summary>
    public RuleSet ReadOrDefault() => File.Exists(path) ? Read() : Default;

    /// <summary>Reads one receiver, without validating the rules. A stored receiver can be read even if the file is invalid.</summary>
    /// <exception cref="UserError">The receiver does not exist.</exception>
    /// <exception cref="HoconException">The receiver or the file is invalid.</exception>
    public Receiver ReadReceiver(string name)
    {
        var stored = config.Current.GetAll(RulesDocument.ReceiversKey);
        var document = RulesDocument.Default;
        try
        {
            if (File.Exists(path))
            {
                document = RulesDocument.Read(path, environment);
            }
        }
        catch (HoconException) when (stored.ContainsKey(name))
        {
            // Fall back to the stored receiver if the file is invalid, as the running seed does.
        }

        if (!document.Receivers.ContainsKey(name) && stored.TryGetValue(name, out var entry))
        {
            return ReceiverSet.ReadStored(name, entry.ParseBody(), channels);
        }

        var receivers = ReceiverSet.Read(document.Root.Find([RulesDocument.ReceiversKey]), channels).ByName;
        var names = receivers.Keys.Union(stored.Keys).ToList();
        return receivers.GetValueOrDefault(name) ?? throw new UserError(
            names.Count > 0
                ? $"receiver {name} not found in {path} or the store; available receivers: {string.Join(", ", names)}"
                    + SpellingSuggester.FormatHint(name, names)
            : File.Exists(path) ? $"no receivers configured in {path}; see docs/notifications.md"
            : $"no receivers configured: {path} does not exist; see docs/notifications.md");
    }

    private bool HasFileChanged()
    {
        var hasChanged = _changeDetector.HasChanged();
        return !_changeDetector.HasPendingChange && (hasChanged || _secretFileStamps.Any(s => GuardedFile.GetStamp(s.Key) != s.Value));
    }

    private void LoadFile(ConfigSnapshot snapshot, bool shouldThrow)
    {
        _secretFileStamps = _secretFileStamps.Keys.ToDictionary(f => f, GuardedFile.GetStamp, StringComparer.Ordinal);
        try
        {
            _file = _changeDetector.Exists ? ReadFile(snapshot, GuardedFile.ReadHocon()) : null;
            _fallback = null;
            _fileError = "";
        }
        catch (HoconException e)
        {
            _fileError = e.Message;
            _fallback = FindFallback(snapshot);
            _hasUnappliedFallback = _fallback is not null;
            if (shouldThrow)
            {
                throw;
            }
        }

        // Track secret files so that a receiver with invalid credentials is retried as soon as they change.
        _secretFileStamps = Content.Rules.Channels.ByName.Values
            .SelectMany(r => r.SecretFiles)
            .Distinct(StringComparer.Ordinal)
            .ToDictionary(f => f, GuardedFile.GetStamp, StringComparer.Ordinal);
        foreach (var secretFile in _secretFileStamps.Keys)
        {
            SecretFileCache.Preload(secretFile);
        }
    }

    private FileFallback<FileContent>? FindFallback(ConfigSnapshot snapshot) =>
        new FileFallbackReader<FileContent>(
            SharedFile.RulesName, path, (getOverride, filter) => ReadFile(snapshot, GuardedFile.ReadHocon(getOverride), filter), MergeRules)
            .Find(snapshot, _file, _fallback);

    /// <summary>Adds only rules. Receivers and routes depend on each other, so a partial change could misroute alerts.</summary>
    private static FileContent MergeRules(FileContent lastValid, FileContent current)
    {
        var added = current.Document.Rules.Keys.Except(lastValid.Document.Rules.Keys).ToHashSet();
        var rules = lastValid.Rules.Rules.Where(rule => !added.Contains(rule.Name))
            .Concat(current.Rules.Rules.Where(rule => added.Contains(rule.Name)));
        return new FileContent(lastValid.Rules with { Rules = [.. rules] }, lastValid.Document.AddRulesOf(current.Document));
    }

    private FileContent ReadFile(ConfigSnapshot snapshot, Func<string, string?>? getOverride = null, InvalidEntryFilter? filter = null)
    {
        var storedReceivers = snapshot.GetAll(RulesDocument.ReceiversKey).Keys;
        var document = filter is null
            ? RulesDocument.Read(path, environment, getOverride)
            : new RulesDocumentFilter(filter, (entry, receivers) => ReadRules(entry, storedReceivers.Union(receivers)))
                .Apply(InvalidEntryFilter.Parse(environment, variables => RulesDocument.Read(path, variables, getOverride)));
        return new FileContent(ReadRules(document.Root, storedReceivers), document);
    }

    /// <param name="otherReceivers">The names of the receivers that are defined outside the document.</param>
    private RuleSet ReadRules(HoconObject root, IEnumerable<string> otherReceivers)
    {
        var file = DefaultRules.AdjustInheritedValues(root);
        var rules = RuleSetReader.Read(file, otherReceivers);
        return rules with
        {
            Channels = new ReceiverSet(ReceiverSet.Read(file.Find(["receivers"]), channels).ByName.RemoveRange(rules.PausedReceivers)),
            Heartbeat = DeadMansSwitchConfig.Read(file.Find([DeadMansSwitchConfig.Key]), channels),
            Warnings = [.. DefaultRules.GetWarnings(file, rules), .. RuleLinter.LintValues(file, rules.Rules)],
        };
    }

    private sealed record FileContent(RuleSet Rules, RulesDocument Document);
}
