using ClusterMonitor.Client.Configuration;
using ClusterMonitor.Seed.Alerting.Checks.Definitions;
using ClusterMonitor.Seed.Configuration;
using ClusterMonitor.Seed.ControlPlane.Auth;

namespace ClusterMonitor.Seed.Tests.Configuration.Applying;

public sealed class ConfigPlannerTests : IDisposable
{
    private const string Hook = "type = webhook, url = \"https://hooks.example/s3cr3t\"";
    private const string Board = "panels = [{ query = up }]";

    private readonly TestConfigStore _seed = new();

    public static IEnumerable<object[]> CheckSecrets => CheckCatalog.Types.SelectMany(
        type => type.Settings.Where(setting => setting.IsSecret), (type, setting) => new object[] { type.Key, setting.Key });

    [Theory]
    [InlineData("checks.b { ping = b, every = often }", "every")]
    [InlineData("checks.A { ping = b }", "differs only in case")]
    [InlineData("routes.b { receivers = [missing] }", "missing")]
    [InlineData("routes.b { receivers = [], add-catch-all = on }", "add-catch-all")]
    [InlineData("walls.b { board = missing }", "board")]
    [InlineData("maintenance.b { days = sunday, public = Work, pages = [missing] }", "unknown status page")]
    [InlineData("receivers.b { type = webhook, url = \"<secret>\" }", "url cannot be <secret> because the field has no stored secret")]
    [InlineData("tokens.b { role = viewer, for = 1d }", "expires")]
    [InlineData("incidents.1 { title = Down }", "from")]
    [InlineData("recievers.b { type = webhook }", "did you mean receivers")]
    [InlineData("seed-settings.b {}", "cannot be applied")]
    public void One_invalid_entry_prevents_all_changes(string entry, string expected)
    {
        var result = _seed.Apply($"checks.a.ping = a\n{entry}");

        Assert.Contains(expected, Assert.Single(result.Errors).Refusal.Text, StringComparison.Ordinal);
        Assert.Empty(_seed.Store.Refresh().EntriesAndTombstones);
    }

    [Fact]
    public void Entries_can_replace_each_other_in_one_change()
    {
        Apply($"receivers.old {{ {Hook} }}, routes.all.receivers = [old], checks.Shop.ping = a");

        var result = Apply($"routes.all.receivers = [new], receivers.new {{ {Hook} }}, checks.shop.ping = a", prune: true);

        Assert.Equal(
            ["Deleted checks/Shop", "Created checks/shop", "Created receivers/new", "Deleted receivers/old", "Changed routes/all"],
            result.Changes.Select(change => $"{change.Type} {change.Kind}/{change.Name}"));
        Assert.Empty(result.Warnings);
    }

    [Theory]
    [InlineData($"receivers.other {{ {Hook} }}", "is used by these routes")]
    [InlineData($"boards.other {{ {Board} }}", "the board mine does not exist")]
    public void Entry_that_is_in_use_is_not_pruned(string text, string expected)
    {
        Apply($"receivers.ops {{ {Hook} }}, routes.all.receivers = [ops], boards.mine {{ {Board} }}, walls.lobby.board = mine");

        Assert.Contains(expected, Assert.Single(_seed.Apply(text, prune: true).Errors).Refusal.Text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("users")]
    [InlineData("tokens")]
    public void Expired_access_is_skipped(string kind)
    {
        var result = Apply($"{kind}.old {{ role = viewer, expires = \"2001-01-01T00:00:00Z\" }}, checks.a.ping = a");

        Assert.Equal("a", Assert.Single(result.Changes).Name);
        Assert.Contains("has expired", Assert.Single(result.Warnings), StringComparison.Ordinal);
    }

    [Fact]
    public void Pruning_the_check_of_a_status_page_is_a_warning()
    {
        Assert.Empty(Apply("checks.a.ping = a, status-pages.p { title = T, groups.G.Shop.check = a }").Warnings);

        Assert.StartsWith("status-pages/p: the check a does not", Assert.Single(Apply("checks.b.ping = b", prune: true).Warnings));
    }

    [Fact]
    public void Only_the_kinds_in_the_files_are_pruned()
    {
        Apply($"checks.a.ping = a, checks.b.ping = b, boards.mine {{ {Board} }}");

        Assert.Equal("b", Assert.Single(Apply("checks.a.ping = a", prune: true).Changes).Name);
    }

    [Theory]
    [InlineData("ci", "token", "tokens/ci", "users/root")]
    [InlineData("bob", "session", "users/bob", "users/root")]
    [InlineData("operator", "local", "users/root")]
    public void Pruning_keeps_the_caller_and_the_last_admin(string name, string credential, params string[] kept)
    {
        Apply("users.root { role = admin, password = correct-horse-battery }, users.bob.role = admin, tokens.ci.role = admin");

        var result = Apply("users.guest.role = viewer, tokens {}", prune: true, new Caller(name, Role.Admin, credential));

        Assert.Equal(kept, result.Warnings.Where(text => text.Contains(": kept, ")).Select(text => text.Split(':')[0]).Order());
        Assert.Equal(3 - kept.Length, result.Changes.Count(change => change.Type == AppliedChangeType.Deleted));
    }

    [Fact]
    public void Pruning_keeps_the_last_admin_token()
    {
        Apply("tokens.a.role = admin, tokens.b.role = admin");

        Apply("tokens.c.role = viewer", prune: true);

        Assert.Equal(["b", "c"], _seed.Store.Current.GetAll("tokens").Keys);
    }

    [Fact]
    public void Operator_can_apply_its_own_export_but_not_change_what_needs_an_admin()
    {
        var caller = new Caller("otto", Role.Operator, "token");
        Apply("node-labels.a.labels.site = fra, users.bob.role = viewer");

        Assert.Equal(1, Apply(_seed.Service.Export("node-labels").Text, prune: true, caller).UnchangedCount);
        Assert.All(
            ["node-labels.a.labels.site = ams", "node-labels {}, checks.a.ping = a", "users.bob.role = viewer"],
            text => Assert.Equal(QueryRefusal.NotAuthorized, Assert.Single(_seed.Apply(text, prune: true, caller).Errors).Refusal.Reason));
    }

    [Fact]
    public void Differences_name_the_keys_but_not_the_secrets()
    {
        Apply("checks.a { http = \"https://a.example/\", user = ann, password = s3cr3t-1, every = 30s, from = [a, b] }");

        var result = Apply("checks.a { http = \"https://a.example/\", user = ann, password = s3cr3t-2, labels.x = y, from = [b] }");

        Assert.Equal(
            ["from [\"a\", \"b\"] [\"b\"]", "labels.x  \"y\"", "password \"<secret>\" \"<secret>\"", "every \"30s\" "],
            Assert.Single(result.Changes).Keys.Select(key => $"{key.Key} {key.Before} {key.After}"));
        Assert.DoesNotContain("s3cr3t", result.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public void Order_matters_only_where_it_has_a_meaning()
    {
        Apply("checks.a { ping = a, labels { x = 1, y = 2 } }, status-pages.p { title = T, groups.G { A.check = a, B.check = a } }");

        var result = Apply("""
            checks.a { labels { y = "2", x = 1 }, ping = a }
            status-pages.p { title = T, groups.G { B.check = a, A.check = a } }
            """);

        Assert.Equal("p", Assert.Single(result.Changes).Name);
    }

    [Fact]
    public void Omitted_retention_and_password_are_kept()
    {
        Apply("settings.history { keep-raw = 9d, keep-minutes = 400d }, users.bob { role = viewer, password = correct-horse-battery }");
        const string Password = "users.bob { role = viewer, password = correct-horse-battery }";

        Assert.Empty(Apply("settings.history.keep-raw = 9d, users.bob.role = viewer").Changes);
        Assert.Empty(Apply(Password).Changes);
    }

    [Theory]
    [MemberData(nameof(CheckSecrets))]
    public void Secret_reference_in_a_check_is_refused(string type, string key)
    {
        var body = CatalogCoverageTests.CreateVariants([.. CheckCatalog.Find(type)!.Fields]).First();
        Assert.All(["env:TOKEN", "file:/run/token", "Bearer env:TOKEN"], reference =>
        {
            var check = HoconReader.Read($"{body}\n{(key == "headers" ? "headers.A" : key)} = \"{reference}\"", "a");
            Assert.Contains("do not resolve", Assert.Throws<HoconException>(() => CheckReader.Read("a", check)).Problem);
        });
    }

    [Theory]
    [InlineData("?key=env:TOKEN", false)]
    [InlineData("?key=file:/run/key&a=1", false)]
    [InlineData("?tag=env:prod", true)]
    [InlineData("?source=file:///srv/a", true)]
    public void Url_may_contain_text_that_only_resembles_a_reference(string query, bool isValid) =>
        Assert.Equal(isValid, _seed.Apply($"checks.a = \"https://a.example/{query}\"").ErrorCount == 0);

    public void Dispose() => _seed.Dispose();

    private ConfigApplyResult Apply(string text, bool prune = false, Caller? caller = null)
    {
        var result = _seed.Apply(text, prune, caller);
        Assert.Empty(result.Errors);
        return result;
    }
}
