namespace ClusterMonitor.Client.Dtos;

internal static class AuditActions
{
    /// <summary>
    /// The action prefixes and the singular names of the config kinds. Filters are validated without a seed, so the tests compare this
    /// list with the seed's catalogs.
    /// </summary>
    private static readonly string[] Resources =
    [
        "access", "action", "alert", "audit", "board", "certificate", "check", "config", "event", "history", "incident", "invitation",
        "job", "join-token", "listener", "log", "maintenance", "node", "node-label", "output", "password", "receiver", "report", "request",
        "rollout", "route", "rule", "second-factor", "seed", "seed-setting", "session", "setting", "silence", "status-page", "token",
        "user", "wall", "workload",
    ];

    /// <summary>Validates an action filter. The filter must be empty or have the form <c>RESOURCE</c> or <c>RESOURCE.VERB</c>.</summary>
    /// <exception cref="UsageError">The resource is unknown.</exception>
    public static string ParseFilter(string text) => text.Split('.')[0] is var resource && text.Length > 0 && !Resources.Contains(resource)
        ? throw new UsageError(
            $"unknown action \"{FreeTextTruncator.Truncate(text)}\"{SpellingSuggester.FormatHint(resource, Resources)} "
                + $"(valid prefixes: {string.Join(", ", Resources)})")
        : text;
}
