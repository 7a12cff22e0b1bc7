using ClusterMonitor.Seed.Metrics.Archive;
using ClusterMonitor.Seed.Storage;

namespace ClusterMonitor.Seed.Clustering.Sharding;

/// <summary>The retention periods that are set explicitly in a seed's configuration. A null value means the period is not set.</summary>
internal sealed record RetentionConfig(TimeSpan? Raw, TimeSpan? Minutes, TimeSpan? Hours);

/// <summary>
/// Resolves the retention policy of a shared database. Each seed stores its configured periods, and the longest one applies. A default
/// applies only if no seed sets that period and the first seed has stored its configuration.
/// </summary>
/// <param name="defaults">The periods to use when no seed sets a value.</param>
internal sealed class SharedRetentionResolver(HistoryDatabase database, ArchiveRetention defaults)
{
    /// <summary>Represents unlimited retention. The value is small enough to avoid overflow in timestamp arithmetic.</summary>
    private static readonly TimeSpan Unlimited = TimeSpan.FromDays(36_500);

    private static readonly ArchiveRetention UnlimitedRetention = new(Unlimited, Unlimited, Unlimited);

    private volatile ArchiveRetention _current = UnlimitedRetention;

    /// <summary>Gets the retention policy as of the last call to <see cref="Refresh"/>. This property is thread-safe.</summary>
    public ArchiveRetention Current => _current;

    /// <summary>Stores the retention settings of a seed, replacing any previous values.</summary>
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
        SqlHistoryStore.AddParameter(command, "name", seed);
        SqlHistoryStore.AddParameter(command, "raw", (long)config.Raw.GetValueOrDefault().TotalMilliseconds);
        SqlHistoryStore.AddParameter(command, "minutes", (long)config.Minutes.GetValueOrDefault().TotalMilliseconds);
        SqlHistoryStore.AddParameter(command, "hours", (long)config.Hours.GetValueOrDefault().TotalMilliseconds);
        command.ExecuteNonQuery();
    }

    /// <summary>Reloads the retention settings of all seeds.</summary>
    /// <returns>
    /// The name of the first seed, or null if that seed has not stored its settings, for example because it runs an older version.
    /// </returns>
    public string? Refresh()
    {
        using var connection = database.Open();
        using var command = connection.CreateCommand();
        command.CommandText =
            $"""
            SELECT MAX(raw_ms), MAX(minutes_ms), MAX(hours_ms), (SELECT value FROM history_meta WHERE name = '{DatabaseMetadataStore.IssuerKey}')
            FROM seed_retention
            """;
        using var reader = command.ExecuteReader();
        reader.Read();
        var issuer = reader.IsDBNull(3) ? null : reader.GetString(3);
        var fallback = issuer is null ? UnlimitedRetention : defaults;
        _current = new ArchiveRetention(ReadPeriod(0) ?? fallback.Raw, ReadPeriod(1) ?? fallback.Minutes, ReadPeriod(2) ?? fallback.Hours);
        return issuer;

        TimeSpan? ReadPeriod(int column) => reader.IsDBNull(column) ? null : TimeSpan.FromMilliseconds(reader.GetInt64(column));
    }
}
