using ClusterMonitor.Client.Catalog;
using ClusterMonitor.Client.Configuration;
using ClusterMonitor.Seed.Alerting;
using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.Configuration;
using ClusterMonitor.Seed.Configuration.Kinds;
using ClusterMonitor.Seed.ControlPlane.SharedConfig;
using ClusterMonitor.Seed.ControlPlane.Store;

namespace ClusterMonitor.Seed.Tests.Configuration;

public sealed class MisleadingValueTests : ConfigTestBase
{
    private const string Cpu = "metric = system.cpu.utilization";
    private const string Webhook = """type = webhook, url = "https://chat.example/hook" """;

    private protected override IEnumerable<IConfigKind> OtherKinds => [new ApplicationsKind()];

    /// <summary>Valid entries in which <c>#</c> stands for a duration.</summary>
    public static TheoryData<string, string, string, long> Durations() => new()
    {
        { "rules", "it", $"{Cpu}, above = 90%, for = #", 60 },
        { "rules", "it", $"{Cpu}, above = 90%, clear-for = #", 60 },
        { "rules", "it", $"{Cpu}, above = 90%, average = #", 60_000 },
        { "rules", "it", $"{Cpu}, above = 90%, times = 2, within = #", 60_000 },
        { "rules", "it", $"{Cpu}, above = 90%, overrides.db.for = #", 60 },
        { "rules", "it", $"{Cpu}, above = 90%, overrides.db.clear-for = #", 60 },
        { "rules", "it", $"{Cpu}, above = 90%, overrides.db.average = #", 60_000 },
        { "rules", "it", "metric = system.filesystem.utilization, reaches = 100%, over = #", 60_000 },
        { "receivers", "it", $"{Webhook}, timeout = #", 5_000 },
        { "routes", "it", "receivers = [], repeat = #", 60 },
        { "routes", "it", "receivers = [], escalate = [{ receivers = [], after = # }]", 30 },
        { "maintenance", "it", """days = sunday, from = "02:00", for = #""", 3_600_000 },
        { "checks", "it", "ping = a, every = #", 60_000 },
        { "checks", "it", "ping = a, timeout = #", 2_000 },
        { "checks", "it", "ping = a, slower-than = #", 500 },
        { "checks", "it", "ping = a, warn-slower-than = #", 500 },
        { "checks", "it", "ntp = a, max-offset = #", 500 },
        { "applications", "it", """prometheus = "http://localhost:9100/metrics", nodes = web-1, interval = #""", 60_000 },
        { "applications", "it", """prometheus = "http://localhost:9100/metrics", nodes = web-1, timeout = #""", 2_000 },
    };

    [Theory]
    [MemberData(nameof(Durations))]
    public void A_new_duration_requires_a_unit(string kind, string name, string body, long milliseconds)
    {
        var error = PutInvalid(kind, name, body.Replace("#", $"{milliseconds}", StringComparison.Ordinal));

        Assert.Contains($"must include a unit, such as {milliseconds}", error.Message, StringComparison.Ordinal);
        Assert.NotEmpty(error.Field);
        Assert.Empty(Store.Current.GetAll(kind));
    }

    [Theory]
    [MemberData(nameof(Durations))]
    public void A_stored_duration_keeps_its_meaning_and_is_reported_until_it_is_corrected(
        string kind, string name, string body, long milliseconds)
    {
        var problems = new StoredDurationProblems();
        Store.Update("0.6.0", _ => [new ConfigChange(kind, name, body.Replace("#", $"{milliseconds}", StringComparison.Ordinal))]);

        var item = Service.Get(kind, name);

        Assert.Equal("", item.Problem);
        Assert.Contains($"\"{milliseconds} ms\"", item.Body, StringComparison.Ordinal);
        Assert.Contains($"{kind}/{name}", Assert.Single(problems.Find(Store.Current)).Text, StringComparison.Ordinal);
        Put(kind, name, item.Body);
        Assert.Single(problems.Find(Store.Current));
        Put(kind, name, body.Replace("#", $"{milliseconds}ms", StringComparison.Ordinal));
        Assert.Empty(problems.Find(Store.Current));
    }

    [Fact]
    public void Every_duration_in_the_catalogs_keeps_its_meaning()
    {
        var catalogFields =
            from kind in ConfigKindCatalog.Names
            from type in EntryTypes.Describe(kind)
            from field in type.Fields
            where field.Type == "duration"
            select new[] { kind, "it", field.Key };
        var settings = SettingDefinition.All.Except([SettingDefinition.WebAddress, SettingDefinition.Mesh])
            .Select(setting => new[] { SharedKinds.Settings, setting.Block, setting.Key });
        var defaults = DefaultRules.Document.GetDescendants()
            .Where(field => field.Path[^1] is not ("above" or "below" or "clear")
                && field.Value is HoconScalar { Text: [>= '1' and <= '9', ..] text } && HoconUnits.TryDuration(text, out _))
            .Select(field => field.Path.ToArray());

        var paths = catalogFields.Concat(settings).Concat(defaults).ToList();

        Assert.InRange(paths.Count, 100, int.MaxValue);
        Assert.All(paths, path =>
        {
            var document = ImplicitDurations.AddUnits(HoconReader.Read($"{HoconPath.Render(path)} = 60", "test"), []);
            Assert.Equal("60 ms", Assert.IsType<HoconScalar>(document.Find(path)).Text);
        });
    }

    [Fact]
    public void Numbers_that_are_not_durations_are_left_alone()
    {
        var document = HoconReader.Read(
            "checks.a { every = 0, retries = 3, headers.timeout = 30, labels.every = 5 }, rules.for { above = 60, labels.for = 5 }",
            "test");

        Assert.Same(document, ImplicitDurations.AddUnits(document, []));
    }

    [Theory]
    [InlineData($"{Cpu}, above = 95", "above", "did you mean 95%?")]
    [InlineData($"{Cpu}, above = 100%", "above", "never fires")]
    [InlineData($"{Cpu}, below = 10", "below", "did you mean 10%?")]
    [InlineData($"{Cpu}, below = 0", "below", "never less than")]
    [InlineData($"{Cpu}, above = 10GiB", "above", "which is a size")]
    [InlineData($"{Cpu}, above = 90%, overrides.db.above = 95", "overrides.db.above", "did you mean 95%?")]
    [InlineData("metric = system.filesystem.utilization, reaches = 95", "reaches", "did you mean 95%?")]
    [InlineData("""query = "rate(errors_total[5m]) / rate(requests_total[5m])", above = 5""", "above", "did you mean 5%?")]
    [InlineData("query = system_cpu_utilization_ratio, above = 95", "above", "did you mean 95%?")]
    [InlineData("""query = "avg(max_over_time(system_memory_utilization[5m]))", below = 5""", "below", "did you mean 5%?")]
    [InlineData("query = \"system_cpu_utilization_ratio > 95\"", "query", "did you mean 0.95?")]
    [InlineData("metric = hw.ups.utilization, above = 95", "above", "did you mean 95%?")]
    [InlineData("query = \"95 < system_cpu_utilization_ratio\"", "query", "did you mean 0.95?")]
    [InlineData("query = \"up > 0 and system_cpu_utilization_ratio > 95\"", "query", "did you mean 0.95?")]
    [InlineData("query = system_cpu_utilization_ratio, above = 90%, overrides.db.above = 95", "overrides.db.above", "did you mean 95%?")]
    [InlineData("query = \"100 * system_cpu_utilization_ratio\", above = 95%", "above", "did you mean 95?")]
    [InlineData("query = \"100 - avg(100 * free / total)\", above = 95%", "above", "did you mean 95?")]
    [InlineData("metric = check.duration, above = 500", "above", "such as 500ms")]
    [InlineData("metric = check.duration, above = 1s, clear = 0.5", "clear", "such as 0.5ms, 0.5s")]
    [InlineData("metric = system.uptime, below = 10", "below", "10s or 10m")]
    public void An_unreachable_threshold_is_refused_but_a_stored_one_is_loaded_and_reported(string body, string field, string hint)
    {
        var error = PutInvalid("rules", "hot", body);
        Assert.Equal(field, error.Field);
        Assert.Contains(hint, error.Message, StringComparison.Ordinal);

        Store.Update("0.6.0", _ => [new ConfigChange("rules", "hot", body)]);

        var loaded = Reload(Files).Rules;
        Assert.NotNull(loaded.RuleSet.Find("hot"));
        Assert.Contains(hint, Assert.Single(loaded.Problems).Text, StringComparison.Ordinal);
    }

    [Fact]
    public void A_threshold_of_every_duration_metric_requires_a_unit()
    {
        var metrics = KnownMetric.All.Values.Where(metric => metric is { Unit: "s", Name: not "system.linux.boot_time" }).ToList();

        Assert.NotEmpty(metrics);
        Assert.All(metrics, metric =>
        {
            Assert.Contains("must include a unit", PutInvalid("rules", "it", $"metric = {metric.Name}, above = 6").Message);
            Put("rules", "it", $"metric = {metric.Name}, above = 6s");
            Put("rules", "it", $"metric = {metric.Name}, above = 0");
        });
        Put("rules", "it", "metric = system.linux.clock.offset, below = -500ms");
    }

    [Fact]
    public void The_threshold_of_every_default_rule_on_a_duration_can_be_changed()
    {
        var rules = DefaultRules.RuleSet.Rules
            .Where(rule => rule.Comparison is not null && KnownMetric.All.GetValueOrDefault(rule.Metric)?.Unit == "s").ToList();

        Assert.NotEmpty(rules);
        Assert.All(rules, rule => Put("rules", rule.Name, rule.Comparison!.Above ? "above = 7m" : "below = 7m"));
        Assert.Empty(Reload(Files).Rules.Problems);
    }

    [Theory]
    [InlineData("min-size", "10m", 600)]
    [InlineData("max-size", "5s", 5)]
    [InlineData("max-size", "250%", 2)]
    public void A_size_with_another_unit_is_refused_but_a_stored_one_is_loaded_and_reported(string key, string size, long bytes)
    {
        var body = $"http = \"http://a/\", {key} = \"{size}\"";
        var problems = new StoredDurationProblems();
        Assert.Equal("must be a size such as 10KiB", PutInvalid("checks", "it", body).Detail);

        Store.Update("0.6.0", _ => [new ConfigChange("checks", "it", body)]);
        Put("checks", "it", Service.Get("checks", "it").Body);

        var http = Assert.Single(Reload(Files).Checks.Enabled).Task.Http;
        Assert.Equal(bytes, http.MinBytes + http.MaxBytes);
        Assert.Contains($"{key} is {size}, which is read as {bytes} B", Assert.Single(problems.Find(Store.Current)).Text);
    }

    [Theory]
    [InlineData("checks", "ping = a, slower-than = 500", "500ms")]
    [InlineData("checks", "ping = a, every = 30", "30s or 30m")]
    public void Only_units_that_give_a_valid_duration_are_suggested(string kind, string body, string examples) =>
        Assert.EndsWith($"such as {examples}", PutInvalid(kind, "it", body).Detail);

    [Fact]
    public void Every_retention_suggests_days()
    {
        var number = new HoconScalar("400", quoted: false, default);

        Assert.All(
            SettingDefinition.All.Where(setting => setting.IsRetention),
            setting => Assert.EndsWith("400h or 400d", Assert.Throws<HoconException>(() => setting.Parse(number)).Message));
    }

    [Fact]
    public void Validation_reports_every_misleading_value_of_a_file()
    {
        File.WriteAllText(Folder.RulesFile, $"rules.hot {{ {Cpu}, above = 95, for = 60 }}");

        Assert.Matches("for is 60.*above is 95", Assert.Throws<HoconException>(() => CreateRulesFile().Read()).Message);
    }

    [Theory]
    [InlineData("bytes", "10m")]
    [InlineData("seconds", "90%")]
    [InlineData("percent", "1GiB")]
    public void A_limit_must_have_the_unit_of_its_panel(string unit, string limit)
    {
        var board = $"panels = [{{ title = Load, type = value, query = load, unit = {unit}, critical = \"{limit}\" }}]";

        Assert.Equal("panels.0.critical", PutInvalid("boards", "it", board).Field);
    }

    [Fact]
    public void A_limit_of_a_percentage_panel_requires_a_unit_above_1()
    {
        const string Board = "panels = [{ title = Load, type = value, query = load_ratio, unit = percent, warning = # }]";

        var error = PutInvalid("boards", "it", Board.Replace("#", "80", StringComparison.Ordinal));

        Assert.Equal(("panels.0.warning", "must include a unit, such as 80%"), (error.Field, error.Detail));
        Assert.True(Put("boards", "it", Board.Replace("#", "150%", StringComparison.Ordinal)).Created);
    }

    [Fact]
    public void Existing_files_keep_their_meaning_and_are_reported_until_they_are_corrected()
    {
        File.WriteAllText(Folder.RulesFile, $"grouping.repeat = 60000\nrules.hot {{ {Cpu}, above = 95 }}");
        File.WriteAllText(Folder.ChecksFile, "a { ping = a, every = 30000 }");

        var (rules, checks) = Reload(Files);

        Assert.Equal((60_000, 30_000), (rules.RuleSet.Grouping.RepeatIntervalMs, Assert.Single(checks.Enabled).Task.IntervalMs));
        Assert.NotNull(rules.RuleSet.Find("hot"));
        Assert.Equal(["rules.conf (line 1)", "rules.conf (line 2)"], rules.Problems.Select(problem => problem.Source));
        Assert.Contains("checks.a.every is 30000", Assert.Single(checks.Problems).Text, StringComparison.Ordinal);
        Assert.Throws<HoconException>(() => CreateRulesFile().Read());
        Assert.Throws<HoconException>(() => CreateChecksFile().Read());

        File.WriteAllText(Folder.RulesFile, $"grouping.repeat = 1m\nrules.hot {{ {Cpu}, above = 95% }}");
        File.WriteAllText(Folder.ChecksFile, "a { ping = a, every = 30s }");

        (rules, checks) = Reload(Files);
        Assert.Empty(rules.Problems.Concat(checks.Problems));
    }

    [Theory]
    [InlineData("grouping.repeat = 60")]
    [InlineData($"grouping.repeat = 2h, rules.hot {{ {Cpu}, above = 90%, for = 60 }}")]
    [InlineData($"grouping.repeat = 2h, rules.hot {{ {Cpu}, above = 95 }}")]
    public void A_value_that_is_added_to_a_file_does_not_take_effect(string text)
    {
        File.WriteAllText(Folder.RulesFile, "grouping.repeat = 2h");
        Reload(Files);

        File.WriteAllText(Folder.RulesFile, text);

        var loaded = Reload(Files).Rules;
        Assert.Equal(2 * TimeSpan.MillisecondsPerHour, loaded.RuleSet.Grouping.RepeatIntervalMs);
        Assert.Null(loaded.RuleSet.Find("hot"));
        Assert.Contains("rules.conf is invalid", Assert.Single(loaded.Problems).Text, StringComparison.Ordinal);
    }

    /// <summary>A change applies when two polls have seen it.</summary>
    private static AlertingConfig Reload(AlertingConfigService files)
    {
        files.Poll();
        files.Poll();
        return files.Current;
    }
}
