using ClusterMonitor.Seed.Nodes.Archive;

namespace ClusterMonitor.Seed.Sharding;

/// <summary>The retention periods that a seed's config sets explicitly; null where it has the default.</summary>
internal sealed record RetentionConfig(TimeSpan? Raw, TimeSpan? Minutes, TimeSpan? Hours);

/// <summary>
/// The one retention of a shared database. Each seed stores what its config sets, and the longest period applies. The default applies only
/// where no seed sets a period, and only after the first seed has stored its config.
/// </summary>
/// <param name="defaults">Used for the periods that no seed sets.</param>
internal sealed class SharedRetention(HistoryDatabase database, ArchiveRetention defaults)
{
    /// <summary>Longer than any history, and small enough for arithmetic with timestamps.</summary>
    private static readonly TimeSpan s_unlimited = TimeSpan.FromDays(36_500);

    private static readonly ArchiveRetention s_keepAll = new(s_unlimited, s_unlimited, s_unlimited);

    private volatile ArchiveRetention _current = s_keepAll;

    /// <summary>As of the last <see cref="Refresh"/>. Thread-safe.</summary>
    public ArchiveRetention Current => _current;

    /// <summary>Stores a seed's config, replacing what it stored before.</summary>
    public void Publish(string seed, RetentionConfig config)
    {
        using var connection = database.Open();
        using var command = connection.CreateCommand();
        command.CommandText =
            """
            INSERT INTO seed_retention(name, raw_ms, minutes_ms, hours_ms)
            VALUES (@name, NULLIF(@raw, 0), NULLIF(@minutes, 0), NULLIF(@hours, 0))
            ON CONFLICT (name) DO UPDATE SET raw_ms = excluded.raw_ms, minutes_ms = excluded.minutes_ms, hours_ms = excluded.hours_ms
            """;
        SqlHistory.Add(command, "name", seed);
        SqlHistory.Add(command, "raw", (long)config.Raw.GetValueOrDefault().TotalMilliseconds);
        SqlHistory.Add(command, "minutes", (long)config.Minutes.GetValueOrDefault().TotalMilliseconds);
        SqlHistory.Add(command, "hours", (long)config.Hours.GetValueOrDefault().TotalMilliseconds);
        command.ExecuteNonQuery();
    }

    /// <summary>Reads what all seeds have stored.</summary>
    /// <returns>The name of the first seed; null if it has not stored its config yet, as with an older release.</returns>
    public string? Refresh()
    {
        using var connection = database.Open();
        using var command = connection.CreateCommand();
        command.CommandText =
            $"""
            SELECT MAX(raw_ms), MAX(minutes_ms), MAX(hours_ms), (SELECT value FROM history_meta WHERE name = '{StoreMetadata.Issuer}')
            FROM seed_retention
            """;
        using var row = command.ExecuteReader();
        row.Read();
        var issuer = row.IsDBNull(3) ? null : row.GetString(3);
        var fallback = issuer is null ? s_keepAll : defaults;
        _current = new ArchiveRetention(Period(0) ?? fallback.Raw, Period(1) ?? fallback.Minutes, Period(2) ?? fallback.Hours);
        return issuer;

        TimeSpan? Period(int column) => row.IsDBNull(column) ? null : TimeSpan.FromMilliseconds(row.GetInt64(column));
    }
}
