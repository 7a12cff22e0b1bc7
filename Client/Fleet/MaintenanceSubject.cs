namespace ClusterMonitor.Client.Fleet;

/// <summary>A node or check.</summary>
internal sealed record MaintenanceSubject(string Name, IReadOnlyDictionary<string, string> Labels, bool IsCheck, NodeStatus Status)
{
    /// <summary>Gets the end of the latest maintenance window, or 0 if there was none.</summary>
    public long UntilMs => Status.MaintenanceUntilMs;

    public static List<MaintenanceSubject> GetAll(FleetState fleet, IEnumerable<CheckInfo> checks) =>
    [
        .. fleet.Rows.Select(n => new MaintenanceSubject(n.Name, n.Identity.Labels, IsCheck: false, n.Status)),
        .. checks.Select(s => new MaintenanceSubject(s.Name, s.Labels, IsCheck: true, s.Status)),
    ];

    /// <param name="terms">Name patterns and <c>LABEL=PATTERN</c> terms.</param>
    /// <returns>The matches, and a message for the first term that matches nothing, if any.</returns>
    public static (List<MaintenanceSubject> Matches, string? Problem) Select(
        List<MaintenanceSubject> subjects, string[] terms, string noun = "node or check")
    {
        foreach (var term in terms)
        {
            // A mistyped exclusion would select the subject that it was meant to protect.
            if (NodeSelector.GetExcludedTerm(term) is { } excluded
                && (NodeSelector.GetExcludedTerm(excluded) is not null || Match([excluded]).Count == 0))
            {
                var hint = SpellingSuggester.FormatHint(excluded, subjects.Select(s => s.Name));
                return ([], $"no {noun} matches the exclusion \"{term}\"{hint}");
            }
        }

        var matches = Match(terms);
        var unmatched = terms.FirstOrDefault(term => Match([term]).Count == 0) ?? (matches.Count == 0 ? string.Join(',', terms) : null);
        return (matches, unmatched is null
            ? null
            : $"no {noun} matches \"{unmatched}\"{SpellingSuggester.FormatHint(unmatched, subjects.Select(s => s.Name))}");

        List<MaintenanceSubject> Match(string[] selected)
        {
            var selector = NodeSelector.Parse(selected);
            return subjects.FindAll(s => selector.Matches(s.Name, s.Labels));
        }
    }
}
