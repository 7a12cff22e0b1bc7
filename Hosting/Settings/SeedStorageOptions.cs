namespace ClusterMonitor.Hosting.Settings;

/// <summary>The database configuration of a seed.</summary>
/// <param name="Provider">The provider name, which selects SQLite or PostgreSQL.</param>
/// <param name="ConnectionString">The connection string, or null to use the database in the data directory.</param>
/// <param name="IsShared">Whether all seeds that use this database operate as a single monitor.</param>
public sealed record SeedStorageOptions(string Provider, string? ConnectionString, bool IsShared)
{
    /// <summary>The settings key for the URL of the database shared by all seeds.</summary>
    public const string StoreKey = "monitor.seed.store";

    private const string ProviderKey = "monitor.seed.storage.provider";
    private const string ConnectionStringKey = "monitor.seed.storage.connection-string";
    private const string PostgresProvider = "PostgreSQL.15";

    /// <summary>Gets a value indicating whether the database is PostgreSQL.</summary>
    public bool IsPostgres => Provider.StartsWith("PostgreSQL", StringComparison.OrdinalIgnoreCase);

    /// <summary>Reads the database configuration from the seed's settings.</summary>
    /// <exception cref="UserError">The store URL is malformed, or two databases are configured.</exception>
    public static SeedStorageOptions FromSettings(MonitorSettings settings)
    {
        ArgumentNullException.ThrowIfNull(settings);
        var connection = settings.GetOptionalString(ConnectionStringKey);
        if (settings.GetOptionalString(StoreKey) is not { } store)
        {
            var options = new SeedStorageOptions(settings.GetString(ProviderKey), connection, IsShared: false);
            return options.IsPostgres || options.Provider.Contains("SQLite", StringComparison.OrdinalIgnoreCase)
                ? options
                : throw settings.CreateInvalidValueError(ProviderKey, $"SQLite.MS or {PostgresProvider}");
        }

        if (connection is not null)
        {
            throw CreateInvalidStoreError(settings, $"empty when {ConnectionStringKey} is set; remove one of the two settings");
        }

        var shared = PostgresUriParser.ToConnectionString(store, out var expected) ?? throw CreateInvalidStoreError(settings, expected);
        return new SeedStorageOptions(PostgresProvider, shared, IsShared: true);
    }

    /// <summary>Determines whether a setting may contain the database password and must therefore be omitted from messages.</summary>
    internal static bool IsSecret(string key) => key is StoreKey or ConnectionStringKey;

    // Omit the value, because the password could appear anywhere in a malformed URL.
    private static UserError CreateInvalidStoreError(MonitorSettings settings, string expected) =>
        new($"{settings.GetOrigin(StoreKey)}: invalid {StoreKey}: must be {expected}") { ExitCode = ExitCodes.Usage };
}
