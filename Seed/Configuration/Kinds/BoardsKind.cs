using ClusterMonitor.Seed.Api.Boards;
using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.ControlPlane.Store;

namespace ClusterMonitor.Seed.Configuration.Kinds;

internal sealed class BoardsKind : IConfigKind
{
    public string Name => BoardFormat.Kind;

    public Permission ReadPermission => Permission.Read;

    public Permission WritePermission => Permission.Configure;

    public IReadOnlyDictionary<string, HoconObject> DefaultEntries => BuiltInBoards.Definitions;

    public IReadOnlyDictionary<string, HoconObject> GetFileEntries(ConfigSnapshot snapshot) =>
        ImmutableDictionary<string, HoconObject>.Empty;

    public bool IsSecret(HoconObject body, IReadOnlyList<string> path) => false;

    public PreparedChange Prepare(string name, HoconObject? body, ConfigSnapshot snapshot, Caller caller)
    {
        if (body is null)
        {
            return KindHelpers.CreateChange(Name, name, null);
        }

        // A stored board keeps its name if a later release adds a built-in board with the same name.
        if (DefaultEntries.ContainsKey(name) && snapshot.Find(Name, name) is null)
        {
            throw new ConfigError(QueryRefusal.Conflict, $"the board {name} is built in; choose another name") { Field = "name" };
        }

        BoardWarnings.RejectMisleadingLimits(Board.Read(name, body, validate: true), new ConfigBlock(body, name));
        return KindHelpers.CreateChange(Name, name, body);
    }
}
