using ClusterMonitor.Seed.Membership;
using ClusterMonitor.Seed.Nodes.Archive;
using ClusterMonitor.Seed.Outputs;
using ClusterMonitor.Seed.Sharding;

namespace ClusterMonitor.Seed;

/// <param name="Dice">Random numbers: for the seed's incarnation, and to seed other generators.</param>
internal sealed record SeedOptions(MonitorSettings Settings, DataFolder Folder, string Name, TimeProvider Time, Random Dice)
{
    public Func<string, string?> Variable { get; init; } = _ => null;

    /// <summary>How full the disk of the data folder is, 0 to 1; NaN = not known.</summary>
    public Func<double> DiskUsed { get; init; } = () => double.NaN;

    public SeedList Seeds { get; init; } = new(SeedRoster.Empty);

    public ImmutableArray<Output> Outputs { get; init; } = [];

    public string RulesFile => Settings.OptionalText("monitor.seed.alerts.file") ?? Folder.Rules;

    public bool OwnAgent => Settings.Flag("monitor.seed.agent");

    /// <summary>Whether agents measure how far they are from each other.</summary>
    public bool Mesh => Settings.Flag("monitor.seed.mesh");

    public HostPort Listen => new(Settings.Host("monitor.seed.host"), Settings.Port("monitor.seed.port"));

    public TimeSpan KeepRaw => Settings.Duration("monitor.seed.history.keep-raw", TimeSpan.FromMinutes(10));

    public RetentionConfig Retention => new(
        Settings.IsDefault("monitor.seed.history.keep-raw") ? null : KeepRaw,
        Settings.IsDefault("monitor.seed.history.keep-minutes") ? null : Archive.Retention.Minutes,
        Settings.IsDefault("monitor.seed.history.keep-hours") ? null : Archive.Retention.Hours);

    public ArchiveSettings Archive
    {
        get
        {
            var retention = new ArchiveRetention(
                KeepRaw,
                Settings.Duration("monitor.seed.history.keep-minutes", TimeSpan.FromHours(1)),
                Settings.Duration("monitor.seed.history.keep-hours", TimeSpan.FromHours(1)));
            var every = Settings.Duration("monitor.seed.history.compact-every", TimeSpan.FromSeconds(1));
            var settings = new ArchiveSettings(retention)
            {
                Every = every,
                Grace = Settings.Duration("monitor.seed.history.compact-after", TimeSpan.Zero),
            };
            return settings with
            {
                Round = every < settings.Round ? every : settings.Round,
                AgainAfter = every < settings.AgainAfter ? every : settings.AgainAfter,
            };
        }
    }

    public AvailabilityTiming Timing =>
        AvailabilityTiming.Usual((long)Settings.Duration("monitor.cluster.down-after", TimeSpan.FromSeconds(1)).TotalMilliseconds);
}
