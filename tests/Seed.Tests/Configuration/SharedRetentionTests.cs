using ClusterMonitor.Seed.Configuration;
using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.ControlPlane.SharedConfig;
using ClusterMonitor.Seed.ControlPlane.Store;
using ClusterMonitor.Seed.Storage;

namespace ClusterMonitor.Seed.Tests.Configuration;

public sealed class SharedRetentionTests : DataFolderTestBase
{
    private static readonly ConfigChange Published = new(SharedSettings.PublishedMarker.Kind, SharedSettings.PublishedMarker.Name, "");
    private static readonly TimeSpan Unlimited = SettingDefinition.MaxDuration;

    [Fact]
    public void First_seed_uses_the_defaults() =>
        Assert.Equal((Days(1), Days(30), Days(730)), GetRetention(new SharedSettings(Load("a"), ConfigSnapshot.Empty)));

    [Fact]
    public void Joined_seed_uses_no_default_until_it_has_the_settings_of_the_first_seed()
    {
        var first = Load("a", "keep-raw = 7d");
        Folder.CreateSubdirectory(Folder.SeedDirectory);
        File.WriteAllText(Folder.JoinedSeedFile, "");
        var joined = Load("b", "keep-minutes = 5d");

        Assert.Equal((Unlimited, Days(5), Unlimited), GetRetention(new SharedSettings(joined, CreateSnapshot(joined.Explicit.ToChange()))));
        Assert.Equal(
            (Days(7), Days(5), Days(730)), GetRetention(new SharedSettings(joined, CreateSnapshot(first.Explicit.ToChange(), Published))));
    }

    [Fact]
    public void Longest_period_applies_on_every_seed_and_the_conflict_is_reported()
    {
        LocalSettings[] seeds = [Load("a", "keep-raw = 7d, keep-minutes = 3d"), Load("b", "keep-raw = 2d, keep-minutes = 5d")];
        var snapshot = CreateSnapshot([Published, .. seeds.Select(seed => seed.Explicit.ToChange())]);

        Assert.All(seeds.Select(seed => new SharedSettings(seed, snapshot)), settings =>
        {
            Assert.Equal((Days(7), Days(5), Days(730)), GetRetention(settings));
            Assert.Equal(2, settings.Warnings.Count(w => w.EndsWith("the longer period applies", StringComparison.Ordinal)));
        });
    }

    [Fact]
    public void File_overrides_the_store_and_an_invalid_stored_period_deletes_nothing()
    {
        var stored = new ConfigChange(SharedKinds.Settings, "history", "keep-raw = 2d, keep-minutes = 60d, keep-hours = long");
        var settings = new SharedSettings(Load("a", "keep-raw = 7d"), CreateSnapshot(stored));

        Assert.Equal((Days(7), Days(60), Unlimited), GetRetention(settings));
        Assert.Contains("keep-hours", Assert.Single(settings.Warnings), StringComparison.Ordinal);
    }

    [Fact]
    public void Setting_one_key_keeps_the_others_and_null_restores_a_default()
    {
        var store = new ConfigStore(
            ControlDatabase.CreateSqlite(Path.Combine(Folder.Path, "config.db")), new ClockMonitor(TimeProvider.System));
        var source = new SharedSettingsSource(Load("a"), store);
        var service = new ConfigService([new SettingsKind(source, _ => { }, _ => [])], store, TimeProvider.System);

        Assert.Equal((Days(1), Days(365), Days(730)), Set("keep-minutes = 365d"));
        Assert.Equal((Days(7), Days(365), Days(730)), Set("keep-raw = 7d"));
        Assert.Equal((Days(7), Days(30), Days(730)), Set("keep-minutes = null"));
        Assert.Throws<ConfigError>(() => Set("keep-minuts = null"));

        (TimeSpan, TimeSpan, TimeSpan) Set(string body)
        {
            service.Put(new PutConfig { Kind = "settings", Name = "history", Body = body }, new Caller("ann", Role.Admin, "token"));
            return GetRetention(source.Resolve(store.Current));
        }
    }

    [Fact]
    public void Deleting_the_settings_of_a_seed_keeps_its_retention()
    {
        var local = Load("a");
        var removed = Load("b", "keep-raw = 7d").Explicit.ToChange();
        var snapshot = CreateSnapshot(removed);
        var kind = new SeedSettingsKind(new SharedSettingsSource(local, new FixedConfigSource(snapshot)));

        var prepared = kind.Prepare("b", null, snapshot, new Caller("ann", Role.Admin, "token"));

        var settings = new SharedSettings(local, CreateSnapshot([removed, .. prepared.Changes]));
        Assert.Single(settings.Seeds);
        Assert.Equal((Days(7), Days(30), Days(730)), GetRetention(settings));
    }

    [Fact]
    public void A_shortened_retention_applies_after_a_day_with_a_warning()
    {
        var time = new ManualTimeProvider(DateTimeOffset.FromUnixTimeSeconds(1_800_000_000));
        var clock = new ClockMonitor(time);
        var store = new ConfigStore(ControlDatabase.CreateSqlite(Path.Combine(Folder.Path, "config.db")), clock);
        var problems = new SeedProblemRegistry(time, new TestLogger<SeedProblemRegistry>(_ => { }));
        Assert.Equal(Days(7), Restart("keep-raw = 7d", hoursLater: 0));
        Assert.Equal(Days(7), Restart("", hoursLater: 1));
        Assert.Contains("history.keep-raw was shortened", problems.GetWarning(), StringComparison.Ordinal);

        Assert.Equal(Days(7), Restart("keep-raw = 7d", hoursLater: 1));
        Assert.Empty(problems.GetAll());

        Assert.Equal(Days(7), Restart("keep-raw = 2d", hoursLater: 1));
        Assert.Equal(Days(7), Restart("keep-raw = 2d", hoursLater: 23));
        Assert.Equal(Days(2), Restart("keep-raw = 2d", hoursLater: 2));
        Assert.Empty(problems.GetAll());

        TimeSpan Restart(string history, int hoursLater)
        {
            time.Advance(TimeSpan.FromHours(hoursLater));
            store.Refresh();
            var source = new SharedSettingsSource(Load("a", history), store);
            new RetentionUpdater(store, problems, Days(1), clock).Update(source.Current);
            return source.Current.GetRetention(SettingDefinition.KeepRaw);
        }
    }

    [Fact]
    public void A_retention_that_an_upgrade_removes_from_the_file_is_not_shortened_at_once()
    {
        var snapshot = CreateSnapshot(Load("a", "keep-raw = 7d").Explicit.ToChange());

        Assert.Equal(Days(7), new SharedSettings(Load("a"), snapshot).GetRetention(SettingDefinition.KeepRaw));
    }

    [Fact]
    public void Removing_the_configuration_database_does_not_shorten_the_retention_at_once()
    {
        Folder.CreateSubdirectory(Folder.SeedDirectory);
        File.WriteAllText(Path.Combine(Folder.SeedDirectory, HistoryMarker.FileName), "journal.db");

        Assert.Equal(Unlimited, new SharedSettings(Load("a"), ConfigSnapshot.Empty).GetRetention(SettingDefinition.KeepRaw));
    }

    private static TimeSpan Days(int count) => TimeSpan.FromDays(count);

    private static (TimeSpan Raw, TimeSpan Minutes, TimeSpan Hours) GetRetention(SharedSettings settings) => (
        settings.GetDuration(SettingDefinition.KeepRaw),
        settings.GetDuration(SettingDefinition.KeepMinutes),
        settings.GetDuration(SettingDefinition.KeepHours));

    private static ConfigSnapshot CreateSnapshot(params ConfigChange[] changes) =>
        changes.Aggregate(ConfigSnapshot.Empty, (snapshot, change) => snapshot.With(snapshot.CreateEntry(change, "test", 1)));

    private LocalSettings Load(string seed, string history = "")
    {
        var file = Path.Combine(Folder.Path, $"{seed}.conf");
        File.WriteAllText(file, $"monitor.seed.history {{ {history} }}");
        var settings = SettingsLoader.Load(new Dictionary<string, string> { ["MONITOR_CONFIG"] = file }, HoconObject.Empty);
        return LocalSettings.Load(settings, Folder, seed, TimeProvider.System);
    }

    private sealed record FixedConfigSource(ConfigSnapshot Current) : IConfigSource;
}
