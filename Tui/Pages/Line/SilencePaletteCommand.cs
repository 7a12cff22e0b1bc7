namespace ClusterMonitor.Tui;

/// <summary><c>:silence web-3 2h moving the rack</c>: what, for how long, and why.</summary>
internal static class SilencePaletteCommand
{
    public static IEnumerable<string> Choices(AppState state, string[] done) => done.Length switch
    {
        0 =>
        [
            .. Open(state).Select(a => a.Id).Where(id => id.Length > 0).Order(), .. Open(state).Select(a => a.Rule).Distinct().Order(),
            .. PaletteCommands.NodeNames(state),
        ],
        1 => PaletteCommands.Times,
        _ => [],
    };

    public static string? Run(AppState state, string text)
    {
        var words = text.Split(' ', 3, StringSplitOptions.RemoveEmptyEntries);
        if (words.Length < 2)
        {
            return "name what to silence, a time and a reason: web-3 2h moving the rack";
        }

        if (!Hocon.HoconUnits.TryDuration(words[1], out var time) || time <= TimeSpan.Zero)
        {
            return $"{words[1]} is no time: 30m, 2h, 1d";
        }

        if (OptionChecks.DurationUnit(words[1]) is { } unitError)
        {
            return $"{words[1]} {unitError}";
        }

        var silence = new SetSilence { ForMs = (long)time.TotalMilliseconds, Why = words.Length > 2 ? words[2] : "" };
        if (!Aim(state, words[0], silence))
        {
            return $"no node, rule or alert is called {words[0]}; a label is written rack=a7";
        }

        state.Ask(silence);
        return null;
    }

    private static IEnumerable<AlertInfo> Open(AppState state) => state.Alerts.Alerts.Where(a => a.State != AlertState.Resolved);

    /// <summary>A name may be that of an alert, a node or a rule, in this order; the last two may be patterns.</summary>
    private static bool Aim(AppState state, string what, SetSilence silence)
    {
        if (what.Split('=', 2) is [{ Length: > 0 } key, { Length: > 0 } value])
        {
            silence.Labels[key] = value;
        }
        else if (state.Alerts.Alerts.Any(a => a.Id == what))
        {
            silence.AlertId = what;
        }
        else if (state.Live.Rows.Any(r => NamePattern.MatchesHost(what, r.Name)))
        {
            silence.Node = what;
        }
        else if (state.Alerts.Alerts.Any(a => NamePattern.Matches(what, a.Rule)))
        {
            silence.Rule = what;
        }
        else
        {
            return false;
        }

        return true;
    }
}
