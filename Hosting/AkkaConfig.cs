using System.Data.Common;
using ClusterMonitor.Hosting.Links;

namespace ClusterMonitor.Hosting;

/// <summary>
/// Akka.NET's configuration of each program, made from our settings.
/// The user's own <c>akka { … }</c> goes over all of it.
/// </summary>
public static class AkkaConfig
{
    /// <summary>Every program's actor system has this name: it is part of all addresses.</summary>
    public const string SystemName = "clustermonitor";

    /// <summary>Cluster role of seeds, and the organisational unit of their certificates.</summary>
    public const string SeedRole = "seed";

    /// <summary>Cluster role of agents, and the organisational unit of their certificates.</summary>
    public const string AgentRole = "agent";

    /// <summary>The organisational unit of dashboards' certificates.</summary>
    public const string DashboardRole = "dashboard";

    /// <summary>The organisational unit of the certificates of dashboards that may also set maintenance and forget.</summary>
    public const string OperatorRole = "operator";

    private const string Link = LinkSettings.Section + ".";
    private const string OneThread = "ClusterMonitor.Hosting.AkkaInternals.OneThreadExecutor, ClusterMonitor.Hosting";

    /// <summary>A seed: cluster, persistence.</summary>
    /// <param name="settings">Addresses, storage, and how patient links and cluster are.</param>
    /// <param name="folder">Has the certificate and, if nothing else is set, the database.</param>
    public static Config ForSeed(MonitorSettings settings, DataFolder folder)
    {
        ArgumentNullException.ThrowIfNull(settings);
        ArgumentNullException.ThrowIfNull(folder);
        var host = settings.Host("monitor.seed.host");
        var keys = Common(settings, "cluster", host, settings.Port("monitor.seed.port"), folder.SeedCertificate);

        // One that listens on all addresses calls itself by one of them.
        var shown = settings.OptionalText("monitor.seed.public-host") is not null ? settings.Host("monitor.seed.public-host")
            : MonitorAddresses.IsWildcard(host) ? MonitorAddresses.Own() ?? "127.0.0.1"
            : "";
        keys.Add(Link + "public-hostname", shown);
        keys.Add(Link + "listen", "on");
        AddDispatchers(keys, "channel-executor");
        AddCluster(keys, SeedRole);
        AddStorage(keys, settings, folder);
        return Build(keys, settings);
    }

    /// <summary>A further cluster of agents that a seed leads: an actor system that shares the seed's links.</summary>
    /// <param name="seed">The configuration of the seed's own system.</param>
    public static Config ForAgentCluster(Config seed)
    {
        var keys = new ConfigKeys();
        AddDispatchers(keys, "thread-pool-executor");
        return ConfigurationFactory.ParseString(keys.ToString()).WithFallback(seed);
    }

    /// <summary>An agent: cluster, no persistence.</summary>
    /// <param name="settings">Addresses and how patient links and cluster are.</param>
    /// <param name="host">The local address from which it reaches its seed.</param>
    public static Config ForAgent(MonitorSettings settings, CertificateFiles certificate, string host)
    {
        ArgumentNullException.ThrowIfNull(settings);
        ArgumentNullException.ThrowIfNull(certificate);
        var keys = Common(settings, "cluster", host, 0, certificate);
        AddDispatchers(keys, OneThread);
        AddCluster(keys, AgentRole);
        return Build(keys, settings);
    }

    /// <summary>A dashboard: no member of the cluster, it only talks to seeds.</summary>
    /// <param name="settings">Addresses and how patient links and cluster are.</param>
    /// <param name="host">The local address from which it reaches the seed.</param>
    public static Config ForDashboard(MonitorSettings settings, CertificateFiles certificate, string host)
    {
        ArgumentNullException.ThrowIfNull(settings);
        ArgumentNullException.ThrowIfNull(certificate);
        var keys = Common(settings, "remote", host, 0, certificate);
        AddDispatchers(keys, OneThread);
        return Build(keys, settings);
    }

    private static ConfigKeys Common(MonitorSettings settings, string provider, string host, int port, CertificateFiles certificate)
    {
        var keys = new ConfigKeys();
        keys.Add("akka.actor.provider", provider);

        // The programs subscribe to LogEvent and write their own logs, so nothing lands on stdout.
        keys.AddList("akka.loggers");
        keys.Add("akka.stdout-loglevel", "OFF");

        // Our serializer replaces Akka.NET's for all objects on purpose. The notice would go to stdout, in front of every `--json`.
        keys.Add("akka.log-serializer-override-on-start", "off");

        // Akka's own makes an object of any type that a peer names.
        keys.Add("akka.actor.serializers.json", "ClusterMonitor.Messages.RejectSerializer, ClusterMonitor.Messages");
        var level = settings.Word(ProgramLogging.LevelKey, ProgramLogging.Levels).ToUpperInvariant();
        keys.Add("akka.loglevel", level);

        // Messages to a dashboard that has gone are no news; the metric actor.dead_letters counts them all.
        keys.Add("akka.log-dead-letters", level == "DEBUG" ? "on" : "off");

        // The programs handle signals themselves and decide themselves when the process ends.
        keys.Add("akka.coordinated-shutdown.run-by-clr-shutdown-hook", "off");
        keys.Add("akka.coordinated-shutdown.exit-clr", "off");

        keys.Add("akka.remote.retry-gate-closed-for", TimeSpan.FromMilliseconds(500));
        AddLinks(keys, settings, host, port, certificate);
        AddDetector(keys, "akka.remote.watch-failure-detector.", TimeSpan.FromSeconds(10));
        return keys;
    }

    private static void AddLinks(ConfigKeys keys, MonitorSettings settings, string host, int port, CertificateFiles certificate)
    {
        keys.AddList("akka.remote.enabled-transports", LinkSettings.Section);
        keys.Add(Link + "transport-class", "ClusterMonitor.Hosting.Links.LinkTransport, ClusterMonitor.Hosting");
        keys.AddList(Link + "applied-adapters");
        keys.Add(Link + "hostname", host);
        keys.Add(Link + "port", port);
        keys.Add(Link + "listen", "off");
        keys.Add(Link + "certificate", certificate.Certificate);
        keys.Add(Link + "authority", certificate.Authority);
        keys.Add(Link + "maximum-frame-size", settings.Size("monitor.cluster.maximum-frame-size", 64 << 10));
        keys.Add(Link + "heartbeat-interval", TimeSpan.FromMilliseconds(500));

        keys.Add("akka.scheduler.implementation", "ClusterMonitor.Hosting.Links.TimerScheduler, ClusterMonitor.Hosting");

        // An open link loses nothing, and whatever was on its way when it broke is sent again over the next one. So acks of system
        // messages can wait for something else to travel with. Akka checks for them twice in that time, in each association.
        keys.Add("akka.remote.system-message-ack-piggyback-timeout", TimeSpan.FromSeconds(10));
        keys.Add("akka.remote.resend-interval", TimeSpan.FromSeconds(30));
        keys.Add("akka.remote.watch-failure-detector.unreachable-nodes-reaper-interval", TimeSpan.FromSeconds(5));

        // The link reports at once that it is gone; heartbeats of each association would only cost.
        keys.Add("akka.remote.transport-failure-detector.heartbeat-interval", TimeSpan.FromSeconds(60));
        keys.Add("akka.remote.transport-failure-detector.acceptable-heartbeat-pause", TimeSpan.FromSeconds(300));
    }

    /// <summary>
    /// In Akka's own pools each thread wakes to look for work. So the few actors of agents and dashboards share a thread, and those of a
    /// seed run on the runtime's pool, where the channel-executor lets one thread serve many that are due at once.
    /// </summary>
    private static void AddDispatchers(ConfigKeys keys, string executor)
    {
        foreach (var dispatcher in new[]
        {
            "akka.actor.default-dispatcher",
            "akka.actor.internal-dispatcher",
            "akka.remote.default-remote-dispatcher",
            "akka.remote.backoff-remote-dispatcher",
        })
        {
            keys.Add(dispatcher + ".executor", executor);
            keys.Add(
                dispatcher + ".channel-executor.priority",
                dispatcher.Contains("default-dispatcher", StringComparison.Ordinal) ? "normal" : "high");
        }
    }

    private static void AddCluster(ConfigKeys keys, string role)
    {
        const string Cluster = "akka.cluster.";
        keys.AddList(Cluster + "roles", role);
        keys.Add(Cluster + "publish-stats-interval", "off");

        // Membership logs the same in better words.
        keys.Add(Cluster + "log-info", "off");

        // Only the seed's membership supervisor calls Cluster.Down.
        keys.Add(Cluster + "downing-provider-class", "");
        keys.Add(Cluster + "run-coordinated-shutdown-when-down", "off");

        // A leaving member sends a goodbye on its link, and its seed removes it: nobody waits for the gossip of all others.
        keys.Add("akka.coordinated-shutdown.phases.cluster-exiting.timeout", TimeSpan.FromMilliseconds(50));
        keys.Add(Cluster + "allow-weakly-up-members", "on");
        keys.Add(Cluster + "retry-unsuccessful-join-after", TimeSpan.FromSeconds(1));
        keys.Add(Cluster + "seed-node-timeout", TimeSpan.FromSeconds(2));

        // Gossip between two agents passes through the seed, and costs both an association. So the seed gossips and agents answer, and
        // members know each other after minutes. Nothing waits for that: the seed judges by links and samples.
        keys.Add(Cluster + "gossip-interval", role == SeedRole ? TimeSpan.FromSeconds(2) : TimeSpan.FromDays(1));
        keys.Add(Cluster + "gossip-time-to-live", TimeSpan.FromSeconds(role == SeedRole ? 4 : 120));

        // To find out whether it leads, a member walks through all others. Where an agent leads, members wait that long to be promoted;
        // nothing waits for that either.
        keys.Add(Cluster + "leader-actions-interval", TimeSpan.FromSeconds(role == SeedRole ? 1 : 30));
        keys.Add(Cluster + "unreachable-nodes-reaper-interval", TimeSpan.FromSeconds(role == SeedRole ? 1 : 60));

        // Only the seed monitors members. One that is down is removed when this detector agrees, after about two minutes.
        keys.Add(Cluster + "failure-detector.monitored-by-nr-of-members", role == SeedRole ? 1_000_000 : 1);
        AddDetector(keys, Cluster + "failure-detector.", role == SeedRole ? TimeSpan.FromSeconds(15) : TimeSpan.FromDays(1));
    }

    /// <summary>
    /// The links detect an absence within seconds. Akka's detectors only have to notice in the end, so that dead members don't
    /// hold up the others.
    /// </summary>
    /// <param name="keys">Receives the settings.</param>
    /// <param name="every">Interval of heartbeats.</param>
    private static void AddDetector(ConfigKeys keys, string prefix, TimeSpan every)
    {
        keys.Add(prefix + "heartbeat-interval", every);
        keys.Add(prefix + "acceptable-heartbeat-pause", 3 * every);
        keys.Add(prefix + "expected-response-after", every);
    }

    private static void AddStorage(ConfigKeys keys, MonitorSettings settings, DataFolder folder)
    {
        var storage = SeedStorage.Of(settings);
        var connection = storage.ConnectionString
            ?? new DbConnectionStringBuilder { ["Data Source"] = folder.SeedDatabase, ["Default Timeout"] = 5 }.ConnectionString;
        var provider = storage.Provider;
        var isFile = provider.StartsWith("SQLite", StringComparison.OrdinalIgnoreCase);
        foreach (var (part, type) in new[] { ("journal", "Journal.SqlWriteJournal"), ("snapshot-store", "Snapshot.SqlSnapshotStore") })
        {
            var prefix = $"akka.persistence.{part}.";
            keys.Add(prefix + "plugin", prefix + "sql");
            keys.Add(prefix + "sql.class", $"Akka.Persistence.Sql.{type}, Akka.Persistence.Sql");
            keys.Add(prefix + "sql.connection-string", connection);
            keys.Add(prefix + "sql.provider-name", provider);

            // A write that is given up may still be committed later: it gets more time than a database needs to report that it is locked.
            keys.Add(prefix + "sql.circuit-breaker.call-timeout", TimeSpan.FromSeconds(40));

            // The breaker never opens: actors retry after pauses of their own. Half open, it throws inside the snapshot store, which
            // restarts without an answer, so that a recovery waits for its timeout (Akka.NET 1.5.75).
            keys.Add(prefix + "sql.circuit-breaker.max-failures", int.MaxValue);
            if (isFile)
            {
                // Only at this level does SQLite's driver start a transaction without the writer's lock. It still sees only what is
                // committed.
                keys.Add(prefix + "sql.read-isolation-level", "read-uncommitted");
            }
        }

        // Between two events. The journal is in this process and answers in the end, also on a machine that is very busy.
        keys.Add("akka.persistence.journal.sql.recovery-event-timeout", TimeSpan.FromMinutes(10));

        // Events that come during a write are written together with the next one. A file takes only one writer anyway.
        keys.Add("akka.persistence.journal.sql.parallelism", 1);
    }

    private static Config Build(ConfigKeys keys, MonitorSettings settings) =>
        settings.AkkaOverrides.WithFallback(ConfigurationFactory.ParseString(keys.ToString()));
}
