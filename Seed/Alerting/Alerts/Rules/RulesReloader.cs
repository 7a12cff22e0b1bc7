namespace ClusterMonitor.Seed.Alerting.Alerts.Rules;

/// <summary>Applies the rules when they change, and reports errors and warnings to the log and to dashboards.</summary>
internal sealed class RulesReloader(IAlertingConfigSource config, ILoggingAdapter log)
{
    private LoadedRules? _applied;

    /// <summary>The parse error, including the file, line, column and key, or an empty string if the file is valid.</summary>
    public string Error => _applied?.File.ErrorMessage ?? "";

    /// <summary>The advice about the valid rules, or an empty string if there is none.</summary>
    public string Warning { get; private set; } = "";

    public bool HasChanges => !ReferenceEquals(config.Current.Rules, _applied);

    /// <returns>True if the rules or the error state changed.</returns>
    public bool TryReload(Action<RuleSet> apply)
    {
        var loaded = config.Current.Rules;
        if (ReferenceEquals(loaded, _applied))
        {
            return false;
        }

        var rules = loaded.RuleSet;
        apply(rules);
        if (loaded.File.Error is { } error && error.Message != Error)
        {
            log.Error("Failed to load the rules file ({Effect}): {Error}", loaded.File.Effect, error.Message);
        }
        else
        {
            log.Info(
                _applied is null
                    ? "Loaded alert rules (rules: {Rules}, receivers: {Receivers})"
                    : "Reloaded the rules file (rules: {Rules}, receivers: {Receivers})",
                rules.Rules.Length,
                rules.Receivers.Count);
        }

        foreach (var problem in loaded.File.Warnings.Except(_applied?.File.Warnings ?? []))
        {
            log.Warning("Loaded the rules file with a warning: {Problem}", problem.Text);
        }

        Warning = ReportWarnings(rules);
        _applied = loaded;
        return true;
    }

    private string ReportWarnings(RuleSet rules)
    {
        foreach (var warning in rules.Warnings)
        {
            log.Warning("Rules file loaded with a warning: {Warning}", warning);
        }

        return rules.Warnings is not [var first, ..] ? ""
            : rules.Warnings.Length == 1 ? $"rule warning: {first}"
            : $"rule warning: {first} (and {rules.Warnings.Length - 1} more; run `clustermonitor rule validate` for details)";
    }
}
