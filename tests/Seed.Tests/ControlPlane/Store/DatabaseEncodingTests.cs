using ClusterMonitor.Seed.ControlPlane.Audit;
using ClusterMonitor.Seed.ControlPlane.Store;
using ClusterMonitor.Seed.Storage;
using ClusterMonitor.Seed.Tests.ControlPlane.Audit;
using Npgsql;

namespace ClusterMonitor.Seed.Tests.ControlPlane.Store;

public sealed class DatabaseEncodingTests
{
    [FactRequires(PostgresSchema.EnvironmentVariableName)]
    public void Character_that_the_encoding_lacks_blocks_neither_settings_nor_the_audit_log()
    {
        using var server = new PostgresSchema();
        var name = "t" + Guid.NewGuid().ToString("N");
        server.Execute($"CREATE DATABASE {name} ENCODING 'LATIN1' LOCALE 'C' TEMPLATE template0");
        try
        {
            var database = ControlDatabase.CreatePostgres(
                new NpgsqlConnectionStringBuilder(server.ConnectionString) { Database = name, SearchPath = null, Pooling = false }
                    .ToString());
            var store = new ConfigStore(database, new ClockMonitor(TimeProvider.System));

            var error = Assert.Throws<DatabaseUnavailableError>(() => store.Update("ann", _ => [new("users", "Łukasz", "")]));
            Assert.Equal(DatabaseFailure.InvalidData, error.Failure);
            Assert.True(store.IsUpToDate);

            store.UpdateEventually("ann", [new("sessions", "a", "agent = Browser™"), new("sessions", "b", "agent = ü")]);
            store.Update("ann", _ => [new("checks", "c", "")]);
            Assert.Equal(["a", "b"], store.Refresh().GetAll("sessions").Keys);
            Assert.Equal(
                ["b", "c"], new ConfigStore(database, store.Clock).Refresh().EntriesAndTombstones.Select(e => e.Name).Order());
            Assert.Matches("encoding LATIN1.*next restart: 1", store.EncodingWarning);

            var audit = new AuditStore(database);
            audit.Append([new AuditEvent("config.set", "users/Łukasz").ToEntry("ann", "token", DateTimeOffset.UtcNow)]);
            Assert.Equal(@"users/\u0141ukasz", Assert.Single(audit.ReadAll()).Target);

            audit.Append([new AuditEvent("config.set", "checks/shop").ToEntry("ann", "token", DateTimeOffset.UtcNow)]);
            AuditQuery[] queries = [new() { ToMs = long.MaxValue, Target = "shop" }, new() { ToMs = long.MaxValue, Node = "shop" }];
            Assert.All(queries, query => Assert.Single(audit.Query(query, includeAdminOnly: true).Entries));
        }
        finally
        {
            server.Execute($"DROP DATABASE {name} WITH (FORCE)");
        }
    }
}
