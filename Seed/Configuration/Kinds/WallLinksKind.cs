using ClusterMonitor.Seed.Api.Boards;
using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.ControlPlane.Auth.Accounts;
using ClusterMonitor.Seed.ControlPlane.Store;

namespace ClusterMonitor.Seed.Configuration.Kinds;

/// <summary>The config kind for wall links. The URL is returned only when a link is created, and an update keeps it valid.</summary>
/// <param name="getWebUrl">Returns the URL of the web UI, with a trailing slash.</param>
internal sealed class WallLinksKind(AccountStore accounts, Func<string> getWebUrl) : IConfigKind
{
    public string Name => WallLink.Kind;

    public Permission ReadPermission => Permission.Read;

    public Permission WritePermission => Permission.Configure;

    public IReadOnlyDictionary<string, HoconObject> GetFileEntries(ConfigSnapshot snapshot) =>
        ImmutableDictionary<string, HoconObject>.Empty;

    public bool IsSecret(HoconObject body, IReadOnlyList<string> path) => path is [WallLink.HashKey, ..];

    public IReadOnlyDictionary<string, string> GetProblems(ConfigSnapshot snapshot) => accounts.GetSnapshot(snapshot).WallLinks.Values
        .Where(link => !HasBoard(link, snapshot))
        .ToDictionary(link => link.Name, link => $"the board {link.Board} does not exist", StringComparer.Ordinal);

    public PreparedChange Prepare(string name, HoconObject? body, ConfigSnapshot snapshot, Caller caller)
    {
        var stored = accounts.GetSnapshot(snapshot).WallLinks.Values.FirstOrDefault(link => link.Name == name);
        if (body is null)
        {
            var deletion = new ConfigChange(Name, name, null);
            return new PreparedChange(stored is null ? [deletion] : [deletion, Revocation.Create(stored.Hash)]);
        }

        if (!NodeName.IsValid(name))
        {
            throw new ConfigError(QueryRefusal.Unspecified, $"the name must be {NodeName.ExpectedFormat}") { Field = "name" };
        }

        var block = new ConfigBlock(body, name);
        var link = WallLink.Read(name, block);
        block.RejectUnknownKeys();
        var scope = stored is null ? caller.Scope ?? link.Scope : stored.Scope;
        if (link.Hash.Length > 0 && link.Hash != stored?.Hash)
        {
            throw block.CreateError(WallLink.HashKey, "is read-only; to get a new URL, revoke the link and create it again");
        }

        if (link.Scope is not null && link.Scope.Describe() != scope?.Describe())
        {
            throw block.CreateError(
                block.Contains("nodes") ? "nodes" : "checks", "is read-only; a link keeps the scope that it was created with");
        }

        ValidateSelection(link, block, snapshot);
        if (stored is not null)
        {
            return new PreparedChange([(link with { Scope = scope, Hash = stored.Hash }).ToChange()]);
        }

        // Browsers do not send the fragment, so the secret stays out of the access logs of proxies.
        var secret = Secrets.Generate();
        return new PreparedChange([(link with { Scope = scope, Hash = Secrets.Hash(secret) }).ToChange()])
        {
            GeneratedSecret = $"{getWebUrl()}wall#{secret}",
        };
    }

    public HoconObject? ToPortable(HoconObject body, ConfigSnapshot snapshot) => body.Without(WallLink.HashKey);

    private static bool HasBoard(WallLink link, ConfigSnapshot snapshot) =>
        snapshot.Find(BoardFormat.Kind, link.Board) is not null || new BoardsKind().DefaultEntries.ContainsKey(link.Board);

    private static void ValidateSelection(WallLink link, ConfigBlock block, ConfigSnapshot snapshot)
    {
        var body = snapshot.Find(BoardFormat.Kind, link.Board)?.ParseBody() ?? new BoardsKind().DefaultEntries.GetValueOrDefault(link.Board)
            ?? throw block.CreateInvalidValueError("board", "the name of a board, as shown by `clustermonitor board list`");
        var variables = Board.Read(link.Board, body).Variables;
        foreach (var terms in link.Variables.GroupBy(term => term.Split('=', 2) is [var key, _] ? key : "", StringComparer.Ordinal))
        {
            var error = variables.FirstOrDefault(variable => variable.Name == terms.Key) switch
            {
                null when variables.IsEmpty => "must be empty, because the board has no variables",
                null => $"must have the form NAME=VALUE, where NAME is {string.Join(" or ", variables.Select(v => v.Name))}",
                { IsMultiple: false } when terms.Count() > 1 => $"must have a single value for {terms.Key}",
                _ => null,
            };
            if (error is not null)
            {
                throw block.CreateError("variables", error);
            }
        }
    }
}
