using System.Runtime.CompilerServices;
using System.Text.Json.Nodes;
using ClusterMonitor.Seed.ControlPlane.Store;

namespace ClusterMonitor.Seed.Fleet;

/// <param name="Renames">The node's renames, oldest first.</param>
internal sealed record AssignedName(string Name, ImmutableArray<NodeRename> Renames);

/// <summary>
/// The names that nodes were given on the seed. They override the names that agents report, so a rename needs no change on the host.
/// </summary>
internal sealed class AssignedNames(IReadOnlyDictionary<string, AssignedName> byNodeId)
{
    /// <summary>The kind of the stored entries, which are keyed by node ID and are not available through the configuration API.</summary>
    public const string Kind = "node-names";

    private const int MaxRenamesPerNode = 100;

    private static readonly ConditionalWeakTable<ImmutableSortedDictionary<string, ConfigEntry>, AssignedNames> Cache = [];

    public static AssignedNames Empty { get; } = new(ImmutableDictionary<string, AssignedName>.Empty);

    public IReadOnlyDictionary<string, AssignedName> ByNodeId => byNodeId;

    public RenameHistory History => field ??= new RenameHistory(byNodeId.Values.SelectMany(name => name.Renames));

    /// <summary>Returns the same instance until a name changes.</summary>
    public static AssignedNames From(ConfigSnapshot snapshot) => Cache.GetValue(
        snapshot.GetAll(Kind), entries => new AssignedNames(entries.ToDictionary(entry => entry.Key, entry => Read(entry.Value))));

    /// <summary>Creates an instance from the current names by node ID, without a history.</summary>
    public static AssignedNames From(IReadOnlyDictionary<string, string> names) =>
        new(names.ToDictionary(node => node.Key, node => new AssignedName(node.Value, [])));

    public ConfigChange CreateChange(string nodeId, NodeRename rename)
    {
        // Renames must keep their order if the clock is set back.
        var latest = rename with { TimeMs = Math.Max(rename.TimeMs, History.LatestTimeMs + 1) };
        var renames = (byNodeId.GetValueOrDefault(nodeId)?.Renames ?? []).Add(latest).TakeLast(MaxRenamesPerNode);
        var body = new JsonObject
        {
            ["name"] = rename.To,
            ["previous"] = rename.From,
            ["renames"] = new JsonArray([.. renames.Select(ToJson)]),
        };
        return new ConfigChange(Kind, nodeId, body.ToJsonString());
    }

    public string? Find(string nodeId) => byNodeId.GetValueOrDefault(nodeId)?.Name;

    /// <summary>Returns the current name of the node that most recently gave up a name, or null if no node has.</summary>
    public string? FindRenamed(string formerName) => byNodeId.Values
        .SelectMany(node => node.Renames.Where(rename => rename.From == formerName), (node, rename) => (node.Name, rename.TimeMs))
        .OrderByDescending(rename => rename.TimeMs)
        .Select(rename => rename.Name)
        .FirstOrDefault();

    /// <summary>Returns the assigned name if membership still reports an earlier one; otherwise, the reported name.</summary>
    public string ApplyPendingRename(string nodeId, string name) =>
        byNodeId.TryGetValue(nodeId, out var assigned) && assigned.Renames.Any(rename => rename.From == name) ? assigned.Name : name;

    /// <summary>Applies all renames to the timelines of current, former and removed node records.</summary>
    public List<StateTimeline> WithCurrentNames(IEnumerable<StateTimeline> timelines) => [.. timelines.Select(WithCurrentName)];

    private StateTimeline WithCurrentName(StateTimeline timeline)
    {
        var name = timeline.Name;
        var timeMs = timeline.Spans is [.., var span] ? span.ToMs : long.MaxValue;

        // A replaced node keeps its suffix, which is not valid in a name.
        if (NodeName.IsValid(name) && byNodeId.GetValueOrDefault(timeline.Id) is { Renames: [.., var last] })
        {
            name = last.To;
            timeMs = last.TimeMs + 1;
        }

        name = History.GetCurrentName(name, timeMs);
        return name == timeline.Name || timeline.Identity is null
            ? timeline
            : timeline with { Name = name, Identity = new NodeIdentity(timeline.Identity) { Name = name } };
    }

    private static AssignedName Read(ConfigEntry entry)
    {
        var block = new ConfigBlock(entry.ParseBody(), entry.Name);
        var name = block.GetString("name");

        // Releases before 0.6.0 store only the last rename.
        return block.Contains("renames")
            ? new AssignedName(name, [.. block.GetSections("renames").Select(ReadRename)])
            : new AssignedName(name, [new NodeRename(block.GetString("previous"), name, entry.UpdatedMs, entry.Author)]);
    }

    private static JsonObject ToJson(NodeRename rename) =>
        new() { ["from"] = rename.From, ["to"] = rename.To, ["time"] = rename.TimeMs, ["who"] = rename.User };

    private static NodeRename ReadRename(ConfigBlock block) => new(
        block.GetString("from"),
        block.GetString("to"),
        long.Parse(block.GetString("time"), CultureInfo.InvariantCulture),
        block.GetOptionalString("who") ?? "");
}
