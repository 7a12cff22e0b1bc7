using ClusterMonitor.Messages.Metrics;

namespace ClusterMonitor.Tui.Views.Processes;

internal enum ProcessOrder
{
    Cpu,
    Memory,
    Read,
    Write,
    Name,
    User,
    Pid,
}

/// <param name="Depth">The depth in the process tree, or 0 if the parent is not in the list.</param>
internal sealed record ProcessRow(ProcessLine Process, int Depth)
{
    public string Name => ProcessSample.FormatName(Process.Name, Process.Script, Process.Count);
}

/// <summary>A selectable list of the processes on a node that match the filter, shown as a sorted list or as a tree.</summary>
internal sealed class ProcessRowList : RowList<ProcessRow>
{
    private const string UserPrefix = "user:";

    private ProcessList? _list;

    public ProcessRowList()
        : base(static (a, b) => IsSame(a.Process, b.Process)) => PinsFirstRow = true;

    public ProcessOrder Order { get; private set; }
    public bool IsReversed { get; private set; }
    public bool IsTree { get; private set; }
    public string Filter { get; private set; } = "";

    public void Update(ProcessList? list)
    {
        _list = list;
        UpdateRows();
    }

    public void SortBy(ProcessOrder order)
    {
        IsReversed = order == Order && !IsReversed;
        Order = order;
        UpdateRows();
    }

    public void CycleSortOrder(int offset)
    {
        var count = Enum.GetValues<ProcessOrder>().Length;
        Order = (ProcessOrder)(((int)Order + offset + count) % count);
        IsReversed = false;
        UpdateRows();
    }

    public void Reverse() => SortBy(Order);

    public void ToggleTree()
    {
        IsTree = !IsTree;
        UpdateRows();
    }

    public void SetFilter(string text)
    {
        Filter = text;
        UpdateRows();
    }

    /// <summary>A stored row is a program, which has no PID while it has several processes.</summary>
    private static bool IsSame(ProcessLine a, ProcessLine b) => a.Count == 0 && b.Count == 0 && a.Pid != 0
        ? a.Pid == b.Pid
        : a.Name == b.Name && a.Script == b.Script && a.User == b.User;

    private static string GetProgram(ProcessLine process) => ProcessSample.FormatName(process.Name, process.Script);

    private void UpdateRows()
    {
        var processes = (_list?.Processes ?? []).Where(MatchesFilter).ToList();
        processes.Sort(Compare);

        // Stored rows have no parents.
        var showsTree = IsTree && _list is { BusiestOnly: false };
        SetRows(showsTree ? BuildTree(processes) : [.. processes.Select(p => new ProcessRow(p, 0))]);
    }

    private bool MatchesFilter(ProcessLine process)
    {
        if (Filter.StartsWith(UserPrefix, StringComparison.Ordinal))
        {
            return process.User.AsSpan().Equals(Filter.AsSpan(UserPrefix.Length).Trim(), StringComparison.OrdinalIgnoreCase);
        }

        return GetProgram(process).Contains(Filter, StringComparison.OrdinalIgnoreCase)
            || process.User.Equals(Filter, StringComparison.OrdinalIgnoreCase)
            || ProcessFormatter.GetPid(process.Pid, process.Count)?.ToString(CultureInfo.InvariantCulture) == Filter;
    }

    /// <summary>By default, usage columns sort in descending order and the other columns in ascending order.</summary>
    private int Compare(ProcessLine a, ProcessLine b)
    {
        var order = Order switch
        {
            ProcessOrder.Cpu => b.CpuPermyriad.CompareTo(a.CpuPermyriad),
            ProcessOrder.Memory => b.ResidentBytes.CompareTo(a.ResidentBytes),
            ProcessOrder.Read => b.ReadBytesPerS.CompareTo(a.ReadBytesPerS),
            ProcessOrder.Write => b.WriteBytesPerS.CompareTo(a.WriteBytesPerS),
            ProcessOrder.Name => string.Compare(GetProgram(a), GetProgram(b), StringComparison.OrdinalIgnoreCase),
            ProcessOrder.User => string.CompareOrdinal(a.User, b.User),
            _ => Nullable.Compare(ProcessFormatter.GetPid(a.Pid, a.Count), ProcessFormatter.GetPid(b.Pid, b.Count)),
        };
        if (IsReversed)
        {
            order = -order;
        }

        return order != 0 ? order
            : b.ResidentBytes != a.ResidentBytes ? b.ResidentBytes.CompareTo(a.ResidentBytes)
            : a.Pid.CompareTo(b.Pid);
    }

    /// <summary>
    /// Builds the process tree, treating processes whose parent is not listed as roots. Each process is visited once, because an untrusted
    /// response can contain cycles.
    /// </summary>
    private static List<ProcessRow> BuildTree(List<ProcessLine> sorted)
    {
        var pids = sorted.Select(p => p.Pid).ToHashSet();
        var children = sorted.ToLookup(p => p.Parent);
        var visited = new HashSet<int>();
        var rows = new List<ProcessRow>(sorted.Count);
        var stack = new Stack<ProcessRow>();
        foreach (var root in sorted.Where(p => !pids.Contains(p.Parent) || p.Parent == p.Pid).Concat(sorted))
        {
            stack.Push(new ProcessRow(root, 0));
            while (stack.TryPop(out var row))
            {
                if (!visited.Add(row.Process.Pid))
                {
                    continue;
                }

                rows.Add(row);
                foreach (var child in children[row.Process.Pid].Reverse())
                {
                    stack.Push(new ProcessRow(child, row.Depth + 1));
                }
            }
        }

        return rows;
    }
}
