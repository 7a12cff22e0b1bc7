namespace ClusterMonitor.Tui.Views.Workloads;

internal enum WorkloadOrder
{
    Cpu,
    Memory,
    Read,
    Write,
    Received,
    Sent,
    Age,
    Name,
    Node,
    State,
}

/// <summary>A sorted, selectable list of the workloads that match the filter.</summary>
internal sealed class WorkloadRowList : RowList<WorkloadLine>
{
    private WorkloadList? _list;
    private Func<WorkloadLine, bool>? _pendingSelection;

    public WorkloadRowList()
        : base(static (a, b) => GetKey(a) == GetKey(b)) => PinsFirstRow = true;

    public WorkloadOrder Order { get; private set; }
    public bool IsReversed { get; private set; }

    public bool IsDescending =>
        Order is WorkloadOrder.Cpu or WorkloadOrder.Memory or WorkloadOrder.Read or WorkloadOrder.Write ? !IsReversed : IsReversed;

    public string Filter { get; private set; } = "";

    /// <summary>Gets the Kubernetes namespace of a filter such as <c>shop/web</c>, or an empty string.</summary>
    public string Namespace => Filter[..Math.Max(0, Filter.IndexOf('/', StringComparison.Ordinal))];

    /// <summary>Returns the state text used for display, filtering and sorting. Only job states are renamed.</summary>
    public static string FormatState(WorkloadLine workload) => workload.State switch
    {
        "good" => "succeeded",
        "waiting" => "pending",
        _ => workload.State,
    };

    public void Update(WorkloadList? list)
    {
        _list = list;
        UpdateRows();
    }

    public void SortBy(WorkloadOrder order)
    {
        IsReversed = order == Order && !IsReversed;
        Order = order;
        UpdateRows();
    }

    /// <param name="available">The orders that have a column in the table.</param>
    public void CycleSortOrder(int offset, WorkloadOrder?[] available)
    {
        // The default order is always included, because it lists failures first in tables without a CPU column.
        var orders = Enum.GetValues<WorkloadOrder>().Where(o => o == default || available.Contains(o)).ToList();
        Order = orders[(orders.IndexOf(Order) + offset + orders.Count) % orders.Count];
        IsReversed = false;
        UpdateRows();
    }

    public void Reverse() => SortBy(Order);

    public void SetFilter(string text)
    {
        Filter = text;
        _pendingSelection = null;
        UpdateRows();
    }

    /// <summary>Selects the first matching row as soon as it is loaded, unless the filter changes first.</summary>
    public void SelectWhenListed(Func<WorkloadLine, bool> predicate)
    {
        _pendingSelection = predicate;
        UpdateRows();
    }

    private static (string, string, string, string?, string?, string?) GetKey(WorkloadLine line) =>
        (line.Node, line.Name, line.Id, line.Kubernetes?.Application, line.Kubernetes?.Namespace, line.Kubernetes?.Kind);

    private void UpdateRows()
    {
        var workloads = (_list?.Workloads ?? []).Where(line => line.Kubernetes is null ? MatchesFilter(line) : MatchesKubernetes(line));
        SetRows(workloads.Order(Comparer<WorkloadLine>.Create(Compare)).ToList());
        if (_pendingSelection is not null && Rows.FirstOrDefault(_pendingSelection) is { } row)
        {
            TrySelect(row);
            _pendingSelection = null;
        }
    }

    private bool MatchesKubernetes(WorkloadLine line)
    {
        if (Filter.Length == 0 || KubernetesObjects.IsCluster(line))
        {
            return true;
        }

        if (Namespace.Length > 0)
        {
            return KubernetesObjects.GetName(line).StartsWith(Filter, StringComparison.Ordinal);
        }

        return new[] { KubernetesObjects.GetName(line), line.Kubernetes.Kind, line.Node, line.State, line.Output }
            .Any(text => text.Contains(Filter, StringComparison.OrdinalIgnoreCase));
    }

    private bool MatchesFilter(WorkloadLine workload) =>
        new[] { workload.Name, workload.Node, workload.Image, FormatState(workload), workload.Health, workload.Engine }
            .Append(workload.Application?.Type ?? "")
            .Any(text => text.Contains(Filter, StringComparison.OrdinalIgnoreCase));

    /// <summary>By default, usage columns sort in descending order, and the age and text columns sort in ascending order.</summary>
    private int Compare(WorkloadLine a, WorkloadLine b)
    {
        var order = Order switch
        {
            WorkloadOrder.Cpu => b.CpuPermyriad.CompareTo(a.CpuPermyriad),
            WorkloadOrder.Memory => b.MemoryBytes.CompareTo(a.MemoryBytes),
            WorkloadOrder.Read => b.ReadBytesPerS.CompareTo(a.ReadBytesPerS),
            WorkloadOrder.Write => b.WriteBytesPerS.CompareTo(a.WriteBytesPerS),
            WorkloadOrder.Received => b.RxBytesPerS.CompareTo(a.RxBytesPerS),
            WorkloadOrder.Sent => b.TxBytesPerS.CompareTo(a.TxBytesPerS),
            WorkloadOrder.Age => b.StartedMs.CompareTo(a.StartedMs),
            WorkloadOrder.Name => NaturalOrder.Comparer.Compare(KubernetesObjects.GetName(a), KubernetesObjects.GetName(b)),
            WorkloadOrder.Node => NaturalOrder.Comparer.Compare(a.Node, b.Node),
            _ => string.CompareOrdinal(FormatState(a), FormatState(b)),
        };
        if (IsReversed)
        {
            order = -order;
        }

        // The sort is stable, so Kubernetes objects keep the order in which the seed listed them.
        return order != 0 || a.Kubernetes is not null ? order
            : a.HasProblem != b.HasProblem ? b.HasProblem.CompareTo(a.HasProblem)
            : a.Name != b.Name ? NaturalOrder.Comparer.Compare(a.Name, b.Name)
            : string.CompareOrdinal(a.Node + a.Id, b.Node + b.Id);
    }
}
