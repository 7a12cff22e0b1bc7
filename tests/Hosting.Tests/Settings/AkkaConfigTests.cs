using System.Data.Common;

namespace ClusterMonitor.Hosting.Tests.Settings;

public sealed class AkkaConfigTests
{
    private const string LinkPrefix = "akka.remote.link.";

    private static readonly DataFolder Folder = new("/srv/with \"quotes\"; and = signs");

    [Fact]
    public void Seed_config_enables_clustering_and_persistence()
    {
        var config = AkkaConfig.ForSeed(LoadSettings(), Folder);
        Assert.Equal("cluster", config.GetString("akka.actor.provider"));
        Assert.Equal("127.0.0.1", config.GetString(LinkPrefix + "hostname"));
        Assert.Equal(4053, config.GetInt(LinkPrefix + "port"));
        Assert.Equal(["seed"], config.GetStringList("akka.cluster.roles"));
        Assert.Equal("akka.persistence.journal.sql", config.GetString("akka.persistence.journal.plugin"));
        Assert.Equal("akka.persistence.snapshot-store.sql", config.GetString("akka.persistence.snapshot-store.plugin"));
        var connection = new DbConnectionStringBuilder
        {
            ConnectionString = config.GetString("akka.persistence.journal.sql.connection-string"),
        };
        Assert.Equal(Folder.SeedDatabaseFile, connection["Data Source"]);
        Assert.True(config.GetBoolean(LinkPrefix + "listen"));
    }

    [Fact]
    public void Agent_config_enables_clustering_without_a_listening_port()
    {
        var config = AkkaConfig.ForAgent(LoadSettings(), Folder.LocalAgentCertificate, "::1");
        Assert.Equal("cluster", config.GetString("akka.actor.provider"));
        Assert.Equal("::1", config.GetString(LinkPrefix + "hostname"));
        Assert.Equal(["agent"], config.GetStringList("akka.cluster.roles"));
        Assert.False(config.GetBoolean(LinkPrefix + "listen"));
        Assert.False(config.HasPath("akka.persistence"));
    }

    [Fact]
    public void Dashboard_config_uses_remoting_without_clustering()
    {
        var config = AkkaConfig.ForDashboard(LoadSettings(), Folder.DashboardCertificate, "127.0.0.1");
        Assert.Equal("remote", config.GetString("akka.actor.provider"));
        Assert.False(config.HasPath("akka.cluster"));
        Assert.Equal(Folder.DashboardCertificate.Certificate, config.GetString(LinkPrefix + "certificate"));
        Assert.Equal(Folder.DashboardCertificate.CaCertificate, config.GetString(LinkPrefix + "authority"));
    }

    [Fact]
    public void All_configs_use_the_link_transport_and_disable_Akka_loggers()
    {
        foreach (var config in new[]
        {
            AkkaConfig.ForSeed(LoadSettings(), Folder),
            AkkaConfig.ForAgent(LoadSettings(), Folder.LocalAgentCertificate, "h"),
            AkkaConfig.ForDashboard(LoadSettings(), Folder.DashboardCertificate, "h"),
        })
        {
            Assert.Equal(["akka.remote.link"], config.GetStringList("akka.remote.enabled-transports"));
            Assert.True(config.HasPath("akka.loggers"));
            Assert.Empty(config.GetStringList("akka.loggers"));
            Assert.Equal("OFF", config.GetString("akka.stdout-loglevel"));
            Assert.False(config.GetBoolean("akka.coordinated-shutdown.exit-clr", true));
        }
    }

    [Fact]
    public void User_settings_override_the_Akka_defaults()
    {
        using var folder = new TemporaryFolder();
        File.WriteAllText(
            folder.File("x.conf"), "akka.cluster { gossip-interval = 9s, own = 1 }\nmonitor.cluster.maximum-frame-size = 1 MiB");
        var config = AkkaConfig.ForSeed(LoadSettings(("MONITOR_CONFIG", folder.File("x.conf"))), Folder);
        Assert.Equal(TimeSpan.FromSeconds(9), config.GetTimeSpan("akka.cluster.gossip-interval"));
        Assert.Equal(1, config.GetInt("akka.cluster.own"));
        Assert.Equal(1 << 20, config.GetInt("akka.remote.link.maximum-frame-size"));
        Assert.Equal(["seed"], config.GetStringList("akka.cluster.roles"));
    }

    private static MonitorSettings LoadSettings(params (string Name, string Value)[] environment) =>
        SettingsLoader.Load(environment.ToDictionary(e => e.Name, e => e.Value), HoconObject.Empty);
}
