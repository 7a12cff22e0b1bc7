using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.Alerting.Checks.Definitions;
using ClusterMonitor.Seed.Alerting.Notifications;
using ClusterMonitor.Seed.ControlPlane.Store;

namespace ClusterMonitor.Seed.Alerting;

/// <summary>The validated rules and checks that are in effect. Unchanged parts reuse the same instance.</summary>
internal sealed record AlertingConfig(LoadedRules Rules, LoadedChecks Checks);

internal interface IAlertingConfigSource
{
    /// <summary>Gets the configuration, including all stored changes. Does not access files or the database.</summary>
    AlertingConfig Current { get; }
}

/// <summary>
/// Reads <c>rules.conf</c>, <c>checks.conf</c> and the stored entries into one <see cref="AlertingConfig"/>. This type is thread-safe.
/// </summary>
internal sealed class AlertingConfigService : IAlertingConfigSource
{
    private readonly Lock _mergeLock = new();
    private readonly RulesFile _rulesFile;
    private readonly ChecksFile _checksFile;
    private readonly IConfigSource _store;
    private ConfigSnapshot _mergedStore = ConfigSnapshot.Empty;
    private volatile AlertingConfig? _current;

    public AlertingConfigService(string rulesPath, string checksPath, ChannelDependencies channels, IConfigSource store)
    {
        _rulesFile = new RulesFile(rulesPath, channels.GetEnvironmentVariable, channels, store);
        _checksFile = new ChecksFile(checksPath, channels.GetEnvironmentVariable, store);
        _store = store;
        Rules = new WatchedFile<RulesFileContent>(_rulesFile, store);
        Checks = new WatchedFile<ChecksFileContent>(_checksFile, store);
    }

    public WatchedFile<RulesFileContent> Rules { get; }

    public WatchedFile<ChecksFileContent> Checks { get; }

    public AlertingConfig Current => Merge();

    /// <summary>Gets the most recent snapshot, or null before the first poll. Never blocks or throws.</summary>
    public AlertingConfig? LastLoaded => _current;

    /// <summary>Reads the files if they have changed. Must be called once before <see cref="Current"/> is used.</summary>
    public void Poll()
    {
        Rules.Poll();
        Checks.Poll();
        Merge();
    }

    /// <summary>Returns the syntax tree of the rules file on disk, or of its fallback if the file is invalid.</summary>
    public RulesDocument ReadRulesDocument() => Rules.ReadLatest().Content?.Document ?? RulesDocument.Default;

    /// <summary>Returns the entries of the checks file on disk, or of its fallback if the file is invalid.</summary>
    public IReadOnlyDictionary<string, HoconObject> ReadCheckEntries() => (Checks.ReadLatest().Content ?? ChecksFileContent.Empty).Entries;

    /// <inheritdoc cref="RulesFile.ReadReceiver"/>
    public Receiver ReadReceiver(string name) => _rulesFile.ReadReceiver(name);

    private AlertingConfig Merge()
    {
        lock (_mergeLock)
        {
            var store = _store.Current;
            var (rulesFile, checksFile) = (Rules.Settled, Checks.Settled);
            var rules = ReferenceEquals(_current?.Rules.File, rulesFile) && StoredRuleMerger.HasSameEntries(store, _mergedStore)
                ? _current.Rules
                : _rulesFile.Merge(rulesFile, store);
            var checks = ReferenceEquals(_current?.Checks.File, checksFile) && ChecksFile.HasSameEntries(store, _mergedStore)
                ? _current.Checks
                : _checksFile.Merge(checksFile, store);
            _mergedStore = store;
            return _current = new AlertingConfig(rules, checks);
        }
    }
}
