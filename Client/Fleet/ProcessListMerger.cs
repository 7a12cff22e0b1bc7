namespace ClusterMonitor.Client.Fleet;

/// <summary>Filters and merges the process lists of nodes. Only the top rows are retained. Instances are thread-safe.</summary>
internal sealed class ProcessListMerger
{
    public const int DefaultLimit = 1000;

    /// <summary>Limits a response to about 1 MB.</summary>
    public const int MaxLimit = 5000;

    private const int MaxUsers = 1000;
    private const int MaxWarnings = 20;
    private const int MaxNodesPerWarning = 1000;

    private readonly Lock _lock = new();
    private readonly FleetProcessesQuery _query;
    private readonly int _limit;

    /// <summary>The head of the queue is the lowest row, which is the next one to be dropped.</summary>
    private readonly PriorityQueue<NodeProcess, NodeProcess> _top;
    private readonly SortedSet<string> _users = new(StringComparer.Ordinal);
    private readonly Dictionary<string, List<string>> _nodesByWarning = new(StringComparer.Ordinal);
    private int _total;
    private int _nodeCount;

    public ProcessListMerger(FleetProcessesQuery query)
    {
        _query = query;
        _limit = query.Limit > 0 ? Math.Min(query.Limit, MaxLimit) : DefaultLimit;
        _top = new(Comparer<NodeProcess>.Create(CompareRank));
    }

    /// <summary>Gets the names of the sort keys, indexed by <see cref="ProcessSortKey"/>.</summary>
    public static string[] SortKeyNames { get; } = ["cpu", "memory", "read", "write"];

    public static ProcessSortKey? FindSortKey(string name) =>
        Array.IndexOf(SortKeyNames, name) is >= 0 and var index ? (ProcessSortKey)index : null;

    /// <summary>Explains why no process of a user is listed. Returns null if there is one, or if the list has no such filter.</summary>
    public static string? ExplainEmptyList(FleetProcessList list, string user)
    {
        if (user.Length == 0 || list.Total > 0)
        {
            return null;
        }

        var hint = user.All(char.IsAsciiDigit) ? "; if the account has a name, use that" : SpellingSuggester.FormatHint(user, list.Users);
        return list.BusiestOnly
            ? $"only the top eight programs of each node are stored, and {user} ran none of them{hint}"
            : $"{user} has no processes{hint}";
    }

    public void Add(string node, ProcessList list)
    {
        lock (_lock)
        {
            _nodeCount++;
            foreach (var process in list.Processes)
            {
                AddProcess(node, process);
            }
        }

        if (list.Notice.Length > 0)
        {
            AddWarning(node, list.Notice);
        }

        if (list.Total > list.Processes.Count)
        {
            AddWarning(node, $"only the busiest {list.Processes.Count} processes were sent");
        }

        if (_query.User.Length > 0 && list.Processes.Any(process => process.User.Length == 0))
        {
            AddWarning(node, "processes whose user is unknown are not listed");
        }
    }

    /// <summary>Records why the processes of a node are missing or incomplete.</summary>
    public void AddWarning(string node, string message)
    {
        lock (_lock)
        {
            // Agents supply some of the messages, so their number must be limited.
            var key = _nodesByWarning.Count < MaxWarnings || _nodesByWarning.ContainsKey(message) ? message : "processes are missing";
            if (!_nodesByWarning.TryGetValue(key, out var nodes))
            {
                _nodesByWarning.Add(key, nodes = []);
            }

            nodes.Add(node);
        }
    }

    public FleetProcessList ToList(long timeMs)
    {
        lock (_lock)
        {
            var warnings = _nodesByWarning.OrderBy(pair => pair.Key, StringComparer.Ordinal).Select(pair => new ProcessListWarning
            {
                Message = pair.Key,
                Nodes = { pair.Value.Order(NaturalOrder.Comparer).Take(MaxNodesPerWarning) },
                NodeCount = pair.Value.Count,
            });
            return new FleetProcessList
            {
                TimeMs = timeMs,
                Processes = { _top.UnorderedItems.Select(item => item.Element).OrderDescending(_top.Comparer) },
                Total = _total,
                BusiestOnly = _query.TimeMs != 0,
                NodeCount = _nodeCount,
                Warnings = { warnings },
                Users = { _users },
            };
        }
    }

    private void AddProcess(string node, ProcessLine process)
    {
        if (process.User.Length > 0 && _users.Count < MaxUsers)
        {
            _users.Add(process.User);
        }

        if (_query.User.Length > 0 && process.User != _query.User)
        {
            return;
        }

        _total++;
        var row = new NodeProcess { Node = node, Process = process };
        if (_top.Count < _limit)
        {
            _top.Enqueue(row, row);
        }
        else
        {
            _top.EnqueueDequeue(row, row);
        }
    }

    /// <summary>Returns a positive number if the first row is listed above the second.</summary>
    private int CompareRank(NodeProcess a, NodeProcess b)
    {
        var order = (GetSortValue(a.Process), a.Process.ResidentBytes).CompareTo((GetSortValue(b.Process), b.Process.ResidentBytes));
        if (order == 0)
        {
            order = NaturalOrder.Compare(b.Node, a.Node);
        }

        return order != 0 ? order : b.Process.Pid.CompareTo(a.Process.Pid);
    }

    private long GetSortValue(ProcessLine process) => _query.Sort switch
    {
        ProcessSortKey.Memory => process.ResidentBytes,
        ProcessSortKey.Read => process.ReadBytesPerS,
        ProcessSortKey.Write => process.WriteBytesPerS,
        _ => process.CpuPermyriad,
    };
}
