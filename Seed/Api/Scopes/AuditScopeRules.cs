using ClusterMonitor.Seed.ControlPlane.Audit;

namespace ClusterMonitor.Seed.Api.Scopes;

/// <summary>The scope rule for the audit log.</summary>
internal static class AuditScopeRules
{
    /// <summary>
    /// Reads and filters entries until the page is full, so that the page size and cursor do not reveal out-of-scope entries.
    /// </summary>
    public static async Task<IMessage> ApplyAsync(AuditQuery query, ScopeContext context)
    {
        if (query.Limit is < 0 or > AuditStore.MaxPageSize)
        {
            return new QueryRefused { Text = $"\"limit\" must be between 1 and {AuditStore.MaxPageSize}" };
        }

        var response = await context.SendAsync(new AlertsQuery { ToMs = long.MaxValue, Limit = int.MaxValue }).ConfigureAwait(false);
        if (response is not AlertsResponse alerts)
        {
            return response;
        }

        var alertsById = alerts.Alerts.ToLookup(a => a.Id, StringComparer.Ordinal);
        var limit = query.Limit == 0 ? AuditStore.MaxPageSize : query.Limit;
        var newestFirst = new List<AuditEntry>();
        var startTimes = new Dictionary<string, long>(StringComparer.Ordinal);
        var cursor = query.Cursor;
        do
        {
            response = await context.SendAsync(new AuditQuery(query) { Limit = 0, Cursor = cursor }).ConfigureAwait(false);
            if (response is not AuditPage page)
            {
                return response;
            }

            foreach (var entry in page.Entries.Reverse().Where(e => IsVisible(e, alertsById, context)))
            {
                if (!await PredatesNodeAsync(entry, startTimes, context).ConfigureAwait(false)
                    && Filter(entry, context) is { } visible)
                {
                    newestFirst.Add(visible);
                }
            }

            cursor = page.Next;
        }
        while (cursor.Length > 0 && newestFirst.Count <= limit);

        return new AuditPage
        {
            Entries = { newestFirst.Take(limit).Reverse() },
            Next = newestFirst.Count > limit ? AuditStore.FormatCursor(newestFirst[limit - 1]) : "",
        };
    }

    /// <summary>
    /// Hides failed and denied requests in addition to out-of-scope entries, because such requests can contain out-of-scope names.
    /// </summary>
    private static bool IsVisible(AuditEntry entry, ILookup<string, AlertInfo> alertsById, ScopeContext context) =>
        entry.Outcome == AuditOutcome.Succeeded && entry.Action.Split('.')[0] switch
        {
            // Check the alert itself, because the series of an alert on an in-scope node can refer to an out-of-scope node.
            "alert" or "silence" when alertsById[entry.Target].FirstOrDefault() is { } alert => context.Matcher.ContainsAlert(alert),
            "alert" or "silence" or "maintenance" =>
                entry.Check.Length > 0 ? context.Matcher.ContainsCheck(entry.Check) : context.FindNodeId(entry.Node) is not null,
            "config" => entry.Target.Split('/') is ["checks", var name] && context.Matcher.ContainsCheck(name),
            "check" => context.Matcher.ContainsCheck(entry.Check),
            "action" or "disk" or "log" => context.FindNodeId(entry.Node) is not null,
            _ => false,
        };

    /// <summary>Entries refer to nodes by name, and a new node or device can have the former name of another node.</summary>
    /// <param name="startTimes">Caches the time at which each node was first seen.</param>
    private static async Task<bool> PredatesNodeAsync(AuditEntry entry, Dictionary<string, long> startTimes, ScopeContext context)
    {
        if (entry.Check.Length > 0 || context.FindNodeId(entry.Node) is not { } id)
        {
            return false;
        }

        if (!startTimes.TryGetValue(id, out var startMs))
        {
            var response = await context.SendAsync(new NodeQuery { Node = id }).ConfigureAwait(false);
            startTimes[id] = startMs = (response as NodeDetail)?.FirstSeenMs ?? long.MaxValue;
        }

        return entry.TimeMs < startMs;
    }

    /// <summary>Filters the recorded body of a check. Returns null if that version of the check is out of scope.</summary>
    private static AuditEntry? Filter(AuditEntry entry, ScopeContext context)
    {
        if (entry.Action is not ("config.set" or "config.pause" or "config.resume"))
        {
            return entry;
        }

        // A truncated body cannot be parsed, so it is omitted.
        var detail = entry.Detail.EndsWith('}') ? ConfigScopeRules.FilterIfInScope(entry.Target.Split('/')[1], entry.Detail, context) : "";
        return detail is null ? null : new AuditEntry(entry) { Detail = detail };
    }
}
