using System.Diagnostics;

namespace ClusterMonitor.Seed.Tests.Host.Cli;

/// <summary>Tests the completion scripts and the man page of <c>clustermonitor</c> with the real shells and groff.</summary>
public sealed class ShellIntegrationTests : IDisposable
{
    /// <summary>
    /// Types each argument and a tab into an interactive shell, then prints the completed line. Ctrl+A moves to the start of the line, so
    /// that it can be turned into an echo command. The quotes distinguish the output from the echo of the input.
    /// </summary>
    private const string TerminalScript = """
        zmodload zsh/zpty
        zpty shell "$1"
        zpty -w shell "$2; echo RE''ADY"
        zpty -r shell output '*READY*'
        for line in "${@:3}"; do
            zpty -w shell "clustermonitor $line"$'\t'" E''ND"$'\C-a'"echo BE''GIN "
            zpty -r shell output '*BEGIN*END*'
            print -r -- "${${output##*BEGIN clustermonitor }%% END*}"
        done
        zpty -d shell
        """;

    /// <summary>Stands in for the program. It prints one name, which shows the source and the seed that it was asked for.</summary>
    private const string ProgramScript = """
        #!/bin/sh
        [ "$1" = complete ] || exit 1
        echo "$2-1${4:+-of-${4%:*}}"
        """;

    private static readonly (string Typed, string Completed)[] Completions =
    [
        ("node li", "node list"),
        ("node list --js", "node list --json"),
        ("--seed a:1 no", "--seed a:1 node"),
        ("--data node al", "--data node alert"),
        ("--log-level d", "--log-level debug"),
        ("--log-level=d", "--log-level=debug"),
        ("--config se", "--config seed.conf"),
        ("--config=se", "--config=seed.conf"),
        ("user invite ann --role a", "user invite ann --role admin"),
        ("join-token create --role ag", "join-token create --role agent"),
        ("metric top cpu --by l", "metric top cpu --by last"),
        ("metric history web-1 --csv --si", "metric history web-1 --csv --since"),
        ("report --csv o", "report --csv outages"),
        ("completion z", "completion zsh"),
        ("backup ", "backup seed.conf"),
        ("node show ", "node show nodes-1"),
        ("node show --json n", "node show --json nodes-1"),
        ("--seed a:1 process list n", "--seed a:1 process list nodes-1-of-a"),
        ("metric history web-1 cpu m", "metric history web-1 cpu metrics-1"),
        ("check pause first c", "check pause first checks-1"),
        ("rule edit cpu-busy --node n", "rule edit cpu-busy --node nodes-1"),
        ("rule show r", "rule show rules-1"),
        ("config list k", "config list kinds-1"),
        ("config get routes r", "config get routes routes-1"),
        ("node show see", "node show see"),
        ("rule add s", "rule add s"),
        ("agent job backup -- ls --he", "agent job backup -- ls --he"),
    ];

    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [FactRequires("bash zsh")]
    public Task Bash_completes_commands_options_and_values() =>
        VerifyInTerminalAsync("bash", "bash --norc -i", "source ../_clustermonitor");

    [FactRequires("zsh")]
    public Task Zsh_completes_with_an_autoloaded_script() =>
        VerifyInTerminalAsync("zsh", "zsh -f -i", "bindkey -e; fpath=(${PWD:h} $fpath); autoload compinit; compinit -u -D");

    [FactRequires("zsh")]
    public Task Zsh_completes_with_a_sourced_script() =>
        VerifyInTerminalAsync("zsh", "zsh -f -i", "bindkey -e; autoload compinit; compinit -u -D; source ../_clustermonitor");

    [FactRequires("fish")]
    public async Task Fish_completes_commands_options_and_values()
    {
        const string Script = """
            source ../_clustermonitor
            for line in $argv
                set matches (complete -C "clustermonitor $line" | string split -f 1 \t)
                if set -q matches[1]; echo (string replace -r '[^ ]*$' -- $matches[1] $line); else; echo $line; end
            end
            """;
        await SaveOutputAsync("_clustermonitor", "completion", "fish");

        var output = await RunAsync("fish", ["--no-config", "-c", Script, "--", .. Completions.Select(c => c.Typed)]);

        Assert.Equal(Completions.Select(c => c.Completed), output);
    }

    [FactRequires("groff")]
    public async Task The_man_page_renders_without_warnings_and_shows_the_usage_of_each_command()
    {
        await SaveOutputAsync("clustermonitor.1", "manual");

        var lines = await RunAsync("groff", ["-man", "-ww", "-Tutf8", "-P-cbou", "../clustermonitor.1"]);

        Assert.Contains("clustermonitor dashboard [options]", lines);
        Assert.Contains("clustermonitor login [options] --token TOKEN HOST:PORT", lines);
        Assert.Contains("clustermonitor rule test [options] NAME [KEY=VALUE...]", lines);
        Assert.Contains("clustermonitor alert mute --node 'web-*' --for 2h", lines);
        Assert.DoesNotContain(lines, line => line.EndsWith('\u2010'));
    }

    private async Task VerifyInTerminalAsync(string shell, string command, string setup)
    {
        await SaveOutputAsync("_clustermonitor", "completion", shell);

        var output = await RunAsync("zsh", ["-f", "-c", TerminalScript, "zsh", command, setup, .. Completions.Select(c => c.Typed)]);

        Assert.Equal(Completions.Select(c => c.Completed), output);
    }

    private async Task SaveOutputAsync(string file, params string[] args) =>
        await File.WriteAllTextAsync(_folder.File(file), (await TestCli.RunAsync(args)).Output);

    /// <summary>Runs a program in a directory that contains only seed.conf, and returns the trimmed lines of its output.</summary>
    private async Task<string[]> RunAsync(string program, string[] arguments)
    {
        var directory = Directory.CreateDirectory(_folder.File("work")).FullName;
        await File.WriteAllTextAsync(Path.Combine(directory, "seed.conf"), "");
        var programs = Directory.CreateDirectory(_folder.File("bin")).FullName;
        TestScript.Write(Path.Combine(programs, "clustermonitor"), ProgramScript);
        using var process = Process.Start(new ProcessStartInfo("timeout", ["60", program, .. arguments])
        {
            WorkingDirectory = directory,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            Environment =
            {
                ["HOME"] = _folder.Path,
                ["TERM"] = "dumb",
                ["PATH"] = $"{programs}:{Environment.GetEnvironmentVariable("PATH")}",
            },
        })!;
        var error = process.StandardError.ReadToEndAsync();
        var output = await process.StandardOutput.ReadToEndAsync();
        await process.WaitForExitAsync();
        Assert.Equal((0, ""), (process.ExitCode, await error));
        return output.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
    }
}
