using ClusterMonitor.Hosting.Seeds;
using ClusterMonitor.Seed.Clustering.Sharding;
using ClusterMonitor.Seed.Membership;
using ClusterMonitor.Seed.Metrics.Archive;
using ClusterMonitor.Seed.Outputs;

namespace ClusterMonitor.Seed.Startup;

/// <param name="Random">Generates the seed's incarnation and initializes other random number generators.</param>
internal sealed record SeedOptions(MonitorSettings Settings, DataFolder Folder, string Name, TimeProvider Time, Random Random)
{
    public Func<string, string?> GetEnvironmentVariable { get; init; } = _ => null;

    /// <summary>Returns the used fraction of the data directory's disk, from 0 to 1, or NaN if unknown.</summary>
    public Func<double> GetDiskUsage { get; init; } = () => double.NaN;

    public SeedList Seeds { get; init; } = new(SeedRoster.Empty);

    public ImmutableArray<Output> Outputs { get; init; } = [];

    public string RulesFile => Settings.GetOptionalString("monitor.seed.alerts.file") ?? Folder.RulesFile;

    public bool IsEmbeddedAgentEnabled => Settings.GetBoolean("monitor.seed.agent");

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

    public AvailabilityTiming Timing =>
        AvailabilityTiming.CreateDefault(
            (long)Settings.GetDuration("monitor.cluster.down-after", TimeSpan.FromSeconds(1)).TotalMilliseconds);
}
