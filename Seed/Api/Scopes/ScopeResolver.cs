namespace ClusterMonitor.Seed.Api.Scopes;

/// <summary>Finds the nodes and checks whose current names and labels match a scope.</summary>
internal static class ScopeResolver
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);
    private static readonly ScopeMatches NoMatches = new(ImmutableDictionary<string, string>.Empty);

    /// <returns>A <see cref="ResolvedScope"/>, or a <see cref="QueryRefused"/> if the nodes or checks are unavailable.</returns>
    public static async Task<IMessage> ResolveAsync(ScopeQuery query, ICanTell fleet, ICanTell checks)
    {
        var scope = new Auth.Scope([.. query.Nodes], [.. query.Checks]);
        try
        {
            var responses = await Task.WhenAll(
                MatchAsync(fleet, scope.Nodes, scope.ContainsNode), MatchAsync(checks, scope.Checks, scope.ContainsCheck))
                .ConfigureAwait(false);
            return responses is [ScopeMatches nodeMatches, ScopeMatches checkMatches]
                ? new ResolvedScope { Nodes = { nodeMatches.NamesById.ToDictionary() }, Checks = { checkMatches.NamesById.Keys } }
                : CreateUnavailableError();
        }
        catch (AskTimeoutException)
        {
            return CreateUnavailableError();
        }
    }

    private static Task<object> MatchAsync(
        ICanTell source, ImmutableArray<string> terms, Func<string, IReadOnlyDictionary<string, string>, bool> matches) => terms.IsEmpty
            ? Task.FromResult<object>(NoMatches)
            : source.Ask<object>(new ScopeMatchQuery(string.Join('\n', terms), matches), Timeout);

    private static QueryRefused CreateUnavailableError() =>
        new() { Reason = QueryRefusal.Unavailable, Text = "nodes and checks are still loading; try again shortly" };
}
