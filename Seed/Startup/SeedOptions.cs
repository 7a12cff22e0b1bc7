using ClusterMonitor.Hosting.Seeds;
using ClusterMonitor.NodeAgent.Profile;
using ClusterMonitor.Seed.Alerts;
using ClusterMonitor.Seed.Clustering.Sharding;
using ClusterMonitor.Seed.Membership;
using ClusterMonitor.Seed.Metrics.Archive;
using ClusterMonitor.Seed.Notifications;
using ClusterMonitor.Seed.Outputs;
using ClusterMonitor.Seed.Web;
using ClusterMonitor.Seed.Web.StatusPage;

namespace ClusterMonitor.Seed.Startup;

/// <param name="Random">Generates the seed's incarnation and initializes other random number generators.</param>
internal sealed record SeedOptions(MonitorSettings Settings, DataFolder Folder, string Name, TimeProvider Time, Random Random)
{
    public required Func<string, string?> GetEnvironmentVariable { get; init; }

    /// <summary>Returns the used fraction of the data directory's disk, from 0 to 1, or NaN if unknown.</summary>
    public required Func<double> GetDiskUsage { get; init; }

    public required SeedRosterStore Seeds { get; init; }

    public required ImmutableArray<Output> Outputs { get; init; }

    /// <summary>The settings of the web server, or null if it is disabled.</summary>
    public required WebSettings? Web { get; init; }

    /// <summary>The settings of the status page, or null if it is disabled.</summary>
    public required StatusPageSettings? StatusPage { get; init; }

    public string RulesFile => Settings.GetOptionalString("monitor.seed.alerts.file") ?? Folder.RulesFile;

    /// <summary>Gets a value indicating whether this seed has joined a monitor or knows of other seeds.</summary>
    public bool HasPeers => !Folder.HasCaKey || Seeds.Current.Seeds.Length > 1;

    public bool IsEmbeddedAgentEnabled => Settings.GetBoolean("monitor.seed.agent");

    /// <summary>The name of the node on the seed's host, or an empty string if the host is not monitored.</summary>
    public string LocalNodeName => IsEmbeddedAgentEnabled ? Name : "";

    /// <summary>Gets a value indicating whether agents measure their latency to other agents.</summary>
    public bool IsMeshEnabled => Settings.GetBoolean("monitor.seed.mesh");

    public HostPort ListenAddress => new(Settings.GetHost("monitor.seed.host"), Settings.GetPort("monitor.seed.port"));

    public TimeSpan RawRetention => Settings.GetDuration("monitor.seed.history.keep-raw", TimeSpan.FromMinutes(10));

    public RetentionConfig Retention => new(
        Settings.IsDefault("monitor.seed.history.keep-raw") ? null : RawRetention,
        Settings.IsDefault("monitor.seed.history.keep-minutes") ? null : Archive.Retention.Minutes,
        Settings.IsDefault("monitor.seed.history.keep-hours") ? null : Archive.Retention.Hours);

    public ArchiveSettings Archive
    {
        get
        {
            var retention = new ArchiveRetention(
                RawRetention,
                Settings.GetDuration("monitor.seed.history.keep-minutes", TimeSpan.FromHours(1)),
                Settings.GetDuration("monitor.seed.history.keep-hours", TimeSpan.FromHours(1)));
            var compactionInterval = Settings.GetDuration("monitor.seed.history.compact-every", TimeSpan.FromSeconds(1));
            var settings = new ArchiveSettings(retention)
            {
                CompactionInterval = compactionInterval,
                GracePeriod = Settings.GetDuration("monitor.seed.history.compact-after", TimeSpan.Zero),
            };
            return settings with
            {
                PollInterval = compactionInterval < settings.PollInterval ? compactionInterval : settings.PollInterval,
                MinRecompactionInterval = compactionInterval < settings.MinRecompactionInterval
                    ? compactionInterval
                    : settings.MinRecompactionInterval,
            };
        }
    }

    public FailureDetectionTimeouts AvailabilityTiming =>
        FailureDetectionTimeouts.CreateDefault(
            (long)Settings.GetDuration("monitor.cluster.down-after", TimeSpan.FromSeconds(1)).TotalMilliseconds);

    /// <exception cref="UserError">A setting is invalid.</exception>
    public static SeedOptions Load(ProgramContext context, MonitorSettings settings, DataFolder folder)
    {
        var hostName = AgentIdentity.ResolveContainerName(folder, Environment.MachineName);
        return new SeedOptions(settings, folder, settings.GetNodeName("monitor.name", hostName), context.Time, context.Random)
        {
            GetEnvironmentVariable = context.Environment.GetValueOrDefault,
            GetDiskUsage = DataDiskUsage.CreateUsageProvider(folder),
            Seeds = new SeedRosterStore(SeedRosterStore.Read(folder.SeedListFile)),
            Outputs = Output.LoadAll(settings, new ChannelDependencies(context.Time, context.Environment.GetValueOrDefault)),
            Web = WebSettings.From(settings),
            StatusPage = StatusPageSettings.From(settings),
        };
    }

    /// <summary>Creates an identity with a new incarnation that starts at the current time.</summary>
    public SeedIdentity CreateIdentity(string name, HostPort address)
    {
        var incarnation = unchecked((ulong)Random.NextInt64(1, long.MaxValue));
        return new SeedIdentity(name, address.ToString(), ProgramContext.Version, Time.GetUtcNow().ToUnixTimeMilliseconds(), incarnation)
        {
            WebUrl = WebSettings.GetBaseUrl(Settings) ?? "",
        };
    }
}
