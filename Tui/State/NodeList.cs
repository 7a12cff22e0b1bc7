namespace ClusterMonitor.Tui;

/// <summary>The nodes in the order and under the filter that the person has chosen, with one of them selected.</summary>
/// <remarks>
/// Selection sticks to a node once it has been moved; before that, and after Home, the first row is selected. So a list sorted by a
/// number that changes each second neither moves the view nor loses the selected node. And however many frames a second
/// has, rows change places only once in it, or nobody could read them.
/// </remarks>
internal sealed class NodeList : RowList<FleetRow>
{
    private readonly List<FleetRow> _sorted = [];
    private readonly RowOrder _order = new();
    private NodeFilter _filter = NodeFilter.None;
    private FleetState? _fleet;
    private int _shape = -1;
    private long _second;
    private int _worst;
    private bool _stale = true;

    public NodeList()
        : base(static (a, b) => a.Id == b.Id) => StaysFirst = true;

    /// <summary>The columns after the name.</summary>
    public IReadOnlyList<NodeColumn> Columns { get; set; } = NodeColumn.Usual;

    public IEnumerable<NodeColumn> Sortable => [NodeColumn.State, .. Columns.Where(c => c.IsNumber), NodeColumn.Name];

    /// <summary>The worst alert about a node that nobody has acknowledged: by it, nodes of the same state are sorted.</summary>
    public Func<string, Severity> AlertOf { get => _order.AlertOf; init => _order.AlertOf = value; }

    /// <summary>Ids of the nodes that are marked, in the order in which they were.</summary>
    public List<string> Marked { get; } = [];

    public NodeColumn SortColumn => _order.Column;

    public bool Descending => _order.Descending;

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
    public void SortBy(NodeColumn column)
    {
        // Names rise, numbers fall: what people want to see first.
        _order.Descending = column == _order.Column ? !_order.Descending : column.IsNumber;
        _order.Column = column;
        _stale = true;
    }

    public void SortBy(NodeColumn column, bool descending)
    {
        _order.Column = column;
        _order.Descending = descending;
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

    public void Reverse() => SortBy(_order.Column);

    public void Refresh(FleetState fleet)
    {
        var second = fleet.TimeMs / 1000;
        var others = _stale || _fleet != fleet || _shape != fleet.Shape;
        var worst = _order.Column == NodeColumn.State ? _order.RanksOf(fleet) : 0;
        var moved = second != _second && (_filter.Text.Length > 0 || worst != _worst || _order.Column.IsNumber);
        if (!others && !moved)
        {
            return;
        }

        if (others || _filter.Text.Length > 0)
        {
            _sorted.Clear();
            foreach (var row in fleet.Rows)
            {
                if (_filter.Matches(row))
                {
                    _sorted.Add(row);
                }
            }
        }

        _fleet = fleet;
        _shape = fleet.Shape;
        _second = second;
        _worst = worst;
        _stale = false;
        _sorted.Sort(_order);
        Show(_sorted);
    }

    /// <summary>The nodes on the screen, and the numbers by which others would come onto it.</summary>
    /// <param name="open">Id of a node that another page shows.</param>
    public FleetSight Sight(string? open)
    {
        var rows = Rows.Skip(RowOffset).Take(Viewport.Height).ToList();
        var sight = new FleetSight { NodeIds = { rows.Select(r => r.Id).Union(Marked).Union(open is null ? [] : [open]) } };
        if (_order.Column.Number is { } column && _filter.Text.Length == 0 && rows is [var first, .., var last])
        {
            var top = RowOffset > 0 ? first.ValueOf(column) : Descending ? double.PositiveInfinity : double.NegativeInfinity;
            sight.SortedBy = column.JsonName;
            sight.Above = Math.Min(top, last.ValueOf(column));
            sight.Below = Math.Max(top, last.ValueOf(column));
        }

        return sight;
    }

    public void Select(string id) => Choose(new FleetRow(id));

    private sealed class RowOrder : IComparer<FleetRow>
    {
        /// <summary>Orders by how urgently a person is needed.</summary>
        private static readonly AvailabilityState[] MostUrgentLast =
        [
            AvailabilityLeft, AvailabilityExpectedOff, AvailabilityUp, AvailabilityJoining, AvailabilityUnknown, AvailabilitySuspect,
            AvailabilityUnreachable, AvailabilityDown,
        ];

        public NodeColumn Column { get; set; } = NodeColumn.State;

        public bool Descending { get; set; }

        public Func<string, Severity> AlertOf { get; set; } = static _ => Severity.Unspecified;

        /// <summary>Another number when the rank of a node is another one.</summary>
        public int RanksOf(FleetState fleet)
        {
            var hash = default(HashCode);
            foreach (var row in fleet.Rows)
            {
                hash.Add(Rank(row));
            }

            return hash.ToHashCode();
        }

        public int Compare(FleetRow? x, FleetRow? y)
        {
            if (ReferenceEquals(x, y) || x is null || y is null)
            {
                return 0;
            }

            if (Column == NodeColumn.Name)
            {
                return Descending ? -ByName(x, y) : ByName(x, y);
            }

            var order = Column.IsNumber ? Compare(Column.ValueOf(x), Column.ValueOf(y)) : Rank(y).CompareTo(Rank(x));
            if (order == 0)
            {
                return ByName(x, y);
            }

            return Descending ? -order : order;
        }

        /// <summary>A row without the number comes last, whichever way round.</summary>
        private int Compare(double a, double b) => (double.IsNaN(a), double.IsNaN(b)) switch
        {
            (true, true) => 0,
            (true, false) => Descending ? -1 : 1,
            (false, true) => Descending ? 1 : -1,
            _ => a.CompareTo(b),
        };

        private static int ByName(FleetRow x, FleetRow y)
        {
            var order = NaturalOrder.Compare(x.Name, y.Name);
            return order != 0 ? order : string.CompareOrdinal(x.Id, y.Id);
        }

        private int Rank(FleetRow row) => (Array.IndexOf(MostUrgentLast, row.State) * 8) + (int)AlertOf(row.Id);
    }
}
