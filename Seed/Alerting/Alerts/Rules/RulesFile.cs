using ClusterMonitor.Seed.Alerting.Alerts.State;
using ClusterMonitor.Seed.Alerting.Notifications;
using ClusterMonitor.Seed.Alerting.Outbound;
using ClusterMonitor.Seed.ControlPlane.Store;

namespace ClusterMonitor.Seed.Alerting.Alerts.Rules;

internal sealed record RulesFileContent(RuleSet Rules, RulesDocument Document)
{
    public IReadOnlyList<MisleadingValue> MisleadingValues { get; init; } = [];
}

/// <summary>The default rules, combined with the rules file and the stored entries.</summary>
/// <param name="Problems">The errors that disable configured rules, receivers, routes or maintenance schedules.</param>
internal sealed record LoadedRules(RuleSet RuleSet, FileState<RulesFileContent> File, IReadOnlyList<ConfigProblem> Problems);

/// <summary>Reads the user's rules file and merges it with the default rules and the stored entries.</summary>
/// <param name="environment">Resolves <c>${?…}</c> substitutions, which are used for secrets.</param>
internal sealed class RulesFile(string path, Func<string, string?> environment, ChannelDependencies channels, IConfigSource config)
    : IConfigFileReader<RulesFileContent>
{
    private readonly StoredRuleMerger _merger = new(channels);

    public string Name => SharedFile.RulesName;

    public string FilePath => path;

    public IEnumerable<string> StoredDependencies => StoredRuleMerger.Kinds;

    private bool IsMissing => PathProbe.GetKind(path) == PathKind.Missing;

    /// <summary>Reads the user's file, which must exist, and combines it with the default rules and stored entries.</summary>
    /// <exception cref="HoconException">The file is invalid.</exception>
    public RuleSet Read()
    {
        var store = config.Current;
        var content = ReadContent(store, getOverride: null, filter: null);
        MisleadingValue.ThrowIfAny(content.MisleadingValues);
        return Merge(new(content), store).RuleSet;
    }

    /// <summary>Like <see cref="Read"/>, but treats a missing file as empty.</summary>
    public RuleSet ReadOrDefault() => IsMissing ? Merge(new(LastValid: null), config.Current).RuleSet : Read();

    /// <summary>Merges the stored entries, parsing only those that have changed since the last call. Not thread-safe.</summary>
    public LoadedRules Merge(FileState<RulesFileContent> file, ConfigSnapshot store)
    {
        var (rules, document) = file.Content ?? new RulesFileContent(DefaultRules.RuleSet, RulesDocument.Default);
        return new LoadedRules(_merger.Merge(rules, document, store), file, ConfigProblems.Describe(Name, file, _merger.Problems));
    }

    /// <summary>Reads one receiver, without validating the rules. A stored receiver can be read even if the file is invalid.</summary>
    /// <exception cref="UserError">The receiver does not exist.</exception>
    /// <exception cref="HoconException">The receiver or the file is invalid.</exception>
    public Receiver ReadReceiver(string name)
    {
        var stored = config.Current.GetAll(RulesDocument.ReceiversKey);
        var document = RulesDocument.Default;
        try
        {
            if (!IsMissing)
            {
                document = RulesDocument.Read(path, environment).AddUnits(found: null);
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
            : !IsMissing ? $"no receivers configured in {path}; see docs/notifications.md"
            : $"no receivers configured: {path} does not exist; see docs/notifications.md");
    }

    /// <summary>Secret files are watched, so that a receiver with invalid credentials is retried as soon as they change.</summary>
    public IEnumerable<string> LoadSecrets(RulesFileContent content)
    {
        var files = content.Rules.Channels.ByName.Values.SelectMany(r => r.SecretFiles).Distinct(StringComparer.Ordinal).ToList();
        foreach (var file in files)
        {
            SecretFileCache.Preload(file);
        }

        return files;
    }

    public IEnumerable<string> ListEntries(RulesFileContent? content)
    {
        var (rules, document) = content ?? new RulesFileContent(DefaultRules.RuleSet, RulesDocument.Default);
        return
        [
            .. document.Receivers.Keys.Select(name => $"receiver {name}"),
            .. document.Rules.Keys.Select(name => $"rule {name}"),
            .. rules.Routes.IsEmpty ? [] : new[] { "the routes" },
            .. rules.Heartbeat is null ? [] : new[] { "the heartbeat" },
        ];
    }

    /// <summary>Adds only rules. Receivers and routes depend on each other, so a partial change could misroute alerts.</summary>
    public RulesFileContent AddNewEntries(RulesFileContent lastValid, RulesFileContent current)
    {
        var added = current.Document.Rules.Keys.Except(lastValid.Document.Rules.Keys).ToHashSet();
        var rules = lastValid.Rules.Rules.Where(rule => !added.Contains(rule.Name))
            .Concat(current.Rules.Rules.Where(rule => added.Contains(rule.Name)));
        return lastValid with
        {
            Rules = lastValid.Rules with { Rules = [.. rules] },
            Document = lastValid.Document.AddRulesOf(current.Document),
        };
    }

    public IReadOnlyList<MisleadingValue> GetMisleadingValues(RulesFileContent content) => content.MisleadingValues;

    public RulesFileContent ReadContent(ConfigSnapshot store, Func<string, string?>? getOverride, InvalidEntryFilter? filter)
    {
        var storedReceivers = store.GetAll(RulesDocument.ReceiversKey).Keys;
        List<MisleadingValue> misleading = [];
        List<string> warnings = [];
        var document = filter is null
            ? RulesDocument.Read(path, environment, getOverride, warnings).AddUnits(misleading)
            : new RulesDocumentFilter(filter, ValidateEntry)
                .Apply(InvalidEntryFilter.Parse(environment, variables => RulesDocument.Read(path, variables, getOverride)));
        var rules = ReadRules(document.Root, storedReceivers, misleading.Add);
        return new RulesFileContent(rules with { Warnings = [.. warnings, .. rules.Warnings] }, document) { MisleadingValues = misleading };

        void ValidateEntry(HoconObject entry, IEnumerable<string> receivers) =>
            ReadRules(entry, storedReceivers.Union(receivers), value => throw value.ToException());
    }

    /// <param name="otherReceivers">The names of the receivers that are defined outside the document.</param>
    private RuleSet ReadRules(HoconObject root, IEnumerable<string> otherReceivers, Action<MisleadingValue> onMisleadingValue)
    {
        var file = DefaultRules.AdjustInheritedValues(root);
        var rules = RuleSetReader.Read(file, otherReceivers);
        var warnings = DefaultRules.GetWarnings(file, rules).Concat(RuleLinter.LintValues(file, rules.Rules)).ToList();
        foreach (var error in warnings.Where(warning => warning.IsError))
        {
            onMisleadingValue(new MisleadingValue(error.Origin, error.Text));
        }

        return rules with
        {
            Channels = new ReceiverSet(ReceiverSet.Read(file.Find(["receivers"]), channels).ByName.RemoveRange(rules.PausedReceivers)),
            Heartbeat = DeadMansSwitchConfig.Read(file.Find([DeadMansSwitchConfig.Key]), channels),
            Warnings = [.. warnings.Where(warning => !warning.IsError).Select(warning => warning.ToString())],
        };
    }
}
