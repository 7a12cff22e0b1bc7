using ClusterMonitor.Hosting.Seeds;
using ClusterMonitor.NodeAgent.Collectors.Linux;
using ClusterMonitor.NodeAgent.Profile;
using ClusterMonitor.Seed.Alerting.Alerts;
using ClusterMonitor.Seed.Alerting.Notifications;
using ClusterMonitor.Seed.Alerting.Outputs;
using ClusterMonitor.Seed.ControlPlane.SharedConfig;
using ClusterMonitor.Seed.Fleet;
using ClusterMonitor.Seed.History.Archive;
using ClusterMonitor.Seed.Host.Backup;
using ClusterMonitor.Seed.Web;
using ClusterMonitor.Seed.Web.StatusPage;
using Microsoft.Data.Sqlite;
using Npgsql;

namespace ClusterMonitor.Seed.Host.Startup;

/// <param name="Random">Generates the seed's incarnation and initializes other random number generators.</param>
internal sealed record SeedOptions(MonitorSettings Settings, DataFolder Folder, string Name, ClockMonitor Time, Random Random)
{
    public required Func<string, string?> GetEnvironmentVariable { get; init; }

    /// <summary>Returns the used fraction of the data directory's disk, from 0 to 1, or NaN if unknown.</summary>
    public required Func<double> GetDiskUsage { get; init; }

    public required SeedRosterStore Seeds { get; init; }

    /// <summary>The settings of the web server, or null if it is disabled.</summary>
    public required WebSettings? Web { get; init; }

    /// <summary>Gets the schedule of backups, or null if there is none.</summary>
    public BackupSchedule? Backups { get; init; }

    public int BlockSeconds { get; init; } = BlockLength.DefaultSeconds;

    public RemoteContactTracker RemoteContacts { get; } = new(Time);

    public string RulesFile => Settings.GetOptionalString("monitor.seed.alerts.file") ?? Folder.RulesFile;

    /// <summary>Gets a value indicating whether this seed has joined a monitor or knows of other seeds.</summary>
    public bool HasPeers => !Folder.HasCaKey || Seeds.Current.Seeds.Length > 1;

    public bool IsEmbeddedAgentEnabled => Settings.GetBoolean("monitor.seed.agent");

    /// <summary>The name of the node on the seed's host, or an empty string if the host is not monitored.</summary>
    public string LocalNodeName => IsEmbeddedAgentEnabled ? Name : "";

    public HostPort ListenAddress => new(Settings.GetHost("monitor.seed.host"), Settings.GetPort("monitor.seed.port"));

    /// <exception cref="UserError">A setting is invalid.</exception>
    public static SeedOptions Load(ProgramContext context, MonitorSettings settings, DataFolder folder)
    {
        var hostName = AgentIdentity.ResolveContainerName(folder, Environment.MachineName);

        // Validate eagerly so that startup fails if seed.conf contains an invalid output or status page.
        _ = Output.LoadAll(settings, new ChannelDependencies(context.Time, context.Environment.GetValueOrDefault));
        _ = StatusPageSettings.From(settings);
        ValidateStorage(settings);

        var seeds = SeedRosterStore.Read(folder.SeedListFile);
        if (seeds.Seeds.Length > 1 || PathProbe.FileExists(folder.JoinedSeedFile))
        {
            SupportedPlatforms.EnsureSeveralSeedsAreSupported();
        }

        var name = settings.GetNodeName("monitor.name", hostName);
        var clock = ClockFile.Load(folder, context.Time, new ReferenceClocks(context.Time, name, ClockStatus.GetSynchronizedTime));
        return new SeedOptions(settings, folder, name, clock, context.Random)
        {
            GetEnvironmentVariable = context.Environment.GetValueOrDefault,
            GetDiskUsage = DataDiskUsage.CreateUsageProvider(folder),
            Seeds = new SeedRosterStore(seeds),
            Web = WebSettings.From(settings, folder, context.Time),
            Backups = BackupSchedule.From(settings, folder),
            BlockSeconds = ReadBlockSeconds(settings),
        };
    }

    public ArchiveSettings CreateArchiveSettings(SharedSettingsSource shared)
    {
        var compactionInterval = Settings.GetDuration("monitor.seed.history.compact-every", TimeSpan.FromSeconds(1));
        var settings = new ArchiveSettings(() => GetRetention(shared.Current))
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

        static ArchiveRetention GetRetention(SharedSettings current) => new(
            current.GetRetention(SettingDefinition.KeepRaw),
            current.GetRetention(SettingDefinition.KeepMinutes),
            current.GetRetention(SettingDefinition.KeepHours));
    }

    public ulong CreateIncarnation() => (ulong)Random.NextInt64(1, long.MaxValue);

    /// <summary>Creates an identity with a new incarnation that starts at the current time.</summary>
    public SeedIdentity CreateIdentity(string name, HostPort address, SharedSettingsSource shared)
    {
        var incarnation = CreateIncarnation();
        return new SeedIdentity(name, address.ToString(), ProgramContext.Version, Time.GetUtcNow().ToUnixTimeMilliseconds(), incarnation)
        {
            GetWebUrl = () => shared.Current.ExternalUrl is { Length: > 0 } url ? url : Web?.GetBaseUrl(Web.Port) ?? "",
            GetWebFingerprint = () => Web?.SelfSignedCertificate?.Fingerprint ?? "",
        };
    }

    private static void ValidateStorage(MonitorSettings settings)
    {
        const string Key = "monitor.seed.storage.connection-string";
        var storage = SeedStorageOptions.FromSettings(settings);
        if (storage is { IsPostgres: true, ConnectionString: null })
        {
            throw settings.CreateInvalidValueError("monitor.seed.storage.provider", $"SQLite.MS unless {Key} is set");
        }

        try
        {
            if (storage.IsPostgres)
            {
                ParsePostgres();
            }
            else
            {
                _ = new SqliteConnectionStringBuilder(storage.ConnectionString);
            }
        }
        catch (Exception e) when (e is ArgumentException or FormatException or OverflowException)
        {
            // The parser's message can contain a part of the password.
            var key = storage.IsShared ? SeedStorageOptions.StoreKey : Key;
            throw new UserError($"{settings.GetOrigin(key)}: invalid {key}: invalid or unsupported option for {storage.Provider}")
            {
                ExitCode = ExitCodes.Usage,
            };
        }

        // A separate method, so that Npgsql is loaded only if it is used.
        void ParsePostgres() => _ = new NpgsqlConnectionStringBuilder(storage.ConnectionString);
    }

    private static int ReadBlockSeconds(MonitorSettings settings)
    {
        const string Key = "monitor.seed.history.block-length";
        var seconds = settings.GetDuration(Key).TotalSeconds;
        return seconds is >= BlockLength.DefaultSeconds and <= BlockLength.MaxSeconds && double.IsInteger(seconds)
            ? (int)seconds
            : throw settings.CreateInvalidValueError(Key, "a whole number of seconds from 10s to 60s");
    }
}
