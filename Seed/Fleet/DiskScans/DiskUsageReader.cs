using ClusterMonitor.Seed.Fleet.Actions;

namespace ClusterMonitor.Seed.Fleet.DiskScans;

/// <summary>Asks an agent to start a disk scan or to return its latest result.</summary>
internal static class DiskUsageReader
{
    public const long MaxRecentAgeMs = 60_000;

    private const int MaxEntries = 200;
    private const int MaxLeaders = 3;
    private const int MaxNotes = 5;
    private const int MaxPaths = 10;
    private const int MaxTextLength = 4096;

    /// <summary>Allows for the round trip to a distant agent, which answers from memory without waiting for the scan.</summary>
    private static readonly TimeSpan NotificationTimeout = TimeSpan.FromMilliseconds(500);

    /// <returns><see cref="DiskUsage"/> or <see cref="QueryRefused"/>.</returns>
    public static async Task<IMessage> RequestAsync(ICanTell nodes, string nodeId, DiskUsageQuery query, TimeSpan timeout)
    {
        var request = new AgentActionRequest { DiskUsage = query };
        var response = await ActionCoordinator.SendToAgentAsync(nodes, nodeId, request, timeout).ConfigureAwait(false);
        return response switch
        {
            DiskUsage usage => Limit(usage),
            QueryRefused => response,
            _ => new QueryRefused { Text = "the agent sent an unexpected response" },
        };
    }

    public static Task<IMessage> StartForAlertAsync(ICanTell nodes, string nodeId, string mountpoint, TimeSpan timeout) =>
        RequestAsync(nodes, nodeId, new DiskUsageQuery { Path = mountpoint, Start = true, ForAlert = true }, timeout);

    /// <summary>
    /// Returns the scan for an alert that has just fired. If there is no recent one, because the rule has no delay or a long one, it starts
    /// another for the operator who responds, but does not wait for it.
    /// </summary>
    /// <inheritdoc cref="RequestAsync" path="/returns"/>
    public static async Task<IMessage> RequestForNotificationAsync(ICanTell nodes, string nodeId, DiskUsageQuery query)
    {
        var response = await RequestAsync(nodes, nodeId, query, NotificationTimeout).ConfigureAwait(false);
        if (response is not DiskUsage usage || usage.State == DiskScanStates.Running || (usage.Total is not null && IsRecent(usage)))
        {
            return response;
        }

        // The agent reports a rejection again when an operator requests a scan.
        _ = StartForAlertAsync(nodes, nodeId, query.Path, NotificationTimeout);
        return usage.State == DiskScanStates.None ? new DiskUsage { Path = query.Path, State = DiskScanStates.Running } : usage;
    }

    private static bool IsRecent(DiskUsage usage) => usage.AgeMs <= MaxRecentAgeMs;

    /// <summary>Applies limits to an agent's response, which is untrusted input.</summary>
    private static DiskUsage Limit(DiskUsage usage) => new()
    {
        Path = Sanitize(usage.Path),
        State = Sanitize(usage.State),
        Notes = { usage.Notes.Take(MaxNotes).Select(Sanitize) },
        AgeMs = Math.Clamp(usage.AgeMs, 0, 1L << 40),
        IsMountpoint = usage.IsMountpoint,
        UsedBytes = Math.Max(0, usage.UsedBytes),
        SizeBytes = Math.Max(0, usage.SizeBytes),
        Total = usage.Total is null ? null : Limit(usage.Total),
        Entries = { usage.Entries.Take(MaxEntries).Select(Limit) },
        OmittedEntries = usage.OmittedEntries,
        Largest = { usage.Largest.Take(MaxLeaders).Select(Limit) },
        Recent = { usage.Recent.Take(MaxLeaders).Select(Limit) },
        MostFiles = { usage.MostFiles.Take(MaxLeaders).Select(Limit) },
        Deleted = { usage.Deleted.Take(MaxLeaders).Select(Limit) },
        Unreadable = { usage.Unreadable.Take(MaxPaths).Select(Sanitize) },
        UnreadableCount = usage.UnreadableCount,
        Snapshots = { usage.Snapshots.Take(MaxPaths).Select(Sanitize) },
        SnapshotCount = usage.SnapshotCount,
    };

    private static DiskEntry Limit(DiskEntry entry) => new(entry)
    {
        Path = Sanitize(entry.Path),
        Kind = Sanitize(entry.Kind),
        Process = Sanitize(entry.Process),
        Bytes = Math.Clamp(entry.Bytes, 0, long.MaxValue / MaxLeaders),
    };

    private static string Sanitize(string text) =>
        string.Concat(text.EnumerateRunes().Take(MaxTextLength).Select(rune => Rune.IsControl(rune) ? Rune.ReplacementChar : rune));
}
