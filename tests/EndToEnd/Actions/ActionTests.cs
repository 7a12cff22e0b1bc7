using System.Text.Json;
using System.Text.RegularExpressions;

namespace ClusterMonitor.EndToEnd.Actions;

/// <summary>Tests operator actions and automatic remediation on a node that runs a real systemd.</summary>
public sealed class ActionTests : WebUiTestBase
{
    private const string Node = "web-3";

    private readonly int _webPort = MonitoredFleet.GetFreePort();

    [FactRequires(SystemdContainer.Requirements + " tmux chromium nginx")]
    public async Task Restarts_a_hung_web_server_from_the_dashboard_the_web_UI_and_a_remediation_rule()
    {
        var (port, seed) = (MonitoredFleet.GetFreePort(), MonitoredFleet.GetFreePort());
        await using var nginx = await NginxProxy.StartAsync(Fleet.Folder, port, seed, await CreateCertificateAsync(Fleet.Folder));
        await StartAsync($"port = {seed}, address = \"https://localhost:{port}/monitor/\"");
        await using var machine = await SystemdContainer.JoinAsync(Fleet, Node, "restart = [db, web], log = [web]", Fleet.Port);
        await machine.StartServiceAsync("web", $"ExecStart=busybox httpd -f -p 127.0.0.1:{_webPort} -h /given");
        await WriteConfigAsync(
            "checks.conf", $$"""web { http = "http://127.0.0.1:{{_webPort}}/agent.conf", every = 1s, runs-on = {{Node}} }""");
        await WriteConfigAsync("rules.conf", "rules { service-down.for = 0s }");

        await using var terminal = await TmuxTerminal.StartAsync(Fleet.Folder, 120, 30, $"XDG_STATE_HOME={Fleet.Folder}");
        await terminal.SendLineAsync($"{string.Join(' ', Programs.GetCommand(Programs.Tui))} --seed {Fleet.Address} --data {Fleet.Data}");
        await terminal.WaitForTextAsync(Node);
        var first = await HangWebServerAsync(machine);
        (string, string)[] steps =
            [("3", "web is down"), ("x", "active (running)"), ("Enter", "Confirm restart?"), ("y", "succeeded: active")];
        foreach (var (key, expectedOutput) in steps)
        {
            await terminal.SendKeysAsync(key);
            await terminal.WaitForTextAsync(expectedOutput);
        }

        await terminal.WaitForTextAsync($"{first} is resolved");
        await terminal.SendKeysAsync("7");
        await terminal.WaitForTextAsync($"restarted web.service on {Node}");

        await SignInAsync("operator", initScript: "{ const now = Date.now; Date.now = () => now() + 86_400_000; }");
        await Page.EmulateTimezoneAsync("Asia/Kolkata");
        var second = await HangWebServerAsync(machine);
        await NavigateAsync($"alerts?id={second}");
        await Page.SetViewportAsync(new PuppeteerSharp.ViewPortOptions { Width = 360, Height = 700 });
        await ClickButtonAsync("Actions");
        await ClickButtonAsync("Restart: web.service");
        await WaitForTextAsync("dialog", "Succeeded: active (running)");
        await AssertAccessibleAsync();
        await WaitForTextAsync("#linked", "is resolved");
        await WaitForTextAsync("#alerts", $"ann restarted web.service on {Node}");
        await NavigateAsync("events");
        await WaitForExpressionAsync(
            "[...document.querySelectorAll('tbody tr')].filter(event => /restarted web/.test(event.textContent)).length === 2");
        AssertNoBrowserErrors();

        // With a longer wait, the manual restart above would count as the remediation attempt.
        await WriteConfigAsync(
            "rules.conf", "rules { service-down { for = 0s, remediate = restart web.service, remediate-wait = 1s }, read.state = up }");
        await Wait.ForAsync("the rules are reloaded", () => GetAlertsAsync(), all => all.Any(a => GetString(a, "rule") == "read"));
        await machine.RunAsync("systemctl kill --signal STOP web");
        await Wait.ForAsync(
            "the alert is remediated",
            () => GetAlertsAsync("--since", "1h"),
            all => all.Any(a => GetString(a, "text").EndsWith("(after restart of web.service)", StringComparison.Ordinal)));
        var actions = await GetActionsAsync();
        Assert.Equal([first, second], actions.Take(2).Select(a => GetString(a, "alert")));
        Assert.Equal(["ann", "rule service-down"], actions.Skip(1).Select(a => GetString(a, "who")));
    }

    [FactRequires(SystemdContainer.Requirements)]
    public async Task Reports_a_clear_error_and_records_one_event_for_each_failed_action()
    {
        await Fleet.StartHostedSeedAsync("--no-agent");
        using var proxy = new FaultInjectingProxy(Fleet.Port);
        await using var machine = await SystemdContainer.JoinAsync(Fleet, Node, """
            restart = [slow, gone, "app@*"]
            run.count { command = "echo begun; echo x >>/tmp/count; while [ ! -e /tmp/go ]; do sleep 0.1; done; exit 3", user = nobody }
            """, proxy.Port);

        await AssertActionFailsAsync(
            1, "action \"restart dbus\" is not allowed on this node; see monitor.agent.actions.restart", "restart", "dbus");
        await AssertActionFailsAsync(5, "Unit gone.service not found", "restart", "gone");
        await AssertActionFailsAsync(1, "unit app@root.service not found on this node", "restart", "app@root");
        await AssertActionFailsAsync(1, "terminating process 1 is not allowed", "end", "1");
        var changes = await Fleet.Start(
            Programs.Seed, "node", "changes", Node, "--seed", Fleet.Address, "--data", Fleet.Data).WaitForExitAsync();
        Assert.Contains("restart dbus (rejected)", changes.Out);
        Assert.Contains("restart gone (failed)", changes.Out);

        // A concurrent action is rejected, and the running command survives a dropped connection.
        var first = StartAction("run", "count");
        await first.WaitForOutputAsync("begun");
        Assert.Equal(JsonValueKind.Null, (await GetActionsAsync())[^1].GetProperty("ended").ValueKind);
        await AssertActionFailsAsync(1, "is in progress on this target: run count", "run", "count");
        proxy.CloseConnections();
        await machine.RunAsync("touch /tmp/go");
        Assert.Equal(3, (await first.WaitForExitAsync()).ExitCode);
        Assert.Equal("x", await machine.RunAsync("cat /tmp/count"));
        await Wait.ForAsync("the event has the exit code", GetActionsAsync, all => GetString(all[^2], "text").EndsWith("exit code 3"));

        // A read-only dashboard cannot run actions.
        var token = await Fleet.CreateTokenAsync("viewer");
        var data = Path.Combine(Fleet.Folder, "viewer");
        (await RunningProgram.RunAsync(
            Programs.Tui, Fleet.Folder, "login", Fleet.Address, "--token", token, "--data", data)).GetOutputOrThrow();
        var viewer = await RunningProgram.RunAsync(
            Programs.Tui, Fleet.Folder, "node", "action", Node, "run", "count", "--yes", "--data", data);
        Assert.Equal((1, true), (viewer.ExitCode, viewer.Error.Contains("an operator certificate is required")));
        await Wait.ForAsync(
            "the denial is recorded",
            () => Fleet.GetEventsAsync(),
            all => all.Count(e => GetString(e, "reason").EndsWith("is not authorized to run actions on nodes")) == 1);

        // Actions are not queued while the agent is offline (https://github.com/rundeck/rundeck/issues/1548).
        await machine.RunAsync("systemctl stop clustermonitor-agent");
        await Fleet.WaitForStateAsync(Node, "left");
        await AssertActionFailsAsync(1, "the agent is not connected", "run", "count");
        await machine.RunAsync("systemctl start clustermonitor-agent");
        await Fleet.WaitForStateAsync(Node, "up");
        Assert.Equal("x", await machine.RunAsync("cat /tmp/count"));
        Assert.Equal(7, (await GetActionsAsync()).Count);
    }

    [FactRequires(SystemdContainer.Requirements)]
    public async Task Runs_command_unit_process_and_log_actions_within_the_agent_policy()
    {
        await Fleet.StartHostedSeedAsync("--no-agent");
        await using var machine = await SystemdContainer.JoinAsync(Fleet, Node, """
            start = [crashes], log = [talks], kill = on
            run {
              daemon { command = "sleep 1000 & id -un; read nothing; printf '\\033[2Jdone'", user = nobody }
              endless { command = "sleep 1001 & sleep 1002", user = nobody, timeout = 1s }
            }
            """, Fleet.Port);

        // Background child processes must not block the command (https://github.com/saltstack/salt/issues/13861).
        var daemon = await RunActionAsync("run", "daemon");
        Assert.Equal((0, false), (daemon.ExitCode, daemon.Out.Contains('\e')));
        Assert.Matches("^nobody\n.*done\n$", daemon.Out);

        // A timeout kills all child processes (https://github.com/saltstack/salt/issues/38386).
        await AssertActionFailsAsync(1, "timed out after 1.0s", "run", "endless");
        Assert.Equal("", await machine.RunAsync("pgrep -x sleep || true"));

        // A unit that has hit its start limit can be started again (https://github.com/cockpit-project/bots/pull/6713).
        await machine.StartServiceAsync(
            "crashes", "ExecStart=sh -c 'test -e /tmp/mended && sleep 1003'\nRestart=always\n[Unit]\nStartLimitIntervalSec=1h");
        await Wait.ForAsync(
            "the unit has failed", () => machine.RunAsync("systemctl is-failed crashes || true"), state => state == "failed");
        await machine.RunAsync("touch /tmp/mended");
        Assert.Contains("active (running)", (await RunActionAsync("start", "crashes")).Error);

        await machine.StartServiceAsync("talks", "ExecStart=sh -c 'echo Größe; echo other; touch /tmp/more; exec tail -f /tmp/more'");
        var log = StartAction("log", "talks", "--follow", "--grep", "GRÖ");
        await log.WaitForOutputAsync("Größe");
        await machine.RunAsync("printf 'other\\nnoch größer\\n' >>/tmp/more");
        await log.WaitForOutputAsync("noch größer");
        Assert.DoesNotContain("other", log.Output);
        await AssertActionFailsAsync(1, "action \"log dbus\" is not allowed", "log", "dbus");

        var pid = await machine.RunAsync("systemctl show --value -p MainPID talks");
        Assert.Contains($"tail ({pid}) terminated", (await RunActionAsync("end", pid)).Error);
        await AssertActionFailsAsync(1, "cannot terminate system process", "end", "1");

        // Policy changes take effect immediately, and an invalid policy denies all actions.
        await machine.WriteActionPolicyAsync("restrat = [talks]");
        await AssertActionFailsAsync(1, "restrat", "start", "crashes");
    }

    private static string GetString(JsonElement element, string key) => element.GetProperty(key).GetString()!;

    private Task WriteConfigAsync(string file, string text) => File.WriteAllTextAsync(Path.Combine(Fleet.Data, file), text);

    private RunningProgram StartAction(params string[] args) =>
        Fleet.Start(Programs.Tui, ["node", "action", Node, .. args, "--yes", "--seed", Fleet.Address, "--data", Fleet.Data]);

    private Task<ProgramResult> RunActionAsync(params string[] args) => StartAction(args).WaitForExitAsync();

    /// <summary>Verifies the output and exit code, and that the failure is recorded as the latest action event.</summary>
    private async Task AssertActionFailsAsync(int exitCode, string expectedOutput, params string[] args)
    {
        var result = await RunActionAsync(args);
        Assert.Contains(expectedOutput, result.Out + result.Error);
        Assert.Equal(exitCode, result.ExitCode);
        if (args[0] != "log")
        {
            var verb = args[0] == "end" ? "kill" : args[0];
            var failurePattern = new Regex($"failed to {verb}.* {args[1]} on {Node}");
            await Wait.ForAsync("the failure is recorded", GetActionsAsync, all => failurePattern.IsMatch(GetString(all[^1], "text")));
        }
    }

    private async Task<IReadOnlyList<JsonElement>> GetActionsAsync() =>
        [.. (await Fleet.GetEventsAsync(Node)).Where(e => GetString(e, "to") == "action").Select(e => e.GetProperty("action"))];

    private async Task<IReadOnlyList<JsonElement>> GetAlertsAsync(params string[] options) =>
        [.. (await Wait.ForSuccessAsync(() => Fleet.QueryAsync(["alert", "list", "--json", .. options])))
            .Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Select(line => JsonDocument.Parse(line).RootElement)];

    /// <returns>The ID of the resulting alert.</returns>
    private async Task<string> HangWebServerAsync(SystemdContainer machine)
    {
        await Wait.ForAsync("the check is up", () => Fleet.QueryAsync("check", "list"), checks => Regex.IsMatch(checks.Out, @"web +up"));
        await machine.RunAsync("systemctl kill --signal STOP web");
        return GetString((await Wait.ForAsync("the alert is firing", () => GetAlertsAsync(), all => all.Any(IsHung))).First(IsHung), "id");

        static bool IsHung(JsonElement alert) => GetString(alert, "node") == "web" && GetString(alert, "state") == "firing";
    }
}
