using System.Data.Common;

namespace Hocon.Tests.Hosting;

public sealed class SeedStorageTests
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
    public void An_address_as_psql_takes_it_names_the_database(string store, string expected)
    {
        var read = new DbConnectionStringBuilder { ConnectionString = StoreAddress.Read(store, out _)! };
        var wanted = new DbConnectionStringBuilder { ConnectionString = expected + ";Maximum Pool Size=20" };
        Assert.True(wanted.EquivalentTo(read), read.ConnectionString);
    }

    [Theory]
    [InlineData("db.example")]
    [InlineData("mysql://monitor@db.example/monitor")]
    [InlineData("postgres:///monitor")]
    [InlineData("postgres://db.example/monitor?colour=blue")]
    [InlineData("postgres://db1:port,db2/monitor")]
    [InlineData("postgres://db1,/monitor")]
    public void Others_are_none(string store) => Assert.Null(StoreAddress.Read(store, out _));

    [Theory]
    [InlineData("sslmode=on", "whose sslmode is one of disable, allow, prefer, require, verify-ca, verify-full")]
    [InlineData("port=x", "whose port is a number from 1 to 65535")]
    [InlineData("connect_timeout=5000", "whose connect_timeout is a number from 0 to 1024")]
    [InlineData("target_session_attrs=standby", "is one of any, read-write, primary")]
    [InlineData("colour=blue", "no parameters but host, port,")]
    public void A_wrong_parameter_is_named_and_the_password_is_not(string parameter, string expected)
    {
        var settings = Load(("MONITOR_SEED_STORE", "postgres://me:secret@db/m?" + parameter));
        var refused = Assert.Throws<UserError>(() => SeedStorage.Of(settings));
        Assert.Contains(expected, refused.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", refused.Message, StringComparison.Ordinal);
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
    public void A_malformed_address_is_not_repeated(string store)
    {
        var refused = Assert.Throws<UserError>(() => SeedStorage.Of(Load(("MONITOR_SEED_STORE", store))));
        Assert.Contains("MONITOR_SEED_STORE", refused.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("Swordfish", refused.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public void Two_databases_are_refused_with_both_keys()
    {
        var settings = Load(
            ("MONITOR_SEED_STORE", "postgres://db.example/monitor"), ("MONITOR_SEED_STORAGE_CONNECTION_STRING", "Host=db.example"));
        var refused = Assert.Throws<UserError>(() => SeedStorage.Of(settings)).Message;
        Assert.Contains("monitor.seed.store", refused, StringComparison.Ordinal);
        Assert.Contains("monitor.seed.storage.connection-string", refused, StringComparison.Ordinal);
    }

    [Fact]
    public void Without_it_each_seed_keeps_its_own_data() =>
        Assert.Equal(new SeedStorage("SQLite.MS", null, IsShared: false), SeedStorage.Of(Load()));

    private static MonitorSettings Load(params (string Key, string Value)[] environment) =>
        SettingsLoader.Load(environment.ToDictionary(e => e.Key, e => e.Value), HoconObject.Empty);
}
