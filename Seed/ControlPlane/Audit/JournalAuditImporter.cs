namespace ClusterMonitor.Seed.ControlPlane.Audit;

/// <summary>
/// Imports rule-triggered actions and all action results from the alerts journal, because these events bypass the request pipeline. The
/// first import also includes commands recorded by earlier releases. This type is thread-safe.
/// </summary>
/// <param name="ruleUserPrefix">The user name prefix that identifies rule-triggered actions.</param>
internal sealed class JournalAuditImporter(
    AuditStore store, Func<AlertsQuery, Task<IMessage>> queryJournal, string ruleUserPrefix, Func<TimeSpan> getRetention, ClockMonitor time)
{
    private const string SourceName = "alerts-journal";

    /// <summary>The maximum expected difference between the pipeline and journal timestamps of the same command.</summary>
    private const long MatchWindowMs = 10_000;

    private readonly long _startMs = time.GetUtcNow().ToUnixTimeMilliseconds();
    private readonly Lock _lock = new();
    private HashSet<string> _importedIds = [];
    private volatile bool _hasImportedCommands;

    /// <summary>Imports new entries. Does nothing if the journal is unavailable; the next call retries the import.</summary>
    /// <exception cref="Storage.DatabaseUnavailableError">The audit log cannot be accessed.</exception>
    public async Task ImportAsync()
    {
        var includeCommands = !_hasImportedCommands && store.GetImportPosition(SourceName) is null;

        // Limit restricts only the number of alerts. Alerts are needed only to look up the node for each imported command.
        var query = new AlertsQuery
        {
            FromMs = Math.Max(0, time.GetRetentionTimeMs() - (long)getRetention().TotalMilliseconds),
            ToMs = long.MaxValue,
            Limit = includeCommands ? 0 : 1,
        };
        if (await queryJournal(query).ConfigureAwait(false) is not AlertsResponse journal)
        {
            return;
        }

        lock (_lock)
        {
            if (includeCommands)
            {
                ImportCommands(journal);
            }

            _hasImportedCommands = true;
            ImportActions(journal);
        }
    }

    private void ImportCommands(AlertsResponse journal)
    {
        var alerts = journal.Alerts.ToLookup(alert => alert.Id, StringComparer.Ordinal);
        List<AuditEntry> entries = [.. journal.OperatorEvents
            .Where(entry => entry.Attribution.TimeMs < _startMs && !IsRuleAction(entry) && !entry.IsRename)
            .Select(entry => JournalAuditMapper.MapCommand(entry, alerts[entry.AlertId].FirstOrDefault()))
            .Where(entry => !IsRecordedByPipeline(entry))];
        store.Import(SourceName, entries, new AuditPosition { Sequence = _startMs });
    }

    private void ImportActions(AlertsResponse journal)
    {
        List<AuditEntry> entries =
        [
            .. journal.OperatorEvents.Where(IsRuleAction).Select(entry => JournalAuditMapper.MapCommand(entry, alert: null)),
            .. journal.OperatorEvents.Where(entry => entry.Action is { EndedMs: > 0 })
            .Select(entry => JournalAuditMapper.MapResult(entry.Action)),
        ];
        if (entries.FindAll(entry => !_importedIds.Contains(entry.Id)) is { Count: > 0 } added)
        {
            store.Append(added);
        }

        _importedIds = [.. entries.Select(entry => entry.Id)];
    }

    private bool IsRuleAction(OperatorEvent entry) =>
        entry.Action is not null && entry.Attribution.User.StartsWith(ruleUserPrefix, StringComparison.Ordinal);

    /// <summary>Detects a command that was audited before the first import, for example by a seed that was upgraded earlier.</summary>
    private bool IsRecordedByPipeline(AuditEntry entry)
    {
        var query = new AuditQuery { FromMs = entry.TimeMs - MatchWindowMs, ToMs = entry.TimeMs + MatchWindowMs, Action = entry.Action };
        return store.Query(query, includeAdminOnly: false).Entries
            .Any(e => e.Credential != JournalAuditMapper.Credential && e.Outcome != AuditOutcome.Denied);
    }
}
