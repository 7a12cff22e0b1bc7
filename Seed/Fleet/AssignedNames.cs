using System.Runtime.CompilerServices;
using System.Text.Json.Nodes;
using ClusterMonitor.Seed.ControlPlane.Store;

namespace ClusterMonitor.Seed.Fleet;

/// <param name="PreviousName">The name that the node had before it was last renamed.</param>
internal sealed record AssignedName(string Name, string PreviousName);

/// <summary>
/// The names that nodes were given on the seed. They override the names that agents report, so a rename needs no change on the host.
/// </summary>
internal sealed class AssignedNames(IReadOnlyDictionary<string, AssignedName> byNodeId)
{
    /// <summary>The kind of the stored entries, which are keyed by node ID and are not available through the configuration API.</summary>
    public const string Kind = "node-names";

    private static readonly ConditionalWeakTable<ImmutableSortedDictionary<string, ConfigEntry>, AssignedNames> Cache = [];

    public static AssignedNames Empty { get; } = new(ImmutableDictionary<string, AssignedName>.Empty);

    public IReadOnlyDictionary<string, AssignedName> ByNodeId => byNodeId;

    /// <summary>Returns the same instance until a name changes.</summary>
    public static AssignedNames From(ConfigSnapshot snapshot) => Cache.GetValue(
        snapshot.GetAll(Kind), entries => new AssignedNames(entries.ToDictionary(entry => entry.Key, entry => Read(entry.Value))));

    /// <summary>Creates an instance from the current names by node ID, without pending renames.</summary>
    public static AssignedNames From(IReadOnlyDictionary<string, string> names) =>
        new(names.ToDictionary(node => node.Key, node => new AssignedName(node.Value, node.Value)));

    public static ConfigChange CreateChange(string nodeId, AssignedName name) =>
        new(Kind, nodeId, new JsonObject { ["name"] = name.Name, ["previous"] = name.PreviousName }.ToJsonString());

    public string? Find(string nodeId) => byNodeId.GetValueOrDefault(nodeId)?.Name;

    /// <summary>Returns the assigned name if membership still reports the previous one; otherwise, the reported name.</summary>
    public string ApplyPendingRename(string nodeId, string name) =>
        byNodeId.TryGetValue(nodeId, out var assigned) && assigned.PreviousName == name ? assigned.Name : name;

    private static AssignedName Read(ConfigEntry entry)
    {
        var block = new ConfigBlock(entry.ParseBody(), entry.Name);
        return new AssignedName(block.GetString("name"), block.GetString("previous"));
    }
}
