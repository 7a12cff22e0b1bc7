namespace ClusterMonitor.Tui.Views.Alerts;

internal enum AlertOrder
{
    Severity,
    Newest,
    Node,
    Rule,
}

/// <summary>A sorted, selectable list of the alerts in one category that match the filter.</summary>
internal sealed class AlertList() : RowList<AlertInfo>(static (a, b) => AlertListState.GetKey(a) == AlertListState.GetKey(b))
{
    private (int Version, AlertCategory Category, AlertOrder Order, string Filter, ulong? Status) _cacheKey = (-1, 0, 0, "", null);
    private AlertListState? _source;
    private ILookup<string, int>? _problemIndexesByAlertId;

    public AlertCategory Category { get; private set; }

    public AlertOrder Order { get; private set; }

    public string OrderName => Order switch
    {
        AlertOrder.Newest => "newest",
        AlertOrder.Node => "node",
        AlertOrder.Rule => "rule",
        _ => Category == AlertCategory.History ? "newest" : "severity",
    };

    public int OmittedCount { get; private set; }

    /// <summary>Gets the largest number of rows that the deliveries of a listed alert need.</summary>
    public int MaxDeliveryHeight { get; private set; }

    public string Filter { get; set; } = "";

    public void SelectCategory(AlertCategory category)
    {
        Category = category;
        SetRows([]);
        Select(0);
    }

    public void CycleCategory(int offset)
    {
        var count = Enum.GetValues<AlertCategory>().Length;
        SelectCategory((AlertCategory)(((int)Category + offset + count) % count));
    }

    public void CycleSortOrder() => Order = (AlertOrder)(((int)Order + 1) % Enum.GetValues<AlertOrder>().Length);

    /// <summary>Rebuilds the list if the alerts, category, sort order or filter changed. The selection is preserved.</summary>
    public void Refresh(AlertListState alertState, StatusSummary? status)
    {
        if (_source == alertState && _cacheKey == (alertState.Version, Category, Order, Filter, status?.Version))
        {
            return;
        }

        _source = alertState;
        OmittedCount = alertState.CountOmitted(Category);
        _cacheKey = (alertState.Version, Category, Order, Filter, status?.Version);
        _problemIndexesByAlertId = status?.Problems
            .SelectMany((problem, index) => problem.AlertIds.Select(id => (Id: id, Index: index)))
            .ToLookup(entry => entry.Id, entry => entry.Index);
        var all = Category == AlertCategory.History && alertState.IsHistoryLoaded
            ? alertState.History
            : (IEnumerable<AlertInfo>)alertState.Alerts;
        var filter = new AlertFilter("", Filter);
        var matches = all.Where(alert => filter.Matches(alert));
        var rows = Category == AlertCategory.History
            ? AlertListState.ForHistory(matches).ToList()
            : [.. AlertListState.WithoutSymptoms(matches).Where(a => AlertListState.GetCategory(a) == Category)];
        if (Category == AlertCategory.History && !alertState.IsHistoryLoaded)
        {
            rows.RemoveAll(a => AlertListState.GetCategory(a) != AlertCategory.History);
        }

        MaxDeliveryHeight = rows.Select(DeliveryLines.GetPreferredHeight).DefaultIfEmpty().Max();
        rows.Sort(Compare);
        SetRows(rows);
    }

    /// <summary>Alerts of equal severity are sorted in the same order as in the problems panel.</summary>
    private int GetProblemIndex(AlertInfo alert) => _problemIndexesByAlertId?[alert.Id].FirstOrDefault(int.MaxValue) ?? int.MaxValue;

    private int Compare(AlertInfo a, AlertInfo b)
    {
        var byTime = b.SinceMs.CompareTo(a.SinceMs);
        var bySeverity = (b.State != AlertState.Pending ? (int)b.Severity : 0).CompareTo(
            a.State != AlertState.Pending ? (int)a.Severity : 0);
        var byNode = NaturalOrder.Compare(a.Node, b.Node);
        var primary = Order switch
        {
            AlertOrder.Severity => Category == AlertCategory.History ? byTime : bySeverity,
            AlertOrder.Newest => byTime,
            AlertOrder.Node => byNode,
            _ => string.CompareOrdinal(a.Rule, b.Rule),
        };
        if (primary == 0 && Order == AlertOrder.Severity)
        {
            primary = GetProblemIndex(a).CompareTo(GetProblemIndex(b));
        }

        var secondary = Order switch { AlertOrder.Severity => byTime, AlertOrder.Node => bySeverity, _ => byNode };
        return primary != 0
            ? primary
            : secondary != 0 ? secondary : string.CompareOrdinal(AlertListState.GetKey(a), AlertListState.GetKey(b));
    }

    /// <summary>
    /// Returns the time at which the alert fired, in Unix milliseconds. For a pending alert, returns the time at which its condition became
    /// true.
    /// </summary>
    public static long GetStartMs(AlertInfo alert) => alert.FiredMs > 0 ? alert.FiredMs : alert.SinceMs;
}
