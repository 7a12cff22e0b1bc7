namespace ClusterMonitor.Tui.State;

/// <summary>Loads the marks for the charts of the current view.</summary>
internal sealed class ChartMarks
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(5);

    private string? _nodeId;

    /// <summary>Gets the latest marks before the displayed time, newest first.</summary>
    public IReadOnlyList<NodeEvent> Items { get; private set; } = [];

    /// <param name="nodeId">The charted node, or an empty string for the marks of all nodes.</param>
    public SeedRequest CreateRequest(string nodeId, long? selectedTimeMs)
    {
        if (nodeId != _nodeId)
        {
            _nodeId = nodeId;
            Items = [];
        }

        // Rounding up to an hour avoids a request for each step through time.
        const long HourMs = TimeSpan.MillisecondsPerHour;
        var toMs = selectedTimeMs is { } timeMs ? ((timeMs / HourMs) + 1) * HourMs : long.MaxValue;
        var query = new NodeEventsQuery { Node = nodeId, ToMs = toMs, Selection = NodeEventSelection.Marks };
        return new SeedRequest($"marks {nodeId} {toMs}", query, response =>
        {
            if (response is NodeEventList list && nodeId == _nodeId)
            {
                Items = list.Events;
            }
        })
        { Interval = PollInterval, QueueName = "marks" };
    }
}
