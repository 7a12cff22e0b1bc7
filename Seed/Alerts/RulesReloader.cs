using ClusterMonitor.Seed.Alerts.Rules;

namespace ClusterMonitor.Seed.Alerts;

/// <summary>
/// Checks the rules file for changes and reports its mistakes, in the log and to dashboards. While the file is broken the last good rules
/// stay in force.
/// </summary>
internal sealed class RulesReloader(IRulesFile file, ILoggingAdapter log)
{
    private bool _hasRules;

    /// <summary>Why the file can't be read: file, line, column, key and what is wrong; empty: it can.</summary>
    public string Problem { get; private set; } = "";

    /// <summary>The warning for dashboards; empty: none.</summary>
    public string Warning { get; private set; } = "";

    /// <returns>Whether anything has changed, if only what is wrong with the file.</returns>
    public bool Read(Action<RuleSet> use)
    {
        try
        {
            if (file.Changed() is not { } rules)
            {
                return false;
            }

            use(rules);
            log.Info(
                _hasRules ? "The rules' file was read again: {Rules} rules, {Receivers} receivers" : "{Rules} rules, {Receivers} receivers",
                rules.Rules.Length,
                rules.Receivers.Count);
            Problem = "";
            Warning = WarningOf(rules);
        }
        catch (HoconException e)
        {
            Problem = e.Message;
            Warning = "the rules' file is broken: " + e.Message;
            log.Error("The rules' file is broken, the rules before it go on: {Problem}", e.Message);
            if (!_hasRules)
            {
                use(file.Default);
            }
        }

        _hasRules = true;
        return true;
    }

    private string WarningOf(RuleSet rules)
    {
        foreach (var doubt in rules.Doubts)
        {
            log.Warning("The rules' file is used, but can't be meant so: {Doubt}", doubt);
        }

        return rules.Doubts is not [var first, ..] ? ""
            : $"a rule can't be meant so: {first}"
                + (rules.Doubts.Length == 1 ? "" : $" (and {rules.Doubts.Length - 1} more, see Seed rules check)");
    }
}
