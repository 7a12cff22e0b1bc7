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

    RuleSet Default { get; }
}

/// <summary>
/// Loads the user's rules file and merges it over the default rules. The file is optional and can be created or deleted at runtime.
/// </summary>
/// <param name="environment">Resolves <c>${?…}</c> substitutions, which are used for secrets.</param>
internal sealed class RulesFile(string path, Func<string, string?> environment, ChannelDependencies channels) : IRulesFile
{
    private readonly FileChangeDetector _changeDetector = new(path);
    private IReadOnlyDictionary<string, FileStamp> _secretFileStamps = new Dictionary<string, FileStamp>();

    public RuleSet Default => DefaultRules.RuleSet;

    public RuleSet? ReloadIfChanged()
    {
        var hasChanged = _changeDetector.HasChanged();
        if (_changeDetector.HasPendingChange || (!hasChanged && _secretFileStamps.All(s => FileStamp.FromPath(s.Key) == s.Value)))
        {
            return null;
        }

        _secretFileStamps = _secretFileStamps.Keys.ToDictionary(f => f, FileStamp.FromPath, StringComparer.Ordinal);
        if (!_changeDetector.Exists)
        {
            return Default;
        }

        // Track secret files so that a receiver with invalid credentials is retried as soon as they change.
        var rules = Read();
        _secretFileStamps = rules.Channels.ByName.Values
            .SelectMany(r => r.SecretFiles)
            .Distinct(StringComparer.Ordinal)
            .ToDictionary(f => f, FileStamp.FromPath, StringComparer.Ordinal);
        return rules;
    }

    public void Reset() => _changeDetector.Reset();

    /// <summary>Reads the user's file and merges it over the default rules.</summary>
    /// <exception cref="HoconException">The file is invalid.</exception>
    public RuleSet Read()
    {
        var merged = HoconFile.Read(path, environment, LegacyKeyMap.RulesFile.AddLegacyNames(DefaultRules.Document));
        var file = DefaultRules.AdjustInheritedClearThresholds(LegacyKeyMap.RulesFile.Upgrade(merged, DefaultRules.Document));
        var rules = RuleSetReader.Read(file);
        return rules with
        {
            Channels = ReceiverSet.Read(file.Find(["receivers"]), channels),
            Heartbeat = DeadMansSwitchConfig.Read(file.Find([DeadMansSwitchConfig.Key]), channels),
            Warnings = [.. DefaultRules.GetWarnings(file, rules), .. RuleLinter.Lint(file, rules.Rules)],
        };
    }
}
