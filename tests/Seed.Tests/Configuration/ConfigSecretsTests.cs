using ClusterMonitor.Client.Configuration;
using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.Alerting.Checks.Definitions;
using ClusterMonitor.Seed.Configuration;
using ClusterMonitor.Seed.ControlPlane.Store;
using ClusterMonitor.Seed.Tests.Alerting;

namespace ClusterMonitor.Seed.Tests.Configuration;

public sealed class ConfigSecretsTests : ConfigTestBase
{
    private const string Secret = "s3cr3t-value";
    private const string Gotify = $"""type = gotify, url = "https://push.example", token = {Secret}""";

    [Theory]
    [InlineData("http", "https://a.example/?k=***")]
    [InlineData("http", "https://a.example/?page=2&k=***")]
    [InlineData("websocket", "wss://a.example/?***")]
    public void Masked_url_is_refused(string key, string url) => Assert.Equal(key, PutInvalid("checks", "it", $"{key} = \"{url}\"").Field);

    [Theory]
    [InlineData("receivers", $"""type = webhook, url = "https://a.example/{Secret}", authorization = "Bearer {Secret}" """)]
    [InlineData("receivers", $"""type = slack, url = "https://a.example/{Secret}" """)]
    [InlineData("receivers", $"""type = mattermost, url = "https://a.example/{Secret}" """)]
    [InlineData("receivers", $"""type = discord, url = "https://a.example/{Secret}" """)]
    [InlineData("receivers", $"""type = teams, url = "https://a.example/?sig={Secret}" """)]
    [InlineData("receivers", $"""type = email, server = mx, from = "a@b.test", to = "a@b.test", user = ann, password = {Secret}""")]
    [InlineData("receivers", $"""type = ntfy, topic = a, url = "https://a.example/?auth={Secret}", token = {Secret}""")]
    [InlineData("receivers", $"type = telegram, chat = 1, token = {Secret}")]
    [InlineData("receivers", $"""type = matrix, url = "https://a.example", room = "!a:b.example", token = {Secret}""")]
    [InlineData("receivers", Gotify)]
    [InlineData("receivers", $"type = pushover, token = {Secret}, user = {Secret}")]
    [InlineData("receivers", $"type = pagerduty, key = {Secret}")]
    [InlineData("receivers", $"type = opsgenie, key = {Secret}")]
    [InlineData(
        "receivers",
        $"""type = twilio, account = AC00000000000000000000000000000000, from = "+4930123456", to = "+4930123457", token = {Secret}""")]
    [InlineData("receivers", $"type = irc, server = a, to = ann, password = {Secret}, sasl-password = {Secret}, channel-key = {Secret}")]
    [InlineData("checks", $$"""http = "https://a.example/", headers { Authorization = {{Secret}} }""")]
    [InlineData("checks", $"""http = "https://a.example/?a=1&api_key={Secret}" """)]
    [InlineData("checks", $"""http = "https://a.example/?k={Secret}" """)]
    [InlineData("checks", $"""websocket = "wss://a.example/?{Secret}" """)]
    [InlineData("checks", $"""http = "https://a.example/?a=1;token={Secret}" """)]
    [InlineData("checks", $"""http = "https://a.example/health;key={Secret}" """)]
    [InlineData("receivers", $"""type = telegram, chat = 1, token = a, url = "https://a.example/bot123:{Secret}/sendMessage" """)]
    public void Secret_is_never_returned_and_survives_a_round_trip(string kind, string body)
    {
        var result = Put(kind, "it", body);
        var stored = Store.Current.Find(kind, "it")!.Body;

        Assert.DoesNotContain(Secret, $"{result} {Service.List(kind)} {Service.Export(kind)}", StringComparison.Ordinal);
        Assert.DoesNotContain(
            Secret,
            kind == "checks" ? CreateChecksFile().Read().Enabled[0].DisplayTarget
                : CreateRulesFile().ReadReceiver("it").Channel.Destination,
            StringComparison.Ordinal);
        Put(kind, "it", Service.Get(kind, "it").Body);
        Assert.Equal(stored, Store.Current.Find(kind, "it")!.Body);
        Assert.Contains(Secret, stored, StringComparison.Ordinal);
    }

    [Fact]
    public void Secrets_in_files_are_hidden_even_in_invalid_entries()
    {
        File.WriteAllText(Folder.RulesFile, $$"""
            receivers.a { type = slack, url = "https://a.example/{{Secret}}" }
            receivers.b { type = command, command = [/bin/notify, {{Secret}}], environment.KEY = {{Secret}} }
            receivers.c { type = gotfy, url = "https://a.example/{{Secret}}", tokn = {{Secret}} }
            """);
        File.WriteAllText(Folder.ChecksFile, $$"""
            a = "https://ann:{{Secret}}@a.example/"
            b { http = "https://a.example/", header.Authorization = {{Secret}} }
            """);

        var bodies = Redact("receivers", RulesDocument.Read(Folder.RulesFile, _ => null).Receivers.Values)
            .Concat(Redact("checks", ChecksFile.GetEntries(HoconFile.Read(Folder.ChecksFile, _ => null)).Values))
            .ToList();

        Assert.Equal(5, bodies.Count);
        Assert.All(bodies, body => Assert.DoesNotContain(Secret, body, StringComparison.Ordinal));

        IEnumerable<string> Redact(string kind, IEnumerable<HoconObject> blocks) =>
            blocks.Select(block => ConfigSecrets.Redact(Service.FindKind(kind)!, block).ToHocon());
    }

    [Theory]
    [InlineData($"https://a.example:8443/@ann?a=1&token={Secret}", "https://a.example:8443/@ann?a=***&token=***")]
    [InlineData($"https://a.example/?k={Secret}&{Secret}&{Secret}==", "https://a.example/?k=***&***&***")]
    [InlineData($"https://a.example/?url=https://ann:{Secret}@b.example/", "https://a.example/?url=***")]
    public void Target_of_a_check_in_the_file_is_shown_without_secrets(string url, string expected)
    {
        File.WriteAllText(Folder.ChecksFile, $"a = \"{url}\"");

        var check = Assert.Single(CreateChecksFile().Read().Enabled);

        Assert.Equal((url, expected), (check.Task.Target, check.DisplayTarget));
        Assert.DoesNotContain(Secret, Service.Get("checks", "a").Body, StringComparison.Ordinal);
    }

    [Fact]
    public void Every_type_of_check_with_a_URL_masks_its_query_values() => Assert.All(
        CheckCatalog.Types.Where(type => type.Syntax == TargetSyntax.Url),
        type =>
        {
            var url = CheckTarget.AddDefaultScheme(type.Kind, "a.example/?k=");
            Put("checks", "a", $"{type.Key} = \"{url}{Secret}\"\n{(type.Kind == CheckKind.Version ? "current-version = v1" : "")}");

            Assert.Equal($"{url}***", Assert.Single(CreateChecksFile().Read().Enabled).DisplayTarget);
        });

    [Theory]
    [InlineData($"""a = "https://ann:{Secret}@a.example/?token={Secret}" """)]
    [InlineData($"""a.http = "https://ann:a {Secret}@a.example/?api_key=a {Secret}" """)]
    [InlineData($"""a.http = "ftp://{Secret}@a.example/" """)]
    [InlineData($"""a.tcp = "https://a.example/?token={Secret}" """)]
    [InlineData($"""a = "a.example/?token={Secret}" """)]
    [InlineData($"""a = https://ann:{Secret}@a.example/?token={Secret}""")]
    [InlineData($""" "https://a.example/?token={Secret}" = a.example""")]
    [InlineData($$"""a { http = "https://a.example/", headers = "Authorization: {{Secret}}" }""")]
    [InlineData($$"""a { http = "https://a.example/", headers.Authorization = "{{Secret}}\n" }""")]
    public void Error_in_the_checks_file_contains_no_secrets(string text)
    {
        File.WriteAllText(Folder.ChecksFile, text);

        var error = Files.Reload().Checks.File.Error;

        Assert.NotNull(error);
        Assert.DoesNotContain(Secret, error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("receivers", Gotify, """type = gotify, url = "https://other.example", token = "<secret>" """, "token")]
    [InlineData("receivers", Gotify, """type = ntfy, topic = a, url = "https://push.example", token = "<secret>" """, "token")]
    [InlineData(
        "receivers", $"type = pagerduty, key = {Secret}", """type = pagerduty, key = "<secret>", url = "https://b.example" """, "key")]
    [InlineData(
        "receivers", $"""type = slack, url = "https://a.example/{Secret}" """, """type = ntfy, topic = a, url = "<secret>" """, "url")]
    [InlineData("receivers", Gotify, """type = gotify, url = "<secret>", token = new""", "url")]
    [InlineData(
        "checks",
        $"""http = "https://a.example/", headers.A = {Secret}""",
        """http = "https://b.example/", headers.A = "<secret>" """,
        "headers.A")]
    [InlineData(
        "checks", $"""http = "https://a.example/", headers.A = {Secret}""", """http = "https://a.example/", text = "<secret>" """, "text")]
    public void Placeholder_is_rejected_for_another_destination_or_field(string kind, string original, string changed, string field)
    {
        var revision = Put(kind, "it", original).Item.Revision;

        Assert.Equal(field, PutInvalid(kind, "it", changed).Field);
        Assert.Equal(revision, Service.Get(kind, "it").Revision);
    }

    [Theory]
    [InlineData("receivers", $"""type = slack, url = "htps://a.example/{Secret}" """)]
    [InlineData("receivers", $"type = pagerduty, key = [{Secret}]")]
    [InlineData("checks", $"""http = "https://ann:{Secret}@a.example/" """)]
    [InlineData("checks", $"""http = "htps://a.example/?token={Secret}" """)]
    [InlineData("checks", $"""http = "https://a.example/", headers = "Authorization: {Secret}" """)]
    public void Error_does_not_contain_the_secret(string kind, string body) =>
        Assert.DoesNotContain(Secret, PutInvalid(kind, "it", body).Message, StringComparison.Ordinal);

    [Theory]
    [InlineData("type = command, command = [/opt/notify]", "type")]
    [InlineData("type = atom, file = /srv/feed.xml", "type")]
    [InlineData("""type = webhook, url = "file:/srv/url" """, "url")]
    [InlineData("""type = webhook, url = "https://a.example", authorization = "env:TOKEN" """, "authorization")]
    [InlineData("""type = webhook, url = "https://a.example", tls-ca = /srv/ca.pem""", "tls-ca")]
    public void Stored_receiver_cannot_access_the_seed_host(string body, string field)
    {
        Assert.Equal(field, PutInvalid("receivers", "it", body).Field);

        // The same applies to an entry that reaches the store without validation, for example from another seed.
        Store.Update("test", _ => [new ConfigChange("receivers", "it", body)]);
        var rules = CreateRulesFile().ReadOrDefault();
        Assert.Empty(rules.Channels.ByName);
        Assert.Contains("receivers/it is skipped", Assert.Single(rules.Warnings), StringComparison.Ordinal);
    }

    [Fact]
    public void Receiver_is_restricted_unless_an_admin_chose_its_destination()
    {
        Put("receivers", "it", Gotify, Admin);
        Put("receivers", "it", $"{Gotify}, timeout = 5s", Operator);
        Assert.False(CreateRulesFile().ReadReceiver("it").IsRestricted);

        Put("receivers", "it", $"""{Gotify}, url = "https://other.example" """, Operator);
        Assert.True(CreateRulesFile().ReadReceiver("it").IsRestricted);
        var error = PutInvalid("receivers", "it", $"""{Gotify}, url = "https://other.example", restricted = off""", Operator);
        Assert.Equal(QueryRefusal.NotAuthorized, error.Reason);
    }
}
