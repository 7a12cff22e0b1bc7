using System.Text.Json;
using System.Text.RegularExpressions;

namespace ClusterMonitor.EndToEnd;

/// <summary>Operators and rules act on a machine with a real systemd.</summary>
public sealed class ActionTests : ChromiumTestBase
{
    private const string Node = "web-3";

    private readonly int _webPort = MonitoredFleet.FreePort();

    [FactWith(BootedMachine.Needs + " tmux chromium nginx")]
    public async Task A_hung_web_server_works_again_after_four_keys_after_two_clicks_and_by_a_rule()
    {
        var (port, seed) = (MonitoredFleet.FreePort(), MonitoredFleet.FreePort());
        await using var nginx = await ManualNginx.StartAsync(Fleet.Folder, port, seed, await CertifyAsync(Fleet.Folder));
        await StartAsync($"port = {seed}, address = \"https://localhost:{port}/monitor/\"");
        await using var machine = await BootedMachine.JoinAsync(Fleet, Node, "restart = [db, web], log = [web]", Fleet.Port);
        await machine.StartServiceAsync("web", $"ExecStart=busybox httpd -f -p 127.0.0.1:{_webPort} -h /given");
        await WriteAsync("checks.conf", $$"""web { http = "http://127.0.0.1:{{_webPort}}/agent.conf", every = 1s, runs-on = {{Node}} }""");
        await WriteAsync("rules.conf", "rules { service-down.for = 0s }");

        await using var terminal = await TmuxTerminal.StartAsync(Fleet.Folder, 120, 30, $"XDG_STATE_HOME={Fleet.Folder}");
        await terminal.EnterAsync($"{string.Join(' ', Programs.Command(Programs.Tui))} --seed {Fleet.Address} --data {Fleet.Data}");
        await terminal.UntilAsync(Node);
        var first = await HangAsync(machine);
        (string, string)[] steps = [("6", "web is down"), ("x", "web.service"), ("Enter", "restart it?"), ("y", "done: active")];
        foreach (var (key, answer) in steps)
        {
            await terminal.PressAsync(key);
            await terminal.UntilAsync(answer);
        }

        await terminal.UntilAsync($"{first} is over");
        await terminal.PressAsync("3");
        await terminal.UntilAsync($"restarted web.service on {Node}");

        await SignInAsync("operator", first: "{ const now = Date.now; Date.now = () => now() + 86_400_000; }");
        await Page.EmulateTimezoneAsync("Asia/Kolkata");
        var second = await HangAsync(machine);
        await GoAsync("alerts");
        await Page.WaitForSelectorAsync($".cause[data-id={second}] button.ask");
        await Page.SetViewportAsync(new PuppeteerSharp.ViewPortOptions { Width = 360, Height = 700 });
        await Page.ClickAsync($".cause[data-id={second}] button.ask");
        await (await Page.WaitForSelectorAsync("dialog button::-p-text(restart web.service)")).ClickAsync();
        await UntilAsync("document.querySelector('dialog p').textContent === 'done: active (running)'");
        await AuditAsync();
        await UntilAsync($"/ann restarted web.service on {Node}/.test(document.querySelector('#over').textContent)");
        await GoAsync("events");
        await UntilAsync("[...document.querySelectorAll('tbody tr')].filter(event => /restart/.test(event.textContent)).length === 2");
        Assert.Empty(Complaints);

        // With a longer wait, the operator's restart above would count as the repair.
        await WriteAsync(
            "rules.conf", "rules { service-down { for = 0s, repair = restart web.service, repair-wait = 1s }, read.state = up }");
        await Wait.ForAsync("the rule is read", () => AlertsAsync(), all => all.Any(a => Text(a, "rule") == "read"));
        await machine.RunAsync("systemctl kill --signal STOP web");
        await Wait.ForAsync(
            "the rule has repaired it",
            () => AlertsAsync("--since", "1h"),
            all => all.Any(a => Text(a, "text").EndsWith("(after restart of web.service)", StringComparison.Ordinal)));
        var actions = await ActionsAsync();
        Assert.Equal([first, second], actions.Take(2).Select(a => Text(a, "alert")));
        Assert.Equal(["ann", "rule service-down"], actions.Skip(1).Select(a => Text(a, "who")));
    }

    [FactWith(BootedMachine.Needs)]
    public async Task What_goes_wrong_ends_in_a_clear_answer_and_one_event()
    {
        await Fleet.StartSeedAsync("--no-agent");
        using var line = new BadLine(Fleet.Port);
        await using var machine = await BootedMachine.JoinAsync(Fleet, Node, """
            restart = [slow, gone, "app@*"]
            run.count { command = "echo begun; echo x >>/tmp/count; while [ ! -e /tmp/go ]; do sleep 0.1; done; exit 3", user = nobody }
            """, line.Port);

        await FailsAsync(1, "the owner of this machine doesn't allow the restart of dbus: monitor.agent.deeds.restart", "restart", "dbus");
        await FailsAsync(5, "Unit gone.service not found", "restart", "gone");
        await FailsAsync(1, "this machine has no app@root.service", "restart", "app@root");
        await FailsAsync(1, "doesn't allow the end of process 1", "end", "1");

        // A second operator, and a line that is cut while the command runs.
        var first = Begin("run", "count");
        await first.UntilSaysAsync("begun");
        Assert.Equal(JsonValueKind.Null, (await ActionsAsync())[^1].GetProperty("ended").ValueKind);
        await FailsAsync(1, "has begun another action on it: run count", "run", "count");
        line.Close();
        await machine.RunAsync("touch /tmp/go");
        Assert.Equal(3, (await first.EndAsync()).ExitCode);
        Assert.Equal("x", await machine.RunAsync("cat /tmp/count"));
        await Wait.ForAsync("its event has the outcome", ActionsAsync, all => Text(all[^2], "text").EndsWith("exit code 3"));

        // A dashboard that may only watch.
        var token = await Fleet.TokenAsync("dashboard");
        var data = Path.Combine(Fleet.Folder, "viewer");
        (await RunningProgram.RunAsync(Programs.Tui, Fleet.Folder, "join", Fleet.Address, "--token", token, "--data", data)).Answer();
        var viewer = await RunningProgram.RunAsync(Programs.Tui, Fleet.Folder, "do", Node, "run", "count", "--yes", "--data", data);
        Assert.Equal((1, true), (viewer.ExitCode, viewer.Error.Contains("this needs an operator's certificate")));
        await Wait.ForAsync(
            "it is an event", () => Fleet.EventsAsync(), all => all.Count(e => Text(e, "reason").EndsWith("may not act on machines")) == 1);

        // Nothing is done later when the agent is away (https://github.com/rundeck/rundeck/issues/1548).
        await machine.RunAsync("systemctl stop clustermonitor-agent");
        await Fleet.UntilStateAsync(Node, "left");
        await FailsAsync(1, "its agent is not there", "run", "count");
        await machine.RunAsync("systemctl start clustermonitor-agent");
        await Fleet.UntilStateAsync(Node, "up");
        Assert.Equal("x", await machine.RunAsync("cat /tmp/count"));
        Assert.Equal(7, (await ActionsAsync()).Count);
    }

    [FactWith(BootedMachine.Needs)]
    public async Task Commands_units_processes_and_logs_behave_as_operators_expect()
    {
        await Fleet.StartSeedAsync("--no-agent");
        await using var machine = await BootedMachine.JoinAsync(Fleet, Node, """
            start = [crashes], log = [talks], end = on
            run {
              daemon { command = "sleep 1000 & id -un; read nothing; printf '\\033[2Jdone'", user = nobody }
              endless { command = "sleep 1001 & sleep 1002", user = nobody, timeout = 1s }
            }
            """, Fleet.Port);

        // What a command leaves behind does not hold it up (https://github.com/saltstack/salt/issues/13861).
        var daemon = await DoAsync("run", "daemon");
        Assert.Equal((0, false), (daemon.ExitCode, daemon.Out.Contains('\e')));
        Assert.Matches("^nobody\n.*done\n$", daemon.Out);

        // Its time limit ends all that it has started (https://github.com/saltstack/salt/issues/38386).
        await FailsAsync(1, "ended after 1.0s, its time limit", "run", "endless");
        Assert.Equal("", await machine.RunAsync("pgrep -x sleep || true"));

        // A unit that has crashed too often starts again (https://github.com/cockpit-project/bots/pull/6713).
        await machine.StartServiceAsync(
            "crashes", "ExecStart=sh -c 'test -e /tmp/mended && sleep 1003'\nRestart=always\n[Unit]\nStartLimitIntervalSec=1h");
        await Wait.ForAsync("it has failed", () => machine.RunAsync("systemctl is-failed crashes || true"), state => state == "failed");
        await machine.RunAsync("touch /tmp/mended");
        Assert.Contains("active (running)", (await DoAsync("start", "crashes")).Error);

        await machine.StartServiceAsync("talks", "ExecStart=sh -c 'echo Größe; echo other; touch /tmp/more; exec tail -f /tmp/more'");
        var log = Begin("log", "talks", "--follow", "--with", "GRÖ");
        await log.UntilSaysAsync("Größe");
        await machine.RunAsync("printf 'other\\nnoch größer\\n' >>/tmp/more");
        await log.UntilSaysAsync("noch größer");
        Assert.DoesNotContain("other", log.Output);
        await FailsAsync(1, "doesn't allow the log of dbus", "log", "dbus");

        var laptop = Path.Combine(Fleet.Folder, "laptop");
        string[] join = ["join", Fleet.Address, "--token", await Fleet.TokenAsync("operator"), "--data", laptop, "--name", "laptop"];
        (await RunningProgram.RunAsync(Programs.Tui, Fleet.Folder, join)).Answer();
        var revoked = Fleet.Start(Programs.Tui, "do", Node, "log", "talks", "--follow", "--data", laptop);
        await revoked.UntilSaysAsync("Größe");
        await Fleet.SeedAsync("cert", "revoke", "laptop");
        Assert.Contains("was revoked", (await revoked.EndAsync()).Error);

        var pid = await machine.RunAsync("systemctl show --value -p MainPID talks");
        Assert.Contains($"tail ({pid}) has ended", (await DoAsync("end", pid)).Error);
        await FailsAsync(1, "is part of the system and is never ended", "end", "1");

        // The owner's file counts at once, and a fault in it allows nothing.
        await machine.AllowAsync("restrat = [talks]");
        await FailsAsync(1, "restrat", "start", "crashes");
    }

    private static string Text(JsonElement of, string key) => of.GetProperty(key).GetString()!;

    private Task WriteAsync(string file, string text) => File.WriteAllTextAsync(Path.Combine(Fleet.Data, file), text);

    private RunningProgram Begin(params string[] words) =>
        Fleet.Start(Programs.Tui, ["do", Node, .. words, "--yes", "--seed", Fleet.Address, "--data", Fleet.Data]);

    private Task<Ended> DoAsync(params string[] words) => Begin(words).EndAsync();

    /// <summary>Checks the answer, and that it is the newest event.</summary>
    private async Task FailsAsync(int exitCode, string answer, params string[] words)
    {
        var ended = await DoAsync(words);
        Assert.Contains(answer, ended.Out + ended.Error);
        Assert.Equal(exitCode, ended.ExitCode);
        if (words[0] != "log")
        {
            var failed = new Regex($"could not {words[0]}.* {words[1]} on {Node}");
            await Wait.ForAsync("its event", ActionsAsync, all => failed.IsMatch(Text(all[^1], "text")));
        }
    }

    private async Task<IReadOnlyList<JsonElement>> ActionsAsync() =>
        [.. (await Fleet.EventsAsync(Node)).Where(e => Text(e, "to") == "action").Select(e => e.GetProperty("action"))];

    private async Task<IReadOnlyList<JsonElement>> AlertsAsync(params string[] options) =>
        [.. (await Wait.AnswerAsync(() => Fleet.TuiAsync(["alerts", "--json", .. options])))
            .Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Select(line => JsonDocument.Parse(line).RootElement)];

    /// <returns>The id of the alert.</returns>
    private async Task<string> HangAsync(BootedMachine machine)
    {
        await Wait.ForAsync("it works", () => Fleet.TuiAsync("checks"), checks => Regex.IsMatch(checks.Out, @"web +up"));
        await machine.RunAsync("systemctl kill --signal STOP web");
        return Text((await Wait.ForAsync("an alert", () => AlertsAsync(), all => all.Any(IsHung))).First(IsHung), "id");

        static bool IsHung(JsonElement alert) => Text(alert, "node") == "web" && Text(alert, "state") == "firing";
    }
}
