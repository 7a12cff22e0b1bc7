using ClusterMonitor.Tui.Fleet;

namespace ClusterMonitor.Tui.State;

/// <summary>A sorted, filtered and selectable list of nodes.</summary>
/// <remarks>
/// The first row stays selected until the user moves the selection. After that, the selection follows its node until Home is pressed. This
/// prevents a list that is sorted by a changing value from scrolling or losing the selection. Incoming frames reorder the rows at most once
/// per second to keep them readable.
/// </remarks>
internal sealed class NodeList : RowList<FleetRow>
{
    /// <summary>Limits the cost of live updates, which marked nodes receive even when they are off screen.</summary>
    private const int MaxLiveMarkedNodes = 100;

    private readonly SortedFleetRows _sortedRows = new();
    private NodeFilter _filter = NodeFilter.None;
    private FleetState? _fleet;
    private int _structureVersion = -1;
    private long _frameCount;
    private long _lastSortSecond;
    private (FleetCounts? Counts, ulong? Status) _lastSortInputs;
    private bool _needsSort = true;

    public NodeList()
        : base(static (a, b) => a.Id == b.Id) => PinsFirstRow = true;

    /// <summary>The columns displayed after the name column.</summary>
    public IReadOnlyList<NodeColumn> Columns { get; set; } = NodeColumn.DefaultColumns;

    public IEnumerable<NodeColumn> SortableColumns => [NodeColumn.State, .. Columns.Where(c => c.IsNumeric), NodeColumn.Name];

    /// <summary>The IDs of the marked nodes, in the order in which they were marked.</summary>
    public List<string> MarkedIds { get; } = [];

    public override bool HasMarks => CountListedMarks() > 0;

    public NodeColumn SortColumn { get; private set; } = NodeColumn.State;

    public bool Descending { get; private set; }

    public string FilterText
    {
        get => _filter.Text;
        set
        {
            _filter = NodeFilter.Parse(value);
            _needsSort = true;
        }
    }

    public string? FindFilterError() => _fleet is null ? null : _filter.FindError(_fleet.Rows);

    /// <summary>Sorts by the given column, or reverses the order if the list is already sorted by that column.</summary>
    public void SortBy(NodeColumn column) => SortBy(column, column == SortColumn ? !Descending : column.IsHighestFirst);

    public void SortBy(NodeColumn column, bool descending)
    {
        SortColumn = column;
        Descending = descending;
        _needsSort = true;
    }

    public override bool IsMarked(int index) => MarkedIds.Contains(Rows[index].Id);

    public override void ClearMarks() => MarkedIds.Clear();

    public override void ToggleMark()
    {
        if (Selected is { } selected)
        {
            if (!MarkedIds.Remove(selected.Id))
            {
                MarkedIds.Add(selected.Id);
            }

            MoveSelection(1);
        }
    }

    /// <summary>Returns the node with the given ID, or null if the filter hides it.</summary>
    public FleetRow? FindListed(string id) => _fleet?.Find(id) is { } row && _filter.Matches(row) ? row : null;

    public int CountListedMarks()
    {
        var count = 0;
        foreach (var id in MarkedIds)
        {
            count += FindListed(id) is null ? 0 : 1;
        }

        return count;
    }

    /// <summary>Marks all listed nodes, or clears all marks if any listed node is marked.</summary>
    public override void ToggleAllMarks()
    {
        var hadMarks = HasMarks;
        MarkedIds.Clear();
        MarkedIds.AddRange(hadMarks ? [] : Rows.Select(row => row.Id));
    }

    public void Reverse() => SortBy(SortColumn);

    public void Refresh(FleetState fleet)
    {
        var second = fleet.TimeMs / 1000;
        var nodeSetChanged = _fleet != fleet || _structureVersion != fleet.StructureVersion;
        if (nodeSetChanged)
        {
            _sortedRows.Reset(fleet.Rows);
        }
        else if (_needsSort || SortColumn.Summary is null || fleet.FrameCount > _frameCount + 1)
        {
            // Alerts and metric columns can change without a fleet frame, so refresh every row.
            _sortedRows.InvalidateAll();
        }
        else if (fleet.FrameCount > _frameCount)
        {
            _sortedRows.Invalidate(fleet.ChangedRows);
        }

        _fleet = fleet;
        _structureVersion = fleet.StructureVersion;
        _frameCount = fleet.FrameCount;
        var rankInputs = (fleet.Counts, fleet.Status?.Version);
        var orderMayHaveChanged = _filter.Text.Length > 0 || SortColumn.IsNumeric
            || (SortColumn == NodeColumn.State && rankInputs != _lastSortInputs);
        if (nodeSetChanged || _needsSort || (orderMayHaveChanged && second != _lastSortSecond))
        {
            _lastSortSecond = second;
            _lastSortInputs = rankInputs;
            _needsSort = false;
            _sortedRows.Sort(GetSortPosition);
            SetRows(_sortedRows);
        }
    }

    /// <summary>Describes the visible nodes and the range of sort values that would bring another node into view.</summary>
    /// <param name="openNodeId">The ID of a node that is open in another view, or null.</param>
    public FleetViewport CreateViewport(string? openNodeId)
    {
        var viewport = new FleetViewport();
        var end = Math.Min(RowOffset + Viewport.Height, Rows.Count);
        for (var i = RowOffset; i < end; i++)
        {
            viewport.NodeIds.Add(Rows[i].Id);
        }

        viewport.NodeIds.Add(MarkedIds.Take(MaxLiveMarkedNodes));
        if (openNodeId is not null)
        {
            viewport.NodeIds.Add(openNodeId);
        }

        if (SortColumn.Summary is { } column && _filter.Text.Length == 0 && end - RowOffset > 1)
        {
            var first = Rows[RowOffset];
            var last = Rows[end - 1];
            var top = RowOffset > 0 ? first.GetValue(column) : Descending ? double.PositiveInfinity : double.NegativeInfinity;
            viewport.SortedBy = column.JsonName;
            viewport.Above = Math.Min(top, last.GetValue(column));
            viewport.Below = Math.Max(top, last.GetValue(column));
        }

        return viewport;
    }

    public void Select(string id) => TrySelect(new FleetRow(id));

    /// <summary>Rows without a value sort last in both directions.</summary>
    private double? GetSortPosition(FleetRow row, int nameRank) => !_filter.Matches(row) ? null
        : GetSortKey(row, nameRank) is var key && double.IsNaN(key) ? double.PositiveInfinity
        : Descending ? -key : key;

    private double GetSortKey(FleetRow row, int nameRank) => SortColumn == NodeColumn.Name ? nameRank
        : SortColumn.IsNumeric ? SortColumn.GetValue(row)
        : -_fleet!.GetUrgency(row).Rank;
}
