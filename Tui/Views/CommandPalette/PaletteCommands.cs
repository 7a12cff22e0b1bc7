using ClusterMonitor.Tui.Fleet;
using ClusterMonitor.Tui.Forms;
using ClusterMonitor.Tui.Forms.Config;
using ClusterMonitor.Tui.Forms.Settings;
using ClusterMonitor.Tui.Views.Settings;
using ClusterMonitor.Tui.Views.Top;

namespace ClusterMonitor.Tui.Views.CommandPalette;

/// <summary>
/// Provides the commands of the command line: one for each view, the built-in commands, and the key bindings of the current view.
/// </summary>
internal static class PaletteCommands
{
    private static readonly string[] SuggestedDurations = ["30m", "1h", "2h", "8h", "1d", "7d"];

    private static readonly string[] OperatorCommands =
        ["ack", "unack", "mute", "unmute", "maintenance", "rule", "receiver", "edit-check", "token"];

    private static readonly PaletteCommand[] BuiltInCommands =
    [
        new("at", "TIME", "go to a time: 20:15, 2026-11-20 08:00, 10m (ago)", GoToTime),
        new("now", "return to live data", static state => state.ReturnToLive()),
        new("filter", "TERMS", "filter nodes: web  rack=a7  state:down  cpu>80", (state, terms) =>
        {
            state.FilterNodes(terms);
            return null;
        }),
        new("zoom", "RANGE", "set the chart time range", Zoom)
        {
            GetCompletions = (_, completedArgs) => completedArgs.Length == 0 ? ChartRange.All.Select(r => r.Name) : [],
        },
        new("ack", "ALERT REASON", "acknowledge an alert or alert group", (state, text) => Acknowledge(state, text, undo: false))
        {
            GetCompletions = GetAlertIds,
        },
        new("unack", "ALERT", "unacknowledge an alert", (state, text) =>
            Acknowledge(state, text, undo: true)) { GetCompletions = GetAlertIds },
        new("mute", "TARGET DURATION REASON", "mute by node, check, rule, alert ID or label", MutePaletteCommand.Run)
        {
            GetCompletions = MutePaletteCommand.GetCompletions,
        },
        new("unmute", "ID", "unmute by ID, such as s3", EndMute)
        {
            GetCompletions = (state, completedArgs) => completedArgs.Length == 0 ? state.Alerts.Mutes.Select(s => s.Id) : [],
        },
        new(
            "maintenance",
            "NODES DURATION REASON",
            $"start maintenance (off to end); recurring: {MaintenanceDraft.Example}",
            RunMaintenance)
        {
            GetCompletions = (state, completedArgs) =>
                completedArgs.Length == 0 ? GetNodeNames(state) : completedArgs.Length == 1 ? SuggestedDurations.Append("off") : [],
        },
        new("rule", "METRIC", "create a threshold alert rule", OpenRuleForm)
        {
            GetCompletions = (state, completedArgs) => completedArgs.Length == 0 ? state.Metrics.GetCompletions() : [],
        },
        new("receiver", "add and test an alert receiver", static state => state.Form = ReceiverForm.Create(state)),
        new("edit-check", "CHECK", "edit a check, including a paused one", EditCheck),
        new("token", "create a join command for a node or viewer", TokenForm.Open),
        new(
            "theme",
            "NAME",
            "change the color theme",
            (state, name) =>
                state.TrySetTheme(name) ? null : $"unknown theme \"{name}\"; expected one of: {string.Join(", ", state.Themes.Names)}")
        {
            GetCompletions = (state, completedArgs) => completedArgs.Length == 0 ? state.Themes.Names : [],
        },
        new("redraw", "redraw the screen", static state => state.RedrawRequested = true),
        new("suspend", "suspend to the shell; resume with fg", static state => state.SuspendRequested = true),
        new("quit", "exit the dashboard", static state => InputDispatcher.Quit(state)),
    ];

    /// <summary>
    /// Returns the available commands, starting with the current view's actions that have no key. A built-in command takes precedence over
    /// a view or key with the same name.
    /// </summary>
    public static IReadOnlyList<PaletteCommand> GetAll(AppState state)
    {
        var builtIn = GetBuiltIn(state);
        var views = CreateViewCommands(state).ExceptBy(builtIn.Select(command => command.Name), command => command.Name);
        return [.. CreateActionCommands(state).Concat(views).Concat(builtIn).Concat(CreateKeyCommands(state)).DistinctBy(c => c.Name)];
    }

    public static PaletteCommand[] GetBuiltIn(AppState state) =>
        Array.FindAll(BuiltInCommands, command => state.IsOperator || !OperatorCommands.Contains(command.Name));

    public static IEnumerable<string> GetNodeNames(AppState state) =>
        state.Fleet.Rows.Select(r => r.Name).Order(Comparer<string>.Create(static (a, b) => NaturalOrder.Compare(a, b)));

    public static IEnumerable<string> DurationChoices => SuggestedDurations;

    private static IEnumerable<PaletteCommand> CreateViewCommands(AppState state) => ViewCatalog.Entries
        .SelectMany(
            entry => new[] { entry.Name, entry.Alias }.OfType<string>(),
            (entry, name) => CreateViewCommand(name, entry.Description, state.GetView(entry.Name)))
        .Concat(ViewCatalog.Tabs.Select(tab => CreateViewCommand(
            tab.Name, string.Join(", ", tab.Views.Select(v => v.Label)), state.GetView(tab.GetDefaultView(state).Name))));

    private static PaletteCommand CreateViewCommand(string name, string description, IView view) =>
        new(name, view.ArgumentName, description, (state, argument) =>
        {
            if (argument.Length == 0)
            {
                Navigator.TrySelectNode(state);
            }

            var error = argument.Length == 0 && !view.ShowsAllByDefault ? null : view.ApplyArgument(state, argument);
            if (error is null)
            {
                Navigator.Open(state, view);
            }

            return error;
        })
        { GetCompletions = view.GetCompletions, IsView = true };

    private static IEnumerable<PaletteCommand> CreateActionCommands(AppState state) =>
        from action in state.View.Keys.Shortcuts
        where action.IsPaletteOnly && action.IsAllowed(state)
        select new PaletteCommand(action.CommandName, state.View.Keys.Describe(action), action.Bindings[0].Handler!);

    /// <summary>Creates a command for each key hint in the footer, named after the hint's label (for example, <c>:reverse</c>).</summary>
    private static IEnumerable<PaletteCommand> CreateKeyCommands(AppState state) =>
        from hint in state.View.Keys.Hints
        where hint.Name is [not ':'] && hint.ClickKey is not null && hint.IsAllowed(state)
        select new PaletteCommand(
            hint.CommandName, $"same as pressing {hint.Name}", current => current.View.OnKey(current, hint.ClickKey!));

    private static string? OpenRuleForm(AppState state, string text)
    {
        var error = "";
        state.Form = text.Length == 0 ? CommonKeys.CreateRuleForm(state)
            : MetricSelection.Parse(text, out error) is { } metric ? CommonKeys.CreateRuleForm(state, metric)
            : null;
        return error.Length > 0 ? error : null;
    }

    private static string? EditCheck(AppState state, string name)
    {
        if (name.Length == 0)
        {
            return "expected a check name";
        }

        ConfigEditor.Edit(state, ConfigKind.Checks, name);
        return null;
    }

    private static string? GoToTime(AppState state, string text)
    {
        if (!state.Clock.TryParse(text, out var timeMs))
        {
            return "invalid time; expected a value such as 20:15, 2026-11-20 08:00 or 10m (ago)";
        }

        state.SeekTo(timeMs);
        return null;
    }

    private static string? Zoom(AppState state, string name)
    {
        var rangeIndex = ChartRange.All.Index().FirstOrDefault(r => r.Item.Name == name, (-1, default)).Index;
        if (rangeIndex < 0)
        {
            return $"range must be one of: {string.Join(' ', ChartRange.All.Select(r => r.Name))}";
        }

        if (state.View is TopView)
        {
            state.Top.ZoomTo(rangeIndex);
        }
        else if (state.View is Boards.BoardView board)
        {
            board.ZoomTo(rangeIndex);
        }
        else
        {
            state.Node.ZoomTo(rangeIndex);
        }

        return null;
    }

    private static IEnumerable<string> GetAlertIds(AppState state, string[] completedArgs) =>
        completedArgs.Length == 0
            ? state.Alerts.Alerts
                .Where(a => a.Id.Length > 0 && a.State != AlertState.Resolved)
                .SelectMany(a => new[] { a.Id, a.GroupId })
                .Where(id => id.Length > 0)
                .Distinct()
                .Order()
            : [];

    private static string? Acknowledge(AppState state, string text, bool undo)
    {
        var (id, reason) = text.Split(' ', 2) is [var first, var rest] ? (first, rest) : (text, "");
        if (id.Length == 0)
        {
            return "expected an alert ID (a17), group ID (i3) or range (i3:a7-a9)";
        }

        state.SendCommand(new AckAlert { Id = id, Reason = reason, Undo = undo });
        return null;
    }

    private static string? EndMute(AppState state, string id)
    {
        if (id.Length == 0)
        {
            return "expected the ID of a mute, such as s3; see :muted";
        }

        state.SendCommand(new EndMute { Id = id });
        return null;
    }

    private static string? RunMaintenance(AppState state, string text)
    {
        var parts = text.Split(' ', 3, StringSplitOptions.RemoveEmptyEntries);
        if (parts is [])
        {
            Navigator.Open(state, state.Views.OfType<MaintenanceView>().First());
            return null;
        }

        if (parts is [var nodes, "every", var rest])
        {
            var error = $"invalid schedule; expected a value such as \"{nodes} {MaintenanceDraft.Example}\"";
            if (MaintenanceDraft.Parse(nodes, rest, state.Clock.Zone.Id)?.ToCommand("", "", out error) is { } command)
            {
                state.SendCommand(command);
                return null;
            }

            return error;
        }

        if (parts.Length < 2 || FieldText.SplitTerms(parts[0]) is not [_, ..] terms)
        {
            return "expected nodes or checks, a duration and a reason, such as \"web-*,role=db 2h patching\"";
        }

        if (Hocon.HoconUnits.GetMissingUnitError(parts[1]) is { } unitError)
        {
            return $"duration {parts[1]} {unitError}";
        }

        var duration = TimeSpan.Zero;
        if (parts[1] != "off" && (!Hocon.HoconUnits.TryDuration(parts[1], out duration) || duration <= TimeSpan.Zero))
        {
            return $"invalid duration \"{parts[1]}\"; expected off or a value such as 30m, 2h or 1d";
        }

        var reason = parts.Length > 2 ? parts[2] : "";
        MaintenanceSubjects.Load(state, subjects => SetMaintenance(state, subjects, terms, (long)duration.TotalMilliseconds, reason));
        return null;
    }

    private static void SetMaintenance(AppState state, List<MaintenanceSubject> subjects, string[] terms, long durationMs, string reason)
    {
        var (matches, problem) = MaintenanceSubject.Select(subjects, terms);
        var targets = matches.FindAll(subject => durationMs > 0 || subject.UntilMs > state.Clock.SeedNowMs);
        if (problem is not null || targets.Count == 0)
        {
            state.Notice = (problem ?? $"no active maintenance for {string.Join(',', terms)}", false);
            return;
        }

        var result = $"{(durationMs > 0 ? "Started" : "Ended")} maintenance for {MaintenanceSubjects.FormatNames(targets)}";
        MaintenanceSubjects.SetMaintenance(state, targets, durationMs, reason, error => state.Notice = (error ?? result, error is null));
    }
}
