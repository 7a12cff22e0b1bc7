using System.Diagnostics;
using ClusterMonitor.NodeAgent.Actions;
using ClusterMonitor.NodeAgent.Helper;
using ClusterMonitor.NodeAgent.Helper.Actions;

namespace ClusterMonitor.NodeAgent.Tests.Helper;

/// <summary>Tests actions end to end, from a seed request through the helper to the host tools.</summary>
[LinuxOnly]
public sealed class NodeActionRunnerTests : IDisposable
{
    private readonly string _root = Directory.CreateTempSubdirectory("actions-").FullName;
    private readonly FakeHelperHost _helper;
    private NodeActionRunner _runs;
    private ulong _lastActionId;

    public NodeActionRunnerTests()
    {
        _helper = new FakeHelperHost(_root);
        _runs = new NodeActionRunner(new HelperClient(_root, TimeProvider.System), TimeProvider.System);
    }

    public void Dispose()
    {
        _helper.Dispose();
        Directory.Delete(_root, recursive: true);
    }

    [Fact]
    public async Task Rejects_an_expired_or_reused_ticket()
    {
        var time = new ManualTimeProvider(DateTimeOffset.UnixEpoch);
        _runs = new NodeActionRunner(new HelperClient(_root, time), time);
        var expiredTicket = (await ListActionsAsync()).Ticket;
        time.Advance(ActionTicketStore.Lifetime + TimeSpan.FromSeconds(1));
        Assert.Contains("request expired", (await BeginActionAsync(expiredTicket, "restart", "web")).Refused);
        var validTicket = (await ListActionsAsync()).Ticket;
        Assert.NotNull((await BeginActionAsync(validTicket, "restart", "web")).Output);
        Assert.Contains("request expired", (await BeginActionAsync(validTicket, "restart", "web")).Refused);
    }

    [Fact]
    public async Task Action_continues_when_its_reader_stops()
    {
        AllowActions("restart = [web]");
        InstallTool("systemctl", $$"""
            case "$*" in
              *show*) printf 'LoadState=loaded\nActiveState=active\nSubState=running\n' ;;
              *) echo begun; until [ -e {{_root}}/go ]; do sleep 0.05; done; exit 4 ;;
            esac
            """);
        await BeginActionAsync((await ListActionsAsync()).Ticket, "restart", "web");
        Assert.Null((await _runs.HandleRequestAsync(new AgentActionRequest { Stop = new ActionStop { Id = _lastActionId } })).Output.End);
        await File.WriteAllTextAsync($"{_root}/go", "");
        Assert.Equal(4, (await ReadToEndAsync()).End.ExitCode);
    }

    [Theory]
    [InlineData("active", "running", 0, "active (running)")]
    [InlineData("active", "running", 2, "active (running), 2 automatic restarts")]
    [InlineData("failed", "failed", 5, "failed (failed)")]
    public async Task Lists_the_automatic_restarts_of_a_running_unit(string state, string subState, int count, string expected)
    {
        AllowActions("restart = [web]");
        InstallTool("systemctl", $"printf 'NRestarts={count}\\nLoadState=loaded\\nActiveState={state}\\nSubState={subState}\\n'");
        Assert.Equal(expected, Assert.Single((await ListActionsAsync()).Actions).State);
    }

    [Fact]
    public async Task Reports_a_failing_tool_and_still_lists_the_other_allowed_actions()
    {
        AllowActions("restart = [web], kill = on");
        InstallTool("systemctl", "exit 1");
        var allowed = await ListActionsAsync();
        Assert.Equal(
            ("end", "systemctl show did not return a state for every unit"), (Assert.Single(allowed.Actions).Verb, allowed.Problem));
    }

    [Theory]
    [InlineData("*")]
    [InlineData("--all")]
    [InlineData("web*")]
    [InlineData("web x")]
    [InlineData("../web")]
    [InlineData("web\nx")]
    public async Task Rejects_a_target_that_is_not_a_single_unit_even_with_a_wildcard_permission(string target)
    {
        AllowActions("restart = [\"*\"]");
        InstallTool("systemctl", $"echo \"$*\" >>{_root}/calls");
        Assert.Contains("is not allowed", (await RunActionAsync("restart", target)).End.Text);
        Assert.DoesNotContain("restart", await File.ReadAllTextAsync($"{_root}/calls"));
    }

    /// <summary>
    /// Container engines prefix each log frame with an 8-byte header unless the container has a TTY. See
    /// https://github.com/ehazlett/shipyard/issues/643 and https://github.com/softprops/shiplift/issues/295.
    /// </summary>
    [FactRequires("root own-mounts podman runc busybox")]
    public async Task Stops_and_starts_real_containers_and_returns_their_logs_as_plain_text()
    {
        var script = Path.Combine(RepositoryPaths.Root, ".ci/container-engine");
        var engine = (await RunProcessAsync(script, "start", $"{_root}/engine")).Trim().Split(' ');
        var socket = $"{Directory.CreateDirectory($"{_root}/run/podman").FullName}/podman.sock";
        using var service = Process.Start(engine[0], [.. engine[1..], "system", "service", "--time", "0", $"unix://{socket}"]);
        try
        {
            AllowActions("stop = [\"container:shop-*\"], start = [\"container:shop-*\"], log = [\"container:shop-*\"]");
            foreach (var terminal in (string[])["true", "false"])
            {
                var name = $"shop-{terminal}";
                await RunProcessAsync(engine[0], [
                    .. engine[1..], "run", "--detach", "--network", "none", "--ulimit", "nofile=1024:1024", "--ulimit", "nproc=1000:1000",
                    "--stop-timeout", "0", $"--tty={terminal}", "--name", name, "tiny:1", "/bin/sh", "-c", "echo Größe >&2; sleep 1000"]);
                Assert.StartsWith("exited", (await RunActionAsync("stop", $"container:{name}")).End.Text);
                Assert.Equal(["Größe"], (await RunActionAsync("log", $"container:{name}")).Lines);
                Assert.Equal("running", (await RunActionAsync("start", $"container:{name}")).End.Text);
            }

            Assert.Contains(
                "action \"restart container:shop-true\" is not allowed", (await RunActionAsync("restart", "container:shop-true")).End.Text);
            Assert.Equal("container shop-x not found on this node", (await RunActionAsync("stop", "container:shop-x")).End.Text);
        }
        finally
        {
            service.Kill();
            await RunProcessAsync(script, "stop", $"{_root}/engine");
        }
    }

    /// <summary>See https://github.com/podman-desktop/podman-desktop/pull/17994.</summary>
    [Fact]
    public async Task Decodes_a_UTF8_character_split_across_two_log_frames()
    {
        byte[] frames = [1, 0, 0, 0, 0, 0, 0, 2, (byte)'a', 0xC3, 1, 0, 0, 0, 0, 0, 0, 2, 0xB6, (byte)'\n'];
        using var text = new StreamReader(new MultiplexedLogStream(new MemoryStream(frames)));
        Assert.Equal(["aö"], await OutputLineReader.ReadAsync(text, CancellationToken.None).ToListAsync());
    }

    [Fact]
    public async Task Strips_color_codes_and_escapes_other_control_characters()
    {
        using var text = new StringReader("\e[1;31mfailed\e[0m\a\n");
        Assert.Equal(["failed\\u0007"], await OutputLineReader.ReadAsync(text, CancellationToken.None).ToListAsync());
    }

    [Fact]
    public async Task Allows_one_action_at_a_time_per_unit_with_or_without_its_suffix()
    {
        AllowActions("restart = [web], stop = [web]");
        InstallTool("systemctl", $$"""
            case "$*" in
              *show*) printf 'LoadState=loaded\nActiveState=active\nSubState=running\n' ;;
              *) echo begun; until [ -e {{_root}}/go ]; do sleep 0.05; done ;;
            esac
            """);
        await BeginActionAsync((await ListActionsAsync()).Ticket, "restart", "web");
        var second = await BeginActionAsync((await ListActionsAsync()).Ticket, "stop", "web.service");
        await File.WriteAllTextAsync($"{_root}/go", "");
        Assert.Equal("another action by ann is in progress on this target: restart web", second.Refused);
        _lastActionId--;
        Assert.Equal(0, (await ReadToEndAsync()).End.ExitCode);
    }

    [Fact]
    public async Task Ends_an_open_log_when_its_permission_is_revoked()
    {
        AllowLogs("echo first; exec sleep 60");
        await BeginActionAsync((await ListActionsAsync()).Ticket, "log", "web");
        while ((await ReadNextAsync(_lastActionId, 0)).Lines.Count == 0)
        {
        }

        AllowActions("");
        Assert.Contains("action \"log web\" is not allowed", (await ReadToEndAsync()).End.Text);
    }

    [Fact]
    public async Task Unread_logs_share_a_memory_budget_and_report_dropped_lines()
    {
        AllowLogs($"yes {new string('x', 1_000)} 2>/dev/null | head -n 1500");
        for (var i = 0; i < 6; i++)
        {
            await BeginActionAsync((await ListActionsAsync()).Ticket, "log", "web");
            while ((await ReadNextAsync(_lastActionId, -1)).End is null)
            {
            }
        }

        var lines = new List<string>();
        for (; _lastActionId > 0; _lastActionId--)
        {
            lines.AddRange((await ReadToEndAsync()).Lines);
        }

        var dropped = lines.Where(l => l.EndsWith("dropped from the agent's buffer)")).Sum(l => int.Parse(l[1..l.IndexOf(' ')]));
        var delivered = lines.Count(l => l[0] == 'x');
        Assert.Equal(9_000, dropped + delivered);
        Assert.InRange(delivered * 2_000, 4 << 20, 8 << 20);
    }

    [Fact]
    public async Task Delivers_a_maximum_length_log_in_full_and_then_releases_it()
    {
        AllowLogs($"yes {new string('x', 300)} 2>/dev/null | head -n 10000");
        Assert.Equal(10_000, (await RunActionAsync("log", "web")).Lines.Count);
        Assert.EndsWith("dropped from the agent's buffer)", (await ReadNextAsync(_lastActionId, 0)).Lines[0]);
    }

    [Theory]
    [InlineData("700", "644", "")]
    [InlineData("755", "644", "")]
    [InlineData("664", "644", "agent.conf is writable by other users")]
    [InlineData("644", "666", "actions.conf is writable by other users")]
    public async Task Rejects_config_files_that_are_writable_by_other_users(string mainMode, string includedMode, string expectedError)
    {
        LoadFromFile("include \"actions.conf\"");
        File.WriteAllText($"{_root}/actions.conf", "monitor.agent.actions.kill = on");
        File.SetUnixFileMode($"{_root}/agent.conf", (UnixFileMode)Convert.ToInt32(mainMode, 8));
        File.SetUnixFileMode($"{_root}/actions.conf", (UnixFileMode)Convert.ToInt32(includedMode, 8));
        var allowed = await ListActionsAsync();
        Assert.Equal(expectedError.Length == 0 ? 1 : 0, allowed.Actions.Count);
        Assert.Contains(expectedError, allowed.Problem);
    }

    [Fact]
    public async Task Reports_a_config_syntax_error_with_its_file_and_line()
    {
        LoadFromFile("\nmonitor.agent.actions.restart = [web");
        Assert.Contains($"{_root}/agent.conf:2", (await ListActionsAsync()).Problem);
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
        AllowActions("log = [web]");
        InstallTool("systemctl", "printf 'LoadState=loaded\\nActiveState=active\\nSubState=running\\n'");
        InstallTool("journalctl", journalctl);
    }

    private async Task<ActionOutput> ReadNextAsync(ulong id, long after) =>
        (await _runs.HandleRequestAsync(new AgentActionRequest { Next = new ActionNext { Id = id, After = after } })).Output;

    private static async Task<string> RunProcessAsync(string program, params string[] arguments)
    {
        using var process = Process.Start(
            new ProcessStartInfo(program, arguments) { RedirectStandardOutput = true, RedirectStandardError = true })!;
        var error = process.StandardError.ReadToEndAsync();
        var output = await process.StandardOutput.ReadToEndAsync();
        await process.WaitForExitAsync();
        if (process.ExitCode != 0)
        {
            Assert.Fail($"{program} exited with code {process.ExitCode}: {await error}");
        }

        return output;
    }

    private void AllowActions(string actions)
    {
        File.WriteAllText($"{_root}/agent.conf", $"monitor.agent.actions {{ {actions} }}");
        var environment = new Dictionary<string, string> { ["MONITOR_CONFIG"] = $"{_root}/agent.conf" };
        _helper.Rights = ActionPermissions.FromSettings(SettingsLoader.Load(environment, Hocon.HoconObject.Empty));
    }

    private void InstallTool(string name, string script)
    {
        var path = $"{Directory.CreateDirectory($"{_root}/usr/bin").FullName}/{name}";
        TestScript.Write(path, $"#!/bin/sh\n{script}\n");
    }

    private async Task<AllowedActions> ListActionsAsync() =>
        (await _runs.HandleRequestAsync(new AgentActionRequest { List = new ActionsQuery() })).Allowed;

    private Task<AgentActionResponse> BeginActionAsync(ulong ticket, string command, string target) =>
        _runs.HandleRequestAsync(new AgentActionRequest
        {
            Begin = new ActionBegin
            {
                Ticket = ticket,
                Action = new RunAction { Ticket = ++_lastActionId, Verb = command, Target = target, User = "ann" },
            },
        });

    private async Task<ActionOutput> RunActionAsync(string command, string target)
    {
        await BeginActionAsync((await ListActionsAsync()).Ticket, command, target);
        return await ReadToEndAsync();
    }

    /// <summary>Reads the complete output and the result of the most recent action.</summary>
    private async Task<ActionOutput> ReadToEndAsync()
    {
        var all = new ActionOutput();
        while (all.End is null)
        {
            all.MergeFrom(
                (await _runs.HandleRequestAsync(
                    new AgentActionRequest { Next = new ActionNext { Id = _lastActionId, After = all.Next } })).Output);
        }

        return all;
    }
}
