namespace ClusterMonitor.EndToEnd.Collectors;

/// <summary>Searches three nodes, one of which runs a real journald and the helper from the packaged unit files.</summary>
public sealed class LogSearchTests : WebUiTestBase
{
    private const string Error = "upstream timed out <img src=x>";

    [FactRequires(SystemdContainer.Requirements + " tmux chromium")]
    public async Task Finds_an_error_on_one_of_three_nodes_from_the_CLI_the_dashboard_and_the_web_UI()
    {
        await StartAsync($"port = {MonitoredFleet.GetFreePort()}");
        var stopped = Fleet.StartAgent("web-2");
        await using var machine = await SystemdContainer.JoinAsync(Fleet, "web-3", """log = ["sh*", "file:/var/log/*.txt"]""", Fleet.Port);
        await Fleet.WaitForStateAsync("web-2", "up");
        var noMatches = await SearchAsync("no such text");
        Assert.Equal("", noMatches.GetOutputOrThrow());
        Assert.Matches("refused: .*web-2.*install the agent as a Linux service", noMatches.Error);
        Assert.Equal(1, (await SearchAsync("no such text", "--nodes", "web-2,web-3")).ExitCode);
        await stopped.StopAsync();
        await machine.RunAsync($"printf '{Error}\\033[2J\\nall is well\\n' >/tmp/out; echo query timed out >/var/log/app.txt");
        await machine.StartServiceAsync("shop", "ExecStart=tail -f /tmp/out\nLogNamespace=shop");
        await Wait.ForAsync("the error is logged", () => machine.RunAsync("journalctl --all --namespace=shop"), log => log.Contains(Error));

        var cli = await SearchAsync("TIMED OUT");
        Assert.Contains($"web-3 shop.service: {Error}\n", cli.GetOutputOrThrow());
        Assert.Contains("web-3 file:/var/log/app.txt: query timed out", cli.Out);
        Assert.Contains("offline: web-2", cli.Error);

        await using var terminal = await TmuxTerminal.StartAsync(Fleet.Folder, 80, 24, $"XDG_STATE_HOME={Fleet.Folder}");
        await terminal.SendLineAsync($"{string.Join(' ', Programs.GetCommand(Programs.Tui))} --seed {Fleet.Address} --data {Fleet.Data}");
        await terminal.WaitForTextAsync("web-3");
        (string, string)[] steps = [("8", "press / to search"), ("/timed", "timed"), ("Enter", Error), ("f", "live, 2 lines")];
        foreach (var (keys, expected) in steps)
        {
            await terminal.SendKeysAsync(keys);
            await terminal.WaitForTextAsync(expected);
        }

        await SignInAsync("operator");
        await NavigateAsync("logs?text=timed+out&follow=true");
        await WaitForTextAsync("#lines", Error);
        await WaitForTextAsync("#warnings", "Offline web-2");
        await machine.RunAsync("echo timed out again >>/tmp/out");
        await WaitForTextAsync("#lines", "timed out again");
        await terminal.WaitForTextAsync("timed out again");
        await WaitForExpressionAsync("document.querySelectorAll('#lines mark').length === 3");
        await AssertAccessibleAsync();
        await AssertNoOverflowAsync(360);

        await File.WriteAllTextAsync(Path.Combine(Fleet.Data, "rules.conf"), "rules.marker { state = up, nodes = web-3 }");
        await NavigateAsync("alerts?filter=marker");
        await WaitForTextAsync("#alerts", "Logs");
        await Task.WhenAll(Page.WaitForNavigationAsync(), Page.Keyboard.PressAsync("L"));
        await WaitForTextAsync("#lines", "all is well");
        await Page.Keyboard.TypeAsync("/query\n");
        await WaitForTextAsync("#summary", "1 line, 1 node searched");
        Assert.Contains("text=query", Page.Url);

        await NavigateAsync("logs?nodes=web-3&until=2h&text=a*b");
        await WaitForTextAsync("main .empty", "Wildcards");
        await NavigateAsync("logs");
        await WaitForExpressionAsync("document.activeElement.name === 'text'");
        Assert.Equal("true,true,false,false,false", await Page.EvaluateFunctionAsync<string>("""
            async () => {
              const { renderLogsLink } = await import(new URL('../logs/alert-link.js', document.querySelector('[src$="/logs.js"]').src));
              const device = 'snmp-' + '0'.repeat(24);
              return [['n1', null], ['service:a', 'n1'], [device, null], ['service:a', null], ['service:a', device]].map(
                ([node_id, machine_id]) => renderLogsLink({ node_id, machine_id, attributes: {}, since: '2026-01-01' }) !== null).join();
            }
            """));
        AssertNoBrowserErrors();
    }

    private Task<ProgramResult> SearchAsync(params string[] arguments) => Fleet
        .Start(Programs.Seed, ["log", "search", .. arguments, "--seed", Fleet.Address, "--data", Fleet.Data])
        .WaitForExitAsync();
}
