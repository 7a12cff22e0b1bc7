namespace ClusterMonitor.Tui.Views.CommandPalette;

/// <summary>Implements <c>:silence TARGET DURATION REASON</c>, for example <c>:silence web-3 2h rack maintenance</c>.</summary>
internal static class SilencePaletteCommand
{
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

        if (!Hocon.HoconUnits.TryDuration(parts[1], out var duration) || duration <= TimeSpan.Zero)
        {
            return $"invalid duration \"{parts[1]}\"; expected a value such as 30m, 2h or 1d";
        }

        if (OptionValidators.ValidateDurationUnit(parts[1]) is { } unitError)
        {
            return $"duration {parts[1]} {unitError}";
        }

        var silence = new SetSilence { ForMs = (long)duration.TotalMilliseconds, Why = parts.Length > 2 ? parts[2] : "" };
        if (!TrySetTarget(state, parts[0], silence))
        {
            return $"no node, rule or alert matches \"{parts[0]}\"; to match a label, use key=value";
        }

        state.SendCommand(silence);
        return null;
    }

    private static IEnumerable<AlertInfo> GetActiveAlerts(AppState state) => state.Alerts.Alerts.Where(a => a.State != AlertState.Resolved);

    /// <summary>Resolves the target as a label, alert ID, node or rule, in that order. Node and rule names can be patterns.</summary>
    private static bool TrySetTarget(AppState state, string target, SetSilence silence)
    {
        if (target.Split('=', 2) is [{ Length: > 0 } key, { Length: > 0 } value])
        {
            silence.Labels[key] = value;
        }
        else if (state.Alerts.Alerts.Any(a => a.Id == target))
        {
            silence.AlertId = target;
        }
        else if (state.LiveFleet.Rows.Any(r => NamePattern.MatchesHost(target, r.Name)))
        {
            silence.Node = target;
        }
        else if (state.Alerts.Alerts.Any(a => NamePattern.Matches(target, a.Rule)))
        {
            silence.Rule = target;
        }
        else
        {
            return false;
        }

        return true;
    }
}
