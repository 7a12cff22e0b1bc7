using ClusterMonitor.Seed.Configuration.Import;
using ClusterMonitor.Seed.ControlPlane.Store;
using ClusterMonitor.Seed.Tests.Api.Boards;

namespace ClusterMonitor.Seed.Tests.Configuration;

public sealed class ImportOwnershipTests : CheckImportTestBase
{
    [Fact]
    public void Rule_is_updated_only_by_the_file_that_created_it()
    {
        Assert.Equal("created", ImportRule("a.yml", "up == 0").Change);
        var conflict = ImportRule("other/a.yml", "up < 1");
        Assert.Equal((ImportStatus.Conflict, ""), (conflict.Status, conflict.Change));
        Assert.Contains("--replace", conflict.Reason, StringComparison.Ordinal);
        AssertStored("rules", "Down", "query = \"up == 0\"");

        Replaces = true;
        var updated = ImportRule("rules/a.yml", "up < 1");
        Assert.Equal("updated", updated.Change);
        Assert.Contains("replaces the query up == 0", updated.Notes);
        Assert.Contains("a.yml, group g", ImportRule("b.yml", "up > 1").Reason, StringComparison.Ordinal);
        Assert.Equal("unchanged", ImportRule("renamed.yml", "up < 1").Change);

        Delete("rules", "Down");
        Put("rules", "Down", "query = \"up < 1\", severity = critical");

        Assert.Contains("was not imported", ImportRule("renamed.yml", "up < 1").Reason, StringComparison.Ordinal);
        AssertStored("rules", "Down", "severity = critical");
    }

    [Fact]
    public void Non_Latin_titles_keep_distinct_names_across_imports()
    {
        string[] titles = ["Почта", "Сайты", "Почта 2", "Сайты 2"];

        var first = titles.Select(ImportAll).ToList();
        var second = Enumerable.Reverse(titles).Select(ImportAll).Reverse().ToList();

        Assert.All(first.SelectMany(entries => entries), entry => Assert.Equal("created", entry.Change));
        Assert.Equal(
            first.SelectMany(entries => entries, (_, entry) => (entry.Name, "unchanged")),
            second.SelectMany(entries => entries, (_, entry) => (entry.Name, entry.Change)));

        ImportedEntry[] ImportAll(string title) =>
            [ImportRule("a.yml", "up == 0", title), ImportBoard(title, title), ImportGatus(title).Entries[2]];
    }

    [Fact]
    public void Entries_of_users_and_other_dashboards_are_kept()
    {
        Put("receivers", "gatus-slack", "type = slack, url = \"https://mine.example/\"");
        Put("boards", "mine", "title = Mine, panels = [{ type = heading, title = Notes }]");
        ImportBoard("a", "Shop");

        Assert.All(
            [ImportGatus("a").Entries[0], ImportBoard("b", "Mine"), ImportBoard("c", "Shop")],
            entry => Assert.Equal((ImportStatus.Conflict, ""), (entry.Status, entry.Change)));
        AssertStored("receivers", "gatus-slack", "url = \"https://mine.example/\"");
    }

    [Fact]
    public void Entries_imported_before_origins_were_stored_are_updated()
    {
        ImportRule("a.yml", "up == 0");
        ImportBoard("a", "Серверы");
        ImportGatus("Почта");
        DeleteOrigins();
        Replaces = true;

        Assert.Equal("updated", ImportRule("a.yml", "up < 1").Change);
        Assert.Equal("created", ImportBoard("b", "Базы").Change);
        Assert.Equal("updated", ImportBoard("a", "Серверы", "node_load1").Change);
        Assert.All(ImportGatus("Почта").Entries, entry => Assert.Equal("unchanged", entry.Change));
    }

    [Fact]
    public void Checks_and_boards_derive_the_same_name_from_an_accented_title() =>
        Assert.Equal(["foo-bab", "foo-bab"], [ImportGatus("Foö Bäb").Entries[2].Name, ImportBoard("a", "Foö Bäb").Name]);

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Board_whose_name_lacks_the_accented_letters_keeps_its_name(bool hasOrigin)
    {
        var earlier = GrafanaConverterTests.ConvertFile(CreateDashboard("a", "Foö Bäb", "up"));
        earlier.Entry.Name = "fo-b-b";
        Assert.Equal("fo-b-b", Apply("grafana", earlier).Name);
        if (!hasOrigin)
        {
            DeleteOrigins();
        }

        var entry = ImportBoard("a", "Foö Bäb", "node_load1");

        Assert.Equal(("fo-b-b", "updated"), (entry.Name, entry.Change));
    }

    [Theory]
    [InlineData("checks", "My Shop", "tcp = \"shop.example:443\"")]
    [InlineData("boards", "Магазин", "panels = []")]
    [InlineData("status-pages", "Магазин", "title = Shop")]
    public void Invalid_name_is_rejected_with_a_hint_to_set_a_title(string kind, string name, string body) =>
        Assert.Matches("ASCII.*set a title", Assert.Throws<ConfigError>(() => Put(kind, name, body)).Message);

    [Theory]
    [InlineData("slack: { webhook-url: 'https://a.example/' }", "slack: { webhook-url: 'https://a.example/secret' }", "url", true)]
    [InlineData("slack: { webhook-url: 'https://a.example/secret' }", "slack: { webhook-url: 'https://a.example/' }", "url", false)]
    [InlineData("ntfy: { topic: a }", "ntfy: { topic: a, url: 'https://a.example/' }", "url", true)]
    [InlineData("pagerduty: { integration-key: secret1 }", "pagerduty: { integration-key: secret2 }", "key", true)]
    public void Changed_destination_and_target_are_noted_without_secrets(string first, string second, string key, bool isDryRun)
    {
        Replaces = true;
        Import("gatus", CreateFile(first, 1));
        Assert.Empty(Import("gatus", CreateFile(first, 1), isDryRun).Entries.SelectMany(entry => entry.Notes));

        var report = Import("gatus", CreateFile(second, 2), isDryRun);

        Assert.Equal(
            [$"changes {key}", "changes tcp", "replaces the current value of every"],
            report.Entries.SelectMany(entry => entry.Notes, (_, note) => note.Split(';')[0]));
        Assert.DoesNotContain("secret", report.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public void Entries_with_the_same_name_and_different_addresses_are_all_kept()
    {
        var files = Enumerable.Range(1, 3).Select(i => CreateFile($"slack: {{ webhook-url: 'https://a{i}.example/' }}", i)).ToList();
        foreach (var file in files)
        {
            Assert.All(Import("gatus", file).Entries, entry => Assert.Equal("created", entry.Change));
        }

        Assert.All(files, file => Assert.All(Import("gatus", file).Entries, entry => Assert.Equal("unchanged", entry.Change)));
        foreach (var (index, suffix) in new[] { "", "-2", "-3" }.Index())
        {
            AssertStored("checks", $"a{suffix}", $"tcp = \"a:{index + 1}\", labels.notify-gatus-slack{suffix} = yes");
            AssertStored("receivers", $"gatus-slack{suffix}", $"url = \"https://a{index + 1}.example/\"");
            AssertStored("routes", $"gatus-slack{suffix}", $"receivers = [gatus-slack{suffix}]");
        }
    }

    [Theory]
    [InlineData("endpoints: [{ name: a, url: 'http://a/', headers: { Host: h#.example }, conditions: ['[STATUS] == 200'] }]")]
    [InlineData("endpoints: [{ name: a, url: 'http://a/', method: POST, body: b#, conditions: ['[STATUS] == 200'] }]")]
    [InlineData("endpoints: [{ name: a, url: 'http://a/', conditions: ['[STATUS] == 20#'] }]")]
    [InlineData("external-endpoints: [{ name: a, token: t, heartbeat: { interval: #h } }]")]
    public void Checks_that_differ_in_more_than_their_address_are_kept(string template)
    {
        Assert.Equal("a created", ImportInstance(1));
        Assert.Equal("a-2 created", ImportInstance(2));

        Replaces = true;
        Assert.Equal("a-2 unchanged", ImportInstance(2));
        Assert.Equal("a unchanged", ImportInstance(1));
        Assert.Equal("a-3 created", ImportInstance(3));

        string ImportInstance(int number)
        {
            var file = new ImportFile { Name = "config.yaml", Text = template.Replace("#", $"{number}", StringComparison.Ordinal) };
            var entry = Assert.Single(Import("gatus", file).Entries);
            return $"{entry.Name} {entry.Change}";
        }
    }

    [Fact]
    public void Each_file_keeps_its_own_maintenance()
    {
        foreach (var name in new[] { "a", "b", "a", "b" })
        {
            var text = $$"""
                maintenance: { start: "03:00", duration: 1h }
                endpoints: [{ name: {{name}}, url: "tcp://{{name}}:1", conditions: ["[CONNECTED] == true"] }]
                """;
            Import("gatus", new ImportFile { Name = "config.yaml", Text = text });
        }

        Assert.Equal(2, Store.Current.GetAll("maintenance").Count);
        AssertStored("maintenance", "gatus-maintenance", "nodes.name = [a]");
        AssertStored("maintenance", "gatus-maintenance-2", "nodes.name = [b]");
    }

    private static ImportFile CreateFile(string provider, int instance) => new()
    {
        Name = "config.yaml",
        Text = $$"""
            alerting: { {{provider}} }
            endpoints:
              - name: a
                url: "tcp://a:{{instance}}"
                interval: {{instance}}m
                conditions: ["[CONNECTED] == true"]
                alerts: [{ type: {{provider.Split(':')[0]}}, failure-threshold: 1 }]
            """,
    };

    private static string CreateDashboard(string uid, string title, string query) =>
        $$"""{"uid": "{{uid}}", "title": "{{title}}", "panels": [{"type": "stat", "targets": [{"expr": "{{query}}"}]}]}""";

    private ImportReport ImportGatus(string title) => Import("gatus", new ImportFile
    {
        Name = "config.yaml",
        Text = $$"""
            alerting: { slack: { webhook-url: "https://chat.example/" } }
            maintenance: { start: "23:00", duration: 1h }
            endpoints: [{ name: {{title}}, url: "tcp://a.example:1", conditions: ["[CONNECTED] == true"] }]
            """,
    });

    private ImportedEntry ImportRule(string file, string query, string alert = "Down")
    {
        var text = $$"""groups: [{ name: g, rules: [{ alert: {{alert}}, expr: {{query}}, annotations: { summary: No response } }] }]""";
        var entries = PrometheusRuleConverter.Convert([new ImportFile { Name = file, Text = text }], new JobMap([], []));
        return Apply("prometheus-rules", entries[0]);
    }

    private ImportedEntry ImportBoard(string uid, string title, string query = "up") =>
        Apply("grafana", GrafanaConverterTests.ConvertFile(CreateDashboard(uid, title, query)));

    private void DeleteOrigins() =>
        Store.Update("test", all => all.GetAll("import-origins").Values.Select(entry => new ConfigChange(entry.Kind, entry.Name, null)));

    private ImportedEntry Apply(string format, ConvertedEntry entry)
    {
        var plan = new ImportPlan(new ImportConfig { Format = format, Replace = Replaces }, Service);
        plan.AddConverted(entry);
        return Assert.Single(plan.Apply(Admin).Entries);
    }
}
