namespace ClusterMonitor.Tui;

/// <summary>All words of the command line: a word for each page, the verbs, and the keys of the page that is shown.</summary>
internal static class PaletteCommands
{
    private static readonly string[] Spans = ["30m", "1h", "2h", "8h", "1d", "7d"];

    private static readonly PaletteCommand[] Verbs =
    [
        new("at", "TIME", "look at the past: 20:15, 2026-11-20 08:00, 10m (ago)", At),
        new("now", "back to now", static state => state.TravelBack()),
        new("filter", "WORDS", "only the nodes that fit: web  rack=a7  state:down  cpu>80", (state, words) =>
        {
            state.FilterNodes(words);
            return null;
        }),
        new("zoom", "RANGE", "how much time the charts show", Zoom)
        {
            Choices = (_, done) => done.Length == 0 ? ChartRange.All.Select(r => r.Name) : [],
        },
        new("ack", "ALERT WHY", "take an alert on, or all of a message", (state, text) => Acknowledge(state, text, undo: false))
        {
            Choices = Alerts,
        },
        new("unack", "ALERT", "give an alert back", (state, text) => Acknowledge(state, text, undo: true)) { Choices = Alerts },
        new("silence", "WHAT TIME WHY", "mute alerts of a node, a rule, an alert, or rack=a7", SilencePaletteCommand.Run)
        {
            Choices = SilencePaletteCommand.Choices,
        },
        new("unsilence", "SILENCE", "end a silence", EndSilence)
        {
            Choices = (state, done) => done.Length == 0 ? state.Alerts.Silences.Select(s => s.Id) : [],
        },
        new(
            "maintenance",
            "NODE TIME WHY",
            $"it will be away for a time, and that is right; off ends it; or {MaintenanceDraft.Hint}",
            Maintain)
        {
            Choices = (state, done) => done.Length == 0 ? NodeNames(state) : done.Length == 1 ? Spans.Append("off") : [],
        },
        new("rule", "METRIC", "alert when a metric is above or below a limit", Rule)
        {
            Choices = (state, done) => done.Length == 0 ? state.Metrics.Choices() : [],
        },
        new("receiver", "add a receiver of alerts, with a test message", static state => state.Form = new ReceiverForm(state)),
        new("token", "add a machine, or somebody who looks: the line to paste there", static state => state.Form = new TokenForm()),
        new(
            "theme",
            "NAME",
            "other colours",
            (state, name) => state.UseTheme(name) ? null : $"there is no theme {name}: {string.Join(", ", state.Themes.Names)}")
        {
            Choices = (state, done) => done.Length == 0 ? state.Themes.Names : [],
        },
        new("redraw", "redraw the screen", static state => state.RedrawRequested = true),
        new("suspend", "to the shell; fg comes back", static state => state.SuspendRequested = true),
        new("quit", "leave", static state => Input.Quit(state)),
    ];

    /// <summary>The available commands. Where a page has a key with the same name as a verb, the verb wins.</summary>
    public static IReadOnlyList<PaletteCommand> All(AppState state) =>
        [.. state.Views.Select(OfPage).Concat(Verbs).Concat(OfKeys(state)).DistinctBy(w => w.Name)];

    public static IEnumerable<string> NodeNames(AppState state) =>
        state.Fleet.Rows.Select(r => r.Name).Order(Comparer<string>.Create(static (a, b) => NaturalOrder.Compare(a, b)));

    public static IEnumerable<string> Times => Spans;

    private static PaletteCommand OfPage(IView view) => new(view.Name, view.Argument, "the page", (state, argument) =>
    {
        var complaint = argument.Length == 0 && !view.CanShowAll ? null : view.Ask(state, argument);
        if (complaint is null)
        {
            state.Show(view);
        }

        return complaint;
    })
    { Choices = view.Choices };

    /// <summary>The keys that the page names in its last line, by what they do: <c>:reverse</c>.</summary>
    private static IEnumerable<PaletteCommand> OfKeys(AppState state) =>
        from hint in state.View.Keys.Hints
        where hint.Name is [not ':'] && hint.Clicked is not null
        select new PaletteCommand(hint.Word.Replace(' ', '-'), $"as the key {hint.Name}", shown => shown.View.OnKey(shown, hint.Clicked!));

    private static string? Rule(AppState state, string text)
    {
        var complaint = "";
        state.Form = text.Length == 0 ? PageKeys.RuleOf(state)
            : MetricChoice.Parse(text, out complaint) is { } metric ? new RuleForm(metric, double.NaN, metric.Column?.Unit ?? "")
            : null;
        return complaint.Length > 0 ? complaint : null;
    }

    private static string? At(AppState state, string text)
    {
        if (!state.Clock.TryParse(text, out var ms))
        {
            return "that is no time: 20:15, 2026-11-20 08:00, 10m (ago)";
        }

        state.TravelTo(ms);
        return null;
    }

    private static string? Zoom(AppState state, string name)
    {
        var range = ChartRange.All.Index().FirstOrDefault(r => r.Item.Name == name, (-1, default)).Index;
        if (range < 0)
        {
            return $"a range is one of {string.Join(' ', ChartRange.All.Select(r => r.Name))}";
        }

        if (state.View is TopView)
        {
            state.Top.ZoomTo(range);
        }
        else
        {
            state.Node.ZoomTo(range);
        }

        return null;
    }

    private static IEnumerable<string> Alerts(AppState state, string[] done) =>
        done.Length == 0
            ? state.Alerts.Alerts
                .Where(a => a.Id.Length > 0 && a.State != AlertState.Resolved)
                .SelectMany(a => new[] { a.Id, a.Incident })
                .Where(id => id.Length > 0)
                .Distinct()
                .Order()
            : [];

    private static string? Acknowledge(AppState state, string text, bool undo)
    {
        var (id, why) = text.Split(' ', 2) is [var first, var rest] ? (first, rest) : (text, "");
        if (id.Length == 0)
        {
            return "name the alert: a17, or i3 for all of a message";
        }

        state.Ask(new AckAlert { Id = id, Why = why, Undo = undo });
        return null;
    }

    private static string? EndSilence(AppState state, string id)
    {
        if (id.Length == 0)
        {
            return "say which: s3";
        }

        state.Ask(new EndSilence { Id = id });
        return null;
    }

    private static string? Maintain(AppState state, string text)
    {
        var words = text.Split(' ', 3, StringSplitOptions.RemoveEmptyEntries);
        if (words is [var nodes, "every", var rest])
        {
            var problem = $"write it as {nodes} {MaintenanceDraft.Hint}";
            if (MaintenanceDraft.Parse(nodes, rest, state.Clock.Zone.Id)?.ToCommand("", "", out problem) is { } keep)
            {
                state.Ask(keep);
                return null;
            }

            return problem;
        }

        if (words.Length < 2 || state.Live.FindByName(words[0]) is not { } node)
        {
            return words.Length < 2 ? "name a node, a time and a reason: web-3 2h new disk" : $"there is no node {words[0]}";
        }

        var time = TimeSpan.Zero;
        if (words[1] != "off" && (!Hocon.HoconUnits.TryDuration(words[1], out time) || time <= TimeSpan.Zero))
        {
            return $"{words[1]} is no time: 30m, 2h, 1d, or off";
        }

        if (OptionChecks.DurationUnit(words[1]) is { } unitError)
        {
            return $"{words[1]} {unitError}";
        }

        state.Ask(new SetMaintenance { Node = node.Id, ForMs = (long)time.TotalMilliseconds, Why = words.Length > 2 ? words[2] : "" });
        return null;
    }
}
