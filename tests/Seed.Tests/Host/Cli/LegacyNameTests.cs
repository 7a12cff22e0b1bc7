using ClusterMonitor.Client.Fleet;
using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.Alerting.Checks.Definitions;
using ClusterMonitor.Seed.Configuration;
using ClusterMonitor.Seed.ControlPlane.Store;
using ClusterMonitor.Seed.Host.Cli;
using ClusterMonitor.Seed.Tests.Alerting.Notifications;
using ClusterMonitor.Tui.Commands;

namespace ClusterMonitor.Seed.Tests.Host.Cli;

public sealed class LegacyNameTests : IDisposable
{
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("legacy-names-");

    private string RulesPath => Path.Combine(_directory.FullName, "rules.conf");

    public void Dispose() => _directory.Delete(recursive: true);

    [Theory]
    [InlineData("Tui", "ack a1 {0} x", "--why", "--reason")]
    [InlineData("Tui", "silence a1 --for 1h {0} x", "--why", "--reason")]
    [InlineData("Tui", "action web-1 restart nginx {0} x", "--why", "--reason")]
    [InlineData("Tui", "action web-1 log nginx {0} x", "--with", "--grep")]
    [InlineData("Seed", "maintenance web-1 --for 1h {0} x", "--why", "--reason")]
    [InlineData("Seed", "web incident open Slow --text x {0} a {0} b", "--service", "--component")]
    public async Task Legacy_options_are_accepted_but_not_listed(string program, string line, string legacy, string current)
    {
        foreach (var name in new[] { legacy, current })
        {
            Assert.Null(Build(TestCli.CreateContext(program)).Validate(line.Replace("{0}", name, StringComparison.Ordinal).Split(' ')));
        }

        string[] help = [.. line.Split(' ').TakeWhile(word => word != "{0}"), "--help"];
        foreach (var args in new[] { help, ["completion", "fish"], ["manual"] })
        {
            // Man pages escape hyphens, and fish writes long options as "-l name".
            var words = (await RunAsync(program, args))
                .Replace("\\-", "-", StringComparison.Ordinal).Replace("-l ", "--", StringComparison.Ordinal)
                .Replace("\\fB", " ", StringComparison.Ordinal).Split([' ', '\n', '\\', '\'', '"', ',']);
            Assert.Contains(current, words);
            Assert.DoesNotContain(legacy, words);
        }
    }

    [Fact]
    public async Task The_legacy_action_command_is_accepted_but_not_listed()
    {
        Assert.Equal(await RunAsync("Tui", ["action", "--help"]), await RunAsync("Tui", ["do", "--help"]));
        Assert.Null(Build(TestCli.CreateContext("Tui")).Validate(["do", "web-1", "end", "1"]));
        Assert.DoesNotContain("mean do?", Build(TestCli.CreateContext("Tui")).Validate(["doo"]), StringComparison.Ordinal);

        var listedNames = (await RunAsync("Tui", ["--help"])).Split('\n').Select(line => line.Trim().Split(' ', ',')[0]).ToList();
        Assert.Contains("action", listedNames);
        Assert.DoesNotContain("do", listedNames);
    }

    [Theory]
    [InlineData("places = 5", "locations = 5")]
    [InlineData("agree = 3", "quorum = 3")]
    [InlineData("any-chain = on", "tls-skip-verify = on")]
    [InlineData("answer-headers { Server = nginx }", "response-headers { Server = nginx }")]
    [InlineData("at-least = 10B", "min-size = 10B")]
    [InlineData("at-most = 10B", "max-size = 10B")]
    [InlineData("days = 30", "min-days-valid = 30")]
    public void Check_keys_have_the_same_effect_under_both_names(string legacy, string current)
    {
        Assert.Equal(Read(current), Read(legacy));
        Assert.NotEqual(Read(""), Read(legacy));

        var validKeys = Assert.Throws<HoconException>(() => Read("unknown = 1")).Message.Split(' ', ',', ')');
        Assert.Contains(validKeys, key => key == current.Split(' ')[0]);
        Assert.DoesNotContain(legacy.Split(' ')[0], validKeys);

        static (CheckTask, int, int) Read(string setting)
        {
            var text = $"base {{ enabled = off, {setting} }}\nshop = ${{base}} {{ enabled = on, http = \"https://shop.example/\" }}";
            var check = Assert.Single(CheckReader.Read(HoconReader.Read(text, "checks.conf")));
            return (check.Task, check.LocationCount, check.Quorum);
        }
    }

    [Theory]
    [InlineData("sign-of-life", "calm", "repair", "why", "stay")]
    [InlineData("heartbeat", "stable-for", "remediate", "reason", "idle-timeout")]
    public void Rules_file_keys_are_read_under_both_names(string heartbeat, string stableFor, string remediate, string reason, string idle)
    {
        var rules = ReadRules($$"""
            {{heartbeat}} { url = "https://ping.example/", every = 2m }
            flapping.{{stableFor}} = 3m
            rules.web { service = down, {{remediate}} = restart nginx, {{remediate}}-wait = 5s, {{remediate}}-limit = 7 }
            rules.copy = ${rules.web}
            maintenance.weekly { days = sunday, {{reason}} = updates }
            receivers.chat { type = irc, server = irc.example, to = "#ops", {{idle}} = 1m }
            """);
        Assert.Empty(rules.Warnings);
        Assert.Equal(TimeSpan.FromMinutes(2), rules.Heartbeat!.Interval);
        Assert.Equal(180_000, rules.Flapping.StableForMs);
        Assert.Equal(new RemediationConfig("restart", "nginx", 5_000, 7), rules.Find("copy")!.Remediation);
        Assert.Equal("updates", Assert.Single(rules.MaintenanceSchedules).Reason);
        Assert.Contains("idle-timeout", rules.Channels.ByName["chat"].Definition, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("flapping.calm = 30", "flapping.calm")]
    [InlineData("flapping.stable-for = 30", "flapping.stable-for")]
    [InlineData("rules.web { service = down, repair-wait = 30 }", "rules.web.repair-wait")]
    [InlineData("rules.web { service = down, remediate-wait = 30 }", "rules.web.remediate-wait")]
    public void Durations_without_a_unit_are_reported_under_the_name_in_the_file(string text, string key) =>
        Assert.StartsWith($"{key} is 30,", Assert.Throws<HoconException>(() => ReadRules(text)).Problem, StringComparison.Ordinal);

    [Theory]
    [InlineData("days = soon", "shop.days must be ")]
    [InlineData("min-days-valid = soon", "shop.min-days-valid must be ")]
    [InlineData("agree = 9", "shop.agree (9) must not exceed ")]
    [InlineData("answer-headers { Server = [] }", "shop.answer-headers.Server must be ")]
    public void Check_errors_use_the_name_in_the_file(string setting, string expected)
    {
        var file = HoconReader.Read($"shop {{ http = \"https://shop.example/\", {setting} }}", "checks.conf");
        Assert.StartsWith(expected, Assert.Throws<HoconException>(() => CheckReader.Read(file)).Problem, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("rules.web { service = down, repair = nginx }", "rules.web.repair must be ")]
    [InlineData("sign-of-life = 1", "sign-of-life must be ")]
    [InlineData("sign-of-life { url = \"https://ping.example/\", every = 1s }", "sign-of-life.every must be ")]
    public void Rules_file_errors_use_the_name_in_the_file(string text, string expected) =>
        Assert.StartsWith(expected, Assert.Throws<HoconException>(() => ReadRules(text)).Problem, StringComparison.Ordinal);

    [Theory]
    [InlineData("--why")]
    [InlineData("--reason")]
    public void Usage_errors_use_the_option_name_on_the_command_line(string option) =>
        Assert.Contains(option, Build(TestCli.CreateContext("Tui")).Validate(["ack", "a1", option]), StringComparison.Ordinal);

    [Fact]
    public void Different_values_under_both_names_are_rejected() => Assert.StartsWith(
        "flapping.calm is the former name of flapping.stable-for, which is set to a different value in ",
        Assert.Throws<HoconException>(() => ReadRules("flapping { calm = 1m, stable-for = 2m }")).Problem,
        StringComparison.Ordinal);

    [Fact]
    public void A_rule_is_sent_for_replay_with_legacy_keys()
    {
        var definition = ReadRules("rules.web { service = down, remediate = restart nginx }").Find("web")!.Definition;
        var block = HoconReader.Read(definition, "web");
        Assert.Equal(["service", "repair"], block.Fields.Select(f => f.Key));
        Assert.Equal("nginx", RuleReader.Read("web", block)!.Remediation!.Target);
    }

    [Fact]
    public void Maintenance_is_sent_and_saved_with_the_key_that_the_previous_release_reads()
    {
        var command = new MaintenanceDraft("web-*", "sunday", "02:00", "2h", "UTC", "updates").ToCommand("weekly", "ann", out _)!;
        var sent = HoconReader.Read(command.Maintenance, command.Name);
        Assert.Equal(["nodes", "days", "from", "to", "zone", "why"], sent.Fields.Select(f => f.Key));

        new RulesFileWriter(RulesPath, _ => null, NotificationTestData.CreateDependencies(), StaticConfigSource.Empty)
            .Add("maintenance", command.Name, sent, "");
        var saved = Assert.IsType<HoconObject>(HoconFile.Read(RulesPath, _ => null).Find("maintenance.weekly"));
        Assert.Equal(["nodes", "days", "from", "to", "zone", "why"], saved.Fields.Select(f => f.Key));
    }

    [Theory]
    [InlineData("heartbeat", "", "/ping")]
    [InlineData("sign-of-life", "", "/ping")]
    [InlineData("heartbeat", "heartbeat", "/hook")]
    [InlineData("sign-of-life", "heartbeat", "/ping")]
    public async Task Notify_test_sends_a_heartbeat_unless_a_receiver_has_that_name(string argument, string receiver, string expectedPath)
    {
        await using var server = FakeHttpServer.WithResponse("200 OK", "OK");
        await File.WriteAllTextAsync(
            RulesPath,
            $"sign-of-life.url = \"{server.Url}/ping\"\n"
                + (receiver.Length > 0 ? $"receivers.{receiver} {{ type = webhook, url = \"{server.Url}/hook\" }}" : ""));
        var (code, _, error) = await TestCli.RunSeedAsync(["notify", "test", argument, "--data", _directory.FullName]);
        Assert.Equal((0, ""), (code, error));
        Assert.Equal(expectedPath, Assert.Single(server.Requests).Target);
    }

    private static ProgramRunner Build(ProgramContext context) =>
        context.Name == "Seed" ? SeedCommand.Build(context) : TuiCommand.Build(context);

    private static async Task<string> RunAsync(string program, string[] args)
    {
        using var output = new StringWriter { NewLine = "\n" };
        var context = new ProgramContext(
            program, output, output, TimeProvider.System, new Random(1), new Dictionary<string, string>(), TerminalStatus.None);
        Assert.Equal(0, await Build(context).RunAsync(args));
        return output.ToString();
    }

    private RuleSet ReadRules(string text)
    {
        File.WriteAllText(RulesPath, text);
        return new RulesFile(RulesPath, _ => null, NotificationTestData.CreateDependencies(), StaticConfigSource.Empty).Read();
    }
}
