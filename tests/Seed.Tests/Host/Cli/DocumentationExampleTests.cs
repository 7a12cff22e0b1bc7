using System.Text.RegularExpressions;
using ClusterMonitor.NodeAgent.Checks;
using ClusterMonitor.NodeAgent.Helper.Actions;
using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.Alerting.Checks.Definitions;
using ClusterMonitor.Seed.Alerting.Outputs;
using ClusterMonitor.Seed.ControlPlane.Store;
using ClusterMonitor.Seed.Host.Cli;
using ClusterMonitor.Seed.Web;
using ClusterMonitor.Seed.Web.StatusPage;
using ClusterMonitor.Tui.Rendering;

namespace ClusterMonitor.Seed.Tests.Host.Cli;

/// <summary>Verifies that the commands and config examples in the documentation are valid as written.</summary>
public sealed class DocumentationExampleTests
{
    /// <summary>Matches a command up to a comment, a redirection, a pipe or the end of the line.</summary>
    private static readonly Regex CommandRegex = new(
        """(?<=^|^\./|sudo |[(] ?|[|] |&& )clustermonitor( +(?!#)([^\s"'<>|;&()]|"(\\.|[^"\\])*"|'[^']*')+)+""");

    private static readonly Regex ArgumentRegex = new("""([^\s"']|"(\\.|[^"\\])*"|'[^']*')+""");
    private static readonly Regex QuoteRegex = new("""(?:"(?<text>(\\.|[^"\\])*)"|'(?<text>[^']*)')""");
    private static readonly Regex SettingRegex = new(@"\A[a-z][\w.-]* (=|\{) ");

    /// <summary>Matches the ellipses and brackets of a usage synopsis.</summary>
    private static readonly Regex SynopsisRegex = new(@"…| \[|\\\|");

    /// <summary>Matches the errors caused by mentioning a command without its arguments, or with placeholders for values.</summary>
    private static readonly Regex IncompleteCommandRegex = new(
        "^missing argument |[Rr]equired|^(invalid \\S+|unknown command( or argument)?) \"([a-z-]+ )*[A-Z:=_]+\"");

    public static TheoryData<string> DocumentPaths() =>
    [
        .. Directory.GetFiles(Path.Combine(RepositoryPaths.Root, "docs"), "*.md", SearchOption.AllDirectories)
            .Select(file => Path.GetRelativePath(RepositoryPaths.Root, file))
            .Concat(["README.md", "CONTRIBUTING.md"]),
    ];

    [Theory]
    [MemberData(nameof(DocumentPaths))]
    public void Documented_commands_parse_without_errors(string path)
    {
        var document = MarkdownDocument.Load(path);
        var errors = GetErrors(document.GetShellLines())
            .Concat(GetErrors(document.InlineCode.Select(code => SynopsisRegex.Split(code)[0]))
                .Where(e => !IncompleteCommandRegex.IsMatch(e.Error)))
            .ToList();
        Assert.True(errors.Count == 0, string.Join('\n', errors.Select(e => $"{path}: {e.Command}: {e.Error}")));

        static IEnumerable<(string Command, string Error)> GetErrors(IEnumerable<string> lines) =>
            from line in lines
            from command in CommandRegex.Matches(line)
            let error = ValidateCommand(command.Value)
            where error is not null
            select (command.Value, error);
    }

    [Theory]
    [InlineData("clustermonitor metric history web-1 cpu --form 1h", "unknown option --form; did you mean --from?")]
    [InlineData("clustermonitor alert mute --lable rack=a5 --for 1h", "unknown option --lable; did you mean --label?")]
    [InlineData("clustermonitor metric top cpu -k x", "invalid --count \"x\": must be between 1 and 1000")]
    [InlineData("clustermonitor chekc", "unknown command \"chekc\"; did you mean `clustermonitor check list`?")]
    [InlineData("clustermonitor node list --jsno", "unknown option --jsno; did you mean --json?")]
    [InlineData("clustermonitor incident update 7", "missing argument TEXT; expected ID TEXT")]
    [InlineData("clustermonitor incident update 7 -- --", null)]
    public void Validation_error_names_the_invalid_option(string line, string? error) => Assert.Equal(error, ValidateCommand(line));

    [Theory]
    [MemberData(nameof(DocumentPaths))]
    [LinuxOnly]
    public void Documented_config_blocks_load_without_errors(string path) =>
        Assert.All(MarkdownDocument.Load(path).GetCodeBlocks("hocon"), LoadConfig);

    [Theory]
    [InlineData("monitor.seed.port = 4053")]
    [InlineData("# seed.conf\nmonitor.seed.prot = 4053")]
    [InlineData("# agent.conf\nmonitor.agent.actions.restrat = [nginx.service]")]
    [InlineData("# rules.conf\nrules.memory-full.abvoe = 90%")]
    [InlineData("# checks.conf\nshop { http = \"https://shop.example/\", evrey = 1m }")]
    public void A_config_block_with_an_unknown_key_or_no_file_name_is_rejected(string block) =>
        Assert.True(Record.Exception(() => LoadConfig(block)) is HoconException or UserError or FormatException);

    [Theory]
    [MemberData(nameof(DocumentPaths))]
    public void Documented_JSON_blocks_parse(string path) =>
        Assert.All(MarkdownDocument.Load(path).GetCodeBlocks("json"), block => JsonElement.Parse(block));

    [Theory]
    [InlineData("docs/alerts.md")]
    [InlineData("docs/checks.md")]
    [InlineData("docs/notifications.md")]
    [InlineData("docs/web.md")]
    [InlineData("docs/reference/rules.md")]
    [InlineData("docs/reference/checks.md")]
    [InlineData("docs/reference/receivers.md")]
    [InlineData("docs/reference/web.md")]
    [InlineData("docs/reference/sign-in.md")]
    [InlineData("docs/reference/status-pages.md")]
    [InlineData("docs/reference/web-server.md")]
    [InlineData("docs/reference/logs.md")]
    [InlineData("docs/reference/jobs.md")]
    public void Inline_settings_are_valid_HOCON(string path) => Assert.All(
        MarkdownDocument.Load(path).InlineCode.Where(code => SettingRegex.IsMatch(code) && !code.Contains('…')),
        code => HoconReader.Read(code, path));

    /// <summary>Loads a code block as the config file named on its first line.</summary>
    private static void LoadConfig(string block)
    {
        using var folder = new TemporaryFolder();
        var path = folder.File("example.conf");
        var secretPath = folder.File("secret");
        File.WriteAllText(secretPath, "https://secret.example/");
        File.WriteAllText(path, Regex.Replace(block, "\"file:/[^\"]+\"", $"\"file:{secretPath}\""));
        var channels = new ChannelDependencies(TimeProvider.System, _ => null);
        switch (block.Split('\n')[0])
        {
            case "# rules.conf":
                var store = new StaticConfigSource(ConfigSnapshot.Empty);
                Assert.Empty(new RulesFile(path, channels.GetEnvironmentVariable, channels, store).Read().Warnings);
                break;
            case "# checks.conf":
                Assert.NotEmpty(CheckReader.Read(HoconFile.ReadWithOverrides(path, channels.GetEnvironmentVariable, null, null)));
                break;
            case "# seed.conf" or "# agent.conf" or "# tui.conf":
                var settings = SettingsLoader.Load(new Dictionary<string, string> { ["MONITOR_CONFIG"] = path }, HoconObject.Empty);
                Assert.Empty(settings.Warnings);

                // Keys in free-form blocks are validated by the components that read them, not by the settings loader.
                WebSettings.From(settings, new DataFolder("data"), TimeProvider.System);
                StatusPageSettings.From(settings);
                SeedStorageOptions.FromSettings(settings);
                Output.LoadAll(settings, channels);
                CheckPermissions.FromSettings(settings);
                ActionPermissions.FromSettings(settings);
                ThemeCatalog.Read(settings);
                break;
            default:
                throw new FormatException("The first line of a hocon block must name its file, such as \"# seed.conf\".");
        }
    }

    private static string? ValidateCommand(string line)
    {
        var arguments = ArgumentRegex.Matches(line).Select(word => QuoteRegex.Replace(word.Value, "${text}")).ToList();
        return SeedCommands.Build(TestCli.CreateContext()).Validate(arguments[1..]);
    }
}
