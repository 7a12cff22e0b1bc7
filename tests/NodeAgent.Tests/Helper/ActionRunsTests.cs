using System.Diagnostics;
using ClusterMonitor.NodeAgent.Actions;
using ClusterMonitor.NodeAgent.Helper;
using ClusterMonitor.NodeAgent.Helper.Actions;

namespace ClusterMonitor.NodeAgent.Tests.Helper;

/// <summary>From a seed's order to the machine's tools, by way of the helper.</summary>
public sealed class ActionRunsTests : IDisposable
{
    private readonly string _root = Directory.CreateTempSubdirectory("actions-").FullName;
    private readonly StandInHelper _helper;
    private ActionRuns _runs;
    private ulong _last;

    public ActionRunsTests()
    {
        _helper = new StandInHelper(_root);
        _runs = new ActionRuns(new HelperClient(_root, TimeProvider.System), TimeProvider.System);
    }

    public void Dispose()
    {
        _helper.Dispose();
        Directory.Delete(_root, recursive: true);
    }

    [Fact]
    public async Task An_order_that_comes_late_or_twice_is_not_begun()
    {
        var time = new TestClock(DateTimeOffset.UnixEpoch);
        _runs = new ActionRuns(new HelperClient(_root, time), time);
        var late = (await ListAsync()).Ticket;
        time.Advance(ActionTickets.Life + TimeSpan.FromSeconds(1));
        Assert.Contains("too late", (await OrderAsync(late, "restart", "web")).Refused);
        var fresh = (await ListAsync()).Ticket;
        Assert.NotNull((await OrderAsync(fresh, "restart", "web")).Output);
        Assert.Contains("too late", (await OrderAsync(fresh, "restart", "web")).Refused);
    }

    [Fact]
    public async Task An_action_goes_on_when_its_reader_stops()
    {
        Allow("restart = [web]");
        Tool("systemctl", $$"""
            case "$*" in
              *show*) printf 'LoadState=loaded\nActiveState=active\nSubState=running\n' ;;
              *) echo begun; until [ -e {{_root}}/go ]; do sleep 0.05; done; exit 4 ;;
            esac
            """);
        await OrderAsync((await ListAsync()).Ticket, "restart", "web");
        Assert.Null((await _runs.AnswerAsync(new ActionAsked { Stop = new ActionStop { Id = _last } })).Output.End);
        await File.WriteAllTextAsync($"{_root}/go", "");
        Assert.Equal(4, (await ReadAsync()).End.ExitCode);
    }

    [Fact]
    public async Task A_tool_that_fails_is_named_beside_what_else_is_allowed()
    {
        Allow("restart = [web], end = on");
        Tool("systemctl", "exit 1");
        var allowed = await ListAsync();
        Assert.Equal(("end", "systemctl show does not answer for each unit"), (Assert.Single(allowed.Actions).Verb, allowed.Problem));
    }

    [Theory]
    [InlineData("*")]
    [InlineData("--all")]
    [InlineData("web*")]
    [InlineData("web x")]
    [InlineData("../web")]
    [InlineData("web\nx")]
    public async Task A_target_is_one_unit_whatever_patterns_allow(string target)
    {
        Allow("restart = [\"*\"]");
        Tool("systemctl", $"echo \"$*\" >>{_root}/calls");
        Assert.Contains("doesn't allow", (await DoAsync("restart", target)).End.Text);
        Assert.DoesNotContain("restart", await File.ReadAllTextAsync($"{_root}/calls"));
    }

    /// <summary>
    /// Engines put 8 bytes before each piece of a log, unless the container has a terminal:
    /// https://github.com/ehazlett/shipyard/issues/643, https://github.com/softprops/shiplift/issues/295.
    /// </summary>
    [FactWith("root own-mounts podman runc busybox")]
    public async Task Containers_of_a_real_engine_are_stopped_and_started_and_their_logs_are_plain_text()
    {
        var script = Path.Combine(Clone.Root, ".ci/container-engine");
        var engine = (await RunAsync(script, "start", $"{_root}/engine")).Trim().Split(' ');
        var socket = $"{Directory.CreateDirectory($"{_root}/run/podman").FullName}/podman.sock";
        using var service = Process.Start(engine[0], [.. engine[1..], "system", "service", "--time", "0", $"unix://{socket}"]);
        try
        {
            Allow("stop = [\"container:shop-*\"], start = [\"container:shop-*\"], log = [\"container:shop-*\"]");
            foreach (var terminal in (string[])["true", "false"])
            {
                var name = $"shop-{terminal}";
                await RunAsync(engine[0], [
                    .. engine[1..], "run", "--detach", "--network", "none", "--ulimit", "nofile=1024:1024", "--ulimit", "nproc=1000:1000",
                    "--stop-timeout", "0", $"--tty={terminal}", "--name", name, "tiny:1", "/bin/sh", "-c", "echo Größe >&2; sleep 1000"]);
                Assert.StartsWith("exited", (await DoAsync("stop", $"container:{name}")).End.Text);
                Assert.Equal(["Größe"], (await DoAsync("log", $"container:{name}")).Lines);
                Assert.Equal("running", (await DoAsync("start", $"container:{name}")).End.Text);
            }

            Assert.Contains("doesn't allow the restart", (await DoAsync("restart", "container:shop-true")).End.Text);
            Assert.Equal("this machine has no container shop-x", (await DoAsync("stop", "container:shop-x")).End.Text);
        }
        finally
        {
            service.Kill();
            await RunAsync(script, "stop", $"{_root}/engine");
        }
    }

    /// <summary>https://github.com/podman-desktop/podman-desktop/pull/17994</summary>
    [Fact]
    public async Task A_letter_that_two_pieces_of_a_log_share_stays_whole()
    {
        byte[] pieces = [1, 0, 0, 0, 0, 0, 0, 2, (byte)'a', 0xC3, 1, 0, 0, 0, 0, 0, 0, 2, 0xB6, (byte)'\n'];
        using var text = new StreamReader(new FramedLog(new MemoryStream(pieces)));
        Assert.Equal(["aö"], await PrintedLines.ReadAsync(text, CancellationToken.None).ToListAsync());
    }

    [Fact]
    public async Task Colour_codes_are_removed_and_other_control_characters_are_escaped()
    {
        using var text = new StringReader("\e[1;31mfailed\e[0m\a\n");
        Assert.Equal(["failed\\u0007"], await PrintedLines.ReadAsync(text, CancellationToken.None).ToListAsync());
    }

    [Fact]
    public async Task A_unit_has_one_action_at_a_time_with_or_without_its_suffix()
    {
        Allow("restart = [web], stop = [web]");
        Tool("systemctl", $$"""
            case "$*" in
              *show*) printf 'LoadState=loaded\nActiveState=active\nSubState=running\n' ;;
              *) echo begun; until [ -e {{_root}}/go ]; do sleep 0.05; done ;;
            esac
            """);
        await OrderAsync((await ListAsync()).Ticket, "restart", "web");
        var second = await OrderAsync((await ListAsync()).Ticket, "stop", "web.service");
        await File.WriteAllTextAsync($"{_root}/go", "");
        Assert.Equal("ann has begun another action on it: restart web", second.Refused);
        _last--;
        Assert.Equal(0, (await ReadAsync()).End.ExitCode);
    }

    [Fact]
    public async Task An_open_log_ends_when_its_permission_is_removed()
    {
        AllowLogs("echo first; exec sleep 60");
        await OrderAsync((await ListAsync()).Ticket, "log", "web");
        while ((await NextAsync(_last, 0)).Lines.Count == 0)
        {
        }

        Allow("");
        Assert.Contains("doesn't allow the log of web", (await ReadAsync()).End.Text);
    }

    [Fact]
    public async Task Unread_logs_share_one_memory_budget_and_their_readers_are_told()
    {
        AllowLogs($"yes {new string('x', 1_000)} 2>/dev/null | head -n 1500");
        for (var i = 0; i < 6; i++)
        {
            await OrderAsync((await ListAsync()).Ticket, "log", "web");
            while ((await NextAsync(_last, -1)).End is null)
            {
            }
        }

        var lines = new List<string>();
        for (; _last > 0; _last--)
        {
            lines.AddRange((await ReadAsync()).Lines);
        }

        var dropped = lines.Where(l => l.EndsWith("no longer buffered by the agent)")).Sum(l => int.Parse(l[1..l.IndexOf(' ')]));
        var delivered = lines.Count(l => l[0] == 'x');
        Assert.Equal(9_000, dropped + delivered);
        Assert.InRange(delivered * 2_000, 4 << 20, 8 << 20);
    }

    [Fact]
    public async Task A_log_of_the_maximum_length_arrives_whole_and_is_then_released()
    {
        AllowLogs($"yes {new string('x', 300)} 2>/dev/null | head -n 10000");
        Assert.Equal(10_000, (await DoAsync("log", "web")).Lines.Count);
        Assert.EndsWith("no longer buffered by the agent)", (await NextAsync(_last, 0)).Lines[0]);
    }

    [Theory]
    [InlineData("700", "644", "")]
    [InlineData("755", "644", "")]
    [InlineData("664", "644", "agent.conf is writable by other users")]
    [InlineData("644", "666", "actions.conf is writable by other users")]
    public async Task Only_files_that_others_cannot_change_are_obeyed(string mainMode, string includedMode, string problem)
    {
        LoadFromFile("include \"actions.conf\"");
        File.WriteAllText($"{_root}/actions.conf", "monitor.agent.deeds.end = on");
        File.SetUnixFileMode($"{_root}/agent.conf", (UnixFileMode)Convert.ToInt32(mainMode, 8));
        File.SetUnixFileMode($"{_root}/actions.conf", (UnixFileMode)Convert.ToInt32(includedMode, 8));
        var allowed = await ListAsync();
        Assert.Equal(problem.Length == 0 ? 1 : 0, allowed.Actions.Count);
        Assert.Contains(problem, allowed.Problem);
    }

    [Fact]
    public async Task A_syntax_error_in_the_config_reaches_the_operator_with_its_place()
    {
        LoadFromFile("\nmonitor.agent.deeds.restart = [web");
        Assert.Contains($"{_root}/agent.conf:2", (await ListAsync()).Problem);
    }

    private void LoadFromFile(string text)
    {
        File.WriteAllText($"{_root}/agent.conf", text);
        File.SetUnixFileMode($"{_root}/agent.conf", FileModes.OwnerFile);
        var environment = new Dictionary<string, string> { ["MONITOR_CONFIG"] = $"{_root}/agent.conf", ["MONITOR_AGENT_ROOT"] = _root };
        _helper.LoadConfig = () => HelperConfig.Load(check => SettingsLoader.Load(environment, Hocon.HoconObject.Empty, check));
    }

    private void AllowLogs(string journalctl)
    {
        Allow("log = [web]");
        Tool("systemctl", "printf 'LoadState=loaded\\nActiveState=active\\nSubState=running\\n'");
        Tool("journalctl", journalctl);
    }

    private async Task<ActionOutput> NextAsync(ulong id, long after) =>
        (await _runs.AnswerAsync(new ActionAsked { Next = new ActionNext { Id = id, After = after } })).Output;

    private static async Task<string> RunAsync(string program, params string[] arguments)
    {
        using var process = Process.Start(new ProcessStartInfo(program, arguments) { RedirectStandardOutput = true })!;
        var printed = await process.StandardOutput.ReadToEndAsync();
        await process.WaitForExitAsync();
        Assert.Equal(0, process.ExitCode);
        return printed;
    }

    private void Allow(string deeds)
    {
        File.WriteAllText($"{_root}/agent.conf", $"monitor.agent.deeds {{ {deeds} }}");
        var environment = new Dictionary<string, string> { ["MONITOR_CONFIG"] = $"{_root}/agent.conf" };
        _helper.Rights = ActionRights.Of(SettingsLoader.Load(environment, Hocon.HoconObject.Empty));
    }

    private void Tool(string name, string script)
    {
        var path = $"{Directory.CreateDirectory($"{_root}/usr/bin").FullName}/{name}";
        File.WriteAllText(path, $"#!/bin/sh\n{script}\n");
        File.SetUnixFileMode(path, UnixFileMode.UserRead | UnixFileMode.UserExecute);
    }

    private async Task<ActionsAllowed> ListAsync() => (await _runs.AnswerAsync(new ActionAsked { List = new ActionsQuery() })).Allowed;

    private Task<ActionAnswered> OrderAsync(ulong ticket, string verb, string target) => _runs.AnswerAsync(new ActionAsked
    {
        Begin = new ActionBegin { Ticket = ticket, Action = new DoAction { Ticket = ++_last, Verb = verb, Target = target, Who = "ann" } },
    });

    private async Task<ActionOutput> DoAsync(string verb, string target)
    {
        await OrderAsync((await ListAsync()).Ticket, verb, target);
        return await ReadAsync();
    }

    /// <summary>All that the last order has printed, with its end.</summary>
    private async Task<ActionOutput> ReadAsync()
    {
        var all = new ActionOutput();
        while (all.End is null)
        {
            all.MergeFrom((await _runs.AnswerAsync(new ActionAsked { Next = new ActionNext { Id = _last, After = all.Next } })).Output);
        }

        return all;
    }
}
