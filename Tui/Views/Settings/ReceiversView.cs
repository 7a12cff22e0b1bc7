using ClusterMonitor.Tui.Forms.Config;
using ClusterMonitor.Tui.Forms.Settings;

namespace ClusterMonitor.Tui.Views.Settings;

/// <summary>Lists the receivers of notifications with their delivery status.</summary>
internal sealed class ReceiversView : EntryListView<LoadedEntry>
{
    private Dictionary<string, ReceiverStatus> _statuses = [];

    public ReceiversView()
        : base(ConfigKind.Receivers)
    {
        Table = new()
        {
            { new("RECEIVER", 10, 16, 40, 0), DrawName, row => row.Name },
            { new("TYPE", 8, 10, 12, 2), (cell, row, _) => cell.DrawText(row.Format("type"), cell.DefaultStyle) },
            { new("STATE", 22, 22, 30, 1), DrawState },
            { new("OWED", 9, 9, 12, 2), DrawOwedAlerts },
            { new("DESTINATION", 18, 40, 400, 3), (cell, row, _) => cell.DrawText(row.Destination, cell.MutedStyle) },
            { new("SOURCE", 6, 6, 6, 4), (cell, row, _) => cell.DrawText(row.SourceKind, cell.MutedStyle) },
        };
        Keys = new KeyMap
        {
            {
                "add a receiver",
                new KeyboardShortcut('N', "new", 1, static state => ConfigEditor.Add(state, ConfigKind.Receivers))
                { RequiresOperator = true }
            },
            { "edit the receiver (also Enter)", ConfigKeys.CreateEditKey(ConfigKind.Receivers, () => Selected?.Name, 2) },
            { "", CreateKey(Key.Enter, "", 0, static (state, row) => ConfigEditor.Edit(state, ConfigKind.Receivers, row.Name)) },
            { "send a test notification", CreateKey('T', "test", 3, static (state, row) => EntryActions.TestReceiver(state, row.Name)) },
            { "pause or resume the receiver", ConfigKeys.CreatePauseKey(ConfigKind.Receivers, () => Selected?.Name, 4) },
            { "delete the receiver", ConfigKeys.CreateDeleteKey(ConfigKind.Receivers, () => Selected?.Name, 5) },
            { "", ListKeys },
        };
    }

    public override KeyMap Keys { get; }

    protected override ViewTable<LoadedEntry> Table { get; }

    protected override string EmptyText => "nobody is notified until a receiver sends alerts by email, chat or SMS";

    protected override LoadedEntry CreateRow(ConfigItem item) => new(item);

    protected override IEnumerable<SeedRequest> GetOtherRequests(AppState state) =>
    [
        Poll(state, "receiver status", new ReceiverStatusQuery(), response =>
            _statuses = (response as ReceiverStatusList)?.Items.ToDictionary(status => status.Name) ?? _statuses),
    ];

    protected override IEnumerable<(string Label, string Text)> GetDetails(LoadedEntry row, AppState state) =>
    [
        ("Owed", GetStatus(row) is { } status ? ReceiverStatusFormatter.FormatOwed(status) : ""),
        ("Failing", string.Join(", ", GetStatus(row)?.FailingRecipients ?? [])),
        ("Error", GetStatus(row)?.Error ?? ""),
        ("Last test", FormatTest(row.Item, state)),
        ("Type", row.Format("type")),
        ("Destination", row.Destination),
        ("Quiet hours", string.Join(", ", SettingText.GetTerms(row.Settings.Find(["quiet"])))),
        ("Reports", row.Format("report")),
    ];

    private static string FormatTest(ConfigItem receiver, AppState state)
    {
        if (receiver.TestTimeMs == 0)
        {
            return "";
        }

        var text = $"{receiver.TestResult} {state.Clock.FormatShortTime(receiver.TestTimeMs, stackalloc char[Quantity.BufferSize])}";
        return receiver.TestError.Length > 0 ? $"{text}: {receiver.TestError}" : text;
    }

    private ReceiverStatus? GetStatus(LoadedEntry row) => row.IsEnabled ? _statuses.GetValueOrDefault(row.Name) : null;

    private void DrawState(TableCell cell, LoadedEntry row, AppState state)
    {
        var status = GetStatus(row);
        var (text, color) = status switch
        {
            _ when row.Item.Problem.Length > 0 => ("invalid", cell.Theme.Error),
            _ when !row.IsEnabled => ("paused", cell.Theme.Warning),
            not null when ReceiverStatusFormatter.IsFailing(status) => (FormatStatus(), cell.Theme.Error),
            _ when row.Item.TestResult == "failed" && row.Item.TestTimeMs >= (status?.LastDeliveryMs ?? 0) =>
                ("test failed", cell.Theme.Error),
            { LastDeliveryMs: > 0 } => (FormatStatus(), cell.Theme.Success),
            _ when row.Item.TestResult == "delivered" => ($"test {ReceiverStatusFormatter.FormatSuccess(status)}", cell.Theme.Success),
            _ => (FormatStatus(), cell.Theme.Muted),
        };
        cell.DrawText(text, cell.GetStyle(color));

        string FormatStatus() => status is null ? "unknown" : ReceiverStatusFormatter.Format(status, state.Clock);
    }

    private void DrawOwedAlerts(TableCell cell, LoadedEntry row, AppState state)
    {
        if (GetStatus(row) is { OwedAlerts: > 0 } status)
        {
            cell.DrawText(Quantity.FormatCount(status.OwedAlerts, "alert"), cell.GetStyle(cell.Theme.Warning));
        }
    }
}
