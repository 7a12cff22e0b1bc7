using ClusterMonitor.Seed.Alerting.Checks.Definitions;

namespace ClusterMonitor.Seed.Tests.Alerting.Checks;

public sealed class CheckReaderTests
{
    [Theory]
    [InlineData("shop = \"https://shop.example/\"", CheckKind.Http, "https://shop.example/", "shop.example")]
    [InlineData("db = \"db.example:5432\"", CheckKind.Tcp, "db.example:5432", "db.example")]
    [InlineData("gate = gate.example", CheckKind.Ping, "gate.example", "gate.example")]
    [InlineData("gate = \"fe80::1\"", CheckKind.Ping, "fe80::1", "fe80::1")]
    [InlineData("mail { tls = mail.example }", CheckKind.Tls, "mail.example:443", "mail.example")]
    [InlineData("web { process = nginx, from = all }", CheckKind.Process, "nginx", "")]
    [InlineData("gate = münchen.example", CheckKind.Ping, "xn--mnchen-3ya.example", "xn--mnchen-3ya.example")]
    [InlineData("mail { tls = \"ПРИМЕР.example:25\" }", CheckKind.Tls, "xn--e1afmkfd.example:25", "xn--e1afmkfd.example")]
    [InlineData("web { dns = münchen.example }", CheckKind.Dns, "xn--mnchen-3ya.example", "xn--mnchen-3ya.example")]
    [InlineData("web = \"https://münchen.example/ü\"", CheckKind.Http, "https://münchen.example/ü", "xn--mnchen-3ya.example")]
    public void Parses_the_check_kind_target_and_host(string text, CheckKind kind, string target, string host)
    {
        var check = Assert.Single(Parse(text));
        Assert.Equal((kind, target, host), (check.Task.Kind, check.Task.Target, check.Host));
        Assert.Equal(10_000, check.Task.IntervalMs);
        Assert.NotEqual(0UL, check.Task.Revision);
    }

    [Theory]
    [InlineData(1, 1)]
    [InlineData(5, 2)]
    public void The_default_quorum_does_not_exceed_the_locations(int locations, int quorum) =>
        Assert.Equal(quorum, Assert.Single(Parse($"shop {{ tcp = \"a:1\", locations = {locations} }}")).Quorum);

    [Theory]
    [InlineData("shop = \"ftp://shop.example/\"", "checks.conf:1:8", "must be a URL")]
    [InlineData("shop = \"https://me:secret@shop.example/\"", "checks.conf:1:8", "headers { Authorization")]
    [InlineData("shop = 10.0.5", "checks.conf:1:8", "HOST:PORT")]
    [InlineData("shop = [a]", "checks.conf:1:8", "must be an address or a block, but is a list")]
    [InlineData("shop = shop.test/a", "checks.conf:1:8", "must start with https:// or http://")]
    [InlineData("\"a b\" = shop.example", "checks.conf:1:9", "invalid check name")]
    [InlineData("shop {\n  htp = \"https://shop.example/\" }", "checks.conf:2:9", "did you mean http?")]
    [InlineData("shop { http = \"https://shop.example/\", tcp = \"a:1\" }", "checks.conf:1:6", "http and tcp are mutually exclusive")]
    [InlineData("shop { tcp = \"a:1\", text = hello }", "checks.conf:1:28", "unknown key \"shop.text\"")]
    [InlineData("shop { tcp = \"a:1\", every = 10ms }", "checks.conf:1:29", "must be between 1s and 1d")]
    [InlineData("shop { tcp = \"a:1\", every = 30 }", "checks.conf:1:29", "must include a unit, such as 30s")]
    [InlineData("shop { tcp = \"a:1\", timeout = 11s }", "checks.conf:1:31", "must be between 100ms and 10s")]
    [InlineData("shop { tcp = \"a:1\", quorum = 4 }", "checks.conf:1:30", "must not exceed the number of locations (3)")]
    [InlineData("shop { tcp = \"a:1\", locations = few }", "checks.conf:1:33", "a positive number or \"all\"")]
    [InlineData("shop { http = \"https://a.example/\", status = ok }", "checks.conf:1:46", "HTTP status codes such as 200")]
    [InlineData("web { dns = a.example, match = some }", "checks.conf:1:32", "expected \"all\" or \"any\"")]
    [InlineData("web { process = nginx }", "checks.conf:1:5", "\"from\" is required for this check type")]
    [InlineData("new { version = \"https://a.example/\" }", "checks.conf:1:5", "missing current version")]
    public void Reports_the_position_and_a_hint_for_invalid_config(string text, string position, string hint)
    {
        var e = Assert.Throws<HoconException>(() => Parse(text));
        Assert.StartsWith(position, e.Message, StringComparison.Ordinal);
        Assert.Contains(hint, e.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", 3, true, true)]
    [InlineData("from = all", int.MaxValue, true, true)]
    [InlineData("from = \"web-*\"", 3, true, false)]
    [InlineData("from = [web-1, web-2, web-3, web-4, db-1]", 5, true, true)]
    [InlineData("from { where = europe }", 3, true, false)]
    [InlineData("from { where = europe }, locations = all", int.MaxValue, true, false)]
    [InlineData("locations = 7", 7, true, true)]
    public void Selects_locations_by_name_label_or_count(string text, int locations, bool matchesWeb, bool matchesDb)
    {
        var check = Assert.Single(Parse($"shop {{ tcp = \"a:1\", {text} }}"));
        Assert.Equal(locations, check.LocationCount);
        Assert.Equal(matchesWeb, check.LocationSelector.Matches("WEB-1", new Dictionary<string, string> { ["where"] = "europe" }));
        Assert.Equal(matchesDb, check.LocationSelector.Matches("db-1", new Dictionary<string, string> { ["where"] = "asia" }));
    }

    [Fact]
    public void Parses_http_options_and_changes_the_revision_only_for_probe_settings()
    {
        var check = Assert.Single(Parse("""
            shop {
              http = "https://shop.example/health"
              every = 30s, timeout = 3s, slower-than = 800ms, quorum = 3
              method = post, headers { X-Key = "k" }, status = [200, 204], text = ready
              json { path = "a.0.b", value = ok }, min-size = 10B, max-size = 1MiB, response-headers { Server = "" }
              labels { owner = anna }, runs-on = web-1
            }
            """));
        var http = check.Task.Http;
        Assert.Equal(
            ("POST", "ready", "a.0.b", "ok", 10L, 1L << 20),
            (http.Method, http.Text, http.JsonPath, http.JsonValue, http.MinBytes, http.MaxBytes));
        Assert.Equal([200, 204], http.Statuses);
        Assert.Equal("k", http.Headers["X-Key"]);
        Assert.Equal((800, 3, "web-1", "anna"), (check.MaxResponseTimeMs, check.Quorum, check.HostNodeName, check.Labels["owner"]));

        ulong GetRevision(string text) => Parse(text)[0].Task.Revision;
        Assert.Equal(GetRevision("a { tcp = \"a:1\" }"), GetRevision("a { tcp = \"a:1\", quorum = 1, labels { b = c } }"));
        Assert.NotEqual(GetRevision("a { tcp = \"a:1\" }"), GetRevision("a { tcp = \"a:1\", timeout = 1s }"));
    }

    [Fact]
    public void Parses_tls_options_of_http_checks_and_text_or_json_selectors_of_version_checks()
    {
        var checks = Parse("""
            a { http = "https://a.example/", min-days-valid = 14, tls-skip-verify = on }
            b { http = "https://b.example/" }
            c { version = "https://c.example/", current-version = "1.2", text = "Latest: " }
            d { version = "https://d.example/", current-version = "1.2", json { path = tag_name } }
            """);
        Assert.Equal((14, true), (checks[0].Task.Tls.MinDaysValid, checks[0].Task.Tls.SkipChainValidation));
        Assert.Null(checks[1].Task.Tls);
        Assert.Equal(["Latest: ", "tag_name"], [checks[2].Task.Http.Text, checks[3].Task.Http.JsonPath]);
    }

    [Theory]
    [InlineData("a = \"https://a.example/\"", 14, true)]
    [InlineData("a { tls = a.example }", 14, true)]
    [InlineData("a { tls = a.example, min-days-valid = 30 }", 0, true)]
    [InlineData("a { tls = a.example, min-days-valid = 0 }", 0, false)]
    [InlineData("a { tcp = \"a.example:443\" }", 0, false)]
    public void Certificate_checks_without_days_get_a_default_warning_threshold(string text, int days, bool allowWarnings)
    {
        var task = Parse(text)[0].Task;
        Assert.Equal((days, allowWarnings), (task.DefaultExpiryDays, task.AllowWarnings));
    }

    private static IReadOnlyList<Check> Parse(string text) => CheckReader.Read(HoconReader.Read(text, "checks.conf"));
}
