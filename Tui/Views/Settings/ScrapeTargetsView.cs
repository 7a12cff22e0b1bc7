using ClusterMonitor.Tui.Forms.Config;

namespace ClusterMonitor.Tui.Views.Settings;

/// <summary>Lists the scrape targets, with the reasons why matching nodes do not scrape them.</summary>
internal sealed class ScrapeTargetsView : EntryListView<ScrapeTargetEntry>
{
    private static readonly ConfigKind Kind = ConfigKind.ScrapeTargets;

    public ScrapeTargetsView()
        : base(Kind)
    {
        Table = new()
        {
            { new("TARGET", 10, 14, 40, 0), DrawName, row => row.Name },
            { new("STATE", 11, 11, 11, 0), (cell, row, _) => cell.DrawText(row.Status.State, cell.GetStyle(GetColor(row, cell.Theme))) },
            { new("SCRAPING", 8, 10, 14, 1), (cell, row, _) => cell.DrawText(row.ScrapingCount, cell.DefaultStyle) },
            { new("NODES", 10, 14, 40, 2), (cell, row, _) => cell.DrawText(row.Nodes, cell.DefaultStyle) },
            { new("URL", 12, 30, 400, 3), (cell, row, _) => cell.DrawText(row.Url, cell.MutedStyle) },
        };
        Keys = new KeyMap
        {
            {
                "add a scrape target",
                new KeyboardShortcut('N', "new", 1, static state => ConfigEditor.Add(state, Kind)) { RequiresOperator = true }
            },
            { "edit the target (also Enter)", ConfigKeys.CreateEditKey(Kind, () => Selected?.Name, 2) },
            { "", CreateKey(Key.Enter, "", 0, static (state, row) => ConfigEditor.Edit(state, Kind, row.Name)) },
            { "pause or resume the target", ConfigKeys.CreatePauseKey(Kind, () => Selected?.Name, 4) },
            { "delete the target", ConfigKeys.CreateDeleteKey(Kind, () => Selected?.Name, 5) },
            { "", ListKeys },
        };
    }

    public override string Name => "targets";

    public override KeyMap Keys { get; }

    protected override ViewTable<ScrapeTargetEntry> Table { get; }

    protected override string EmptyText => "a target is a Prometheus endpoint that agents scrape";

    protected override ScrapeTargetEntry CreateRow(ConfigItem item) => new(item);

    protected override IEnumerable<(string Label, string Text)> GetDetails(ScrapeTargetEntry row, AppState state) =>
    [
        .. row.Status.Messages.Select((message, index) => (index == 0 ? "State" : "", message)),
        ("URL", row.Url),
        ("Nodes", row.Nodes),
        ("Keep", string.Join(", ", row.GetStrings("keep"))),
    ];

    private static uint GetColor(ScrapeTargetEntry row, Theme theme) => row.Status.State switch
    {
        "ok" => theme.Success,
        "partial" or "paused" => theme.Warning,
        "not scraped" => theme.Error,
        _ => theme.Muted,
    };
}
