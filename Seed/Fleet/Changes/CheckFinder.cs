using ClusterMonitor.Seed.History.Query;

namespace ClusterMonitor.Seed.Fleet.Changes;

/// <summary>Finds the checks whose response times are compared for a <see cref="ChangesQuery"/>.</summary>
internal static class CheckFinder
{
    private const int MaxChecks = 5;

    /// <summary>Returns the check that the query names, or null if it is no longer running and the query also names a node.</summary>
    /// <exception cref="QueryRefusedException">The query names only a check, which is not running.</exception>
    public static async Task<CheckInfo?> FindNamedAsync(ICanTell checks, ChangesQuery query)
    {
        var response = await checks.Ask<object>(new ChecksPull { Check = query.Check }, ChangeSourceReader.Timeout).ConfigureAwait(false);
        if (response is ChecksFrame { Checks: [var check] })
        {
            return check;
        }

        return query.Node.Length > 0
            ? null
            : throw QueryRefusedException.Create(
                QueryRefusal.NotFound, (response as QueryRefused)?.Text ?? $"check \"{query.Check}\" not found");
    }

    public static async Task<List<CheckInfo>> FindHostedAsync(ICanTell checks, string nodeName, ResolvedScope? scope)
    {
        var response = await CheckListReader.ReadAsync(new ChecksPull(), pull => checks.Ask<object>(pull, ChangeSourceReader.Timeout))
            .ConfigureAwait(false);
        return response is ChecksFrame frame
            ? [.. frame.Checks.Where(check => check.HostNode == nodeName && (scope?.Checks.Contains(check.Name) ?? true)).Take(MaxChecks)]
            : [];
    }
}
