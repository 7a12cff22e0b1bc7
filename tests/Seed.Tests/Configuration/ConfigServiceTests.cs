using ClusterMonitor.Seed.Configuration;
using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.ControlPlane.Store;
using ClusterMonitor.Seed.Storage;

namespace ClusterMonitor.Seed.Tests.Configuration;

public sealed class ConfigServiceTests : ConfigTestBase
{
    private const string Webhook = """type = webhook, url = "https://chat.example/hook" """;

    [Theory]
    [InlineData("checks", """{"http":"https://shop.example/","quorum":1,"text":"200","tls-skip-verify":true,"status":[200,301]}""")]
    [InlineData("checks", """{"version":"https://shop.example/v","current-version":"1.10","labels":{"a.b":"${HOME}","include":"ü\n"}}""")]
    [InlineData("rules", """{"metric":"system.cpu.utilization","above":0.9,"overrides":{"db-1.example.org":{"above":"95%"}}}""")]
    [InlineData("routes", """{"order":-5,"match":{"severity":"critical"},"receivers":[]}""")]
    [InlineData("maintenance", """{"days":"sunday","from":"02:00","to":"04:00","reason":"null"}""")]
    public void Returns_a_body_exactly_as_it_was_sent(string kind, string body)
    {
        Assert.True(Put(kind, "it", body).Created);
        Assert.Equal(body, Service.Get(kind, "it").Body);
        Assert.False(Put(kind, "it", body).Created);
    }

    [Theory]
    [InlineData("", "added the route default-route", "default-route")]
    [InlineData("add-catch-all = on", "added the route other-alerts", "other-alerts")]
    [InlineData("add-catch-all = off", "alerts that match no route are not sent")]
    public void The_first_route_does_not_stop_other_alerts_unless_asked_to(string option, string warning, params string[] added)
    {
        Put("receivers", "chat", Webhook);

        var result = Put("routes", "quiet", $"match.severity = info, receivers = [], {option}");

        Assert.Contains(warning, Assert.Single(result.Warnings), StringComparison.Ordinal);
        Assert.Equal(["quiet", .. added], Service.List("routes").Items.Select(route => route.Name));
        Assert.All(added, name => Assert.Contains("chat", Service.Get("routes", name).Body, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("checks", """http = "https://a.example/", every = often""", "every", "a duration such as")]
    [InlineData("checks", """http = "https://a.example/", evrey = 1m""", "evrey", "did you mean")]
    [InlineData("checks", """http = "https://a.example/", enabled = off, evrey = 1m""", "evrey", "did you mean")]
    [InlineData("checks", """http = "https://a.example/", json { value = a }""", "json.path", "missing key")]
    [InlineData("checks", "every = 1m", "", "missing check target")]
    [InlineData("checks", "http = ${HOME}", "", "HOME")]
    [InlineData("checks", "include \"other.conf\"", "", "include")]
    [InlineData("rules", "metric = a, above = 1, overrides.db-1.above = lots", "overrides.db-1.above", "must be")]
    [InlineData("receivers", """type = gotify, url = "https://a.example" """, "token", "missing key")]
    [InlineData("routes", "receivers = [], escalate = [{ receivers = nobody }]", "escalate.0.receivers", "unknown receiver")]
    [InlineData("routes", "match.severity = critical", "receivers", "[] to drop")]
    [InlineData("maintenance", """from = "25:00", to = "04:00" """, "from", "time of day")]
    public void Error_names_the_field_and_the_fix(string kind, string body, string field, string text)
    {
        var error = PutInvalid(kind, "it", body);

        Assert.Equal((QueryRefusal.Unspecified, field), (error.Reason, error.Field));
        Assert.Contains(text, error.Message, StringComparison.Ordinal);
        Assert.Empty(Store.Current.GetAll(kind));
    }

    [Theory]
    [InlineData("checks", "ping = a, every = often", "must be a duration such as 10s, 5m, 2h or 1d, got \"often\"")]
    [InlineData("receivers", """type = gotify, url = "https://a.example" """, "must be set")]
    [InlineData("checks", "ping = a, evrey = 1m", "")]
    public void Error_has_its_text_without_the_path(string kind, string body, string detail) =>
        Assert.Equal(detail, PutInvalid(kind, "it", body).ToResponse().Detail);

    [Theory]
    [InlineData("checks", """tls = "a.example", name = "a.example" """)]
    [InlineData("rules", "state = down")]
    [InlineData("receivers", Webhook)]
    [InlineData("routes", "receivers = []")]
    [InlineData("maintenance", "days = sunday")]
    public void An_invalid_name_is_distinct_from_the_fields_of_the_entry(string kind, string body)
    {
        var error = PutInvalid(kind, "a!", body).ToResponse();

        Assert.Equal((true, ""), (error.IsInvalidName, error.Field));
        Assert.StartsWith("must be 1 to 6", error.Detail, StringComparison.Ordinal);
    }

    [Fact]
    public void A_warning_about_a_rule_has_the_path_of_its_value()
    {
        var result = Put("rules", "it", """metric = system.memory.utilization, above = 90%, overrides."db.1".above = -1""");

        var warning = Assert.Single(result.FieldWarnings);
        Assert.Equal([warning.Text], result.Warnings);
        Assert.Equal("overrides.\"db.1\".above", warning.Field);
        Assert.StartsWith("the value is -1, but ", warning.Detail, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("http", "shop.example/a", "https://shop.example/a")]
    [InlineData("websocket", "shop.example", "wss://shop.example")]
    [InlineData("http", "http://shop.example", "http://shop.example")]
    [InlineData("ping", "shop.example", "shop.example")]
    public void The_URL_of_a_check_gets_the_secure_scheme_if_it_has_none(string key, string target, string expected) =>
        Assert.Equal($$"""{"{{key}}":"{{expected}}"}""", Put("checks", "it", $"{key} = \"{target}\"").Item.Body);

    [Fact]
    public void Only_those_who_can_test_a_receiver_see_the_host_of_its_secret_URL()
    {
        Put("receivers", "chat", Webhook);

        Assert.Equal("https://chat.example/<secret>", Receivers.List(disabledOnly: false, Operator).Items[0].Destination);
        Assert.Equal("(secret)", Receivers.List(disabledOnly: false, new Caller("vic", Role.Viewer, "token")).Items[0].Destination);
    }

    [Theory]
    [InlineData("checks", "", "ping = a")]
    [InlineData("checks", "..", "ping = a")]
    [InlineData("checks", "a b", "ping = a")]
    [InlineData("rules", "a b", "enabled = off, state = down")]
    [InlineData("rules", "receiver-broken", "state = down")]
    [InlineData("routes", "file-1", "receivers = []")]
    public void Rejects_an_invalid_name(string kind, string name, string body) =>
        Assert.Contains("name", PutInvalid(kind, name, body).Message, StringComparison.Ordinal);

    [Fact]
    public void Internal_kinds_are_not_accessible()
    {
        Store.Update("test", _ => [new ConfigChange("sessions", "a", "user = ann")]);

        Assert.Equal(QueryRefusal.NotFound, Assert.Throws<ConfigError>(() => Service.List("sessions")).Reason);
    }

    [Fact]
    public void Entry_from_a_file_is_read_only_and_has_its_location()
    {
        File.WriteAllText(Folder.ChecksFile, "# checks\nshop = \"https://shop.example/\"\n");
        File.WriteAllText(Folder.RulesFile, "\n\nrules.filesystem-full.above = 99%\n");

        var check = Service.Get("checks", "shop");
        Assert.Equal(("""{"http":"https://shop.example/"}""", Folder.ChecksFile, 2), (check.Body, check.File, check.Line));
        var rule = Assert.Single(Service.List("rules").Items, item => item.Source == ConfigItemSource.File);
        Assert.Equal(("""{"above":"99%"}""", Folder.RulesFile, 3), (rule.Body, rule.File, rule.Line));
        Assert.All(
            [PutInvalid("checks", "shop", check.Body), Assert.Throws<ConfigError>(() => Delete("checks", "shop"))],
            error =>
            {
                Assert.Equal(QueryRefusal.Conflict, error.Reason);
                Assert.Contains($"{Folder.ChecksFile}:2", error.Message, StringComparison.Ordinal);
            });
    }

    [Fact]
    public void Every_default_rule_can_be_sent_back_unchanged() => Assert.All(
        Service.List("rules").Items,
        item =>
        {
            Assert.Equal(ConfigItemSource.Default, item.Source);
            Assert.False(Service.Put(new PutConfig { Kind = "rules", Name = item.Name, Body = item.Body, DryRun = true }, Admin).Created);
        });

    [Fact]
    public void Receiver_cannot_be_deleted_while_a_route_uses_it()
    {
        Put("receivers", "a", Webhook);
        Put("receivers", "b", Webhook);
        Put("routes", "all", "receivers = [], escalate = [{ receivers = [a] }]");
        File.WriteAllText(Folder.RulesFile, "routes = [{ match.rule = node-left, receivers = b }]");

        Assert.Contains("routes: all;", Assert.Throws<ConfigError>(() => Delete("receivers", "a")).Message, StringComparison.Ordinal);
        Assert.Contains("routes: file-1;", Assert.Throws<ConfigError>(() => Delete("receivers", "b")).Message, StringComparison.Ordinal);
        Delete("routes", "all");
        Assert.Null(Delete("receivers", "a").Item);
    }

    [Fact]
    public void Warns_about_a_route_that_escalates_without_receivers()
    {
        Put("receivers", "chat", Webhook);
        var result = Put("routes", "late", "receivers = [], escalate = [{ receivers = chat }]");

        Assert.StartsWith("route late has no receivers", Assert.Single(result.Warnings), StringComparison.Ordinal);
    }

    [Fact]
    public void Warns_about_routes_and_receivers_that_have_no_effect()
    {
        Assert.Collection(
            Put("routes", "a", "match.rule = node-lfet, receivers = [], add-catch-all = off").Warnings,
            warning => Assert.StartsWith("match.rule: no rule matches", warning, StringComparison.Ordinal),
            warning => Assert.StartsWith("alerts that match no route", warning, StringComparison.Ordinal));
        Assert.Empty(Put("routes", "b", "receivers = []").Warnings);
        Assert.Contains("never reached", Assert.Single(Put("routes", "c", "receivers = []").Warnings), StringComparison.Ordinal);
        Assert.Equal(["no route uses this receiver yet"], Put("receivers", "chat", Webhook).Warnings);
    }

    [Theory]
    [InlineData("rules", "state = down, remediate = restart web")]
    [InlineData("checks", "command = backup, from = all")]
    public void Entry_that_runs_something_on_a_node_requires_the_permission_to_run_actions(string kind, string body)
    {
        Assert.Equal(QueryRefusal.NotAuthorized, PutInvalid(kind, "it", body, Operator with { Permissions = Permission.Configure }).Reason);
        Assert.True(Put(kind, "it", body, Operator).Created);
    }

    [Fact]
    public void Export_can_be_appended_to_the_files_without_the_kind_of_the_checks()
    {
        File.WriteAllText(Folder.RulesFile, $"receivers.ops {{ {Webhook} }}\nroutes = [{{ match.rule = first, receivers = ops }}]\n");
        Put("checks", "shop.example", """http = "https://shop.example/", text = "${a} \" }" """);
        Put("rules", "filesystem-full", """overrides."db-1.example.org".above = 99%""");
        Put("receivers", "mail", """type = email, server = mx.example, from = "a@example.org", to = ["b@example.org"]""");
        Put("maintenance", "weekly", "days = sunday");
        var expected = Describe();

        string[] ruleKinds = ["rules", "receivers", "maintenance"];
        var rules = string.Concat(ruleKinds.Select(kind => Service.Export(kind).Text));
        var checks = Service.Export("checks").Text["checks.".Length..];
        Store.Update("test", snapshot => ruleKinds.Append("checks").SelectMany(kind => snapshot.GetAll(kind).Keys
            .Select(name => new ConfigChange(kind, name, null))));
        File.AppendAllText(Folder.RulesFile, rules);
        File.AppendAllText(Folder.ChecksFile, checks);

        Assert.Equal(expected, Describe());

        string Describe() => CreateRulesFile().Read() is var set ? string.Join(
            ' ',
            set.Routes.Select(route => route.Rule.All[0]).Concat(set.Receivers.Keys).Concat(set.MaintenanceSchedules.Select(m => m.Name))
                .Concat(set.Find("filesystem-full")!.Overrides.Select(o => $"{o.Key}={o.Threshold}"))
                .Concat(CreateChecksFile().Read().Enabled.Select(check => check.Task.ToString()))) : "";
    }

    [Slow]
    [Fact]
    public void Limits_the_number_of_entries_and_their_size()
    {
        File.WriteAllText(Folder.ChecksFile, "in-file = a.example");
        Store.Update("test", _ => Enumerable.Range(1, 9_999).Select(i => new ConfigChange("checks", $"c{i}", "ping = a")));
        Store.Update("test", _ => Enumerable.Range(1, 10_000).Select(i => new ConfigChange("maintenance", $"m{i}", "days = sunday")));
        var largeRule = $"state = down, text = {new string('a', 60_000)}";
        Store.Update("test", _ => Enumerable.Range(1, 34).Select(i => new ConfigChange("rules", $"r{i}", largeRule)));

        Assert.Contains("max 10000", PutInvalid("checks", "new", "ping = a").Message, StringComparison.Ordinal);
        Assert.Contains("max 10000", PutInvalid("maintenance", "new", "days = sunday").Message, StringComparison.Ordinal);
        Assert.Contains("2 MiB", PutInvalid("rules", "new", largeRule).Message, StringComparison.Ordinal);
        Assert.Equal(QueryRefusal.TooLarge, PutInvalid("rules", "new", largeRule + new string('a', 6_000)).Reason);
        Assert.False(Put("checks", "c1", "ping = b").Created);
    }

    [Fact]
    public void List_can_be_limited_to_disabled_entries()
    {
        Service.Put(new PutConfig { Kind = "checks", Name = "a", Body = "ping = a" }, Admin);
        Service.Put(new PutConfig { Kind = "checks", Name = "b", Body = "ping = b, enabled = off" }, Admin);

        Assert.Equal("b", Assert.Single(Service.List("checks", disabledOnly: true).Items).Name);
    }

    [Fact]
    public void Change_is_rejected_as_unavailable_if_the_database_cannot_be_opened()
    {
        var store = new ConfigStore(
            ControlDatabase.CreateSqlite(Path.Combine(Folder.Path, "missing", "config.db")), new ClockMonitor(TimeProvider.System));
        var service = new ConfigService([Service.FindKind("checks")!], store, TimeProvider.System);

        var error = Assert.Throws<ConfigError>(() => service.Put(new PutConfig { Kind = "checks", Name = "a", Body = "ping = a" }, Admin));

        Assert.Equal(QueryRefusal.Unavailable, error.Reason);
        Assert.Empty(service.List("checks").Items);
    }
}
