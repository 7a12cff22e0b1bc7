using System.Data.Common;
using ClusterMonitor.Seed.Storage;

namespace ClusterMonitor.Seed.ControlPlane.Audit;

/// <summary>
/// The append-only audit table. All methods block, and throw <see cref="DatabaseUnavailableError"/> if the database cannot be accessed.
/// </summary>
internal sealed class AuditStore(ControlDatabase database)
{
    public const int MaxPageSize = 1_000;

    /// <summary>The size limit for a page or batch, chosen to be well below the default maximum frame size.</summary>
    private const int MaxPageBytes = 100_000;

    private const int DeleteBatchSize = 5_000;
    private const string PurgeAction = "audit.purge";
    private const string RenameAction = "node.rename";

    /// <summary>The longest time from the start of a request, which is the time of its entry, to the rename that it causes.</summary>
    private const long MaxRenameDelayMs = 120_000;

    private const string Columns =
        "id, time_ms, user_name, credential, remark, action, target, detail, node, check_name, outcome, error, admin_only";

    /// <summary>Occurs on the writer's thread after <see cref="Append"/>.</summary>
    public event Action? Appended;

    /// <summary>Returns a cursor for the entries that are older than the specified entry.</summary>
    public static string FormatCursor(AuditEntry entry) => string.Create(CultureInfo.InvariantCulture, $"{entry.TimeMs}-{entry.Id}");

    /// <summary>Adds entries in one transaction. Entries whose ID is already stored are skipped.</summary>
    public void Append(IReadOnlyCollection<AuditEntry> entries)
    {
        Write(entries, _ => 0);
        Appended?.Invoke();
    }

    /// <summary>Adds entries from another source and saves the import position in the same transaction.</summary>
    public void Import(string source, IReadOnlyCollection<AuditEntry> entries, AuditPosition end) => Write(entries, connection =>
    {
        using var command = ControlDatabase.CreateCommand(
            connection,
            "INSERT INTO audit_source(name, sequence, entry_id) VALUES(@p0, @p1, @p2) "
                + "ON CONFLICT(name) DO UPDATE SET sequence = excluded.sequence, entry_id = excluded.entry_id",
            source,
            end.Sequence,
            end.EntryId);
        return command.ExecuteNonQuery();
    });

    /// <summary>Returns the position saved by the last <see cref="Import"/> from a source, or null if there was none.</summary>
    public AuditPosition? GetImportPosition(string source) => database.Read(connection =>
    {
        using var command = ControlDatabase.CreateCommand(
            connection, "SELECT sequence, entry_id FROM audit_source WHERE name = @p0", source);
        using var reader = command.ExecuteReader();
        return reader.Read() ? new AuditPosition { Sequence = reader.GetInt64(0), EntryId = reader.GetString(1) } : null;
    });

    /// <summary>Reads entries in storage order. If the position is not in this table, reading starts at the first entry.</summary>
    public AuditBatch ReadAfter(AuditPosition position) => database.Read(connection =>
    {
        using var command = ControlDatabase.CreateCommand(
            connection,
            $"SELECT {Columns}, sequence FROM audit_entry "
                + "WHERE sequence > COALESCE((SELECT sequence FROM audit_entry WHERE sequence = @p0 AND id = @p1), 0) "
                + $"ORDER BY sequence LIMIT {MaxPageSize}",
            position.Sequence,
            position.EntryId);
        using var reader = command.ExecuteReader();
        var batch = new AuditBatch();
        for (var bytes = 0; bytes < MaxPageBytes && reader.Read();)
        {
            var entry = ReadEntry(reader);
            batch.Entries.Add(entry);
            batch.End = new AuditPosition { Sequence = reader.GetInt64(reader.FieldCount - 1), EntryId = entry.Id };
            bytes += entry.CalculateSize();
        }

        return batch;
    });

    /// <param name="renames">If specified, entries are filtered by and returned with the current name of their node.</param>
    /// <exception cref="UsageError">The limit or the cursor is invalid.</exception>
    public AuditPage Query(AuditQuery query, bool includeAdminOnly, RenameHistory? renames = null)
    {
        renames ??= RenameHistory.Empty;
        if (query.Limit is < 0 or > MaxPageSize)
        {
            throw new UsageError($"\"limit\" must be between 1 and {MaxPageSize}");
        }

        var limit = query.Limit == 0 ? MaxPageSize : query.Limit;
        var (condition, values) = CreateFilter(query, includeAdminOnly, renames);
        return database.Read(connection =>
        {
            using var command = ControlDatabase.CreateCommand(
                connection,
                $"SELECT {Columns} FROM audit_entry WHERE {condition} ORDER BY time_ms DESC, id DESC LIMIT {limit + 1}",
                values);
            using var reader = command.ExecuteReader();
            var page = new AuditPage();
            var entries = new List<AuditEntry>();
            for (var bytes = 0; reader.Read(); bytes += entries[^1].CalculateSize())
            {
                if (entries.Count == limit || bytes >= MaxPageBytes)
                {
                    page.Next = FormatCursor(entries[^1]);
                    break;
                }

                var entry = ReadEntry(reader);
                entry.Node = renames.GetCurrentName(entry.Node, GetTimeOfNodeName(entry, renames));
                if (entry.Target.StartsWith("checks/", StringComparison.Ordinal))
                {
                    // Releases before 0.7.0 recorded the query values of URLs.
                    entry.Detail = CheckTarget.RedactMessage(entry.Detail);
                }

                entries.Add(entry);
            }

            entries.Reverse();
            page.Entries.Add(includeAdminOnly ? entries : entries.Select(SearchTextRedactor.Redact));
            return page;
        });
    }

    /// <summary>
    /// Deletes expired entries in batches to avoid blocking other writers. Each batch adds an audit entry with the number of deleted
    /// entries.
    /// </summary>
    public void DeleteOlderThan(long timeMs, DateTimeOffset now)
    {
        int deleted;
        do
        {
            deleted = database.Write(connection =>
            {
                // Exclude purge entries from the count. Otherwise, deleting a purge entry would always create another.
                Delete(connection, $"action = '{PurgeAction}'");
                var count = Delete(connection, $"action <> '{PurgeAction}'");
                if (count > 0)
                {
                    var detail = string.Create(
                        CultureInfo.InvariantCulture, $"count {count}, older than {DateTimeOffset.FromUnixTimeMilliseconds(timeMs):u}");
                    Insert(connection, [new AuditEvent(PurgeAction, "", detail).ToEntry(AuditLog.SystemName, AuditLog.SystemName, now)]);
                }

                return count;
            });
        }
        while (deleted == DeleteBatchSize);

        int Delete(DbConnection connection, string condition)
        {
            using var command = ControlDatabase.CreateCommand(
                connection,
                "DELETE FROM audit_entry WHERE id IN "
                    + $"(SELECT id FROM audit_entry WHERE time_ms < @p0 AND {condition} LIMIT {DeleteBatchSize})",
                timeMs);
            return command.ExecuteNonQuery();
        }
    }

    /// <summary>Release 0.5.0 recorded a rename under the new name, but with a time at which the node still had the old one.</summary>
    private static long GetTimeOfNodeName(AuditEntry entry, RenameHistory renames) =>
        entry.Action == RenameAction && entry.Detail == $"to {entry.Node}"
        && renames.GetRenamesSince(entry.TimeMs).FirstOrDefault(rename => rename.To == entry.Node) is { } recorded
        && recorded.TimeMs < entry.TimeMs + MaxRenameDelayMs
            ? recorded.TimeMs + 1
            : entry.TimeMs;

    private static (string Condition, object[] Values) CreateFilter(AuditQuery query, bool includeAdminOnly, RenameHistory renames)
    {
        List<string> conditions = includeAdminOnly ? [] : ["NOT admin_only"];
        List<object> values = [];
        conditions.Add($"time_ms >= {Bind(query.FromMs)} AND time_ms < {Bind(query.ToMs)}");
        AddText(query.User, p => $"lower(user_name) = lower({p})");

        // The target of a config.* entry is KIND/NAME, and the name alone matches too.
        AddText(query.Target, p => $"(target = {p} OR (action LIKE 'config.%' AND "
            + $"substr(target, length(target) - length({p})) = '/' || {p}))");
        AddText(query.Node, p => $"(check_name = {p} OR (action LIKE 'config.%' AND target = 'checks/' || {p}) "
            + $"OR {string.Join(" OR ", renames.GetPeriods(query.Node).Select(MatchPeriod))})");

        // An action filter such as "token" also matches config.* entries whose target starts with "tokens/".
        AddText(query.Action, p => $"(action = {p} OR substr(action, 1, length({p}) + 1) = {p} || '.' OR (action LIKE 'config.%' AND "
            + $"(substr(target, 1, length({p}) + 2) = {p} || 's/' OR substr(target, 1, length({p}) + 1) = {p} || '/')))");
        if (query.HasOutcome)
        {
            conditions.Add($"outcome = {Bind((int)query.Outcome)}");
        }

        if (query.Cursor.Length > 0)
        {
            conditions.Add(query.Cursor.Split('-') is [var time, var id] && id.All(char.IsAsciiHexDigitLower)
                && long.TryParse(time, NumberStyles.None, CultureInfo.InvariantCulture, out var timeMs)
                    ? $"(time_ms, id) < ({Bind(timeMs)}, {Bind(id)})"
                    : throw new UsageError("\"cursor\" is invalid; use the value from the next page link"));
        }

        return (string.Join(" AND ", conditions), [.. values]);

        string Bind(object value)
        {
            values.Add(value);
            return $"@p{values.Count - 1}";
        }

        // See GetTimeOfNodeName for the entries that precede the period.
        string MatchPeriod(NamePeriod period) =>
            $"(node = {Bind(period.Name.Replace('\0', '\uFFFD'))} AND time_ms <= {Bind(period.ToMs)} AND time_ms + CASE WHEN "
                + $"action = '{RenameAction}' AND detail = 'to ' || node THEN {MaxRenameDelayMs} ELSE 0 END >= {Bind(period.FromMs)})";

        void AddText(string value, Func<string, string> createCondition)
        {
            if (value.Length > 0)
            {
                conditions.Add(createCondition(Bind(value.Replace('\0', '\uFFFD'))));
            }
        }
    }

    private static AuditEntry EscapeNonAscii(AuditEntry entry)
    {
        var copy = entry.Clone();
        foreach (var field in AuditEntry.Descriptor.Fields.InDeclarationOrder())
        {
            if (field.Accessor.GetValue(copy) is string text)
            {
                field.Accessor.SetValue(copy, string.Concat(text.Select(c => char.IsAscii(c) ? $"{c}" : $"\\u{(int)c:X4}")));
            }
        }

        return copy;
    }

    /// <param name="complete">A callback that runs in the same transaction after the entries are inserted.</param>
    private void Write(IReadOnlyCollection<AuditEntry> entries, Func<DbConnection, int> complete)
    {
        try
        {
            database.Write(connection => Insert(connection, entries) + complete(connection));
        }
        catch (DatabaseUnavailableError e) when (e.Failure == DatabaseFailure.InvalidData)
        {
            // Retry with non-ASCII characters escaped, because every database encoding supports ASCII.
            database.Write(connection => Insert(connection, [.. entries.Select(EscapeNonAscii)]) + complete(connection));
        }
    }

    // Write transactions are serialized, so sequence numbers become visible in ascending order.
    private static int Insert(DbConnection connection, IReadOnlyCollection<AuditEntry> entries) => entries.Sum(e =>
    {
        using var command = ControlDatabase.CreateCommand(
            connection,
            $"INSERT INTO audit_entry(sequence, {Columns}) VALUES((SELECT COALESCE(MAX(sequence), 0) + 1 FROM audit_entry), "
                + "@p0, @p1, @p2, @p3, @p4, @p5, @p6, @p7, @p8, @p9, @p10, @p11, @p12) ON CONFLICT(id) DO NOTHING",
            [e.Id, e.TimeMs, e.User, e.Credential, e.Remark, e.Action, e.Target, e.Detail, e.Node, e.Check, (int)e.Outcome, e.Error,
                e.AdminOnly]);
        return command.ExecuteNonQuery();
    });

    private static AuditEntry ReadEntry(DbDataReader reader) => new()
    {
        Id = reader.GetString(0),
        TimeMs = reader.GetInt64(1),
        User = reader.GetString(2),
        Credential = reader.GetString(3),
        Remark = reader.GetString(4),
        Action = reader.GetString(5),
        Target = reader.GetString(6),
        Detail = reader.GetString(7),
        Node = reader.GetString(8),
        Check = reader.GetString(9),
        Outcome = (AuditOutcome)reader.GetInt32(10),
        Error = reader.GetString(11),
        AdminOnly = reader.GetBoolean(12),
    };
}
