namespace ClusterMonitor.Tui.Views.CommandPalette;

/// <summary>Implements <c>:mute TARGET DURATION REASON</c>, for example <c>:mute web-3 2h rack maintenance</c>.</summary>
internal static class MutePaletteCommand
{
    private const string AlertIdKey = "alert ID";

    public static IEnumerable<string> GetCompletions(AppState state, string[] completedArgs) => completedArgs.Length switch
    {
        0 =>
        [
            .. GetActiveAlerts(state).Select(a => a.Id).Where(id => id.Length > 0).Order(),
            .. GetActiveAlerts(state).Select(a => a.Rule).Distinct().Order(),
            .. PaletteCommands.GetNodeNames(state),
        ],
        1 => PaletteCommands.DurationChoices,
        _ => [],
    };

    public static string? Run(AppState state, string text)
    {
        var parts = text.Split(' ', 3, StringSplitOptions.RemoveEmptyEntries);
        if (parts.Length < 2)
        {
            return "expected a target, duration and reason, such as \"web-3 2h disk swap\"";
        }

        if (Hocon.HoconUnits.GetMissingUnitError(parts[1]) is { } unitError)
        {
            return $"duration {parts[1]} {unitError}";
        }

        if (!Hocon.HoconUnits.TryDuration(parts[1], out var duration) || duration <= TimeSpan.Zero)
        {
            return $"invalid duration \"{parts[1]}\"; expected a value such as 30m, 2h or 1d";
        }

        var mute = new SetMute { ForMs = (long)duration.TotalMilliseconds, Reason = parts.Length > 2 ? parts[2] : "" };
        Dictionary<string, string> matchers = [];
        foreach (var term in parts[0].Split(','))
        {
            if (Resolve(state, term) is not var (key, value))
            {
                return $"no node, rule or alert matches \"{term}\"; use node=PATTERN, rule=PATTERN or LABEL=PATTERN";
            }

            if (!matchers.TryAdd(key, value))
            {
                return $"only one {key} is allowed; use a pattern, or mute each separately";
            }
        }

        mute.AlertId = matchers.Remove(AlertIdKey, out var id) ? id : "";
        mute.Node = matchers.Remove("node", out var node) ? node : "";
        mute.Rule = matchers.Remove("rule", out var rule) ? rule : "";
        mute.Labels.Add(matchers);
        state.SendCommand(mute);
        return null;
    }

    private static IEnumerable<AlertInfo> GetActiveAlerts(AppState state) => state.Alerts.Alerts.Where(a => a.State != AlertState.Resolved);

    /// <summary>Resolves a term as a matcher, alert ID, node or check, or rule, in that order. Names can be patterns.</summary>
    private static (string Key, string Value)? Resolve(AppState state, string term)
    {
        if (term.Split('=', 2) is [{ Length: > 0 } key, { Length: > 0 } value])
        {
            return (key, value);
        }

        if (term.Length == 0)
        {
            return null;
        }

        if (state.Alerts.Alerts.Any(a => a.Id == term))
        {
            return (AlertIdKey, term);
        }

        var names = state.LiveFleet.Rows.Select(r => r.Name).Concat(state.Alerts.Alerts.Select(a => a.Node));
        if (names.Any(name => NamePattern.MatchesHost(term, name)))
        {
            return ("node", term);
        }

        var rules = state.Alerts.Alerts.Select(a => a.Rule).Concat(state.Alerts.Omitted.Select(g => g.Rule));
        if (rules.Any(rule => NamePattern.Matches(term, rule)))
        {
            return ("rule", term);
        }

        // Only the seed can validate the ID of an alert that the list omits.
        var isAlertId = term is ['a', _, ..] && term.Skip(1).All(char.IsAsciiDigit);
        return isAlertId && state.Alerts.Omitted.Count > 0 ? (AlertIdKey, term) : null;
    }
}
