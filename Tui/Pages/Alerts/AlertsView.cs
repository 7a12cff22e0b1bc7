using Terminal.Gui.Drawing;

namespace ClusterMonitor.Tui;

/// <summary>
/// Alerts: firing, acknowledged, silenced and ended ones. Here people acknowledge and silence them, and follow them to their node.
/// </summary>
internal sealed class AlertsView : IView
{
    // Precedes the name of a service in place of a node's id.
    private const string ServicePrefix = "service:";

    private const int DetailHeight = 6;
    private const int LeastForDetail = 16;

    /// <summary>With this many rows there is room for a chart beside the text.</summary>
    private const int LeastForChart = 28;
    private const int ChartHeight = 11;

    /// <summary>A part of the time after the event is shown too.</summary>
    private const long Aftermath = 10_000;
    private const long HistoryMs = 7L * 86_400_000;
    private static readonly TimeSpan Every = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Recently = TimeSpan.FromSeconds(90);

    private readonly AlertList _list = new();
    private readonly AlertsTable _table;

    public AlertsView()
    {
        _table = new AlertsTable(_list);
        Keys = new KeyMap
        {
            {
                "add a receiver of alerts, with a test message",
                new PageKey('n', "new receiver", 4, static state => state.Form = new ReceiverForm(state)) { NeedsOperator = true }
            },
            {
                "firing, acknowledged, silenced, history",
                new PageKey("←→", "list", 1, (Key.CursorLeft, _ => _list.Step(-1)), (Key.CursorRight, _ => _list.Step(1)))
            },
            {
                "acknowledge, or take that back",
                new PageKey('a', "acknowledge", 2, state => Acknowledge(state, together: false)) { NeedsOperator = true }
            },
            {
                "silence for a time and why; end a silence",
                new('m', "silence", 3, BeginSilence) { NeedsOperator = true },
                new('u', "unsilence", 12, Unsilence) { NeedsOperator = true }
            },
            {
                "its node; its node at that moment",
                new(Key.Enter, "node", 5, state => OpenNode(state, then: false)),
                new('t', "node then", 9, state => OpenNode(state, then: true))
            },
            { "sort, filter", new('s', "sort", 11, _ => _list.SortByNext()), new('/', "filter", 10, BeginFilter) },
            { "", new PageKey('A', "all of the message", 8, state => Acknowledge(state, together: true)) { NeedsOperator = true } },
            { "act on its machine; the log", ActionKeys.Act(Subject, 3), ActionKeys.Log(Subject, 8) },
            { "", PageKeys.Help.At(6), PageKeys.Quit.At(7), PageKey.Rows(_ => _list) },
            { "", new PageKey(Key.Esc, "", 0, _ => _list.Filter = "") },
        };
    }

    public string Name => "alerts";

    public IEnumerable<SeedRequest> Questions(AppState state)
    {
        var board = state.Alerts;
        var now = state.Clock.SeedNowMs;
        yield return new SeedRequest("alerts that were", new AlertsQuery { FromMs = now - HistoryMs, ToMs = now + 60_000 }, answer =>
        {
            if (answer is AlertsAnswer past)
            {
                board.Take(past);
            }
        })
        { Every = Every };
        if (_list.Selected is { } alert && AlertCurve.Query(alert, now) is { } query)
        {
            var key = AlertListState.KeyOf(alert);
            yield return new SeedRequest($"curve {key}", query, answer =>
            {
                if (answer is HistoryAnswer history)
                {
                    state.AlertCurve.Take(key, history);
                }
            })
            { Every = alert.ResolvedMs > 0 ? null : Every, Lane = "curve" };
        }
    }

    public KeyMap Keys { get; }

    public string Argument => "WORDS";

    public string? Ask(AppState state, string argument)
    {
        _list.Filter = argument;
        return null;
    }

    public bool IsReady(AppState state) => state.Alerts.IsKnown;

    public void OnKey(AppState state, Key key)
    {
        _list.Refresh(state.Alerts);
        state.Notice = ("", true);
        Keys.Run(state, key);
    }

    public void OnMouse(AppState state, Mouse mouse)
    {
        _list.Refresh(state.Alerts);
        state.Notice = ("", true);
        if (_list.OnMouse(mouse))
        {
            OpenNode(state, then: false);
        }
    }

    public void Draw(Screen screen, Rect area, AppState state, Theme theme)
    {
        _list.Refresh(state.Alerts);
        Span<char> buffer = stackalloc char[Quantity.BufferSize];
        var length = 0;
        if (_list.Rows.Count > 0)
        {
            buffer.TryWrite($"{_list.SelectedIndex + 1}/{_list.Rows.Count}", out length);
        }

        var title = _list.Filter.Length > 0 ? $"alerts: {_list.Filter}" : "alerts";
        var inner = Panel.Draw(screen, area, theme, title, buffer[..length]);
        DrawNotice(screen, area, state, theme);
        if (inner.Height < 2)
        {
            return;
        }

        var (tabs, body) = inner.CutTop(1);
        DrawShelves(screen, tabs, state, theme);
        if (_list.Rows.Count == 0)
        {
            DrawEmpty(screen, body, state, theme);
            return;
        }

        if (body.Height >= LeastForDetail)
        {
            var (list, detail) = body.CutTop(body.Height - (body.Height >= LeastForChart ? ChartHeight : DetailHeight));
            _table.Draw(screen, list, _list, state, theme);
            AlertDetail.Draw(screen, detail, _list.Selected!, state, theme);
        }
        else
        {
            _table.Draw(screen, body, _list, state, theme);
        }
    }

    /// <summary>The list may move while the reason is typed.</summary>
    private void BeginSilence(AppState state)
    {
        if (Target(state, "silence") is { } target)
        {
            state.Type(new Prompt("silence for", "2h and why:  2h moving the rack") { Entered = text => Silence(state, target.Id, text) });
        }
    }

    /// <param name="text">A duration, and behind it the reason.</param>
    private static string? Silence(AppState state, string alertId, string text)
    {
        var words = text.Split(' ', 2, StringSplitOptions.TrimEntries);
        if (!Hocon.HoconUnits.TryDuration(words[0], out var time) || time <= TimeSpan.Zero)
        {
            return "for how long? such as 30m, 2h, 1d, and then the reason";
        }

        if (OptionChecks.DurationUnit(words[0]) is { } unitError)
        {
            return $"{words[0]} {unitError}";
        }

        state.Ask(new SetSilence { AlertId = alertId, ForMs = (long)time.TotalMilliseconds, Why = words.ElementAtOrDefault(1) ?? "" });
        return null;
    }

    private void BeginFilter(AppState state) => state.Type(
        new Prompt("filter", "part of a name, a rule, a text, or rack=a7") { Typed = text => _list.Filter = text }, _list.Filter);

    /// <summary>Acknowledges the selected alert, or takes that back; alone, or with all alerts of its message.</summary>
    private void Acknowledge(AppState state, bool together)
    {
        if (Target(state, "acknowledge") is { } alert)
        {
            state.Ask(new AckAlert
            {
                Id = together && alert.Incident.Length > 0 ? alert.Incident : alert.Id,
                Undo = alert.Acknowledged is not null,
            });
        }
    }

    private void Unsilence(AppState state)
    {
        if (_list.Selected is { SilenceId.Length: > 0 } alert)
        {
            state.Ask(new EndSilence { Id = alert.SilenceId });
        }
        else
        {
            state.Notice = ("no silence holds for this alert", false);
        }
    }

    private AlertInfo? Target(AppState state, string verb)
    {
        var why = _list.Selected switch
        {
            null => "",
            { State: AlertState.Resolved } => $"it is over: nothing to {verb}",
            { Id.Length: 0 } => $"it is pending: nothing to {verb} yet",
            _ => null,
        };
        if (why is null)
        {
            return _list.Selected;
        }

        state.Notice = (why, false);
        return null;
    }

    private ActionTarget? Subject(AppState state)
    {
        var subject = _list.Selected is { } alert ? ActionTarget.Of(alert, state) : null;
        if (subject is null && _list.Selected is not null)
        {
            state.Notice = ("the seed doesn't know the machine of this alert", false);
        }

        return subject;
    }

    /// <summary>The node or service as it is, or as it was when the alert fired; what fired just now is in sight anyway.</summary>
    private void OpenNode(AppState state, bool then)
    {
        if (_list.Selected is not { } alert)
        {
            return;
        }

        if (alert.NodeId == ServicePrefix + alert.Node)
        {
            state.OpenService(alert.Node);
        }
        else if (state.Fleet.Find(alert.NodeId) is not null)
        {
            state.OpenNode(alert.NodeId);
        }
        else
        {
            state.Notice = (alert.NodeId == "seed"
                ? "this is about the seed itself"
                : "the seed no longer knows this node", false);
            return;
        }

        if (then && state.Clock.Age(AlertList.SinceMs(alert)) > Recently)
        {
            state.TravelTo(AlertList.SinceMs(alert) + Aftermath);
        }
    }

    private void DrawShelves(Screen screen, Rect line, AppState state, Theme theme)
    {
        var x = line.X + 1;
        foreach (var shelf in Enum.GetValues<AlertCategory>())
        {
            var on = shelf == _list.Shelf;
            var style = on ? new Style(theme.Text, theme.Selection, TextStyle.Bold | theme.SelectionAttributes) : new Style(theme.Muted);
            var name = line.Width < 60 && !on ? AlertFormatter.Of(shelf)[..3] : AlertFormatter.Of(shelf);
            var count = CountOf(shelf, state.Alerts);
            x = screen.Text(x, line.Y, count > 0 ? $" {name} {count} " : $" {name} ", style) + 1;
        }

        var order = $"by {_list.OrderName}";
        if (x + order.Length + 2 < line.Right)
        {
            screen.TextRight(line.Right - 1, line.Y, order, new Style(theme.Muted));
        }
    }

    private static int CountOf(AlertCategory shelf, AlertListState board) => shelf switch
    {
        AlertCategory.Firing => board.Counts.Critical + board.Counts.Warning + board.Counts.Info + board.Counts.Unknown,
        AlertCategory.Acknowledged => board.Counts.Acknowledged,
        AlertCategory.Silenced => board.Counts.Silenced,
        _ => 0,
    };

    private void DrawNotice(Screen screen, Rect area, AppState state, Theme theme)
    {
        var board = state.Alerts;
        var (text, colour) = board switch
        {
            _ when state.Notice.Text.Length > 0 => (state.Notice.Text, state.Notice.Done ? theme.Good : theme.Warn),
            { RulesProblem.Length: > 0 } => ($"rules: {board.RulesProblem}", theme.Warn),
            { Troubles.Count: > 0 } => ($"{board.Troubles[0].Receiver} can't be reached: {board.Troubles[0].Error}", theme.Warn),

            // A silence may hold for no alert of now: then no row leads to it.
            { Silences.Count: > 0 } when _list.Shelf == AlertCategory.Silenced => (
                $":unsilence ends one of {string.Join(", ", board.Silences.Take(5).Select(s => $"{s.Id} {AlertFormatter.Of(s)}"))}",
                theme.Muted),
            _ => ("", 0u),
        };
        Panel.Foot(screen, area, text, colour, theme);
    }

    private void DrawEmpty(Screen screen, Rect body, AppState state, Theme theme)
    {
        var text = !state.Alerts.IsKnown ? $"asking the seed {theme.Ellipsis}"
            : _list.Filter.Length > 0 ? "no alert matches the filter"
            : _list.Shelf switch
            {
                AlertCategory.Firing => "nothing is wrong",
                AlertCategory.Acknowledged => "nothing is acknowledged",
                AlertCategory.Silenced => "nothing is silenced",
                _ => "nothing has fired in the last 7 days",
            };
        Panel.Say(screen, body, text, theme);
    }
}
