namespace ClusterMonitor.Client.Dtos;

internal readonly struct ProcessListDto(FleetProcessList list)
{
    public DateTimeOffset? Time => Json.ToTimestamp(list.TimeMs);

    /// <summary>Gets whether the list is from a past time, for which only the top programs of each node are stored.</summary>
    public bool TopOnly => list.BusiestOnly;

    /// <summary>Gets the number of matching processes before the limit was applied.</summary>
    public int Total => list.Total;

    /// <summary>Gets the number of nodes whose processes were read.</summary>
    public int NodeCount => list.NodeCount;

    public IEnumerable<ListedProcessDto> Processes
    {
        get
        {
            var isStored = list.BusiestOnly;
            return list.Processes.Select(row => new ListedProcessDto(row.Node, row.Process, isStored));
        }
    }

    public IEnumerable<string> Users => list.Users;
    public IEnumerable<ProcessListWarningDto> Warnings => list.Warnings.Select(warning => new ProcessListWarningDto(warning));
}

internal readonly struct ProcessListWarningDto(ProcessListWarning warning)
{
    public string Message => warning.Message;
    public IEnumerable<string> Nodes => warning.Nodes;
    public int NodeCount => warning.NodeCount;
}
