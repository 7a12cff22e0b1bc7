using ClusterMonitor.Seed.Configuration.Mirroring;
using ClusterMonitor.Seed.ControlPlane.Store;
using ClusterMonitor.Seed.Storage;
using Microsoft.Extensions.Logging.Abstractions;

namespace ClusterMonitor.Seed.Tests.Configuration;

public sealed class FileMirrorTests : IDisposable
{
    private readonly string _root = Directory.CreateTempSubdirectory("mirror-").FullName;
    private readonly ConfigStore _store;
    private readonly MirroringSeed _a;
    private readonly MirroringSeed _b;

    public FileMirrorTests()
    {
        _store = new ConfigStore(ControlDatabase.CreateSqlite(Path.Combine(_root, "config.db")), new ClockMonitor(TimeProvider.System));
        _a = new MirroringSeed(_root, "a", _store);
        _b = new MirroringSeed(_root, "b", _store);
    }

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Fact]
    [LinuxOnly]
    public void A_joined_seed_receives_the_file_with_its_includes_and_secrets()
    {
        _a.Write("ops.token", "s3cret\n");
        _a.Write("teams/db.conf", "db = 1\n");
        _a.Write("rules.conf", $"include \"teams/db.conf\"\ntoken = \"file:{_a.Folder.Path}/ops.token\"\n");
        Settle(_a, _b);

        Assert.Equal($"include \"teams/db.conf\"\ntoken = \"file:{_b.Folder.Path}/ops.token\"\n", _b.Read("rules.conf"));
        Assert.Equal(("s3cret\n", "db = 1\n"), (_b.Read("ops.token"), _b.Read("teams/db.conf")));
        Assert.False(FileModes.IsMorePermissiveThan(Path.Combine(_b.Folder.Path, "ops.token"), FileModes.OwnerFile));
        Assert.Empty(_b.Mirror.GetProblems());

        _b.Write("ops.token", "rotated\n");
        Settle(_b, _a);
        Assert.Equal("rotated\n", _a.Read("ops.token"));
    }

    [Fact]
    public void An_invalid_file_is_reported_and_not_shared()
    {
        StartWith("x = 1\n");
        _b.Write("rules.conf", "x = {\n");
        Settle(_b, _a);

        Assert.Equal("x = 1\n", _a.Read("rules.conf"));
        Assert.StartsWith("rules.conf is invalid", Assert.Single(_b.Mirror.GetProblems()), StringComparison.Ordinal);
    }

    [Fact]
    public void A_conflicting_edit_is_saved_and_reported_until_the_copy_is_deleted()
    {
        StartWith("x = 1\n");
        _a.Write("rules.conf", "x = from-a\n");
        _b.Write("rules.conf", "x = from-b\n");
        Settle(_a, _b);

        Assert.Equal(("x = from-a\n", "x = from-b\n"), (_b.Read("rules.conf"), _b.Read("rules.conf.rejected")));
        Assert.Contains("rules.conf.rejected", Assert.Single(_b.Mirror.GetProblems()), StringComparison.Ordinal);
        File.Delete(_b.Folder.RulesFile + ".rejected");
        Assert.Empty(_b.Mirror.GetProblems());
    }

    [Fact]
    public void A_second_conflict_keeps_the_first_copy()
    {
        StartWith("x = 1\n");
        foreach (var edit in new[] { "first", "second" })
        {
            _a.Write("rules.conf", $"a = {edit}\n");
            _b.Write("rules.conf", $"b = {edit}\n");
            Settle(_a, _b);
        }

        Assert.Equal(("b = first\n", "b = second\n"), (_b.Read("rules.conf.rejected"), _b.Read("rules.conf.rejected.1")));
        File.Delete(_b.Folder.RulesFile + ".rejected");
        Assert.EndsWith("rules.conf.rejected.1", Assert.Single(_b.Mirror.GetProblems()), StringComparison.Ordinal);
    }

    [Fact]
    public void An_empty_file_on_a_joining_seed_is_no_conflict()
    {
        _b.Write("rules.conf", "\n");
        StartWith("x = 1\n");
        Assert.Empty(_b.Mirror.GetProblems());
    }

    [Fact]
    [LinuxOnly]
    public void A_repeated_write_failure_has_the_same_message()
    {
        // The name is valid, but the name of its temporary file is too long. A full disk fails at the same point.
        var name = new string('n', 245) + ".conf";
        _a.Write(name, "x = 1\n");
        _a.Write("rules.conf", $"include \"{name}\"\n");
        Settle(_a, _b);
        var problem = Assert.Single(_b.Mirror.GetProblems());

        Settle(_b);

        Assert.Equal([problem], _b.Mirror.GetProblems());
    }

    [Fact]
    public void The_same_edit_on_all_seeds_is_no_conflict()
    {
        StartWith("x = 1\n");
        _a.Write("rules.conf", "x = 22\n");
        _b.Write("rules.conf", "x = 22\n");
        Settle(_a, _b);
        Assert.Empty(_a.Mirror.GetProblems().Concat(_b.Mirror.GetProblems()));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void The_first_seed_wins_at_the_upgrade(bool isFirstSeedUpgradedFirst)
    {
        _a.Write("rules.conf", "x = from-a\n");
        _b.Write("rules.conf", "x = from-b\n");
        Settle(isFirstSeedUpgradedFirst ? [_a, _b] : [_b, _a]);

        Assert.Equal(
            ("x = from-a\n", "x = from-a\n", "x = from-b\n"),
            (_a.Read("rules.conf"), _b.Read("rules.conf"), _b.Read("rules.conf.rejected")));
    }

    [Fact]
    public void A_deleted_file_is_restored_if_there_are_other_seeds()
    {
        StartWith("x = 1\n");
        File.Delete(_a.Folder.RulesFile);
        Settle(_a, _b);
        Assert.Equal(("x = 1\n", "x = 1\n"), (_a.Read("rules.conf"), _b.Read("rules.conf")));
    }

    [Fact]
    public void A_single_seed_can_delete_its_file()
    {
        _a.HasPeers = false;
        _a.Write("rules.conf", "x = 1\n");
        Settle(_a);
        File.Delete(_a.Folder.RulesFile);
        Settle(_a, _b);
        Assert.False(File.Exists(_a.Folder.RulesFile) || File.Exists(_b.Folder.RulesFile));
    }

    [Fact]
    [LinuxOnly]
    public void An_absolute_include_does_not_make_seeds_publish_in_turns()
    {
        _a.Write("more.conf", "y = 1\n");
        StartWith($"include \"{_a.Folder.Path}/more.conf\"\n");
        Assert.Equal("a", _store.Current.Find(FileMirror.Kind, "rules.conf")!.Author);
    }

    [Fact]
    public void A_secret_that_is_missing_on_a_seed_is_reported()
    {
        StartWith("token = \"env:PAGER_KEY\"\n");
        Assert.Contains("env:PAGER_KEY is empty or not set", Assert.Single(_b.Mirror.GetProblems()), StringComparison.Ordinal);
    }

    [Fact]
    public void A_valid_secret_is_read_again_only_after_a_change()
    {
        var secretFile = Path.Combine(_root, "outside.token");
        File.WriteAllText(secretFile, "s3cret");
        var readCount = 0;
        _a.GetVariable = _ => $"value {++readCount}";
        StartWith($"a = \"env:PAGER_KEY\"\nb = {JsonSerializer.Serialize($"file:{secretFile}")}\n");
        var settledCount = readCount;

        Settle(_a);
        Assert.Empty(_a.Mirror.GetProblems());
        Assert.Equal(settledCount, readCount);

        File.Delete(secretFile);
        Settle(_a);
        Assert.Contains("outside.token", Assert.Single(_a.Mirror.GetProblems()), StringComparison.Ordinal);
    }

    [Fact]
    public void A_seed_whose_published_version_was_overwritten_unseen_keeps_a_copy()
    {
        var mine = new FileVersion("mine", 10, "b", []);
        var seed = new MirrorSeed("b", IsFirst: false, HasPeers: true);
        Assert.Equal(MirrorAction.Reject, MirrorPolicy.Decide("mine", mine, new FileVersion("theirs", 11, "a", ["base"]), seed));
        Assert.Equal(MirrorAction.Adopt, MirrorPolicy.Decide("mine", mine, new FileVersion("theirs", 11, "a", ["mine", "base"]), seed));
    }

    [Fact]
    public void A_version_that_its_restored_author_overwrote_is_kept_by_the_other_seeds() => Assert.Equal(
        MirrorAction.Reject,
        MirrorPolicy.Decide(
            "lost", new FileVersion("lost", 10, "a", []), new FileVersion("edit", 11, "a", ["backup"]), new MirrorSeed("b", false, true)));

    [Theory]
    [InlineData("", false)]
    [InlineData("x = 2\n", true)]
    [LinuxOnly]
    public void A_file_in_a_new_directory_is_published_only_if_it_was_edited(string edit, bool isPublished)
    {
        _a.Write("sec/url", "s3cret\n");
        _a.Write("rules.conf", $"url = \"file:{_a.Folder.Path}/sec/url\"\n");
        Settle(_a, _b);
        var before = _store.Current.Find(FileMirror.Kind, "rules.conf");
        var restored = new MirroringSeed(Path.Combine(_root, "new-disk"), "a", _store);
        foreach (var file in Directory.GetFiles(_a.Folder.Path, "*", SearchOption.AllDirectories))
        {
            restored.Write(Path.GetRelativePath(_a.Folder.Path, file), File.ReadAllText(file));
        }

        File.AppendAllText(restored.Folder.RulesFile, edit);
        Settle(restored, _b);
        Assert.Equal(isPublished, before != _store.Current.Find(FileMirror.Kind, "rules.conf"));

        _b.Write("rules.conf", "x = from-b\n");
        Settle(_b, restored);
        Assert.Equal("x = from-b\n", restored.Read("rules.conf"));
        Assert.Empty(restored.Mirror.GetProblems());
    }

    [Fact]
    public void A_database_restored_to_an_earlier_state_does_not_revert_the_file() => Assert.Equal(
        MirrorAction.Publish,
        MirrorPolicy.Decide(
            "new", new FileVersion("new", 10, "a", []), new FileVersion("old", 9, "a", []), new MirrorSeed("a", true, false)));

    private static void Settle(params MirroringSeed[] seeds)
    {
        // One reconciliation takes up to four polls: two to see a stable file, one to copy it and one to confirm the result.
        foreach (var seed in seeds.Concat(seeds))
        {
            for (var i = 0; i < 6; i++)
            {
                seed.Mirror.Poll(new MirrorSeed(seed.Name, seed.Name == "a", seed.HasPeers));
            }
        }
    }

    private void StartWith(string rules)
    {
        _a.Write("rules.conf", rules);
        Settle(_a, _b);
        Assert.Equal(rules, _b.Read("rules.conf"));
    }

    private sealed class MirroringSeed
    {
        public MirroringSeed(string root, string name, ConfigStore store)
        {
            Name = name;
            Folder = new DataFolder(Path.Combine(root, name));
            Directory.CreateDirectory(Folder.SeedDirectory);
            var file = new MirroredFile("rules.conf", Folder.RulesFile, Load);
            Mirror = new FileMirror(file, Folder, store, variable => GetVariable(variable), NullLogger.Instance);
        }

        public Func<string, string?> GetVariable { get; set; } = _ => null;

        public string Name { get; }

        public DataFolder Folder { get; }

        public FileMirror Mirror { get; }

        public bool HasPeers { get; set; } = true;

        public string Read(string file) => File.ReadAllText(Path.Combine(Folder.Path, file));

        public void Write(string file, string text)
        {
            var path = Path.Combine(Folder.Path, file);
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            File.WriteAllText(path, text);
        }

        private void Load()
        {
            if (File.Exists(Folder.RulesFile))
            {
                HoconFile.Read(Folder.RulesFile, _ => null);
            }
        }
    }
}
