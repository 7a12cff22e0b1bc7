using ClusterMonitor.Client.Configuration;
using ClusterMonitor.Tui.Forms;
using ClusterMonitor.Tui.Forms.Config;

namespace ClusterMonitor.Tui.Tests.Forms;

public sealed class EntryFormTests : EntryFormTestBase
{
    [Fact]
    public void Obvious_input_is_completed()
    {
        ConfigEditor.Add(_state, ConfigKind.Checks);
        Set("URL", "www.shop.example/health");
        Assert.Equal("shop.example", GetField("Name").Default);
        Set("Name", " My Shop ");
        Set("Interval", "60s");
        Set("Fail if slower than", "800ms");
        Set("Request headers", "Accept: text/html, text/plain, X-Token=a=b");
        var put = Save();

        Assert.Equal(("My-Shop", "*"), (put.Name, put.Precondition.IfNoneMatch.Single()));
        AssertBody(
            """
            http = "https://www.shop.example/health", every = 60s, slower-than = 800ms
            headers { Accept = "text/html, text/plain", X-Token = "a=b" }
            """,
            put);
    }

    [Fact]
    public void Every_duration_field_requires_a_unit()
    {
        var fields = new[] { "checks", "rules", "receivers", "applications" }.SelectMany(EntryTypes.Describe)
            .SelectMany(type => type.Fields)
            .Where(field => field.Type == "duration")
            .ToList();

        Assert.NotEmpty(fields);
        Assert.All(fields, field => Assert.Equal((null, "must include a unit, such as 5s, 5m or 5h"), FieldText.Parse(field, "5")));
    }

    [Fact]
    public void Json_comparisons_and_a_multiline_secret_can_be_edited()
    {
        Edit(ConfigKind.Checks, """http = "https://a.example/", body = "<secret>", json = [{ path = a, value = " b" }, { path = c }]""");
        Assert.Equal("a = \" b\", c", GetField("JSON comparisons").Text);
        Set("JSON comparisons", "a = \" b\", c < 5");
        Set("Request body", "\"one\\ntwo\"");
        AssertBody("""http = "https://a.example/", body = "one\ntwo", json = ["a = \" b\"", "c < 5"]""", Save());
    }

    [Fact]
    public void A_mail_check_with_a_tls_setting_keeps_its_type()
    {
        Edit(ConfigKind.Checks, """tls = starttls, smtp = "mail.example:25" """);
        Set("Encryption", "none");
        AssertBody("""tls = none, smtp = "mail.example:25" """, Save());
    }

    [Fact]
    public void A_check_whose_URL_is_secret_can_be_edited()
    {
        Edit(ConfigKind.Checks, """http = "<secret>" """);
        Set("Interval", "1m");
        AssertBody("""http = "<secret>", every = 1m""", Save());
    }

    [Theory]
    [InlineData("text", """ "line \"1\"\nline 2" """)]
    [InlineData("text", """ " ERROR " """)]
    [InlineData("text", """ "\"ok\" ${HOME} {x} 日本 C:\\new" """)]
    [InlineData("text", """ "\"a\\nb\"" """)]
    [InlineData("list", """ ["v=a, b", "\"c\"", "d e"] """)]
    [InlineData("list", """ "a, b" """)]
    [InlineData("multiline", """ "{\n  \"a\": 1\n}\n" """)]
    [InlineData("comparisons", """ ["status = ok", "tags[0] != a, b", "name = \" x\""] """)]
    [InlineData("map", """ { Cache-Control = "no-cache, max-age=0", ETag = "\"abc\"", Accept = "a, b" } """)]
    [InlineData("selector", """ ["web-*", "site=New York"] """)]
    [InlineData("locations", """ { site = "Frankfurt, room 2" } """)]
    public void The_text_of_a_field_represents_its_value_without_loss(string type, string hocon)
    {
        var info = new ReceiverFieldInfo { Type = type };
        var value = ConfigValueText.ParseBody($"value = {hocon}").Fields[0].Value;
        Assert.Equal(value.ToHocon(), FieldText.Parse(info, FieldText.Format(info, value).Trim()).Value!.ToHocon());
    }

    [Fact]
    public void One_save_shows_the_errors_of_the_form_and_of_the_seed()
    {
        ConfigEditor.Add(_state, ConfigKind.Checks);
        Set("URL", "https://shop.example/");
        Set("Name", "shop/eu");
        Set("Interval", "often");
        Set("Expected status codes", "200-299");
        Set("Quorum", "9");

        Assert.Equal("shop/eu", Run<PutConfig>("Save", new QueryRefused { IsInvalidName = true, Detail = "must not contain '/'" }).Name);
        var first = Respond<PutConfig>(new QueryRefused { Field = "status", Detail = "has invalid value" });
        var second = Respond<PutConfig>(new QueryRefused { Field = "quorum", Detail = "is too large" });
        Respond<PutConfig>(new ConfigResult());

        Assert.True(first.DryRun && second.DryRun);
        AssertBody("http = \"https://shop.example/\", quorum = 9", second);
        Assert.Equal("Correct these fields: Interval, Name, Expected status codes, Quorum", _state.Form!.Message.Text);
        Assert.Equal(("has invalid value", "is too large"), (GetField("Expected status codes").Error, GetField("Quorum").Error));
        Assert.Equal(("must not contain '/'", "check"), (GetField("Name").Error, first.Name));
        Assert.Empty(_state.PendingCommands);
    }

    [Fact]
    public void A_name_that_is_in_use_is_reported_at_its_field()
    {
        ConfigEditor.Add(_state, ConfigKind.Checks);
        Set("Type", "tcp");
        Set("Host and port", "db:5432");
        Run<PutConfig>("Save", new QueryRefused { Reason = QueryRefusal.PreconditionFailed });
        Assert.Equal("db already exists; save again to use db-2, or enter a name", GetField("Name").Error);

        Set("Name", "db");
        _state.PendingCommands.Clear();
        Run<PutConfig>("Save", new QueryRefused { Reason = QueryRefusal.PreconditionFailed });
        Assert.Equal("db already exists; enter a different name", GetField("Name").Error);
    }

    [Fact]
    public void Another_check_on_the_same_host_gets_a_free_name()
    {
        ConfigEditor.Add(_state, ConfigKind.Checks);
        Set("URL", "https://shop.example/cart");
        while (_state.Form!.GetRequests(_state).FirstOrDefault(r => r.Request is GetConfig) is { Request: GetConfig query } request)
        {
            request.OnResponse(
                query.Name is "shop.example" or "shop.example-2" ? new ConfigItem() : new QueryRefused { Reason = QueryRefusal.NotFound });
        }

        Assert.Equal("shop.example-3", GetField("Name").Default);
        Assert.Equal("shop.example-3", Save().Name);
    }

    [Fact]
    public void A_device_has_only_the_credentials_of_its_SNMP_version()
    {
        Edit(ConfigKind.Checks, """snmp = sw, user = ann, auth-password = "<secret>", profiles.acme.sys-object-id = "1.3" """);
        Assert.Equal(
            ["Device address", "SNMP version", "User", "Authentication", "Authentication password", "Privacy password"],
            VisibleLabels.Take(6));

        Set("SNMP version", "2c");
        Assert.Equal(["Device address", "SNMP version", "Community", "Interval"], VisibleLabels.Take(4));
        Set("Community", "[secret");
        Assert.True(GetField("Community").IsMasked);
        AssertBody("""snmp = sw, community = "[secret", profiles.acme.sys-object-id = "1.3" """, Save());
    }

    [Theory]
    [InlineData("web-* db-1", "from = [\"web-*\", db-1]")]
    [InlineData("site = fra, site=ams", "from.site = [fra, ams]")]
    public void Locations_are_names_or_labels(string text, string expected)
    {
        Edit(ConfigKind.Checks, "ping = gw");
        Set("Run from", text);
        AssertBody("ping = gw, " + expected, Save());
    }

    [Fact]
    public void A_different_catalog_of_the_seed_replaces_the_form_and_keeps_the_input()
    {
        ConfigEditor.Add(_state, ConfigKind.Checks);
        Set("Name", "cache");
        var redis = new ReceiverTypeInfo { Name = "redis", Fields = { new ReceiverFieldInfo { Key = "redis", Label = "Server" } } };
        _state.Form!.GetRequests(_state).Single()
            .OnResponse(new ConfigKindList { Kinds = { new ConfigKindInfo { EntryTypes = { redis } } } });
        Set("Server", "db:6379");

        Assert.Empty(_state.Form.GetRequests(_state));
        var put = Save();
        Assert.Equal("cache", put.Name);
        AssertBody("redis = \"db:6379\"", put);
    }

    [Fact]
    public void A_seed_without_a_catalog_keeps_the_form()
    {
        ConfigEditor.Add(_state, ConfigKind.Checks);
        var form = _state.Form!;
        form.GetRequests(_state).Single().OnResponse(new ConfigKindList { Kinds = { new ConfigKindInfo { Name = "checks" } } });
        Assert.Same(form, _state.Form);
        Assert.Empty(form.GetRequests(_state));
    }

    [Fact]
    public void Each_built_in_rule_is_valid_and_unchanged_in_its_form()
    {
        using var reader = new StreamReader(Path.Combine(RepositoryPaths.Root, "hocon", "rules.conf"));
        var rules = (Hocon.HoconObject)Hocon.HoconReader.Read(reader.ReadToEnd(), "rules.conf").Find(["rules"])!;
        Assert.All(rules.Fields, rule =>
        {
            _state.Form = null;
            Edit(ConfigKind.Rules, "", rule.Value.ToHocon());
            Assert.DoesNotContain("Type", VisibleLabels);
            _state.Form!.Actions[0].Run(_state);
            Assert.Null(_state.Form);
            Assert.Empty(_state.PendingCommands);
        });
    }

    [Fact]
    public void A_query_is_shown_on_one_line_without_its_comments()
    {
        Edit(ConfigKind.Rules, """query = "sum(a{b=\"#c\"}) # don't page\n  # at night\n  / 2 # half" """);
        Assert.Equal("sum(a{b=\"#c\"}) / 2", GetField("Query").Text);
    }

    [Fact]
    public void Text_that_is_appended_to_a_stored_secret_is_rejected()
    {
        Edit(ConfigKind.Checks, """http = "https://shop.example/", headers.Authorization = "<secret>" """);
        Set("Request headers", "Authorization=<secret>x");
        Assert.Equal("replace all of <secret> with the new value", GetField("Request headers").FindError());
        Set("Request headers", "Authorization=<secret>, Accept=text/html");
        AssertBody("""http = "https://shop.example/", headers { Authorization = "<secret>", Accept = "text/html" }""", Save());
    }

    [Fact]
    public void Changing_the_comparison_moves_the_thresholds()
    {
        Edit(ConfigKind.Rules, "overrides.db-1.above = 5, inhibits.rules = x", builtIn: "metric = a.b, above = 3");
        Set("Fire when", "below");
        AssertBody("above = null, below = 3, overrides.db-1.below = 5, inhibits.rules = x", Save());
    }

    [Fact]
    public void Overrides_are_renamed_removed_and_added_in_order()
    {
        Edit(ConfigKind.Rules, """state = down, overrides { "a*" { for = 1m }, b { for = 2m }, "c*" { for = 3m } }""");
        Set("Override for node", "role=db");
        Set("Override for node", "", index: 1);
        Set("Override for node", "nope.example", index: 3);
        Set("  Severity", "critical", index: 2);

        Assert.EndsWith(
            """{"role=db":{"for":"1m"},"c*":{"for":"3m"},"nope.example":{"severity":"critical"}}}""",
            Save().Body,
            StringComparison.Ordinal);
        Assert.Contains("no node matches \"nope.example\"", _state.Form!.Message.Text, StringComparison.Ordinal);
    }

    [Fact]
    public void An_error_in_an_override_is_shown_at_its_field()
    {
        Edit(ConfigKind.Rules, "process = nginx, overrides.\"db.example\".fewer-than = 2");
        Set("  Count", "0");
        const string Path = "overrides.\"db.example\".fewer-than";
        var rejection = new QueryRefused { Field = Path, Detail = "must be at least 1" };
        Run<PutConfig>("Save", rejection);
        Respond<PutConfig>(rejection);
        Assert.Equal("must be at least 1", GetField("  Count").Error);
    }

    [Fact]
    public void A_rule_with_a_warning_is_saved_only_if_the_same_values_are_saved_again()
    {
        var warning = new FieldWarning { Text = "rules.test.above is 200%, but no", Field = "above", Detail = "the value is too high" };
        var result = new ConfigResult { Warnings = { warning.Text }, FieldWarnings = { warning } };
        Edit(ConfigKind.Rules, "metric = system.cpu.utilization, above = 90%");
        foreach (var threshold in new[] { "200", "300" })
        {
            Set("Threshold", threshold);
            Assert.True(Run<PutConfig>("Save", result).DryRun);
            Assert.Empty(_state.PendingCommands);
            Assert.EndsWith("\nThreshold: the value is too high", _state.Form!.Message.Text, StringComparison.Ordinal);
        }

        Assert.False(Run<PutConfig>("Save", result).DryRun);
        Assert.Null(_state.Form);
    }

    [Theory]
    [InlineData("metric", "Metric", "mem_free", "missing", "metric = mem_free, absent = true, for = 5m")]
    [InlineData("process", "Command", "nginx", null, "process = nginx, for = 5m")]
    [InlineData("state", "States", "down, left", null, "state = [down, left], for = 5m")]
    [InlineData("unit", "Unit name", "nginx", null, "unit = nginx, for = 5m")]
    [InlineData("query", "Query", "up == 0", "any result", "query = \"up == 0\", for = 5m")]
    public void A_rule_needs_only_its_condition(string type, string label, string text, string? comparison, string expected)
    {
        _state.Form = RuleForm.CreateForType(type);
        Set(label, text);
        if (comparison is not null)
        {
            var choice = GetField("Fire when");
            choice.Edit(choice.Options.Zip(choice.OptionLabels).Single(option => option.Second == comparison).First);
        }

        AssertBody(expected, Save());
    }

    [Theory]
    [InlineData("mx", "none", "server = \"mx:25\", tls = none")]
    [InlineData("mx:587", "none", "server = \"mx:587\", tls = none")]
    [InlineData("localhost", null, "server = \"localhost:25\", tls = none")]
    [InlineData("mx:465", null, "server = \"mx:465\", tls = implicit")]
    [InlineData("mx", null, "server = mx")]
    public void The_encryption_and_the_port_of_a_mail_server_match(string server, string? tls, string expected)
    {
        ConfigEditor.Add(_state, ConfigKind.Receivers);
        Set("SMTP server", server);
        Set("Sender address", "a");
        Set("Recipient address", "b, c");
        if (tls is not null)
        {
            Set("Encryption", tls);
        }

        AssertBody($"type = email, from = a, to = [b, c], {expected}", Save());
    }

    [Fact]
    public void An_email_receiver_can_sign_in_with_OAuth()
    {
        Edit(ConfigKind.Receivers, "type = email, server = mx, from = a, to = b, oauth-scope = smtp");
        Set("OAuth token URL", "https://login.example/token");
        Set("OAuth client ID", "app");
        Set("OAuth client secret", "s3cret");

        AssertBody(
            """
            type = email, server = mx, from = a, to = b, oauth-scope = smtp
            oauth-token-url = "https://login.example/token", oauth-client-id = app, oauth-client-secret = s3cret
            """,
            Save());
    }

    [Fact]
    public void Editing_a_receiver_tests_and_saves_it_with_its_secret()
    {
        Edit(ConfigKind.Receivers, """type = email, server = mx, tls = none, from = a, to = b, password = "<secret>", quiet.to = x""");
        Set("Recipient address", "c");
        var test = Run<TestReceiver>("Send test", new CommandSucceeded { Text = "delivered" });
        Assert.Equal(new FormMessage("delivered", true), _state.Form!.Message);

        var put = Save();
        Assert.Equal(put.Body, test.Receiver);
        AssertBody("""type = email, server = mx, tls = none, from = a, to = c, password = "<secret>", quiet.to = x""", put);
    }
}
