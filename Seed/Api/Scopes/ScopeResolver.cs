using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.Fleet;

namespace ClusterMonitor.Seed.Api.Scopes;

/// <summary>Finds the nodes and checks whose current names and labels match a scope.</summary>
internal static class ScopeResolver
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);
    private static readonly ScopeMatches NoMatches = new(ImmutableDictionary<string, string>.Empty);

    /// <returns>A <see cref="ResolvedScope"/>, or a <see cref="QueryRefused"/> if the nodes or checks are unavailable.</returns>
    public static async Task<IMessage> ResolveAsync(
        ScopeQuery query, AssignedNames names, ICanTell fleet, ICanTell checks, ICanTell? retiredNodes)
    {
        var scope = new ControlPlane.Auth.Scope([.. query.Nodes], [.. query.Checks]);

        // A rename updates the scopes before membership reports the new name.
        var nodeQuery = CreateQuery(scope.Nodes, scope.ContainsNode, names);
        var checkQuery = CreateQuery(scope.Checks, scope.ContainsCheck, AssignedNames.Empty);
        try
        {
            var responses = await Task.WhenAll(MatchAsync(fleet, nodeQuery), MatchAsync(checks, checkQuery)).ConfigureAwait(false);
            if (responses is not [ScopeMatches nodeMatches, ScopeMatches checkMatches])
            {
                return CreateUnavailableError();
            }

            var resolved = new ResolvedScope { Nodes = { nodeMatches.NamesById.ToDictionary() }, Checks = { checkMatches.NamesById.Keys } };

            // Active nodes remain accessible if the database is unavailable.
            if (query.IncludeRetired && retiredNodes is not null
                && await MatchAsync(retiredNodes, nodeQuery).ConfigureAwait(false) is ScopeMatches retired)
            {
                foreach (var (id, name) in retired.NamesById)
                {
                    resolved.Nodes.TryAdd(id, name);
                }
            }

            return resolved;
        }
        catch (AskTimeoutException)
        {
            return CreateUnavailableError();
        }
    }

    private static ScopeMatchQuery? CreateQuery(
        ImmutableArray<string> terms, Func<string, IReadOnlyDictionary<string, string>, bool> matches, AssignedNames names) => terms.IsEmpty
            ? null
            : new($"{names.History.LatestTimeMs}\n{string.Join('\n', terms)}", matches) { GetNodeName = names.ApplyPendingRename };

    private static Task<object> MatchAsync(ICanTell source, ScopeMatchQuery? query) =>
        query is null ? Task.FromResult<object>(NoMatches) : source.Ask<object>(query, Timeout);

    private static QueryRefused CreateUnavailableError() =>
        new() { Reason = QueryRefusal.Unavailable, Text = "nodes and checks are still loading; try again shortly" };
}
