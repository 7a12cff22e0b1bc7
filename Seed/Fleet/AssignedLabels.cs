namespace ClusterMonitor.Seed.Fleet;

/// <summary>The labels assigned to nodes on the seed, keyed by node name.</summary>
internal sealed class AssignedLabels(IReadOnlyDictionary<string, ImmutableSortedDictionary<string, string>> labelsByName)
{
    public static ImmutableSortedDictionary<string, string> NoLabels { get; } =
        ImmutableSortedDictionary.Create<string, string>(StringComparer.Ordinal);

    public static AssignedLabels Empty { get; } = new(ImmutableDictionary<string, ImmutableSortedDictionary<string, string>>.Empty);

    /// <summary>Gets the names from the same configuration snapshot, because a rename moves the labels in the same transaction.</summary>
    public AssignedNames Names { get; init; } = AssignedNames.Empty;

    /// <summary>Merges the labels that an agent reports with the assigned labels. Assigned labels take precedence.</summary>
    public static IReadOnlyDictionary<string, string> Merge(NodeHello hello, ImmutableSortedDictionary<string, string> assigned) =>
        assigned.IsEmpty ? hello.Labels : NoLabels.SetItems(hello.Labels).SetItems(assigned);

    public ImmutableSortedDictionary<string, string> Get(string nodeName) => labelsByName.GetValueOrDefault(nodeName, NoLabels);
}

/// <summary>Indicates that the assigned name or labels of a node have changed.</summary>
internal sealed record AssignedIdentityChanged(string NodeId, string Name, ImmutableSortedDictionary<string, string> Labels);
