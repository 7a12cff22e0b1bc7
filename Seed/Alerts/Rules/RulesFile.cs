using ClusterMonitor.Seed.Alerts.Notify;

namespace ClusterMonitor.Seed.Alerts.Rules;

internal interface IRulesFile
{
    /// <summary>The rules if they are other ones than at the last look; null: nothing has changed.</summary>
    /// <exception cref="HoconException">The file is broken: file, line, column, key. Said once for each change.</exception>
    RuleSet? Changed();

    /// <summary>The reader starts over and has no rules: the next check finds them changed.</summary>
    void Anew()
    {
    }

    RuleSet Default { get; }
}

/// <summary>The operator's file, laid over the default rules. It need not exist, and may come and go.</summary>
/// <param name="environment">Looks up <c>${?…}</c>, for secrets.</param>
internal sealed class RulesFile(string path, Func<string, string?> environment, ChannelDependencies channels) : IRulesFile
{
    private readonly FileChangeDetector _file = new(path);
    private IReadOnlyDictionary<string, FileStamp> _secrets = new Dictionary<string, FileStamp>();

    public RuleSet Default => DefaultRules.Set;

    public RuleSet? Changed()
    {
        var isAnother = _file.HasChanged();
        if (_file.IsBeingWritten || (!isAnother && _secrets.All(s => FileStamp.Of(s.Key) == s.Value)))
        {
            return null;
        }

        _secrets = _secrets.Keys.ToDictionary(f => f, FileStamp.Of, StringComparer.Ordinal);
        if (!_file.Exists)
        {
            return Default;
        }

        // A receiver that failed for its password is tried with the new one at once.
        var rules = Read();
        _secrets = rules.Channels.ByName.Values
            .SelectMany(r => r.SecretFiles)
            .Distinct(StringComparer.Ordinal)
            .ToDictionary(f => f, FileStamp.Of, StringComparer.Ordinal);
        return rules;
    }

    public void Anew() => _file.Anew();

    /// <summary>Reads the operator's file over the default rules.</summary>
    /// <exception cref="HoconException">It is broken.</exception>
    public RuleSet Read()
    {
        var file = DefaultRules.AdjustInheritedClear(HoconFile.Read(path, environment, DefaultRules.File));
        var rules = RuleSetReader.Read(file);
        return rules with
        {
            Channels = ReceiverSet.Read(file.Find(["receivers"]), channels),
            SignOfLife = DeadMansSwitchConfig.Read(file.Find([DeadMansSwitchConfig.Key]), channels),
            Doubts = [.. DefaultRules.Warnings(file, rules), .. RuleLinter.Of(file, rules.Rules)],
        };
    }
}
