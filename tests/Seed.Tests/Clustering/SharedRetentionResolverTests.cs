using ClusterMonitor.Seed.Clustering.Sharding;
using ClusterMonitor.Seed.Storage;

namespace ClusterMonitor.Seed.Tests.Clustering;

public sealed class SharedRetentionResolverTests
{
    private static readonly ArchiveRetention Defaults = new(Days(1), Days(30), Days(730));

    [FactRequires(PostgresSchema.EnvironmentVariableName)]
    public void Uses_the_longest_configured_period_and_defaults_only_after_the_first_seed_starts()
    {
        using var schema = new PostgresSchema();
        var database = HistoryDatabase.CreatePostgres(schema.ConnectionString);
        schema.Execute("CREATE TABLE journal()");
        var metadata = new DatabaseMetadataStore(database);
        metadata.Set(DatabaseMetadataStore.SharedSeedNameKey, "a");
        new SeedTable(database).Register(new StoredSeed("b", "b:1", 1));
        var retention = new SharedRetentionResolver(database, Defaults);

        retention.Publish("b", new RetentionConfig(null, Days(5), null));
        Assert.Null(retention.Refresh());
        Assert.True(retention.Current.GetRawCutoffMs(DateTimeOffset.UtcNow.ToUnixTimeMilliseconds()) < 0);

        retention.Publish("a", new RetentionConfig(Days(7), Days(3), null));
        metadata.Set(DatabaseMetadataStore.IssuerKey, "a");
        Assert.Equal("a", retention.Refresh());
        Assert.Equal(new ArchiveRetention(Days(7), Days(5), Days(730)), retention.Current);

        retention.Publish("a", new RetentionConfig(null, null, null));
        retention.Refresh();
        Assert.Equal(Defaults with { Minutes = Days(5) }, retention.Current);
    }

    private static TimeSpan Days(int count) => TimeSpan.FromDays(count);
}
