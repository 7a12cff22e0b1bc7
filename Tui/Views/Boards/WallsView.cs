using ClusterMonitor.Tui.Forms.Boards;
using ClusterMonitor.Tui.Forms.Config;
using ClusterMonitor.Tui.Views.Settings;

namespace ClusterMonitor.Tui.Views.Boards;

/// <summary>Lists the links that show a board on a wall screen.</summary>
internal sealed class WallsView : EntryListView<WallsView.Row>
{
    public WallsView()
        : base(WallLinkForm.Kind) => Keys = new KeyMap
    {
        {
            "create a wall screen link",
            new KeyboardShortcut('N', "new", 1, static state => state.Form = new WallLinkForm("fleet")) { RequiresOperator = true }
        },
        { "revoke the link", CreateKey('D', "revoke", 2, static (state, row) => ConfigKeys.Delete(state, WallLinkForm.Kind, row.Name)) },
        { "", ListKeys },
    };

    public override KeyMap Keys { get; }

    protected override ViewTable<Row> Table { get; } = new()
    {
        { new("LINK", 10, 20, 40, 0), DrawName },
        { new("BOARD", 10, 24, 40, 1), (cell, row, _) => cell.DrawText(row.Link.Board, cell.DefaultStyle) },
        { new("RANGE", 5, 6, 6, 2), (cell, row, _) => cell.DrawText(row.Link.Range, cell.MutedStyle) },
        { new("AUTHOR", 8, 16, 24, 3), (cell, row, _) => cell.DrawText(row.Link.Author, cell.MutedStyle) },
        { new("", 8, 8, 400, 4), (cell, row, _) => cell.DrawText(row.Item.Problem, cell.GetStyle(cell.Theme.Error)) },
    };

    protected override string EmptyText => "a wall link shows a board on a screen without signing in";

    protected override Row CreateRow(ConfigItem item) => new(item);

    protected override IEnumerable<(string Label, string Text)> GetDetails(Row row, AppState state) =>
    [
        ("Board", $"{row.Link.Board}, last {row.Link.Range}"),
        ("Variables", string.Join(", ", row.Link.Variables)),
        ("Scope", AccountEntry.FormatScope(row.Link.Scope)),
    ];

    internal sealed class Row(ConfigItem item) : LoadedEntry(item)
    {
        public WallLinkDto Link { get; } = WallLinkDto.From(item);
    }
}
