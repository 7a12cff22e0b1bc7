using ClusterMonitor.Client.Configuration;
using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.Alerting.Checks.Definitions;

namespace ClusterMonitor.Seed.Tests.Configuration;

/// <summary>Compares the check and rule catalogs with the keys that the readers list when they reject an unknown key.</summary>
public sealed class CatalogCoverageTests : ConfigTestBase
{
    public static TheoryData<string> CheckTypes => [.. CheckCatalog.Types.Select(type => type.Key)];

    public static TheoryData<string> RuleTypes => [.. RuleCatalog.Types.Select(type => type.Key)];

    [Fact]
    public void Each_check_kind_has_one_entry() => Assert.Equal(
        Enum.GetValues<CheckKind>().Where(kind => kind != CheckKind.Unspecified), CheckCatalog.Types.Select(type => type.Kind).Order());

    [Theory]
    [MemberData(nameof(CheckTypes))]
    public void Check_catalog_lists_exactly_the_keys_that_the_reader_accepts(string type)
    {
        var fields = CheckCatalog.Find(type)!.Fields.ToList();
        var accepted = CreateVariants(fields).SelectMany(body => GetValidKeys(() => CheckReader.Read("test", Parse(body, "x = 1"))));

        Assert.Equal(
            fields.Select(field => field.RootKey).Append("enabled").Union(CheckCatalog.Types.Select(other => other.Key)).Order(),
            accepted.Distinct().Order());
    }

    [Theory]
    [MemberData(nameof(CheckTypes))]
    public void Default_values_match_the_check_reader(string type)
    {
        var fields = CheckCatalog.Find(type)!.Fields.ToList();
        var body = CreateVariants(fields).First();
        var defaults = fields.Where(f => f is { Default.Length: > 0, Key: "every" or "timeout" or "locations" or "quorum" });

        Assert.Equal(Describe(""), Describe(string.Join('\n', defaults.Select(field => $"{field.Key} = {field.Default}"))));

        object Describe(string extra) => CheckReader.Read("test", Parse(body, extra)) is { } check
            ? (check.Task, check.LocationCount, check.Quorum)
            : throw new InvalidOperationException("The check is disabled.");
    }

    [Theory]
    [MemberData(nameof(CheckTypes))]
    public void Api_hides_the_secrets_of_a_check_and_binds_them_to_its_target(string type)
    {
        var kind = Service.FindKind("checks")!;
        Assert.Contains(type, kind.DestinationKeys);
        Assert.All(
            CheckCatalog.Find(type)!.Fields,
            field => Assert.Equal(field.IsSecret, kind.IsSecret(Parse("", $"{field.Key} = value"), field.Key.Split('.'))));
    }

    [Fact]
    public void Secret_and_destination_keys_are_reviewed()
    {
        var fields = CheckCatalog.Types.SelectMany(type => type.Settings).ToList();
        Assert.Equal(
            ["auth-password", "body", "community", "headers", "password", "privacy-password", "send", "tls-key", "token"],
            GetKeys(field => field.IsSecret));
        Assert.Equal(
            ["auth-protocol", "oids", "privacy-protocol", "profiles", "tls", "tls-ca", "tls-insecure", "tls-skip-verify"],
            GetKeys(field => field.IsDestination));

        IEnumerable<string> GetKeys(Func<FieldDefinition, bool> predicate) => fields.Where(predicate).Select(f => f.Key).Distinct().Order();
    }

    [Theory]
    [MemberData(nameof(RuleTypes))]
    public void Rule_catalog_lists_exactly_the_keys_that_the_reader_accepts(string type)
    {
        var fields = RuleCatalog.Types.Single(other => other.Key == type).Fields.Where(f => f.Key != RuleCatalog.TemplateKey).ToList();
        var variants = CreateVariants(fields).ToList();
        var recurrence = fields.Exists(field => field.Key == "times") ? "times = 2" : "";
        var accepted = variants.Append($"{variants[0]}\n{recurrence}")
            .SelectMany(body => GetValidKeys(() => RuleReader.Read("test", Parse(body, "x = 1"))));
        var overridable = variants.SelectMany(body => GetValidKeys(() => RuleReader.Read("test", Parse(body, "overrides.db.x = 1"))));

        Assert.Equal(
            fields.Select(f => f.Key).Where(key => key[0] != '$').Union(["enabled", "overrides", .. RuleCatalog.Types.Select(t => t.Key)])
                .Order(),
            accepted.Distinct().Order());
        Assert.Equal(fields.Where(f => f.IsOverridable).Select(f => f.Key).Append("enabled").Order(), overridable.Distinct().Order());
    }

    [Fact]
    public void Query_templates_are_valid_rules() => Assert.All(
        RuleCatalog.Types.SelectMany(type => type.Fields).Single(field => field.Key == RuleCatalog.TemplateKey).Choices,
        template => Assert.NotNull(RuleReader.Read(
            "test", Parse(string.Join('\n', template.Presets.Where(p => p.Key[0] != '$').Select(p => $"{p.Key} = \"{p.Value}\"")), ""))));

    [Fact]
    public void Types_are_served_only_for_the_requested_kind()
    {
        Assert.Equal(["checks"], Service.ListKinds(Admin, "checks").Kinds.Where(kind => kind.EntryTypes.Count > 0).Select(k => k.Name));
        Assert.All(Service.ListKinds(Admin).Kinds, kind => Assert.Empty(kind.EntryTypes));
    }

    private static HoconObject Parse(string body, string extra) => HoconReader.Read($"{body}\n{extra}", "test");

    private static string[] GetValidKeys(Func<object?> read)
    {
        var problem = Assert.Throws<HoconException>(read).Problem;
        Assert.Contains("valid keys: ", problem, StringComparison.Ordinal);
        return problem.Split("valid keys: ")[1].TrimEnd(')').Split(", ");
    }

    /// <summary>Returns a body with the required fields for each value of the choice on which other fields depend.</summary>
    internal static IEnumerable<string> CreateVariants(List<FieldDefinition> fields)
    {
        var choice = fields.Find(field => fields.Exists(other => other.Condition?.Key == field.Key));
        return (choice?.Choices.Select(c => c.Value) ?? [""]).Select(value => string.Join('\n', fields
            .Where(field => field == choice ? field.Key[0] != '$' : !field.IsOptional && field.Condition?.Values.Contains(value) != false)
            .Select(field => $"{field.Key} = \"{(field == choice ? value : GetExample(field))}\"")
            .Append(fields[0].Key == "push" ? "every = 1d" : "")));
    }

    private static string GetExample(FieldDefinition field) => (field.Key, CheckCatalog.Find(field.Key)?.Syntax) switch
    {
        ("websocket", _) => "wss://service.example",
        ("domain", _) => "service.example",
        (_, TargetSyntax.Url) => "https://service.example",
        (_, TargetSyntax.HostPort) => "service.example:1",
        ("above" or "below" or "reaches" or "more-than", _) => "1",
        ("absent" or "push", _) => "on",
        ("state" or "service", _) => "down",
        ("service-warning", _) => "certificate",
        _ => "example",
    };
}
