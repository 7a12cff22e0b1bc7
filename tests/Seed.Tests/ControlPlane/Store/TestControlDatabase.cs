using ClusterMonitor.Seed.ControlPlane.Store;
using ClusterMonitor.Seed.Storage;
using Xunit.Abstractions;
using Xunit.Sdk;

namespace ClusterMonitor.Seed.Tests.ControlPlane.Store;

public enum DatabaseKind
{
    Sqlite,
    Postgres,
}

/// <summary>Runs a theory on SQLite, and on PostgreSQL if a test server is configured.</summary>
[TraitDiscoverer($"ClusterMonitor.Seed.Tests.ControlPlane.Store.{nameof(PostgresStageDiscoverer)}", "Seed.Tests")]
public sealed class AllDatabasesAttribute : DataAttribute, ITraitAttribute
{
    public override IEnumerable<object[]> GetData(System.Reflection.MethodInfo testMethod) =>
        Environment.GetEnvironmentVariable(PostgresSchema.EnvironmentVariableName) is null
            ? [[DatabaseKind.Sqlite]]
            : [[DatabaseKind.Sqlite], [DatabaseKind.Postgres]];
}

/// <summary>Adds a test to the <c>postgres</c> stage of <c>.ci/run</c> without removing it from the default suite.</summary>
public sealed class PostgresStageDiscoverer : ITraitDiscoverer
{
    public IEnumerable<KeyValuePair<string, string>> GetTraits(IAttributeInfo traitAttribute) => [new("Stage", "postgres")];
}

/// <summary>A temporary control database. Each store that is opened on it stands for a separate process.</summary>
internal sealed class TestControlDatabase(DatabaseKind kind) : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly PostgresSchema? _schema = kind == DatabaseKind.Postgres ? new PostgresSchema() : null;

    public ManualTimeProvider Time { get; init; } = new(new DateTimeOffset(2026, 3, 1, 12, 0, 0, TimeSpan.Zero));

    public long NowMs => Time.GetUtcNow().ToUnixTimeMilliseconds();

    // Seeds of concurrent tests terminate idle transactions that block others and have their own application name.
    public ControlDatabase Open() => _schema is null
        ? ControlDatabase.CreateSqlite(_folder.File("config.db"))
        : ControlDatabase.CreatePostgres(_schema.ConnectionString + ";Application Name=store-tests");

    public ConfigStore OpenStore(bool requiresInitialSync = false)
    {
        var store = new ConfigStore(Open(), new ClockMonitor(Time)) { RequiresInitialSync = requiresInitialSync };
        store.Refresh();
        return store;
    }

    public void Execute(string sql) => Open().Read(connection =>
    {
        HistoryDatabase.Execute(connection, sql);
        return true;
    });

    public long Count(string table) => Open().Read(connection => HistoryDatabase.QueryInt64(connection, $"SELECT COUNT(*) FROM {table}"));

    public void Dispose()
    {
        _schema?.Dispose();
        _folder.Dispose();
    }
}

/// <summary>Holds the write lock of a control database until it is disposed.</summary>
internal sealed class HeldWriteLock : IDisposable
{
    private readonly TaskCompletionSource _release = new();
    private readonly Task _holder;

    public HeldWriteLock(ControlDatabase database)
    {
        var acquired = new TaskCompletionSource();
        _holder = Task.Factory.StartNew(
            () => database.Write(_ =>
            {
                acquired.SetResult();
                _release.Task.Wait();
                return true;
            }),
            CancellationToken.None,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default);
        Task.WhenAny(acquired.Task, _holder).Unwrap().GetAwaiter().GetResult();
    }

    public void Dispose()
    {
        _release.SetResult();
        _holder.GetAwaiter().GetResult();
    }
}
