namespace ClusterMonitor.EndToEnd.Actions;

/// <summary>Tests which config files the root helper trusts, and what an operator sees when an action is denied.</summary>
public sealed class ActionAuthorizationTests : IAsyncLifetime
{
    private const string Node = "web-1";
    private const string Policy = "run.hello { command = \"echo hello\", user = nobody }, log = [web]";

    private readonly MonitoredFleet _fleet = new();

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _fleet.DisposeAsync();

    [FactRequires(SystemdContainer.Requirements)]
    public async Task A_config_file_that_another_user_can_modify_allows_no_actions()
    {
        await using var machine = await StartMachineAsync();
        await machine.RunAsync("""cd /given; mv agent.conf actions.conf; echo 'include "actions.conf"' >agent.conf""");
        Assert.Equal("hello\n", (await RunActionAsync()).GetOutputOrThrow());

        await machine.RunAsync("chown nobody /given/agent.conf");
        var otherOwner = await RunActionAsync();
        await machine.RunAsync("chown root /given/agent.conf; chmod 666 /given/actions.conf");
        var writableInclude = await RunActionAsync();

        Assert.Equal([(1, ""), (1, "")], [(otherOwner.ExitCode, otherOwner.Out), (writableInclude.ExitCode, writableInclude.Out)]);
        Assert.Contains("/given/agent.conf", otherOwner.Error, StringComparison.Ordinal);
        Assert.Contains("/given/actions.conf", writableInclude.Error, StringComparison.Ordinal);
    }

    [FactRequires(SystemdContainer.Requirements)]
    public async Task A_config_syntax_error_is_reported_to_the_operator_with_its_file_and_line()
    {
        await using var machine = await StartMachineAsync();
        Assert.Equal("hello\n", (await RunActionAsync()).GetOutputOrThrow());

        await machine.RunAsync(@"printf '\nmonitor.agent.actions.restart = [web' >/given/agent.conf");

        var result = await RunActionAsync();
        Assert.True(result.Error.Contains("/given/agent.conf:2", StringComparison.Ordinal), result.Error);
    }

    [FactRequires(SystemdContainer.Requirements)]
    public async Task Following_a_log_ends_with_an_error_when_the_operator_certificate_is_revoked()
    {
        await using var machine = await StartMachineAsync();
        await machine.StartServiceAsync("web", "ExecStart=sh -c 'echo ready; exec sleep 600'");
        var laptop = Path.Combine(_fleet.Folder, "laptop");
        var token = await _fleet.CreateTokenAsync("operator");
        string[] join = ["login", _fleet.Address, "--token", token, "--data", laptop, "--name", "laptop"];
        (await RunningProgram.RunAsync(Programs.Tui, _fleet.Folder, join)).GetOutputOrThrow();
        var log = _fleet.Start(Programs.Tui, "node", "action", Node, "log", "web", "--follow", "--data", laptop);
        await log.WaitForOutputAsync("ready");

        await _fleet.RunSeedCommandAsync("cert", "revoke", "laptop");

        Assert.Contains("was revoked", (await log.WaitForExitAsync()).Error, StringComparison.Ordinal);
    }

    private async Task<SystemdContainer> StartMachineAsync()
    {
        await _fleet.StartHostedSeedAsync("--no-agent");
        await _fleet.GetStatusAsync();
        return await SystemdContainer.JoinAsync(_fleet, Node, Policy, _fleet.Port);
    }

    private Task<ProgramResult> RunActionAsync() => _fleet.RunTuiAsync("node", "action", Node, "run", "hello", "--yes");
}
