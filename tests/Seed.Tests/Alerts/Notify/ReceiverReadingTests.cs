using ClusterMonitor.Seed.Alerts.Rules;

namespace ClusterMonitor.Seed.Tests.Alerts.Notify;

public sealed class ReceiverReadingTests
{
    [Fact]
    public void The_examples_of_the_docs_are_understood()
    {
        var set = Pages.Receivers("""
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

        Assert.Equal(["chat", "feed", "hook", "mail", "push", "relay", "script", "sms"], set.ByName.Keys);
        Assert.Equal("mail to ops@example.org, boss@example.org by mx.example.org:587", set.ByName["mail"].Channel.Where);
        Assert.Equal("slack to env:HOOK", set.ByName["hook"].Channel.Where);
        Assert.Equal(TimeSpan.FromSeconds(10), set.ByName["script"].Patience);
    }

    [Theory]
    [InlineData("a { type = pigeon }", "rules.conf:1:12: receivers.a.type is \"pigeon\"; it must be one of")]
    [InlineData("a { type = emal, server = x }", "did you mean email?")]
    [InlineData("a { tpye = email }", "receivers.a has no type")]
    [InlineData("a = 5", "receivers.a is a plain value")]
    [InlineData("a {\n type = ntfy\n topik = x\n}", "receivers.a has no topic")]
    [InlineData("a {\n type = ntfy\n topic = x\n pririty = 5\n}", "rules.conf:4:")]
    [InlineData("a { type = ntfy, topic = \"a/b\" }", "receivers.a.topic is \"a/b\"; it must be up to 64 letters")]
    [InlineData("a { type = ntfy, topic = x, url = \"ftp://x\" }", "receivers.a.url is \"ftp://x\"; it must be an address such as")]
    [InlineData("a { type = ntfy, topic = x, timeout = 1h }", "it must be a duration from 1s to 10m")]
    [InlineData("a { type = email, server = x, from = \"a@b.c\", to = \"Ops <ops@x>\" }", "it must be a plain mail address")]
    [InlineData("a { type = email, server = x, from = \"a@b.c\", to = [] }", "receivers.a.to is a list; it must be a list of at least one")]
    [InlineData("a { type = email, server = x, from = \"a@b.c\", to = \"o@x.y\\r\\nDATA\" }", "it must be a text in one line")]
    [InlineData(
        "a { type = email, server = x, tls = none, user = u, password = \"env:P\", from = \"a@b.c\", to = \"o@x.y\" }",
        "a password does not go over an open line")]
    [InlineData("a { type = irc, server = x, to = \"#ops,#all\" }", "it must be a channel such as #ops")]
    [InlineData("a { type = command, command = [notification] }", "the absolute path of a program")]
    [InlineData("a { type = atom, file = alerts.xml }", "receivers.a.file is \"alerts.xml\"; it must be an absolute path")]
    [InlineData(
        "a { type = twilio, account = AC1, token = \"env:T\", from = \"+15005550006\", to = \"+1500\" }", "it must be an account SID")]
    [InlineData("\"a b\" { type = ntfy, topic = x }", "can't name a receiver")]
    public void A_mistake_names_place_key_and_remedy(string text, string expected)
    {
        var e = Assert.Throws<HoconException>(() => Pages.Receivers(text));

        Assert.Contains(expected, e.Message, StringComparison.Ordinal);
        Assert.StartsWith("rules.conf:", e.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_secret_in_the_file_itself_is_refused_and_not_repeated()
    {
        var e = Assert.Throws<HoconException>(() => Pages.Receiver("type = ntfy, topic = x, token = tk_verysecret"));

        Assert.DoesNotContain("verysecret", e.Message, StringComparison.Ordinal);
        Assert.Contains("env:NAME or file:/PATH", e.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_receiver_that_reads_the_same_is_the_same()
    {
        var one = Pages.Receiver("type = ntfy, topic = x");

        Assert.Equal(one.Definition, Pages.Receiver("type=ntfy\ntopic : x").Definition);
        Assert.NotEqual(one.Definition, Pages.Receiver("type = ntfy, topic = y").Definition);
    }

    [Fact]
    public void Secrets_are_found_in_variables_and_files_and_are_cut_out_of_what_is_said()
    {
        var file = Path.GetTempFileName();
        File.WriteAllText(file, "from a file\n");
        var vault = new SecretRedactor(name => name == "TOKEN" ? "from a variable" : null);

        Assert.Equal("from a variable", vault.Reveal(Secret.TryParse("env:TOKEN")!));
        Assert.Equal("from a file", vault.Reveal(Secret.TryParse($"file:{file}")!));
        Assert.Equal("*** and ***", vault.Scrub("from a variable and from a file"));
        Assert.Contains(
            "env:NONE", Assert.Throws<SecretException>(() => vault.Reveal(new Secret("env:NONE"))).Message, StringComparison.Ordinal);
        Assert.Null(Secret.TryParse("file:relative"));
        Assert.Null(Secret.TryParse("env:"));
        File.Delete(file);
    }

    [Fact]
    public void A_secret_that_was_written_anew_makes_the_file_another_one_and_the_receiver_too()
    {
        var (rules, secret) = (Path.GetTempFileName(), Path.GetTempFileName());
        File.WriteAllText(secret, "old");
        File.WriteAllText(rules, $"receivers.push {{ type = ntfy, topic = x, token = \"file:{secret}\" }}");
        var file = new RulesFile(rules, _ => null, Pages.World());
        var before = file.Changed()!.Channels.ByName["push"];
        Assert.Null(file.Changed());

        File.WriteAllText(secret, "newer");
        var after = file.Changed()!.Channels.ByName["push"];
        Assert.NotEqual(before.Definition, after.Definition);
        Assert.Null(file.Changed());
        File.Delete(rules);
        File.Delete(secret);
    }
}
