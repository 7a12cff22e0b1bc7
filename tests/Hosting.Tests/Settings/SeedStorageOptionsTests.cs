using System.Data.Common;

namespace ClusterMonitor.Hosting.Tests.Settings;

public sealed class SeedStorageOptionsTests
{
    [Theory]
    [InlineData("postgres://monitor:s%40cret@db.example/monitor", "Host=db.example;Username=monitor;Password=s@cret;Database=monitor")]
    [InlineData("postgres://db/m?sslmode=require&sslrootcert=/ca", "Host=db;Database=m;SSL Mode=verifyca;Root Certificate=/ca")]
    [InlineData("postgresql://monitor@[::1]:5433/m?sslmode=require", "Host=::1;Port=5433;Username=monitor;Database=m;SSL Mode=require")]
    [InlineData("postgres:///monitor?host=/run/postgresql&user=me", "Host=/run/postgresql;Username=me;Database=monitor")]
    [InlineData(
        "postgres://db/m?sslmode=verify-full&channel_binding=require",
        "Host=db;Database=m;SSL Mode=verifyfull;Channel Binding=require")]
    [InlineData("postgres://me:a,b@db/m?target_session_attrs=read-write", "Host=db;Username=me;Password=a,b;Database=m")]
    [InlineData("postgres://me@db1:5433,db2/m", "Host=db1:5433,db2;Username=me;Database=m;Target Session Attributes=read-write")]
    public void Converts_a_PostgreSQL_URI_to_a_connection_string(string store, string expected)
    {
        var actualBuilder = new DbConnectionStringBuilder { ConnectionString = PostgresUriParser.ToConnectionString(store, out _)! };
        var expectedBuilder = new DbConnectionStringBuilder { ConnectionString = expected + ";Maximum Pool Size=20" };
        Assert.True(expectedBuilder.EquivalentTo(actualBuilder), actualBuilder.ConnectionString);
    }

    [Theory]
    [InlineData("db.example")]
    [InlineData("mysql://monitor@db.example/monitor")]
    [InlineData("postgres:///monitor")]
    [InlineData("postgres://db.example/monitor?colour=blue")]
    [InlineData("postgres://db1:port,db2/monitor")]
    [InlineData("postgres://db1,/monitor")]
    public void Returns_null_for_an_invalid_or_unsupported_URI(string store) =>
        Assert.Null(PostgresUriParser.ToConnectionString(store, out _));

    [Theory]
    [InlineData("sslmode=on", "in which sslmode is one of disable, allow, prefer, require, verify-ca, verify-full")]
    [InlineData("port=x", "in which port is an integer between 1 and 65535")]
    [InlineData("connect_timeout=5000", "in which connect_timeout is an integer between 0 and 1024")]
    [InlineData("target_session_attrs=standby", "is one of any, read-write, primary")]
    [InlineData("colour=blue", "only these parameters: host, port,")]
    public void Reports_an_invalid_parameter_without_revealing_the_password(string parameter, string expected)
    {
        var settings = Load(("MONITOR_SEED_STORE", "postgres://me:secret@db/m?" + parameter));
        var error = Assert.Throws<UserError>(() => SeedStorageOptions.FromSettings(settings));
        Assert.Contains(expected, error.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("postgres://db/m?user=u&password=Swordfish&sslmode=required")]
    [InlineData("host=db user=u password = Swordfish")]
    [InlineData("Host=db;Username=u;Pwd=Swordfish")]
    [InlineData("postgres://monitor@server:Swordfish@db/m")]
    [InlineData("postgres://u:Swordfish'7@db/m?ssl=true")]
    [InlineData("postgres://u:Swordfish 7@db/m?ssl=true")]
    [InlineData("postgres://u:12/Swordfish@db/m")]
    [InlineData("\u201cpostgres://u:Swordfish 7@db/m\u201d")]
    public void Does_not_reveal_the_password_of_a_malformed_URI(string store)
    {
        var error = Assert.Throws<UserError>(() => SeedStorageOptions.FromSettings(Load(("MONITOR_SEED_STORE", store))));
        Assert.Contains("MONITOR_SEED_STORE", error.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("Swordfish", error.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public void Rejects_setting_both_store_and_connection_string()
    {
        var settings = Load(
            ("MONITOR_SEED_STORE", "postgres://db.example/monitor"), ("MONITOR_SEED_STORAGE_CONNECTION_STRING", "Host=db.example"));
        var error = Assert.Throws<UserError>(() => SeedStorageOptions.FromSettings(settings)).Message;
        Assert.Contains("monitor.seed.store", error, StringComparison.Ordinal);
        Assert.Contains("monitor.seed.storage.connection-string", error, StringComparison.Ordinal);
    }

    [Fact]
    public void Defaults_to_unshared_SQLite_storage() =>
        Assert.Equal(new SeedStorageOptions("SQLite.MS", null, IsShared: false), SeedStorageOptions.FromSettings(Load()));

    private static MonitorSettings Load(params (string Key, string Value)[] environment) =>
        SettingsLoader.Load(environment.ToDictionary(e => e.Key, e => e.Value), HoconObject.Empty);
}
