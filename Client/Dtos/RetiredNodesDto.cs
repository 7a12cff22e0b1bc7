namespace ClusterMonitor.Client.Dtos;

internal sealed record RetiredNodesDto(int Total, IEnumerable<RetiredNodeDto> Nodes)
{
    public static RetiredNodesDto From(RetiredNodeList list) => new(list.Total, list.Nodes.Select(node => new RetiredNodeDto(node)));
}

internal readonly struct RetiredNodeDto(RetiredNode node)
{
    public string Id => node.NodeId;
    public string Name => node.Name;
    public IReadOnlyDictionary<string, string> Labels => node.Labels;
    public bool Ephemeral => node.Ephemeral;
    public DateTimeOffset? FirstSeen => Json.ToTimestamp(node.FirstSeenMs);
    public DateTimeOffset? LastSeen => Json.ToTimestamp(node.LastSeenMs);
    public DateTimeOffset? Retired => Json.ToTimestamp(node.RetiredMs);
    public string? RetiredBy => Json.NullIfEmpty(node.RetiredBy);
}

internal sealed record RetireNodesRequest(string[]? Nodes);
