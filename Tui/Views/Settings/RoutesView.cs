using ClusterMonitor.Tui.Forms;
using ClusterMonitor.Tui.Forms.Config;
using ClusterMonitor.Tui.Forms.Settings;
using Hocon;

namespace ClusterMonitor.Tui.Views.Settings;

/// <summary>Lists the notification routes in evaluation order.</summary>
internal sealed class RoutesView : EntryListView<LoadedEntry>
{
    private const int MinRoutesHeight = 14;

    private List<string> _receiverNames = [];

    public RoutesView()
        : base(SettingsKinds.Routes)
    {
        Table = new()
        {
            { new("ROUTE", 10, 16, 40, 0), DrawName, row => row.Name },
            { new("STATE", 7, 7, 7, 3), DrawState },
            { new("MATCHES", 16, 40, 400, 1), (cell, row, _) => cell.DrawText(FormatMatchers(row), cell.DefaultStyle) },
            { new("SENDS TO", 12, 24, 60, 2), (cell, row, _) => cell.DrawText(FormatReceivers(row.Settings), cell.DefaultStyle) },
            { new("SOURCE", 6, 6, 6, 4), (cell, row, _) => cell.DrawText(row.SourceKind, cell.MutedStyle) },
        };
        var edit = CreateKey('E', "edit", 2, (state, row) =>
            ConfigEditor.Load(state, SettingsKinds.Routes, row.Name, item =>
                new RouteForm(new(item), StoredRoutes, _receiverNames, state.Clock.Zone.Id, isFirst: false)));
        Keys = new KeyMap
        {
            { "add a route", new KeyboardShortcut('N', "new", 1, Add) { RequiresOperator = true } },
            { "edit the route", edit, edit.CreateAlias(Key.Enter) },
            { "pause or resume the route", ConfigKeys.CreatePauseKey(SettingsKinds.Routes, () => Selected?.Name, 3) },
            { "delete the route", ConfigKeys.CreateDeleteKey(SettingsKinds.Routes, () => Selected?.Name, 4) },
            { "evaluate the route earlier", CreateKey(KeyboardShortcut.PaletteOnly, "move up", 5, (state, row) => Move(state, row, -1)) },
            { "evaluate the route later", CreateKey(KeyboardShortcut.PaletteOnly, "move down", 6, (state, row) => Move(state, row, 1)) },
            { "", ListKeys },
        };
    }

    public override KeyMap Keys { get; }

    protected override ViewTable<LoadedEntry> Table { get; }

    protected override string EmptyText => "every receiver gets every alert until a route decides who gets which";

    private List<LoadedEntry> StoredRoutes => [.. Entries.Where(route => route.Item.Source == ConfigItemSource.Store)];

    public override void Draw(Screen screen, Rect area, AppState state, Theme theme)
    {
        // The shifts use the lines that the routes and their details leave free.
        var count = Math.Min(List?.OnCall.Count ?? 0, Math.Max(1, area.Height - MinRoutesHeight - Entries.Count));
        var (upper, lower) = area.SplitTop(count > 0 && area.Height >= 8 ? count + 2 : 0);
        base.Draw(screen, lower, state, theme);
        if (upper.Height == 0)
        {
            return;
        }

        var shifts = List!.OnCall;
        var inner = Panel.Draw(screen, upper, theme, "who is notified", count < shifts.Count ? "more: clustermonitor on-call list" : "");
        var width = shifts[count - 1].FromText.Length + 3;
        for (var i = 0; i < count; i++)
        {
            var style = new Style(shifts[i].IsGap ? theme.Warning : theme.Text);
            screen.DrawField(inner.X + 1, inner.Y + i, shifts[i].FromText, Math.Min(width, inner.Width - 2), new Style(theme.Muted));
            screen.DrawField(inner.X + 1 + width, inner.Y + i, shifts[i].Receivers, Math.Max(0, inner.Width - 2 - width), style);
        }
    }

    protected override LoadedEntry CreateRow(ConfigItem item) => new(item);

    protected override IEnumerable<SeedRequest> GetOtherRequests(AppState state) =>
    [
        Poll(state, "route receivers", new ListConfig { Kind = ConfigKind.Receivers.Name }, response =>
            _receiverNames = (response as ConfigList)?.Items.Select(item => item.Name).ToList() ?? _receiverNames),
    ];

    protected override string GetWarning(AppState state) =>
        Entries.Any(route => route.IsEnabled) ? "" : "all routes are paused, so every receiver gets every alert";

    protected override IEnumerable<(string Label, string Text)> GetDetails(LoadedEntry row, AppState state) =>
    [
        ("Matches", FormatMatchers(row)),
        ("Sends to", FormatReceivers(row.Settings)),
        .. RouteForm.GetSteps(row.Settings).Select(step => (
            "Escalates",
            $"to {FormatReceivers(step)} after {(step.Find(["after"]) as HoconScalar)?.Text ?? "15m"} without acknowledgment")),
        ("Reminders", row.Format("repeat") switch { "" => "", "0" or "0s" => "off", var interval => $"every {interval}" }),
        ("Then", RouteOrder.Continues(row) ? "continues with the next route" : ""),
    ];

    private static string FormatMatchers(LoadedEntry route) => RouteOrder.MatchesAll(route.Settings) ? "all alerts" : string.Join(
        ", ",
        from block in new[] { route.Settings.Find(["match"]), route.Settings.Find(["match", "labels"]) }.OfType<HoconObject>()
        from matcher in block.Fields
        let patterns = string.Join(',', SettingText.GetStrings(matcher.Value))
        where patterns.Length > 0
        select $"{matcher.Key}={patterns}");

    private static string FormatReceivers(HoconObject block) =>
        string.Join(", ", SettingText.GetStrings(block.Find(["receivers"])).DefaultIfEmpty("nobody"));

    private static void DrawState(TableCell cell, LoadedEntry row, AppState state)
    {
        var (text, color) = row.Item.Problem.Length > 0 ? ("problem", cell.Theme.Error)
            : row.IsEnabled ? ("enabled", cell.Theme.Success)
            : ("paused", cell.Theme.Warning);
        cell.DrawText(text, cell.GetStyle(color));
    }

    private void Add(AppState state) => state.Form = _receiverNames.Count > 0
        ? new RouteForm(null, StoredRoutes, _receiverNames, state.Clock.Zone.Id, isFirst: !Entries.Any(route => route.IsEnabled))
        : new MessageForm("New route", "A route chooses which receivers get an alert. Add a receiver first.");

    private void Move(AppState state, LoadedEntry route, int offset)
    {
        var stored = StoredRoutes;
        var index = stored.IndexOf(route) + offset;
        if (!stored.Contains(route))
        {
            state.Notice = ("routes in a file come first, in the order of the file", false);
        }
        else if (index >= 0 && index < stored.Count)
        {
            foreach (var (changed, body) in RouteOrder.Move(stored, route, index))
            {
                EntryActions.Replace(state, SettingsKinds.Routes, changed.Item, body, $"Moved route {route.Name}");
            }
        }
    }
}
