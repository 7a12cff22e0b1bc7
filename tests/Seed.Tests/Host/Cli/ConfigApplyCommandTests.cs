using System.Text.Json;
using System.Text.RegularExpressions;
using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.ControlPlane.Auth.Accounts;
using ClusterMonitor.Seed.Tests.Configuration.Applying;

namespace ClusterMonitor.Seed.Tests.Host.Cli;

public sealed class ConfigApplyCommandTests : CliTestBase
{
    private const string Shop = "checks.shop {\n  http = \"https://shop.example/\"\n  description = \"\"\"a\nb\"\"\"\n}\n";

    [Fact]
    public async Task Files_are_compared_applied_and_pruned()
    {
        var file = Write("repo/shop.conf", Shop);
        Write("repo/more/db.conf", "checks.db = \"db.example:5432\"");
        Write("repo/.git/old.conf", "invalid {");
        var directory = Path.GetDirectoryName(file)!;
        const string Created = "created checks/db\ncreated checks/shop\n2 created, 0 unchanged";

        Assert.Equal((1, $"{Created} (dry run)\n", ""), await RunAsync("config", "diff", directory));
        Assert.Equal((0, $"{Created} (dry run)\n", ""), await RunAsync("config", "apply", directory, "--dry-run"));
        Assert.Equal((0, $"{Created}\n", ""), await RunAsync("config", "apply", directory));
        Assert.Equal((0, "2 unchanged\n", ""), await RunAsync("config", "diff", directory, "--prune"));
        var export = await RunSuccessfullyAsync("config", "export");
        Assert.Equal((0, "2 unchanged\n", ""), await RunAsync(["config", "apply", "-"], new([export])));
        Assert.Equal("checks/db is unchanged\n", await RunSuccessfullyAsync("config", "set", "checks", "db", "tcp = \"db.example:5432\""));
        await RunSuccessfullyAsync("check", "edit", "db", "tcp=db.example:5432");
        Assert.Equal(["config.set checks/db", "config.set checks/shop"], (await ReadAuditLogAsync()).Order());

        Assert.Equal(2, (await RunAsync("config", "apply", file, "--prune")).Code);
        var declined = await RunAsync(["config", "apply", file, "--prune"], new(["n"]));
        Assert.Equal(1, declined.Code);
        Assert.StartsWith("checks/db is not in the files\nDelete this entry? [y/N]", declined.Error, StringComparison.Ordinal);
        var confirmed = await RunAsync(["config", "apply", file, "--prune"], new(["y"]));
        Assert.Equal((0, "deleted checks/db\n1 deleted, 1 unchanged\n"), (confirmed.Code, confirmed.Output));
        Assert.Contains("config.delete checks/db", await ReadAuditLogAsync());
    }

    [Fact]
    public async Task Files_have_the_same_content_however_they_are_saved()
    {
        await RunSuccessfullyAsync("config", "apply", Write("plain.conf", Shop));
        var windows = Shop.Replace("\n", "\r\n").Replace("  ", "\t").TrimEnd();

        foreach (var encoding in new[] { new UTF8Encoding(false), new UTF8Encoding(true), Encoding.Unicode, Encoding.BigEndianUnicode })
        {
            var file = Path.Combine(Folder.Path, "saved.conf");
            await File.WriteAllTextAsync(file, windows, encoding);
            Assert.Equal((0, "1 unchanged\n", ""), await RunAsync("config", "diff", file));
        }

        Assert.Equal(0, (await RunAsync(["config", "diff", "-"], new([$"\ufeff{windows}"]))).Code);
    }

    [Fact]
    public async Task Invalid_input_names_its_place_and_deletes_nothing()
    {
        await RunSuccessfullyAsync("config", "apply", Write("shop.conf", Shop));
        Directory.CreateDirectory(Path.Combine(Folder.Path, "empty"));
        (string Path, string Error)[] inputs =
        [
            (Write("a.conf", "checks.a {\n  ping = a\n  every = often\n}"), "a.conf:3:11: checks/a: "),
            (Write("b.conf", "\nchecks.a { password = ${MISSING} }"), "b.conf:2:23: cannot resolve"),
            (Write("c.conf", "shop { http = a }"), "c.conf:1:15: shop.http is a string; write each entry as KIND.NAME"),
            (Write("d.conf", "rules.a { metric = cpu, above = 5% }"), "d.conf:1:20: rules/a: metric must be a full name"),
            (Write("e.conf", "# nothing\nchecks {}"), "the input has no entries"),
            (Write("f.conf", "include \"gone.inc\"\nchecks.a.ping = a"), "\"gone.inc\" was not found"),
            (Path.GetDirectoryName(Write("linked/a.conf", "checks.a.ping = a"))!, "the target of the link"),
            (Path.Combine(Folder.Path, "empty"), "has no files"),
            (Path.Combine(Folder.Path, "missing.conf"), "file not found"),
        ];
        Directory.CreateSymbolicLink(Path.Combine(Folder.Path, "linked", "more"), "gone");

        foreach (var (path, expected) in inputs)
        {
            var (code, _, error) = await RunAsync("config", "apply", path, "--prune", "--yes");
            Assert.Contains(expected, error, StringComparison.Ordinal);
            Assert.Equal((2, 2), (code, (await RunAsync("config", "diff", path)).Code));
        }

        Assert.StartsWith("checks.shop", await RunSuccessfullyAsync("config", "export"), StringComparison.Ordinal);
        await ReleaseDataDirectoryAsync();
        Assert.Equal(2, (await RunAsync("config", "diff", Path.Combine(Folder.Path, "shop.conf"))).Code);
    }

    [Theory]
    [InlineData("receivers.a { type = slack }", "routes.b.receivers = [a]")]
    [InlineData("boards.a { panels = 1 }", "walls.b.board = a")]
    [InlineData("status-pages.a { groups = 1 }", "maintenance.b { at = \"02:00\", for = 1h, nodes.name = [x], pages = [a] }")]
    public async Task A_reference_to_a_rejected_entry_is_not_another_error(string rejected, string referring)
    {
        var (code, _, error) = await RunAsync("config", "apply", Write("all.conf", $"{rejected}\n{referring}\nchecks.c.every = 1"));

        Assert.Equal(2, code);
        Assert.Equal(["1", "3"], Regex.Matches(error, @"all\.conf:(\d+):").Select(match => match.Groups[1].Value));
    }

    [Fact]
    public async Task Secrets_come_from_the_environment_of_the_command_and_are_not_printed()
    {
        var file = Write("a.conf", "receivers.a { type = slack, url = \"<secret>\", url = ${?HOOK} }\ntokens.ci.role = viewer");
        var environment = new Dictionary<string, string> { ["MONITOR_DATA"] = Folder.Path, ["HOOK"] = "https://a.example/s3cr3t" };

        Assert.Contains("a.conf:1:35: receivers/a: url cannot be <secret>", (await RunAsync("config", "apply", file)).Error);
        var first = await TestCli.RunAsync(["config", "apply", file], environment: environment);
        Assert.Equal("created receivers/a\ncreated tokens/ci\n2 created, 0 unchanged\n", first.Output);
        Assert.Equal((0, "2 unchanged\n", ""), await RunAsync("config", "diff", file));
        environment["HOOK"] += "2";
        Assert.Equal(
            (1, "changed receivers/a\n  - url = \"<secret>\"\n  + url = \"<secret>\"\n1 changed, 1 unchanged (dry run)\n", ""),
            await TestCli.RunAsync(["config", "diff", file], environment: environment));
        Assert.Matches(
            @"^created tokens/b\n  \S{32}\n",
            await RunSuccessfullyAsync("config", "apply", Write("b.conf", "tokens.b.role = viewer"), "--show-secrets"));
    }

    [Fact]
    public async Task Scoped_caller_exports_changes_and_prunes_only_its_checks()
    {
        const string Push = "push = on, every = 1d";
        var stored = $"checks.shop-a {{ ping = a, from = [hidden-node] }}, checks.shop-b {{ {Push} }}, checks.bank {{ {Push} }}";
        await RunSuccessfullyAsync("config", "apply", Write("a.conf", stored));
        var caller = new Caller("otto", Role.Operator, "token") { Scope = AccessRights.CreateScope([], ["shop-*"]) };

        var export = (await AskAsync<ConfigExport>(new ExportConfig { Kind = "checks" })).Text;
        var unchanged = await ApplyAsync(export);
        var outside = await ApplyAsync($"checks.shop-c {{ {Push} }}, checks.bank {{ {Push} }}, boards.a {{}}");
        var result = await ApplyAsync($"checks.shop-a {{ ping = a, every = 1m }}, checks.shop-c {{ {Push} }}");

        Assert.DoesNotMatch("bank|hidden-node", $"{export}{result}");
        Assert.Equal(new ConfigApplyResult { UnchangedCount = 2 }, unchanged);
        Assert.Equal(["boards", "checks"], outside.Errors.Select(error => error.Kind).Distinct().Order());
        Assert.Equal(["Changed shop-a", "Deleted shop-b", "Created shop-c"], result.Changes.Select(c => $"{c.Type} {c.Name}"));
        Assert.Matches("(?s)bank.*hidden-node", await RunSuccessfullyAsync("config", "export"));

        Task<ConfigApplyResult> ApplyAsync(string text) => AskAsync<ConfigApplyResult>(TestConfigStore.Parse(text, prune: true));

        Task<T> AskAsync<T>(IMessage request) => Host.RequestRouter.Ask<T>(new CallerRequest(caller, request), TimeSpan.FromSeconds(30));
    }

    [Theory]
    [InlineData("seed.conf", "monitor.seed.port = 4053", "monitor.seed.web.host = localhost")]
    [InlineData("seed.conf", "", "monitor.seed.history.keep-raw = 7")]
    [InlineData("checks.conf", "a.ping = a", "a.pign = a")]
    [InlineData("checks.conf", "checks.a.ping = a, boards.b.panels = [{ query = up }]", "checks.a { ping = a, every = 5 }")]
    [InlineData("rules.conf", "receivers.a { type = command, command = /bin/true }", "routes = [{ receivers = [b] }]")]
    [InlineData("all.conf", "receivers.a { type = slack, url = \"<secret>\" }, routes.a.receivers = [a]", "routes.a.receivers = [b]")]
    public async Task Files_are_validated_without_a_seed(string name, string valid, string invalid)
    {
        var data = Path.Combine(Folder.Path, "no-seed");

        var accepted = await TestCli.RunAsync(["config", "validate", Write($"valid/{name}", valid), "--data", data]);
        var rejected = await TestCli.RunAsync(["config", "validate", Write($"invalid/{name}", invalid), "--data", data]);
        var directory = await TestCli.RunAsync(["config", "validate", Path.Combine(Folder.Path, "valid"), "--data", data]);

        Assert.True(accepted.Code == 0, accepted.Error);
        Assert.Equal(accepted, directory);
        Assert.Equal((2, ""), (rejected.Code, rejected.Output));
        Assert.False(Directory.Exists(data));
    }

    [Fact]
    public async Task Files_of_the_seed_are_validated_by_default()
    {
        await ReleaseDataDirectoryAsync();
        Assert.Equal(0, (await RunAsync("config", "validate")).Code);
        await File.WriteAllTextAsync(Folder.ChecksFile, "a { ping = a, every = 30 }");

        var (code, _, error) = await RunAsync("config", "validate");

        Assert.Equal(2, code);
        Assert.Contains("checks.conf:1:", error, StringComparison.Ordinal);
    }

    private async Task<List<string>> ReadAuditLogAsync() =>
    [
        .. (await RunSuccessfullyAsync("audit", "list", "--json")).Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Select(line => JsonElement.Parse(line))
            .Select(entry => $"{entry.GetProperty("action")} {entry.GetProperty("target")}"),
    ];

    private string Write(string name, string text)
    {
        var path = Path.Combine(Folder.Path, name);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllText(path, text);
        return path;
    }
}
