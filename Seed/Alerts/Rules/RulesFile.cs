using ClusterMonitor.Seed.Configuration.Store;
using ClusterMonitor.Seed.Notifications;

namespace ClusterMonitor.Seed.Alerts.Rules;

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

    /// <summary>Gets the rules that apply if the file is missing or fails to load.</summary>
    RuleSet Default { get; }
}

/// <summary>
/// Combines the default rules, the user's rules file and the stored entries. The file is optional and can be created or deleted at runtime.
/// If the file is invalid, the last valid version is used and changes to stored entries are still applied.
/// </summary>
/// <param name="environment">Resolves <c>${?…}</c> substitutions, which are used for secrets.</param>
internal sealed class RulesFile(string path, Func<string, string?> environment, ChannelDependencies channels, IConfigSource config)
    : IRulesFile
{
    private readonly FileChangeDetector _changeDetector = new(path);
    private readonly StoredRuleMerger _merger = new(channels);
    private IReadOnlyDictionary<string, FileStamp> _secretFileStamps = new Dictionary<string, FileStamp>();
    private (RuleSet Rules, RulesDocument Document)? _file;
    private string _fileError = "";
    private ConfigSnapshot _appliedSnapshot = ConfigSnapshot.Empty;

    public RuleSet Default => _merger.Merge(_file?.Rules ?? DefaultRules.RuleSet, _file?.Document ?? RulesDocument.Default, config.Current);

    public bool HasStoredChanges => !StoredRuleMerger.HasSameEntries(config.Current, _appliedSnapshot);

    public RuleSet? ReloadIfChanged()
    {
        var snapshot = config.Current;
        var hasFileChanged = HasFileChanged();
        if (!hasFileChanged && StoredRuleMerger.HasSameEntries(snapshot, _appliedSnapshot))
        {
            return null;
        }

        // Retry an invalid file even if it is unchanged, because a receiver that its routes reference may have been added to the store.
        if (hasFileChanged || (_fileError.Length > 0 && !_changeDetector.HasPendingChange))
        {
            LoadFile(snapshot, shouldThrow: hasFileChanged);
        }

        _appliedSnapshot = snapshot;
        var (rules, document) = _file ?? (DefaultRules.RuleSet, RulesDocument.Default);
        return _merger.Merge(rules, document, snapshot) with { FileError = _fileError };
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
    public RulesDocument ReadDocument() => ReadFile(config.Current).Document;

    /// <summary>Returns the syntax tree of the last valid version in the store, or null if there is none.</summary>
    public RulesDocument? ReadLastValidDocument() => ReadLastValid(config.Current)?.Document;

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
            document = File.Exists(path) ? RulesDocument.Read(path, environment) : document;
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
        return !_changeDetector.HasPendingChange && (hasChanged || _secretFileStamps.Any(s => FileStamp.FromPath(s.Key) != s.Value));
    }

    private void LoadFile(ConfigSnapshot snapshot, bool shouldThrow)
    {
        _secretFileStamps = _secretFileStamps.Keys.ToDictionary(f => f, FileStamp.FromPath, StringComparer.Ordinal);
        try
        {
            _file = _changeDetector.Exists ? ReadFile(snapshot) : null;
            _fileError = "";
        }
        catch (HoconException e)
        {
            _fileError = e.Message;
            _file ??= ReadLastValid(snapshot);
            if (shouldThrow)
            {
                throw;
            }
        }

        // Track secret files so that a receiver with invalid credentials is retried as soon as they change.
        _secretFileStamps = (_file?.Rules.Channels ?? ReceiverSet.Empty).ByName.Values
            .SelectMany(r => r.SecretFiles)
            .Distinct(StringComparer.Ordinal)
            .ToDictionary(f => f, FileStamp.FromPath, StringComparer.Ordinal);
    }

    private (RuleSet Rules, RulesDocument Document)? ReadLastValid(ConfigSnapshot snapshot) =>
        SharedFile.ReadLastValid<(RuleSet, RulesDocument)?>(snapshot, SharedFile.RulesName, path, text => ReadFile(snapshot, text));

    private (RuleSet Rules, RulesDocument Document) ReadFile(ConfigSnapshot snapshot, Func<string, string?>? getOverride = null)
    {
        var document = RulesDocument.Read(path, environment, getOverride);
        var file = DefaultRules.AdjustInheritedClearThresholds(document.Root);
        var rules = RuleSetReader.Read(file, snapshot.GetAll(RulesDocument.ReceiversKey).Keys);
        rules = rules with
        {
            Channels = new ReceiverSet(ReceiverSet.Read(file.Find(["receivers"]), channels).ByName.RemoveRange(rules.PausedReceivers)),
            Heartbeat = DeadMansSwitchConfig.Read(file.Find([DeadMansSwitchConfig.Key]), channels),
            Warnings = [.. DefaultRules.GetWarnings(file, rules), .. RuleLinter.LintValues(file, rules.Rules)],
        };
        return (rules, document);
    }
}
