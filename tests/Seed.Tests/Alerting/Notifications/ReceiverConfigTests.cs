using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.Alerting.Outbound;
using ClusterMonitor.Seed.ControlPlane.Store;

namespace ClusterMonitor.Seed.Tests.Alerting.Notifications;

public sealed class ReceiverConfigTests
{
    [Fact]
    [LinuxOnly]
    public void Parses_the_documented_examples()
    {
        var receivers = NotificationTestData.ParseReceivers("""
            mail { type = email, server = "mx.example.org", user = monitor, password = "env:SMTP_PASSWORD", from = "monitor@example.org", to = ["ops@example.org", "boss@example.org"] }
            relay { type = email, server = "127.0.0.1:25", tls = none, from = "monitor@example.org", to = "ops@example.org" }
            hook { type = webhook, url = "env:HOOK", format = slack, quiet { from = "22:00", to = "06:00" } }
            sms { type = twilio, account = ACaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa, token = "file:/run/secrets/twilio", from = "+15005550006", to = "+4930123456" }
            push { type = ntfy, topic = my-topic }
            chat { type = irc, server = irc.example.org, to = "#ops", nickserv-password = "env:NICK" }
            feed { type = atom, file = /srv/www/alerts.xml, entries = 50 }
            script { type = command, command = ["/usr/local/bin/page", --loud], environment { TOKEN = "env:TOKEN" }, timeout = 10s }
            gone = null
            """);

        Assert.Equal(["chat", "feed", "hook", "mail", "push", "relay", "script", "sms"], receivers.ByName.Keys);
        Assert.Equal("email to ops@example.org, boss@example.org via mx.example.org:587", receivers.ByName["mail"].Channel.Destination);
        Assert.Equal("Slack webhook at env:HOOK", receivers.ByName["hook"].Channel.Destination);
        Assert.Equal(TimeSpan.FromSeconds(10), receivers.ByName["script"].SendTimeout);
    }

    [Theory]
    [InlineData("a { type = pigeon }", "rules.conf:1:12: receivers.a.type has invalid value \"pigeon\": must be one of")]
    [InlineData("a { type = emal, server = x }", "did you mean email?")]
    [InlineData("a { tpye = email }", "receivers.a: missing key \"type\"")]
    [InlineData("a = 5", "receivers.a must be an object, not a number")]
    [InlineData("a {\n type = ntfy\n topik = x\n}", "receivers.a: missing key \"topic\"")]
    [InlineData("a {\n type = ntfy\n topic = x\n pririty = 5\n}", "rules.conf:4:")]
    [InlineData("a { type = ntfy, topic = \"a/b\" }", "receivers.a.topic must be 1 to 64 letters")]
    [InlineData(
        "a { type = ntfy, topic = x, url = \"ftp://x\" }",
        "receivers.a.url has invalid value \"ftp://x\": must be an http:// or https:// URL without credentials, such as")]
    [InlineData("a { type = ntfy, topic = x, timeout = 1h }", "must be a duration between 1s and 10m")]
    [InlineData("a { type = email, server = x, from = \"a@b.c\", to = \"Ops <ops@x>\" }", "must be a plain email address")]
    [InlineData("a { type = email, server = x, from = \"a@b.c\", to = [] }", "receivers.a.to must be a non-empty list, got a list")]
    [InlineData("a { type = email, server = x, from = \"a@b.c\", to = \"o@x.y\\r\\nDATA\" }", "must be a non-empty single-line string")]
    [InlineData(
        "a { type = email, server = x, tls = none, user = u, password = \"env:P\", from = \"a@b.c\", to = \"o@x.y\" }",
        "to avoid sending the password unencrypted")]
    [InlineData("a { type = irc, server = x, to = \"#ops,#all\" }", "must be a channel such as #ops")]
    [InlineData("a { type = command, command = [notification] }", "an absolute executable path")]
    [InlineData("a { type = command, command = [\"C:\\tools\\notify.exe\"] }", HoconFile.BackslashHint)]
    [InlineData("a { type = atom, file = alerts.xml }", "receivers.a.file must be an absolute path, got \"alerts.xml\"")]
    [InlineData(
        "a { type = twilio, account = AC1, token = \"env:T\", from = \"+15005550006\", to = \"+1500\" }", "must be an account SID")]
    [InlineData("\"a b\" { type = ntfy, topic = x }", "invalid receiver name")]
    public void Reports_the_position_and_cause_of_invalid_config(string text, string expected)
    {
        var e = Assert.Throws<HoconException>(() => NotificationTestData.ParseReceivers(text));

        Assert.Contains(expected, e.Message, StringComparison.Ordinal);
        Assert.StartsWith("rules.conf:", e.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Rejects_an_inline_secret_without_echoing_it()
    {
        var e = Assert.Throws<HoconException>(() => NotificationTestData.ParseReceiver("type = ntfy, topic = x, token = tk_verysecret"));

        Assert.DoesNotContain("verysecret", e.Message, StringComparison.Ordinal);
        Assert.Contains("env:NAME or file:/PATH", e.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Definition_ignores_formatting_but_changes_with_values()
    {
        var receiver = NotificationTestData.ParseReceiver("type = ntfy, topic = x");

        Assert.Equal(receiver.Definition, NotificationTestData.ParseReceiver("type=ntfy\ntopic : x").Definition);
        Assert.NotEqual(receiver.Definition, NotificationTestData.ParseReceiver("type = ntfy, topic = y").Definition);
    }

    [Fact]
    public void Resolves_and_redacts_secrets_from_environment_variables_and_files()
    {
        var file = Path.GetTempFileName();
        File.WriteAllText(file, "from a file\n");
        var redactor = new SecretRedactor(name => name == "TOKEN" ? "from a variable" : null);

        Assert.Equal("from a variable", redactor.Resolve(Secret.TryParse("env:TOKEN")!));
        Assert.Equal("from a file", redactor.Resolve(Secret.TryParse($"file:{file}")!));
        Assert.Equal("*** and ***", redactor.Scrub("from a variable and from a file"));
        Assert.Contains(
            "env:NONE", Assert.Throws<SecretException>(() => redactor.Resolve(new Secret("env:NONE"))).Message, StringComparison.Ordinal);
        Assert.Null(Secret.TryParse("file:relative"));
        Assert.Null(Secret.TryParse("env:"));
        File.Delete(file);
    }
}
