namespace ClusterMonitor.Tui;

internal enum AlertOrder
{
    Severity,
    Newest,
    Node,
    Rule,
}

/// <summary>The alerts of one shelf that match the filter, in order, with one of them selected.</summary>
internal sealed class AlertList() : RowList<AlertInfo>(static (a, b) => AlertListState.KeyOf(a) == AlertListState.KeyOf(b))
{
    private (int Version, AlertCategory Shelf, AlertOrder Order, string Filter) _made = (-1, 0, 0, "");

    public AlertCategory Shelf { get; private set; }

    public AlertOrder Order { get; private set; }

    public string OrderName => Order switch
    {
        AlertOrder.Newest => "newest",
        AlertOrder.Node => "node",
        _ => "severity",
    };

    public string Filter { get; set; } = "";

    public void Show(AlertCategory shelf)
    {
        Shelf = shelf;
        Show([]);
        Select(0);
    }

    public void Step(int by)
    {
        var count = Enum.GetValues<AlertCategory>().Length;
        Show((AlertCategory)(((int)Shelf + by + count) % count));
    }

    public void SortByNext() => Order = (AlertOrder)(((int)Order + 1) % Enum.GetValues<AlertOrder>().Length);

    /// <summary>Rebuilds the list if something has changed; the selected alert stays selected.</summary>
    public void Refresh(AlertListState board)
    {
        if (_made == (board.Version, Shelf, Order, Filter))
        {
            return;
        }

        _made = (board.Version, Shelf, Order, Filter);
        var all = Shelf == AlertCategory.History && board.PastLoaded ? board.Past : (IEnumerable<AlertInfo>)board.Alerts;
        var rows = all.Where(a => (Shelf == AlertCategory.History || AlertListState.ShelfOf(a) == Shelf) && Matches(a)).ToList();
        if (Shelf == AlertCategory.History && !board.PastLoaded)
        {
            rows.RemoveAll(a => AlertListState.ShelfOf(a) != AlertCategory.History);
        }

        rows.Sort(Compare);
        Show(rows);
    }

    private bool Matches(AlertInfo alert) => Filter.Length == 0
        || Has(alert.Node) || Has(alert.Rule) || Has(alert.Text) || Has(alert.Id) || Has(alert.Severity.Word()) || Has(alert.State.Word())
        || alert.Labels.Any(l => Has($"{l.Key}={l.Value}")) || alert.Attributes.Any(l => Has($"{l.Key}={l.Value}"));

    private bool Has(string text) => text.Contains(Filter, StringComparison.OrdinalIgnoreCase);

    private int Compare(AlertInfo a, AlertInfo b)
    {
        var newest = SinceMs(b).CompareTo(SinceMs(a));
        var worst = (b.State != AlertState.Pending ? (int)b.Severity : 0).CompareTo(a.State != AlertState.Pending ? (int)a.Severity : 0);
        var node = NaturalOrder.Compare(a.Node, b.Node);
        var first = Order switch
        {
            AlertOrder.Severity => Shelf == AlertCategory.History ? newest : worst,
            AlertOrder.Newest => newest,
            AlertOrder.Node => node,
            _ => string.CompareOrdinal(a.Rule, b.Rule),
        };
        var second = Order switch { AlertOrder.Severity => newest, AlertOrder.Node => worst, _ => node };
        return first != 0 ? first : second != 0 ? second : string.CompareOrdinal(AlertListState.KeyOf(a), AlertListState.KeyOf(b));
    }

    /// <summary>When it fired, Unix milliseconds; of a pending one, since when its condition holds.</summary>
    public static long SinceMs(AlertInfo alert) => alert.FiredMs > 0 ? alert.FiredMs : alert.SinceMs;
}
