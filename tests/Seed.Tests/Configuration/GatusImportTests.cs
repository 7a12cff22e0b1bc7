using ClusterMonitor.Seed.Configuration.Import;

namespace ClusterMonitor.Seed.Tests.Configuration;

public sealed class GatusImportTests : CheckImportTestBase
{
    private const string Http = "https://a.example/";

    [Fact]
    public void Config_is_imported_with_alerts_overrides_and_maintenance()
    {
        var report = Import("""
            storage: { type: sqlite }
            maintenance: { start: "23:00", duration: 1h, every: [Monday] }
            alerting:
              slack:
                webhook-url: https://chat.example/all
                default-alert: { failure-threshold: 5 }
                overrides: [{ group: core, webhook-url: "https://chat.example/core" }]
              custom: { url: "https://a.example/", method: POST, body: '{"text": "[ENDPOINT_NAME] costs $$5"}' }
              discord: { webhook-url: "${DISCORD_URL}" }
            endpoints:
            - name: API
              group: core
              url: https://a.example/
              method: POST
              graphql: true
              body: "{ a }"
              ui: { hide-url: true }
              conditions: ["[STATUS] == 200"]
              alerts: [{ type: slack }, { type: discord, enabled: false }]
            external-endpoints:
            - { name: backup, token: t, heartbeat: { interval: 1h30m } }
            """);

        AssertStored("checks", "core-api", """
            title = API, group = core, every = 1m, timeout = 10s, retries = 4, labels.notify-gatus-slack-core = yes
            body = "{\"query\":\"{ a }\"}", content-type = application/json
            """);
        AssertStored("checks", "backup", "push = true, every = 90m");
        AssertStored("receivers", "gatus-slack-core", "url = \"https://chat.example/core\"");
        AssertStored("receivers", "gatus-custom", """body = "{\"text\": \"{{name}} costs $5\"}" """);
        AssertStored("maintenance", "gatus-maintenance", "days = [monday], for = 1h, nodes.labels.imported-from = gatus");
        var skipped = Assert.Single(report.Entries, entry => entry.Change.Length == 0);
        Assert.Contains("environment variable", skipped.Reason, StringComparison.Ordinal);
        Assert.Contains(
            "not imported: ui; look for an equivalent in the settings of the check",
            report.Entries.Single(entry => entry.Name == "core-api").Notes);
        Assert.Contains("these sections are not imported: storage; configure the seed separately if you need them", report.Warnings);
        Assert.Empty(report.Entries.First(entry => entry.Name == "gatus-custom").Notes);
    }

    [Fact]
    public void Keys_that_Gatus_ignores_cause_a_warning_instead_of_notes()
    {
        var report = Import("""
            defaults: { interval: 1m }
            alerting: { slack: { webhook-url: "https://chat.example/", channel: a }, webhook: { url: "https://a.example/" } }
            endpoints:
            - name: a
              url: tcp://a.example:1
              timeout: 5s
              client: { retries: 1 }
              conditions: ["[CONNECTED] == true"]
              alerts: [{ type: slack, failure-threshold: 1, severity: high }, { type: webhook }]
            """);

        Assert.All(report.Entries, entry => Assert.Equal(("created", ""), (entry.Change, string.Concat(entry.Notes))));
        Assert.Contains(
            "unknown keys are ignored, as they are in Gatus; check them for typos: "
                + "alerting.slack.channel, alerting.webhook, alerts.severity, defaults, endpoints.client.retries, endpoints.timeout",
            report.Warnings);
    }

    [Fact]
    public void Empty_alert_setting_keeps_the_default_of_the_provider()
    {
        Import("""
            alerting: { slack: { webhook-url: "https://chat.example/", default-alert: { failure-threshold: 5 } } }
            endpoints: [{ name: a, url: "tcp://a:1", conditions: ["[CONNECTED] == true"], alerts: [{ type: slack, failure-threshold: }] }]
            """);

        AssertStored("checks", "a", "retries = 4");
    }

    [Theory]
    [InlineData("client: { proxy-url: $PROXY }", "variable PROXY; provide its value")]
    [InlineData("client: { proxy-url: 'http://proxy.example' }", "an agent with direct access")]
    [InlineData("enabled: '${ENABLED:false}'", "remove the default value")]
    public void Reason_for_skipping_an_endpoint_names_the_fix(string settings, string expected) =>
        Assert.Contains(expected, ImportEndpoint(Http, "[STATUS] == 200", settings).Reason, StringComparison.Ordinal);

    [Theory]
    [InlineData(Http, "[STATUS] < 300; [STATUS] >= 200; [STATUS] != 204", "status = [200-203, 205-299]")]
    [InlineData(Http, "[STATUS] == any(200, 429); [RESPONSE_TIME] <= 300", "status = [200, 429], slower-than = 300ms")]
    [InlineData(Http, "[CERTIFICATE_EXPIRATION] > 49h", "status = [100-999], min-days-valid = 3")]
    [InlineData(Http, "[BODY] == pat(*a b*); [BODY] != pat(*c*)", "text = a b, not-text = c")]
    [InlineData(Http, "[BODY] == 1.0", """regex = "(?s)\\A\\s*(1\\.0)\\s*\\z" """)]
    [InlineData(Http, "[BODY].a[0].b > 5", """json = [{ path = a.0.b, op = ">=", value = 6 }]""")]
    [InlineData(Http, "[BODY].c != []; [BODY].d == {}", """json = [{ path = c, op = "!=", value = "[]" }, { op = "=", value = "{}" }]""")]
    [InlineData(Http, "len([BODY].a) > 1", """json = [{ path = "len(a)", op = ">=", value = 2 }]""")]
    [InlineData(Http, "len([BODY]) == 3", """json = [{ path = "len($)", op = "=", value = 3 }]""")]
    [InlineData(Http, "len([BODY]) > 0", """not-regex = "\\A(\\[\\s*\\])?\\z" """)]
    [InlineData(Http, "has([BODY].errors) == false", """json = [{ path = "has(errors)", op = "=", value = false }]""")]
    [InlineData(Http, "[STATUS] == 999", "status = [999]")]
    [InlineData(Http, "has([BODY].c) == true", """json = [{ path = c, op = "!=", value = "null" }]""")]
    [InlineData(Http, "[STATUS] == any(200, 302)", "status = [200, 302-302]")]
    [InlineData(Http, "[BODY] != pat(*</e>*)", """not-regex = "(?s)\\A\\s*(.*/*</*e/*>/*.*)\\s*\\z" """)]
    [InlineData("ws://a.example/", "[CONNECTED] == true", """headers.Origin = "http://localhost/" """)]
    [InlineData("tcp://a.example:22", "[CONNECTED] == false", """tcp = "a.example:22", invert = true""")]
    [InlineData("starttls://a.example:587", "[CONNECTED] == true", """smtp = "a.example:587", tls = starttls""")]
    [InlineData("grpcs://a.example:443", "[BODY].status == SERVING", """grpc = "a.example:443", tls = implicit""")]
    [InlineData(Http, "[DOMAIN_EXPIRATION] > 720h", "domain = a.example, min-days-valid = 30")]
    public void Conditions_are_converted(string url, string conditions, string expected)
    {
        Assert.Equal("", ImportEndpoint(url, conditions).Reason);

        AssertStored("checks", "it", expected);
    }

    [Theory]
    [InlineData(Http, "len([BODY].a) > many")]
    [InlineData(Http, "has([BODY].errors) == maybe")]
    [InlineData(Http, "[IP] == 10.0.0.1")]
    [InlineData(Http, "[BODY].a == any(1, 2)")]
    [InlineData(Http, "[BODY].a == [BODY].b")]
    [InlineData(Http, "[BODY].a != [1 2]")]
    [InlineData(Http, "[BODY].a == null")]
    [InlineData(Http, "[BODY] == a; [BODY] == b")]
    [InlineData(Http, "[STATUS] == 200; [CONNECTED] == false")]
    [InlineData("icmp://a.example", "[STATUS] == 200")]
    public void Endpoint_is_skipped_if_a_condition_has_no_equivalent(string url, string conditions)
    {
        Assert.Contains(conditions.Split("; ")[^1], ImportEndpoint(url, conditions).Reason, StringComparison.Ordinal);
        Assert.Empty(Service.List("checks").Items);
    }

    [Theory]
    [InlineData(Http, "[BODY].a == 1", "", "weaker condition: a response that becomes invalid JSON")]
    [InlineData(Http, "[BODY].a != 1", "", "stricter condition: a comparison with !=")]
    [InlineData(Http, "[CONNECTED] == false", "headers: { X-Key: a }", "weaker condition, because the check is inverted")]
    [InlineData(Http, "[RESPONSE_TIME] < 300", "", "stricter condition: the response time")]
    [InlineData(Http, "[BODY].a < 5", "", "stricter condition: a missing or non-numeric a")]
    [InlineData("tcp://a.example:1", "[CONNECTED] == true", "body: PING", "weaker condition: does not wait")]
    [InlineData("ws://a.example/", "[CONNECTED] == true", "", "weaker condition: does not wait")]
    [InlineData("ws://a.example/", "[BODY] == pat(*a*)", "body: b", "weaker condition: the text can be in any response")]
    [InlineData("icmp://a.example", "[CONNECTED] == true", "", "weaker condition: a probe sends up to three")]
    [InlineData("10.0.0.1", "[DNS_RCODE] == NOERROR", "dns: { query-name: a, query-type: A }", "stricter condition: the answer")]
    [InlineData("grpc://a.example:1", "[CONNECTED] == true", "", "stricter condition: the health status")]
    public void Report_names_a_condition_that_differs(string url, string conditions, string settings, string expected) =>
        Assert.Contains(ImportEndpoint(url, conditions, settings).Notes, note => note.StartsWith(expected, StringComparison.Ordinal));

    [Fact]
    public void Foreign_file_and_excessive_aliases_are_rejected()
    {
        var aliases = string.Concat(Enumerable.Range(1, 40).Select(i => $"a{i}: &a{i} [*a{i - 1}, *a{i - 1}]\n"));

        Assert.Contains("not a Gatus config", Assert.Throws<UserError>(() => Import("groups: []")).Message, StringComparison.Ordinal);
        Assert.Contains(
            "too large", Assert.Throws<UserError>(() => Import($"a0: &a0 x\n{aliases}endpoints: []")).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Variables_are_expanded_once_and_an_unset_variable_skips_its_entry()
    {
        const string Text = """
            endpoints:
            - { name: a, url: "tcp://$HOST:1", body: "\0pa$$word$1 ${KEY}", enabled: ${ON}, conditions: &c ["[CONNECTED] == true"] }
            - { name: b, url: "tcp://$HOST:1", enabled: $UNSET, conditions: *c }
            """;
        var request = new ImportConfig
        {
            Format = "gatus",
            Files = { new ImportFile { Name = "a.yaml", Text = Text } },
            Variables = { ["HOST"] = "a.example", ["KEY"] = "$HOST$$", ["ON"] = "false" },
        };

        var report = GatusConverter.Convert(request, Service).Apply(Admin);

        AssertStored("checks", "a", """tcp = "a.example:1", send = "\\x00pa$word $HOST$$", enabled = false""");
        Assert.Contains("variable UNSET", report.Entries[1].Reason, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("endpoints:\n  - name: a\n\turl: b")]
    [InlineData("debug: true\nendpoints:\n\t- name: a")]
    [InlineData("debug: true\nweb:\n\tport: 1")]
    public void Tab_is_reported_in_its_line(string yaml) =>
        Assert.StartsWith("config.yaml:3:", Assert.Throws<UserError>(() => Import(yaml)).Message, StringComparison.Ordinal);

    private ImportReport Import(string yaml) => Import("gatus", new ImportFile { Name = "config.yaml", Text = yaml });

    private ImportedEntry ImportEndpoint(string url, string conditions, string settings = "") => Assert.Single(Import(
        $"endpoints: [{{ name: it, url: '{url}', conditions: {JsonSerializer.Serialize(conditions.Split("; "))}, {settings} }}]").Entries);
}
