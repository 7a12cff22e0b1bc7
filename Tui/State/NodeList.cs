namespace ClusterMonitor.Tui;

/// <summary>The nodes in the order and under the filter that the person has chosen, with one of them selected.</summary>
/// <remarks>
/// Selection sticks to a node once it has been moved; before that, and after Home, the first row is selected. So a list sorted by a
/// number that changes each second neither moves the view nor loses the selected node. And however many frames a second
/// has, rows change places only once in it, or nobody could read them.
/// </remarks>
internal sealed class NodeList : RowList<FleetRow>
{
    /// <summary>Orders by how urgently a person is needed.</summary>
    private static readonly AvailabilityState[] MostUrgentLast =
    [
        AvailabilityLeft, AvailabilityExpectedOff, AvailabilityUp, AvailabilityJoining, AvailabilityUnknown, AvailabilitySuspect,
        AvailabilityUnreachable, AvailabilityDown,
    ];

    private readonly RowOrder _order = new();
    private NodeFilter _filter = NodeFilter.None;
    private FleetState? _fleet;
    private int _shape = -1;
    private long _frames;
    private long _second;
    private (FleetCounts? Fleet, int Alerts) _ranked;
    private bool _stale = true;

    public NodeList()
        : base(static (a, b) => a.Id == b.Id) => StaysFirst = true;

    /// <summary>The columns after the name.</summary>
    public IReadOnlyList<NodeColumn> Columns { get; set; } = NodeColumn.Usual;

    public IEnumerable<NodeColumn> Sortable => [NodeColumn.State, .. Columns.Where(c => c.IsNumber), NodeColumn.Name];

    /// <summary>The worst alert about a node that nobody has acknowledged: by it, nodes of the same state are sorted.</summary>
    public Func<string, Severity> AlertOf { get; init; } = static _ => Severity.Unspecified;

    /// <summary>Another number whenever <see cref="AlertOf"/> may answer otherwise.</summary>
    public Func<int> AlertsVersion { get; init; } = static () => 0;

    /// <summary>Ids of the nodes that are marked, in the order in which they were.</summary>
    public List<string> Marked { get; } = [];

    public NodeColumn SortColumn { get; private set; } = NodeColumn.State;

    public bool Descending { get; private set; }

    public string FilterText
    {
        get => _filter.Text;
        set
        {
            _filter = NodeFilter.Parse(value);
            _stale = true;
        }
    }

    /// <summary>Sorts by this column; by the same again, the other way round.</summary>
    /// <remarks>Names rise, numbers fall: what people want to see first.</remarks>
    public void SortBy(NodeColumn column) => SortBy(column, column == SortColumn ? !Descending : column.IsNumber);

    public void SortBy(NodeColumn column, bool descending)
    {
        SortColumn = column;
        Descending = descending;
        _stale = true;
    }

    /// <summary>Marks the selected node, or takes its mark away, and goes on to the next.</summary>
    public void Mark()
    {
        if (Selected is { } selected)
        {
            if (!Marked.Remove(selected.Id))
            {
                Marked.Add(selected.Id);
            }

            Move(1);
        }
    }

    public void Reverse() => SortBy(SortColumn);

    public void Refresh(FleetState fleet)
    {
        var second = fleet.TimeMs / 1000;
        var others = _fleet != fleet || _shape != fleet.Shape;
        if (others)
        {
            _order.Reset(fleet.Rows);
        }
        else if (_stale || SortColumn.Number is null || fleet.Frames > _frames + 1)
        {
            // Alerts and other metrics change without a frame.
            _order.ChangeAll();
        }
        else if (fleet.Frames > _frames)
        {
            _order.Change(fleet.Changed);
        }

        _fleet = fleet;
        _shape = fleet.Shape;
        _frames = fleet.Frames;
        var ranked = (fleet.Tally, AlertsVersion());
        var moved = _filter.Text.Length > 0 || SortColumn.IsNumber || (SortColumn == NodeColumn.State && ranked != _ranked);
        if (others || _stale || (moved && second != _second))
        {
            _second = second;
            _ranked = ranked;
            _stale = false;
            _order.Sort(PlaceOf);
            Show(_order);
        }
    }

    /// <summary>The nodes on the screen, and the numbers by which others would come onto it.</summary>
    /// <param name="open">Id of a node that another page shows.</param>
    public FleetSight Sight(string? open)
    {
        var sight = new FleetSight();
        var end = Math.Min(RowOffset + Viewport.Height, Rows.Count);
        for (var i = RowOffset; i < end; i++)
        {
            sight.NodeIds.Add(Rows[i].Id);
        }

        sight.NodeIds.Add(Marked);
        if (open is not null)
        {
            sight.NodeIds.Add(open);
        }

        if (SortColumn.Number is { } column && _filter.Text.Length == 0 && end - RowOffset > 1)
        {
            var first = Rows[RowOffset];
            var last = Rows[end - 1];
            var top = RowOffset > 0 ? first.ValueOf(column) : Descending ? double.PositiveInfinity : double.NegativeInfinity;
            sight.SortedBy = column.JsonName;
            sight.Above = Math.Min(top, last.ValueOf(column));
            sight.Below = Math.Max(top, last.ValueOf(column));
        }

        return sight;
    }

    public void Select(string id) => Choose(new FleetRow(id));

    /// <summary>A row without the number comes last, whichever way round.</summary>
    private double? PlaceOf(FleetRow row, int byName) => !_filter.Matches(row) ? null
        : KeyOf(row, byName) is var key && double.IsNaN(key) ? double.PositiveInfinity
        : Descending ? -key : key;

    private double KeyOf(FleetRow row, int byName) => SortColumn == NodeColumn.Name ? byName
        : SortColumn.IsNumber ? SortColumn.ValueOf(row)
        : -((Array.IndexOf(MostUrgentLast, row.State) * 8) + (int)AlertOf(row.Id));
}
