using ClusterMonitor.Client.Configuration;
using ClusterMonitor.Hosting.Enrollment;
using ClusterMonitor.Hosting.Net;

namespace ClusterMonitor.Tui.Tests.Forms;

/// <summary>Runs the commands for new nodes in a real shell, for every generated address that a seed accepts.</summary>
[LinuxOnly]
public sealed class JoinCommandTests : IDisposable
{
    private const string Pin = "sha256//a+/=";

    private static readonly JoinToken Token = JoinToken.Create(new byte[32]);

    private static readonly string[] AddressFormats =
        ["{0}:4053", "seed{0}:4053", "[fd00::1%{0}]:4053", "[fd00::1{0}]:4053", "https://[fd00::1%{0}]/path", "https://seed/{0}"];

    private readonly TemporaryFolder _programs = new();

    private readonly JoinCommand[] _commands =
    [
        .. from value in ShellText.Generate(300).Distinct()
        from format in AddressFormats
        let address = format.Replace("{0}", value, StringComparison.Ordinal)
        let seed = HostPort.TryParseSeed(address, null, out var parsed, out _) ? parsed : (HostPort?)null
        where seed is not null
        select new JoinCommand("NodeAgent", seed.Value, Token.ToSecretString(), ShouldWait: false),
    ];

    public void Dispose() => _programs.Dispose();

    [Fact]
    public async Task The_install_command_passes_the_address_to_curl()
    {
        // The command executes the output of curl, so the arguments are written to a copy of the script's output.
        var installer = DownloadCredentials.FromSecretHash(Token.SecretHash);
        TestScript.Write(
            _programs.File("curl"),
            $"#!/bin/sh\nprintf '%s\\000' \"$*\" >&3\ncase $* in *--pinnedpubkey*) ;; *) echo '{installer.Sign("true")}' ;; esac\n");
        var lines = _commands.Select(join => InstallCommand.Format(new CommandSucceeded { PublicKeyPin = Pin }, join));

        var calls = await ShellText.RunAsync("sh", $"exec 3>&1\n{string.Join('\n', lines)}", _programs.Path);

        Assert.Contains(_commands, join => join.Seed is { IsTunnel: true, Host: "fd00::1%eth0" });
        Assert.Contains(_commands, join => join.Seed is { IsTunnel: false, Host: "fd00::1%eth0" });
        Assert.Equal(
            _commands.Select(join => join.Seed.IsTunnel
                ? $"-q -fsSm60 {join.Seed}/install/{installer.Id}"
                : $"-q -sSkm60 --pinnedpubkey {Pin} https://{join.Seed}/install/{join.Token} --noproxy {join.Seed.Host}"),
            calls);
    }

    [Fact]
    public async Task The_join_command_passes_the_address_as_one_argument()
    {
        var script = "clustermonitor() { printf '%s\\000' \"$# $3\"; }\n" + string.Join('\n', _commands.Select(c => c.FormatForShell()));

        Assert.Equal(_commands.Select(join => $"5 {join.Seed}"), await ShellText.RunAsync("sh", script));
    }

    [Fact]
    public async Task The_Kubernetes_commands_pass_the_address_as_one_argument()
    {
        const string Kubectl = "exec 3>&1\nkubectl() { if [ \"$1\" = -n ]; then printf '%s\\000' \"$# $8\" >&3; fi; }\n";
        var script = Kubectl + string.Join('\n', _commands.SelectMany(join => KubernetesSetup.FormatCommands("prod", join)));

        Assert.Equal(_commands.Select(join => $"12 --from-literal=seeds={join.Seed}"), await ShellText.RunAsync("sh", script));
    }

    [Theory]
    [InlineData("id; NodeAgent", "seed:4053", "cm1.x")]
    [InlineData("NodeAgent", "[fd00::1%$(id)]:4053", "cm1.x")]
    [InlineData("NodeAgent", "seed:4053", "cm1.x;id")]
    [InlineData("NodeAgent", "seed:4053", "cm1.x\n")]
    public void A_field_with_shell_syntax_is_rejected(string program, string seed, string token) =>
        Assert.Null(JoinResponse.Read(new CommandSucceeded { Join = new JoinDetails { Program = program, Seed = seed, Token = token } }));

    [Theory]
    [InlineData("NodeAgent", "agent join")]
    [InlineData("Seed", "seed join")]
    [InlineData("Tui", "login")]
    public void The_program_that_joins_selects_the_command(string program, string command) => Assert.Equal(
        $"clustermonitor {command} a:1 --token cm1.x", JoinCommand.TryCreate(program, "a:1", "cm1.x", shouldWait: false)!.FormatAsWords());

    [Fact]
    public void A_pin_with_shell_syntax_is_not_used() =>
        Assert.Null(InstallCommand.Format(new CommandSucceeded { PublicKeyPin = "sha256//$(id)" }, _commands[0]));
}
