namespace ClusterMonitor.EndToEnd.Terminal;

/// <summary>Tests the dashboard with real keystrokes in tmux, in GNU screen, and over an SSH connection limited to 20 KB/s.</summary>
public sealed class DashboardTerminalTests : IAsyncLifetime
{
    private readonly MonitoredFleet _fleet = new();

    private string DashboardCommand =>
        string.Join(' ', Programs.GetCommand(Programs.Tui).Append("--data").Append(_fleet.Data).Select(a => $"'{a}'"));

    public async Task InitializeAsync()
    {
        await _fleet.StartHostedSeedAsync();
        await _fleet.WaitForStateAsync("seed", "up");
    }

    public async Task DisposeAsync() => await _fleet.DisposeAsync();

    [FactRequires("tmux screen sshd ssh ssh-keygen")]
    public async Task Renders_handles_keys_and_restores_the_terminal_in_tmux_screen_and_SSH()
    {
        await using var terminal = await TmuxTerminal.StartAsync(_fleet.Folder, 100, 30, $"XDG_STATE_HOME={_fleet.Folder}");
        await VerifyDashboardAsync(terminal, DashboardCommand);

        await terminal.SendLineAsync("mkdir -m 700 screens; export SCREENDIR=$PWD/screens");
        await terminal.SendLineAsync("screen -U -c /dev/null bash --norc --noprofile");
        await terminal.SendLineAsync("clear; echo in $STY");
        await terminal.WaitForTextAsync("in ");
        await VerifyDashboardAsync(terminal, DashboardCommand);
        await terminal.SendLineAsync("exit");

        var port = MonitoredFleet.GetFreePort();
        await using var server = await StartSshServerAsync(port);
        using var proxy = new FaultInjectingProxy(port, bytesPerSecond: 20_000);
        await VerifyDashboardAsync(
            terminal,
            $"ssh -tt -q -F /dev/null -i user -o IdentitiesOnly=yes -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null "
                + $"-p {proxy.Port} {Environment.UserName}@127.0.0.1 "
                + $"XDG_STATE_HOME={_fleet.Folder} LANG=C.UTF-8 {DashboardCommand.Replace("'", "")}");
    }

    [FactRequires("tmux")]
    public async Task A_terminal_without_a_size_gets_80_columns()
    {
        await using var terminal = await TmuxTerminal.StartAsync(_fleet.Folder, 100, 30, $"XDG_STATE_HOME={_fleet.Folder}");
        await terminal.SendLineAsync($"stty rows 0 cols 0; {DashboardCommand}");

        var lines = (await terminal.WaitForTextAsync("1/1")).Split('\n');

        Assert.Equal(80, lines.First(line => line.Contains("1/1", StringComparison.Ordinal)).TrimEnd().Length);
    }

    /// <summary>The stop signal races with the UI thread, so one attempt proves little.</summary>
    [FactRequires("tmux")]
    public async Task Suspending_restores_the_terminal_and_resuming_restores_the_keys()
    {
        await using var terminal = await TmuxTerminal.StartAsync(_fleet.Folder, 80, 24, $"XDG_STATE_HOME={_fleet.Folder}");
        await terminal.SendLineAsync(DashboardCommand);
        for (var attempt = 0; attempt < 15; attempt++)
        {
            await terminal.WaitForTextAsync("1/1");
            await terminal.SendKeysAsync("C-z");
            Assert.DoesNotContain("1/1", await terminal.WaitForTextAsync("Stopped"), StringComparison.Ordinal);
            await terminal.SendLineAsync("clear; fg; echo left $?");
        }

        await terminal.WaitForTextAsync("1/1");
        await terminal.SendKeysAsync("q");
        await terminal.WaitForTextAsync("left 0");
    }

    private static async Task VerifyDashboardAsync(TmuxTerminal terminal, string command)
    {
        await terminal.SendLineAsync($"clear; {command}; stty | grep -c -- -icanon; echo left $?");
        await terminal.WaitForTextAsync("1/1");
        await terminal.SendKeysAsync("Enter");
        await terminal.WaitForTextAsync("availability");
        await terminal.SendLineAsync(":sustained");
        await terminal.WaitForTextAsync("cpu-sustained");
        await terminal.WaitForTextAsync("FIRES WHEN");
        await terminal.SendLineAsync(":events");
        await terminal.WaitForTextAsync("REASON");
        await terminal.SendKeysAsync("q");

        // grep exits with 1 if stty does not report -icanon, which means that canonical mode was restored.
        Assert.DoesNotContain("availability", await terminal.WaitForTextAsync("left 1"), StringComparison.Ordinal);
    }

    /// <summary>Starts an sshd for the current user with temporary host and user keys.</summary>
    private async Task<RunningProgram> StartSshServerAsync(int port)
    {
        foreach (var key in new[] { "host", "user" })
        {
            (await RunningProgram.RunAsync("ssh-keygen", _fleet.Folder, "-q", "-t", "ed25519", "-N", "", "-f", key)).GetOutputOrThrow();
        }

        if (Environment.UserName == "root")
        {
            Directory.CreateDirectory("/run/sshd"); // Privilege separation directory.
        }

        string[] settings =
        [
            $"Port={port}", "ListenAddress=127.0.0.1", $"HostKey={_fleet.Folder}/host", $"AuthorizedKeysFile={_fleet.Folder}/user.pub",
            "StrictModes=no", "UsePAM=no", "PidFile=none",
        ];
        var server = RunningProgram.Start(
            FactRequiresAttribute.FindExecutable("sshd")!,
            _fleet.Folder,
            ["-D", "-e", "-f", "/dev/null", .. settings.SelectMany(s => new[] { "-o", s })]);
        await server.WaitForOutputAsync("Server listening on");
        return server;
    }
}
