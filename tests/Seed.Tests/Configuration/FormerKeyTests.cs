using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.Configuration.Kinds;
using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.ControlPlane.SharedConfig;
using ClusterMonitor.Seed.ControlPlane.Store;

namespace ClusterMonitor.Seed.Tests.Configuration;

public sealed class FormerKeyTests : ConfigTestBase
{
    private const string Http = "http = \"https://shop.example/\"";
    private const string Remediation = "service = down, remediate = restart nginx";

    /// <summary>A valid block for each former key, in which KEY stands for the key.</summary>
    private static readonly Dictionary<string, string> Blocks = new()
    {
        ["places"] = $"{Http}, KEY = 5",
        ["agree"] = $"{Http}, KEY = 3",
        ["any-chain"] = $"{Http}, KEY = on",
        ["answer-headers"] = $"{Http}, KEY {{ Server = nginx }}",
        ["at-least"] = $"{Http}, KEY = 10B",
        ["at-most"] = $"{Http}, KEY = 10B",
        ["days"] = $"{Http}, KEY = 30",
        ["runs"] = "version = \"https://shop.example/\", KEY = \"1.2\"",
        ["sign-of-life"] = "KEY { url = \"https://ping.example/\", every = 2m }",
        ["calm"] = "KEY = 3m",
        ["repair"] = "service = down, KEY = restart nginx",
        ["repair-wait"] = $"{Remediation}, KEY = 5s",
        ["repair-limit"] = $"{Remediation}, KEY = 7",
        ["why"] = "days = sunday, KEY = updates",
        ["stay"] = "type = irc, server = irc.example, to = \"#ops\", KEY = 1m",
        ["questions"] = "type = rabbitmq, url = \"amqp://broker.example/\", KEY = on",
        ["needs"] = "groups.Shop.Web { nodes = \"role=web\", KEY = 2 }",
    };

    public static TheoryData<string> KeysOfEntries => Select(key => key.Parent is [not "monitor", "*", ..]);

    public static TheoryData<string> KeysOfChecks => Select(key => key.Parent is ["checks", ..]);

    public static TheoryData<string> KeysOfTheRulesFile =>
        Select(key => key.Parent is not ["monitor" or "checks" or SharedKinds.Outputs or SharedKinds.StatusPages, ..]);

    private protected override IEnumerable<IConfigKind> OtherKinds =>
        [new UnvalidatedKind(SharedKinds.Outputs), new UnvalidatedKind(SharedKinds.StatusPages)];

    [Theory]
    [MemberData(nameof(KeysOfEntries))]
    public void Input_with_a_former_key_is_refused(string name)
    {
        var (key, former, current) = GetCase(name);

        var error = PutInvalid(key.Parent[0], "it", former);

        Assert.EndsWith($".{name} has been renamed to {key.NewName}", error.Message, StringComparison.Ordinal);
        Assert.EndsWith(name, error.Field, StringComparison.Ordinal);
        Assert.True(Put(key.Parent[0], "it", current).Created);
    }

    [Theory]
    [MemberData(nameof(KeysOfEntries))]
    public void A_stored_entry_is_read_with_the_current_key_and_can_be_saved_again(string name)
    {
        var (key, former, current) = GetCase(name);
        var kind = key.Parent[0];
        Store.Update("0.2.0", _ => [new ConfigChange(kind, "former", former), new ConfigChange(kind, "current", current)]);

        var item = Service.Get(kind, "former");

        Assert.Equal(Service.Get(kind, "current").Body, item.Body);
        Assert.Empty(CreateChecksFile().Read().Warnings);
        Assert.DoesNotContain(CreateRulesFile().ReadOrDefault().Warnings, warning => warning.Contains("skipped", StringComparison.Ordinal));
        Assert.Equal(item.Body, Put(kind, "former", item.Body).Item.Body);
    }

    [Theory]
    [MemberData(nameof(KeysOfChecks))]
    public void The_checks_file_is_read_with_the_current_key_and_a_warning(string name)
    {
        var (key, former, current) = GetCase(name);
        File.WriteAllText(Folder.ChecksFile, $"shop {{ {current} }}");
        var expected = CreateChecksFile().Read().Enabled.Single();
        File.WriteAllText(Folder.ChecksFile, $"base {{ enabled = off, {former} }}\nshop = ${{base}} {{ enabled = on }}");

        var loaded = CreateChecksFile().Read();

        var check = loaded.Enabled.Single();
        Assert.Equal((expected.Task, expected.LocationCount, expected.Quorum), (check.Task, check.LocationCount, check.Quorum));
        Assert.Matches($@"checks\.conf:1:\d+: {name} has been renamed to {key.NewName}; .* and in 1 more$", Assert.Single(loaded.Warnings));
    }

    [Theory]
    [MemberData(nameof(KeysOfTheRulesFile))]
    public void The_rules_file_is_read_with_the_current_key_and_a_warning(string name)
    {
        var (key, former, current) = GetCase(name);

        var (expected, noWarnings) = Read(current);
        var (actual, warnings) = Read(former);

        Assert.Equal(expected, actual);
        Assert.Matches($@"rules\.conf:1:\d+: {name} has been renamed to {key.NewName};", Assert.Single(warnings.Except(noWarnings)));

        (string Value, IEnumerable<string> Warnings) Read(string block)
        {
            var path = key.ParentPath.Replace("*", "it", StringComparison.Ordinal);
            File.WriteAllText(Folder.RulesFile, path.Length == 0 ? block : $"{path} {{ {block} }}");
            var content = CreateRulesFile().ReadContent(Store.Current, getOverride: null, filter: null);
            return (content.Document.Root.Find($"{path}.{key.NewName}".TrimStart('.'))!.ToHocon(), content.Rules.Warnings);
        }
    }

    [Fact]
    public void A_former_key_overrides_a_default_but_not_the_current_key()
    {
        File.WriteAllText(Folder.RulesFile, "flapping.calm = 3m");
        Assert.Equal(180_000, CreateRulesFile().Read().Flapping.StableForMs);

        File.WriteAllText(Folder.RulesFile, "flapping { stable-for = 2m, calm = 3m }");
        Assert.Equal(120_000, CreateRulesFile().Read().Flapping.StableForMs);
    }

    [Fact]
    public void Blocks_under_both_names_are_merged()
    {
        File.WriteAllText(Folder.RulesFile, "sign-of-life.url = \"https://ping.example/\"\nheartbeat.every = 2m");

        Assert.Equal(TimeSpan.FromMinutes(2), CreateRulesFile().Read().Heartbeat!.Interval);
    }

    [Fact]
    public void A_stored_duration_without_a_unit_is_found_under_its_former_key()
    {
        Store.Update("0.2.0", _ => [new ConfigChange(RulesDocument.RulesKey, "web", $"{Remediation}, repair-wait = 30000")]);

        Assert.Equal(30_000, CreateRulesFile().ReadOrDefault().Find("web")!.Remediation!.WaitMs);
        Assert.Single(Store.Current.Find(RulesDocument.RulesKey, "web")!.FindDurationsWithoutUnit());
    }

    private static TheoryData<string> Select(Func<FormerKey, bool> predicate) => [.. FormerKeys.All.Where(predicate).Select(k => k.Name)];

    private static (FormerKey Key, string Former, string Current) GetCase(string name)
    {
        var key = FormerKeys.All.Single(key => key.Name == name && key.Parent is not ["monitor", ..]);
        var block = Blocks[name];
        return (key, block.Replace("KEY", name, StringComparison.Ordinal), block.Replace("KEY", key.NewName, StringComparison.Ordinal));
    }

    /// <summary>Stands in for a kind that the seed registers with another feature.</summary>
    private sealed class UnvalidatedKind(string kind) : IConfigKind
    {
        public string Name => kind;

        public Permission ReadPermission => Permission.Read;

        public Permission WritePermission => Permission.Configure;

        public IReadOnlyDictionary<string, HoconObject> GetFileEntries(ConfigSnapshot snapshot) => new Dictionary<string, HoconObject>();

        public bool IsSecret(HoconObject body, IReadOnlyList<string> path) => false;

        public PreparedChange Prepare(string name, HoconObject? body, ConfigSnapshot snapshot, Caller caller) =>
            KindHelpers.CreateChange(Name, name, body);
    }
}
