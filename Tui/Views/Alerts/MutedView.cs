using ClusterMonitor.Tui.Forms;
using ClusterMonitor.Tui.Forms.Config;
using ClusterMonitor.Tui.Forms.Settings;

namespace ClusterMonitor.Tui.Views.Alerts;

/// <summary>Lists everything that suppresses notifications, including why and until when.</summary>
internal sealed class MutedView : IView
{
    public const string Title = "what is muted";

    private const int DetailHeight = 5;
    private const int MinHeightForDetail = 14;

    private readonly RowList<MuteListEntry> _list = new(static (a, b) =>
        (a.Kind, a.TargetType, a.Target, a.UntilMs) == (b.Kind, b.TargetType, b.Target, b.UntilMs));

    private readonly ViewTable<MuteListEntry> _table = new()
    {
        { new("SUBJECT", 14, 24, 70, 0), (cell, mute, _) => cell.DrawText(mute.Subject, cell.NameStyle) },
        { new("STATE", 14, 14, 14, 1), (cell, mute, _) => cell.DrawText(MuteKinds.Format(mute.Kind), cell.DefaultStyle) },
        { new("ENDS", 14, 14, 14, 2), (cell, mute, state) => cell.DrawText(FormatEnd(mute, state), cell.DefaultStyle) },
        { new("REASON", 10, 20, 400, 3), (cell, mute, _) => cell.DrawText(mute.Reason, cell.MutedStyle) },
    };

    private MuteList _mutes = new();
    private string _filter = "";
    private string? _error;

    public MutedView() => Keys = new KeyMap
    {
        {
            "unmute or resume",
            new KeyboardShortcut('u', "unmute", 1, ConfirmUnmute)
            {
                RequiresOperator = true,
                IsVisible = _ => _list.Selected is not null && _list.MarkedOrSelected.All(CanUnmute),
            }
        },
        { "open the muted item", new KeyboardShortcut(Key.Enter, "open", 2, Open) { IsVisible = _ => _list.Selected is not null } },
        { "", new KeyboardShortcut('/', "filter", 3, BeginFilter), KeyboardShortcut.ForRowSelection(_ => _list) },
        { "", CommonKeys.CreateBackKey(() => _filter.Length > 0, () => SetFilter("")) },
    };

    public string Name => "muted";

    public string GetTitle(AppState state) => Title;

    public KeyMap Keys { get; }

    public bool IsReady(AppState state) => _error is not null;

    public IEnumerable<SeedRequest> GetRequests(AppState state) =>
    [
        new($"{Name} {state.CompletedCommandCount}", new MutesQuery(), response =>
        {
            _error = response is MuteList ? "" : (response as QueryRefused)?.Text ?? "no response from the seed";
            _mutes = response as MuteList ?? new MuteList();
            SetFilter(_filter);
        })
        { Interval = TimeSpan.FromSeconds(5) },
    ];

    public void OnMouse(AppState state, Mouse mouse)
    {
        if (_list.OnMouse(mouse))
        {
            Open(state);
        }
    }

    public void Draw(Screen screen, Rect area, AppState state, Theme theme)
    {
        var hasDetails = _list.Selected is not null && area.Height >= MinHeightForDetail;
        var (upper, lower) = area.SplitTop(area.Height - (hasDetails ? DetailHeight : 0));
        var count = _list.Rows.Count == _mutes.Total ? $"{_mutes.Total}" : $"{_list.Rows.Count} of {_mutes.Total}";
        var inner = Panel.Draw(screen, upper, theme, _filter.Length > 0 ? $"{Title}: {_filter}" : Title, _mutes.Total > 0 ? count : "");
        if (_list.Selected is not { } selected)
        {
            var emptyText = _filter.Length > 0
                ? "nothing matches the filter"
                : "nothing is muted; press m on an alert, node or check to stop its notifications for a while";
            Panel.DrawMessage(screen, inner, _error is "" ? emptyText : _error ?? $"loading {theme.Ellipsis}", theme);
            return;
        }

        _table.Draw(screen, inner, _list, state, theme);
        if (hasDetails)
        {
            var details = Panel.Draw(screen, lower, theme, FormatTarget(selected));
            var lines = TextWrapper.Wrap(selected.Subject, details.Width - 2).Concat(TextWrapper.Wrap(selected.Reason, details.Width - 2));
            foreach (var (i, line) in lines.Take(details.Height).Index())
            {
                screen.DrawText(details.X + 1, details.Y + i, line, new Style(theme.Text), details.Width - 2);
            }
        }
    }

    private static string FormatTarget(MuteListEntry mute) => $"{(mute.Kind == MuteKinds.Muted ? "mute" : mute.TargetType)} {mute.Target}";

    private static string FormatEnd(MuteListEntry mute, AppState state) => mute.UntilMs > 0
        ? state.Clock.FormatShortTime(mute.UntilMs, stackalloc char[Quantity.BufferSize]).ToString()
        : mute.EndCondition;

    private static bool CanUnmute(MuteListEntry mute) =>
        mute.Kind is MuteKinds.Muted or MuteKinds.Acknowledged or MuteKinds.Maintenance or MuteKinds.Paused;

    private static void Unmute(AppState state, MuteListEntry mute)
    {
        switch (mute.Kind)
        {
            case MuteKinds.Muted:
                state.SendCommand(new EndMute { Id = mute.Target });
                break;
            case MuteKinds.Acknowledged:
                state.SendCommand(new AckAlert { Id = mute.Target, Undo = true });
                break;
            case MuteKinds.Maintenance:
                state.SendCommand(new SetMaintenance { Node = mute.Target, IsCheck = mute.TargetType == "check" });
                break;
            default:
                EntryActions.TogglePause(state, new ConfigKind(mute.TargetType + "s", mute.TargetType), mute.Target);
                break;
        }
    }

    private void ConfirmUnmute(AppState state)
    {
        List<MuteListEntry> mutes = [.. _list.MarkedOrSelected];
        if (mutes.Find(m => !CanUnmute(m)) is { } other)
        {
            var kind = MuteKinds.Format(other.Kind);
            state.Notice = ($"\"{kind}\" cannot be ended here; press Enter to open the {other.TargetType}", false);
        }
        else if (mutes.Count > 0)
        {
            var subject = mutes is [var only] ? $"\"{only.Subject}\"" : $"{mutes.Count} marked entries";
            state.Form = new ConfirmationForm("Unmute", $"Unmute {subject}?", "Unmute", (current, complete) =>
            {
                complete("", true);
                foreach (var mute in mutes)
                {
                    Unmute(current, mute);
                }
            });
        }
    }

    private void Open(AppState state)
    {
        switch (_list.Selected)
        {
            case { TargetType: "node" } mute when state.Fleet.FindByName(mute.Target) is { } node:
                state.OpenNode(node.Id);
                break;
            case { TargetType: "check" or "rule" or "receiver" or "route" } mute:
                state.Show(state.GetView(mute.TargetType + "s"));
                state.View.ShowItem(state, mute.Target);
                break;
            case { TargetType: "application" } mute:
                state.Show(state.GetView("targets"));
                state.View.ShowItem(state, mute.Target);
                break;
            case { } mute when state.Alerts.Alerts.FirstOrDefault(a => a.Id == mute.Target || a.MuteId == mute.Target) is { } alert:
                ((AlertsView)state.GetView("alerts")).Open(state, alert, filter: "");
                break;
            case not null:
                state.Notice = ("no current alert matches", false);
                break;
        }
    }

    private void BeginFilter(AppState state) =>
        state.ShowPrompt(new Prompt("filter", "search by subject, state or reason") { OnTextChanged = SetFilter }, _filter);

    private void SetFilter(string text)
    {
        _filter = text;
        _list.SetRows([.. _mutes.Mutes.Where(Matches)]);

        bool Matches(MuteListEntry mute) =>
            $"{mute.Subject} {MuteKinds.Format(mute.Kind)} {mute.Reason}".Contains(text, StringComparison.OrdinalIgnoreCase);
    }
}
