using System.Runtime.Versioning;

namespace ClusterMonitor.EndToEnd.Installation;

/// <summary>
/// Runs the shell scripts of the packages against stub programs that print <c>NAME [CONFIG] (FALLBACK CONFIG) ARGUMENTS</c>.
/// </summary>
[UnsupportedOSPlatform("windows")]
public sealed class LauncherTests : IDisposable
{
    private const string AllPrograms = "Seed NodeAgent Tui";
    private const string ProgramStub = """
        #!/bin/sh
        echo "${0##*/}${MONITOR_CONFIG+ [$MONITOR_CONFIG]}${CLUSTERMONITOR_SERVICE_CONFIG+ ($CLUSTERMONITOR_SERVICE_CONFIG)} $*"
        exit "${STUB_EXIT_CODE:-0}"
        """;

    private readonly string _folder = Directory.CreateTempSubdirectory("clustermonitor-launcher-").FullName;

    public LauncherTests() => WriteScript("bin/systemctl", "#!/bin/sh\necho \"systemctl $*\"\n");

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData(AllPrograms, "", "Tui")]
    [InlineData(AllPrograms, "dashboard frame --size 80x24", "Tui")]
    [InlineData(AllPrograms, "--seed seed.example:4053 --no-mouse --theme light", "Tui")]
    [InlineData(AllPrograms, "--data agent", "Tui")]
    [InlineData(AllPrograms, "agent sample --json", "NodeAgent")]
    [InlineData(AllPrograms, "agent --help", "NodeAgent")]
    [InlineData(AllPrograms, "--log-level debug --data=dir --config:file agent run", "NodeAgent")]
    [InlineData(AllPrograms, "--data agent node list", "Seed")]
    [InlineData(AllPrograms, "node remove agent", "Seed")]
    [InlineData(AllPrograms, "--help", "Seed")]
    [InlineData(AllPrograms, "--version", "Seed")]
    [InlineData("Seed", "", "Seed")]
    [InlineData("Seed Tui", "agent sample", "Seed")]
    [InlineData("NodeAgent Tui", "node list", "Tui")]
    [InlineData("Tui", "agent run", "Tui")]
    [InlineData("NodeAgent", "", "NodeAgent")]
    [InlineData("NodeAgent", "backup file", "NodeAgent")]
    [InlineData("NodeAgent", "--data", "NodeAgent")]
    public async Task Selects_the_program_for_the_command(string installed, string arguments, string expected)
    {
        Install(installed);
        Assert.Equal($"{expected} {arguments}".TrimEnd(), await RunAsync($"clustermonitor {arguments}"));
    }

    [Theory]
    [InlineData("node list --json", "Tui")]
    [InlineData("--wide --data dir node list", "Tui")]
    [InlineData("query up", "Tui")]
    [InlineData("", "Tui")]
    [InlineData("--help", "Seed")]
    [InlineData("node", "Seed")]
    [InlineData("node lis", "Seed")]
    [InlineData("--wide backup query", "Seed")]
    public async Task The_client_of_a_seed_runs_the_listed_commands_with_the_config_of_the_seed(string arguments, string expected)
    {
        Install("Seed");
        CreateService();
        WriteScript("usr/lib/clustermonitor/Seed/cli/client-commands", ":\nnode:list\nquery:*\n");
        Assert.StartsWith("Seed ", await RunAsync($"clustermonitor {arguments}"), StringComparison.Ordinal);

        WriteScript("usr/lib/clustermonitor/Seed/client/Tui", ProgramStub);
        Assert.Equal($"{expected} (etc/seed.conf) {arguments}".TrimEnd(), await RunAsync($"clustermonitor {arguments}"));
    }

    [Fact]
    public async Task Finds_programs_under_the_other_prefix()
    {
        Install("NodeAgent", prefix: "local");
        Install("Seed");
        Assert.Equal("NodeAgent agent sample", await RunAsync("clustermonitor agent sample"));
    }

    [Fact]
    public async Task Skips_a_program_of_a_release_without_the_command()
    {
        Install("Seed");
        WriteScript("usr/lib/clustermonitor/Tui/Tui", ProgramStub);
        Assert.Equal("Seed", await RunAsync("clustermonitor"));
    }

    [Fact]
    public async Task Skips_a_program_of_a_release_that_parses_other_commands()
    {
        Install("Seed NodeAgent");
        WriteScript("usr/lib/clustermonitor/NodeAgent/cli/service.sh", "");
        Assert.Equal("Seed agent sample", await RunAsync("clustermonitor agent sample"));
    }

    [Theory]
    [InlineData("Seed")]
    [InlineData("NodeAgent")]
    public async Task Tells_the_program_not_to_run_its_own_default_command(string program)
    {
        Install(program);
        WriteScript($"usr/lib/clustermonitor/{program}/{program}", "#!/bin/sh\necho \"$CLUSTERMONITOR_LAUNCHER\"\n");
        Assert.Equal("clustermonitor", await RunAsync("clustermonitor --data dir"));
    }

    [Theory]
    [InlineData("job backup -- true", "NodeAgent --config etc/agent.conf agent job backup -- true\n0")]
    [InlineData("--config mine job backup true", "NodeAgent --config etc/agent.conf agent --config mine job backup true\n0")]
    [InlineData("join host", "clustermonitor-agent: this name provides only the job command (see clustermonitor --help)\n2")]
    [InlineData("", "clustermonitor-agent: this name provides only the job command (see clustermonitor --help)\n2")]
    public async Task The_name_of_the_agent_runs_only_jobs(string arguments, string expected)
    {
        Install("NodeAgent");
        CreateService();
        Assert.Equal(expected, await RunAsync($"clustermonitor-agent {arguments} 2>&1; echo $?"));
    }

    [Fact]
    public async Task Passes_arguments_input_and_exit_code_unchanged()
    {
        Install("Seed");
        WriteScript("usr/lib/clustermonitor/Seed/Seed", "#!/bin/sh\nprintf '[%s]' \"$@\"\ncat\nexit 7\n");
        Assert.Equal(
            "[rule][a b][][*][$HOME]input\n7",
            await RunAsync("echo input | clustermonitor rule 'a b' '' '*' '$HOME'; echo $?"));
    }

    [Theory]
    [InlineData(AllPrograms, "clustermonitor", "Tui (etc/tui.conf)")]
    [InlineData(AllPrograms, "clustermonitor backup file", "Seed (etc/seed.conf) backup file")]
    [InlineData(AllPrograms, "clustermonitor job list", "Seed (etc/seed.conf) job list")]
    [InlineData(AllPrograms, "clustermonitor agent run", "NodeAgent [etc/agent.conf] agent run")]
    [InlineData(AllPrograms, "MONITOR_CONFIG=mine clustermonitor backup file", "Seed [mine] backup file")]
    [InlineData(AllPrograms, "MONITOR_CONFIG= clustermonitor seed run", "Seed [] seed run")]
    [InlineData("Seed", "clustermonitor agent hardware list", "Seed [etc/seed.conf] agent hardware list")]
    [InlineData("Seed", "clustermonitor agent join host", "Seed agent join host")]
    [InlineData("Tui", "clustermonitor seed join host", "Tui (etc/tui.conf) seed join host")]
    public async Task Uses_the_service_config_unless_the_user_selects_one(string installed, string command, string expected)
    {
        Install(installed);
        CreateService();
        Assert.Equal(expected, await RunAsync(command));
    }

    [Theory]
    [InlineData("clustermonitor agent join host", "NodeAgent [etc/agent.conf] agent join host", "agent")]
    [InlineData("clustermonitor seed join --token t host", "Seed [etc/seed.conf] seed join --token t host", "seed")]
    [InlineData(
        "clustermonitor --log-level debug agent join host",
        "NodeAgent [etc/agent.conf] --log-level debug agent join host",
        "agent")]
    public async Task Join_starts_the_service(string command, string expected, string service)
    {
        Install(AllPrograms);
        CreateService();
        Assert.Equal($"{expected} --no-run\nsystemctl enable --now clustermonitor-{service}.service", await RunAsync(command));
    }

    [Theory]
    [InlineData("", "agent join host --no-run")]
    [InlineData("", "agent join host --help")]
    [InlineData("", "agent join host --data=dir")]
    [InlineData("", "--config file agent join host")]
    [InlineData("MONITOR_DATA=dir", "agent join host")]
    [InlineData("rmdir systemd;", "agent join host")]
    public async Task Join_does_not_start_the_service_with_explicit_options_or_without_systemd(string setup, string arguments)
    {
        Install(AllPrograms);
        CreateService();
        Assert.Equal($"NodeAgent [etc/agent.conf] {arguments}", await RunAsync($"{setup} clustermonitor {arguments}"));
    }

    [Fact]
    public async Task Failed_join_does_not_start_the_service()
    {
        Install("NodeAgent");
        CreateService();
        Assert.Equal(
            "NodeAgent [etc/agent.conf] agent join host --no-run\n2",
            await RunAsync("STUB_EXIT_CODE=2 clustermonitor agent join host; echo $?"));
    }

    [Theory]
    [InlineData("NodeAgent", "agent job backup -- tar --help", "agent.conf")]
    [InlineData("NodeAgent", "--log-level debug agent job backup -- true", "agent.conf")]
    [InlineData("Seed", "agent job backup -- true", "seed.conf")]
    public async Task Job_gets_the_service_config_as_an_option(string program, string arguments, string config)
    {
        Install(program);
        CreateService();
        Assert.Equal($"{program} --config etc/{config} {arguments}", await RunAsync($"clustermonitor {arguments}"));
    }

    [Theory]
    [InlineData("clustermonitor agent job")]
    [InlineData("clustermonitor-agent job")]
    public async Task Job_inherits_an_unchanged_environment(string command)
    {
        Install("NodeAgent");
        CreateService();
        WriteScript("usr/lib/clustermonitor/NodeAgent/NodeAgent", "#!/bin/sh\nenv | grep -v '^_=' | sort\n");
        const string variables = "program=mine part=mine config=mine verb=mine";
        Assert.Equal(
            await RunAsync($"{variables} usr/lib/clustermonitor/NodeAgent/NodeAgent"),
            await RunAsync($"{variables} {command} backup -- true"));
    }

    private void CreateService()
    {
        Directory.CreateDirectory(Path.Combine(_folder, "state"));
        Directory.CreateDirectory(Path.Combine(_folder, "systemd"));
    }

    private void Install(string programs, string prefix = "usr")
    {
        foreach (var program in programs.Split(' '))
        {
            var directory = $"{prefix}/lib/clustermonitor/{program}";
            WriteScript($"{directory}/{program}", ProgramStub);
            WriteScript($"{directory}/cli/clustermonitor", Fill("launcher.sh"));
            WriteScript("bin/clustermonitor", Fill("launcher.sh"));
            WriteScript("bin/clustermonitor-agent", Fill("job.sh"));

            string Fill(string template) => File.ReadAllText(Path.Combine(RepositoryPaths.Root, "packaging", template))
                .Replace("@PREFIX@", prefix).Replace("@OTHER_PREFIX@", "local")
                .Replace("@STATE@", "state").Replace("@CONFIG@", "etc").Replace("/run/systemd/system", "systemd");
        }
    }

    private void WriteScript(string name, string text)
    {
        var path = Path.Combine(_folder, name);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        TestScript.Write(path, text);
    }

    private async Task<string> RunAsync(string script) =>
        (await RunningProgram.RunAsync("sh", _folder, "-c", $"export PATH=\"$PWD/bin:$PATH\"; {script}")).GetOutputOrThrow().TrimEnd();
}
