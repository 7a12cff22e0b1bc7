namespace ClusterMonitor.Hosting;

/// <summary>Where a seed keeps its data.</summary>
/// <param name="Provider">As the journal's plug-in calls it.</param>
/// <param name="ConnectionString">Null: the database in the data folder.</param>
/// <param name="IsShared">All seeds with this database are one monitor.</param>
public sealed record SeedStorage(string Provider, string? ConnectionString, bool IsShared)
{
    /// <summary>The address of the database that all seeds share.</summary>
    public const string StoreKey = "monitor.seed.store";

    private const string Connection = "monitor.seed.storage.connection-string";
    private const string Postgres = "PostgreSQL.15";

    /// <summary>Whether it is on a PostgreSQL server.</summary>
    public bool IsServer => Provider.StartsWith("PostgreSQL", StringComparison.OrdinalIgnoreCase);

    /// <summary>From the settings of a seed.</summary>
    /// <exception cref="UserError">The store's address is malformed, or two databases are named.</exception>
    public static SeedStorage Of(MonitorSettings settings)
    {
        ArgumentNullException.ThrowIfNull(settings);
        var connection = settings.OptionalText(Connection);
        if (settings.OptionalText(StoreKey) is not { } store)
        {
            return new SeedStorage(settings.Text("monitor.seed.storage.provider"), connection, IsShared: false);
        }

        if (connection is not null)
        {
            throw Invalid(settings, $"empty, as {Connection} names a database too: remove one of the two");
        }

        var shared = StoreAddress.Read(store, out var mustBe) ?? throw Invalid(settings, mustBe);
        return new SeedStorage(Postgres, shared, IsShared: true);
    }

    /// <summary>Whether the value of a setting may contain the database password, and must not appear in messages.</summary>
    internal static bool IsSecret(string key) => key is StoreKey or Connection;

    // The value is left out: in a malformed address the password can be anywhere.
    private static UserError Invalid(MonitorSettings settings, string expected) =>
        new($"{settings.Origin(StoreKey)}: {StoreKey} is invalid; it must be {expected}") { ExitCode = ExitCodes.Usage };
}
