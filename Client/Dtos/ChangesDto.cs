using ClusterMonitor.Client.Formatting;

namespace ClusterMonitor.Client.Dtos;

internal readonly struct ChangesDto(NodeChanges changes)
{
    public string Node => changes.Node;
    public DateTimeOffset? From => Json.ToTimestamp(changes.FromMs);
    public DateTimeOffset? To => Json.ToTimestamp(changes.ToMs);
    public long BaselineSeconds => changes.BaselineMs / 1000;
    public IEnumerable<string> Summary => changes.Summary;
    public IEnumerable<string> Notes => changes.Notes;
    public IEnumerable<string> Consumers => changes.Consumers;
    public IEnumerable<ChangeEventDto> Events => changes.Events.Select(e => new ChangeEventDto(e));
    public IEnumerable<BusyWorkloadDto> Workloads => changes.Workloads.Select(w => new BusyWorkloadDto(w));
    public IEnumerable<MetricChangeDto> Metrics => changes.Metrics.Select(m => new MetricChangeDto(m));
}

internal readonly struct ChangeEventDto(ChangeEvent change)
{
    public DateTimeOffset? Time => Json.ToTimestamp(change.TimeMs);
    public string Kind => ChangesFormatter.FormatKind(change.Kind);
    public string? Subject => Json.NullIfEmpty(change.Subject);
    public string Text => change.Text;
}

internal readonly struct NodeEventDto(NodeEvent item)
{
    public DateTimeOffset? Time => Json.ToTimestamp(item.Event.TimeMs);
    public string Kind => ChangesFormatter.FormatKind(item.Event.Kind);
    public string? Subject => Json.NullIfEmpty(item.Event.Subject);
    public string Text => item.Event.Text;

    /// <summary>Gets the names of the first 20 nodes, or none for a mark that applies to all nodes.</summary>
    public IEnumerable<string> Nodes => item.Nodes;
    public int NodeCount => item.NodeCount;
}

/// <summary>A request to add a mark.</summary>
/// <param name="Node">Names, patterns or labels, separated by commas, or null for all nodes.</param>
internal sealed record MarkRequest(string? Text, string? Node);

internal readonly struct BusyWorkloadDto(BusyWorkload workload)
{
    public string Kind => workload.Kind;
    public string Name => workload.Name;
    public string? User => Json.NullIfEmpty(workload.User);
    public string Text => workload.Text;
    public DateTimeOffset? Since => Json.ToTimestamp(workload.SinceMs);
}

internal readonly struct MetricChangeDto(MetricChange change)
{
    public string Metric => change.Selector.Metric;
    public SortedList<string, string> Attributes => Json.ToSortedMap(change.Selector.Attributes);
    public string Unit => change.Unit;
    public string Text => change.Text;
    public double? Value => Json.FiniteOrNull(change.Value);
    public double? UsualLow => Json.FiniteOrNull(change.UsualLow);
    public double? UsualHigh => Json.FiniteOrNull(change.UsualHigh);
    public double? Score => Json.FiniteOrNull(change.Score);
    public DateTimeOffset? Since => Json.ToTimestamp(change.SinceMs);
    public DateTimeOffset? Until => Json.ToTimestamp(change.UntilMs);
    public IEnumerable<string> PrecededBy => change.PrecededBy;
    public DateTimeOffset? ChartFrom => Json.ToTimestamp(change.ChartFromMs);
    public long ChartStepSeconds => change.ChartStepMs / 1000;
    public IEnumerable<double?> Chart => change.Chart.Select(Json.FiniteOrNull);

    public NodeComparisonDto? OtherNodes => change.OtherNodes is { } nodes
        ? new NodeComparisonDto(nodes.Changed, nodes.Compared, nodes.Total, ChangesFormatter.FormatComparison(nodes))
        : null;
}

internal sealed record NodeComparisonDto(int Changed, int Compared, int Total, string Text);
