namespace ClusterMonitor.Tui.Commands;

/// <summary>Builds the query for <c>metric history CHECK</c>, which shows probe durations by location and phase.</summary>
internal static class CheckHistoryQuery
{
    private static readonly (string Phase, Func<CheckPhases, long> Microseconds)[] Phases =
        [
            ("all", p => p.TotalUs), ("dns", p => p.DnsUs), ("connect", p => p.ConnectUs), ("tls", p => p.TlsUs),
            ("first_byte", p => p.FirstByteUs),
        ];

    /// <summary>Adds the duration selectors to the query and returns the IDs of the nodes that probe the check.</summary>
    /// <exception cref="UsageError">The check does not exist.</exception>
    /// <exception cref="UserError">The check has no results yet.</exception>
    public static async Task<IReadOnlyList<string>> PrepareAsync(HistoryQuery query, string checkName, SeedLink link)
    {
        var frame = await link.GetChecksAsync().ConfigureAwait(false);
        var check = frame.Checks.FirstOrDefault(s => s.Name == checkName)
            ?? throw new UsageError($"check \"{checkName}\" not found; to query a node, specify a metric");
        List<LocationStatus> locations = [.. check.Locations.Where(p => p.Last is { Outcome: not CheckOutcome.NotRun })];
        foreach (var (phase, _) in Phases.Where(p => p.Phase == "all"
            || locations.Exists(s => p.Microseconds(s.Last.Phases ?? new CheckPhases()) > 0)))
        {
            query.Selectors.Add(
                new MetricSelector { Metric = "check.duration", Attributes = { ["check"] = checkName, ["phase"] = phase } });
        }

        return locations.Count > 0
            ? locations.ConvertAll(p => p.NodeId)
            : throw new UserError($"check {checkName} has no results yet: {check.Status.Reason}");
    }
}
