using System.Net.Sockets;

namespace ClusterMonitor.NodeAgent.Tests.Checks;

/// <summary>Tests process, command, and ping checks.</summary>
public sealed class LocalProberTests
{
    [Fact]
    [LinuxOnly]
    public async Task Process_check_passes_only_when_the_process_is_running()
    {
        var processName = Path.GetFileName(Environment.ProcessPath)!;
        var result = await ProbeHelpers.ProbeAsync(ProbeHelpers.CreateTask(CheckKind.Process, processName));
        Assert.Equal(CheckOutcome.Passed, result.Outcome);
        Assert.Matches(@"^\d+ process(es)?$", result.Reason);
        await ProbeHelpers.ProbeAsync(ProbeHelpers.CreateTask(CheckKind.Process, "no-such-program"))
            .AssertFailedAsync("no running process matches no-such-program");
        Assert.Equal(CheckOutcome.NotRun, (await ProbeHelpers.ProbeAsync(ProbeHelpers.CreateTask(CheckKind.Process, ""))).Outcome);
    }

    [Theory]
    [InlineData("echo all well; echo more", CheckOutcome.Passed, "all well")]
    [InlineData("echo 3 jobs hang >&2; exit 2", CheckOutcome.Failed, "exit code 2: 3 jobs hang")]
    [InlineData("echo postgres://me:secret@db token=abc; exit 1", CheckOutcome.Failed, "exit code 1: postgres://***@db token=***")]
    [InlineData("exit 1", CheckOutcome.Failed, "exit code 1")]
    [InlineData("cat; printf '\\033[31mred'", CheckOutcome.Passed, "\\u001b[31mred")]
    [InlineData("yes | head -c 3000000", CheckOutcome.Passed, "y")]
    [InlineData("(yes 2>&3 | head -n 1 >/dev/null) 3>&1; echo no broken pipe", CheckOutcome.Passed, "no broken pipe")]
    [InlineData("(while echo; do sleep 0.1; done) & echo started", CheckOutcome.Passed, "started")]
    [LinuxOnly]
    public async Task Command_check_reports_the_exit_code_and_first_output_line(string command, CheckOutcome outcome, string reason) =>
        await ProbeHelpers.ProbeAsync(ProbeHelpers.CreateTask(CheckKind.Command, "own"), AllowCommand(command))
            .AssertOutcomeAsync(outcome, reason);

    [Fact]
    [LinuxOnly]
    public async Task Command_does_not_inherit_secrets_from_the_agent_environment()
    {
        Environment.SetEnvironmentVariable("CHECK_TEST_SECRET", "swordfish");
        await ProbeHelpers.ProbeAsync(
            ProbeHelpers.CreateTask(CheckKind.Command, "own"), AllowCommand("echo ${CHECK_TEST_SECRET-unset} ${PATH:+path}"))
            .AssertOutcomeAsync(CheckOutcome.Passed, "unset path");
    }

    [Fact]
    [LinuxOnly]
    public async Task Timed_out_command_is_killed_along_with_its_child_processes()
    {
        var directory = Directory.CreateTempSubdirectory();
        var pidFile = Path.Combine(directory.FullName, "pid");
        var task = ProbeHelpers.CreateTask(CheckKind.Command, "own");
        var timeout = new DeferredTimeout(task);
        var permissions = AllowCommand($"(sleep 1000 & echo $! > {pidFile}.new); mv {pidFile}.new {pidFile}; sleep 1000");
        var probe = ProbeHelpers.CreateProber(timeout, allowed: permissions).ProbeAsync(task);
        Assert.True(SpinWait.SpinUntil(() => File.Exists(pidFile), TimeSpan.FromSeconds(20)));

        timeout.ExpireAfter(TimeSpan.Zero);

        await probe.AssertFailedAsync("command timed out after 60s");
        var childCmdlinePath = $"/proc/{File.ReadAllText(pidFile).Trim()}/cmdline";
        Assert.True(SpinWait.SpinUntil(
            () => !File.Exists(childCmdlinePath) || File.ReadAllText(childCmdlinePath).Length == 0, TimeSpan.FromSeconds(20)));
        directory.Delete(recursive: true);
    }

    [Fact]
    public async Task Check_is_skipped_when_the_command_is_not_configured_on_the_agent() =>
        await ProbeHelpers.ProbeAsync(ProbeHelpers.CreateTask(CheckKind.Command, "echo hello"), AllowCommand("true"))
            .AssertSkippedAsync("command echo hello is not configured on this node; add it to monitor.agent.commands");

    [Fact]
    public async Task All_check_kinds_are_skipped_when_checks_are_disabled()
    {
        foreach (var kind in Enum.GetValues<CheckKind>())
        {
            await ProbeHelpers.ProbeAsync(ProbeHelpers.CreateTask(kind, "own"), AllowCommand("true") with { Egress = null })
                .AssertSkippedAsync("checks are disabled on this node (monitor.agent.checks is off)");
        }
    }

    [Fact]
    public async Task Check_is_skipped_when_its_kind_is_unknown() =>
        Assert.Equal(CheckOutcome.NotRun, (await ProbeHelpers.ProbeAsync(ProbeHelpers.CreateTask((CheckKind)99, "x"))).Outcome);

    /// <summary>
    /// The expected outcome depends on net.ipv4.ping_group_range. If the range covers only some groups, either outcome is accepted.
    /// </summary>
    [Fact]
    public async Task Ping_succeeds_when_the_kernel_permits_ICMP_sockets()
    {
        const int NetRaw = 13;
        var groups = File.ReadAllText("/proc/sys/net/ipv4/ping_group_range").Split();
        var capabilities = File.ReadLines("/proc/self/status").Single(l => l.StartsWith("CapEff:", StringComparison.Ordinal)).Split()[^1];
        var hasRawSockets = (Convert.ToUInt64(capabilities, 16) & (1UL << NetRaw)) != 0;
        var result = await ProbeHelpers.ProbeAsync(ProbeHelpers.CreateTask(CheckKind.Ping, "127.0.0.1"));
        Assert.True(
            result.Outcome == CheckOutcome.Passed
                || (result.Outcome == CheckOutcome.NotRun && !hasRawSockets && groups[..2] is not ["0", "2147483647"]),
            result.Reason);
        if (result.Outcome == CheckOutcome.Passed)
        {
            Assert.True(hasRawSockets || groups[..2] is not ["1", "0"]);
            Assert.InRange(result.Phases.TotalUs, 1, 10_000_000);
        }
        else
        {
            Assert.Contains("net.ipv4.ping_group_range", result.Reason, StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData(0)]
    [InlineData(0xf7ff)]
    [InlineData(0xffff)]
    public void Raw_ping_has_a_valid_checksum_and_ignores_replies_with_another_identifier(ushort identifier)
    {
        var packet = PingProber.CreateEchoRequest(AddressFamily.InterNetwork, 2, identifier);
        Assert.Equal(0, packet.Chunk(2).Sum(word => (word[0] << 8) | word[1]) % 0xffff);

        byte[] reply = [0x45, .. new byte[19], 0, .. packet[1..]];
        Assert.Equal(2, PingProber.ParseRawEchoReply(AddressFamily.InterNetwork, reply, identifier));
        Assert.Null(PingProber.ParseRawEchoReply(AddressFamily.InterNetwork, reply, (ushort)(identifier ^ 1)));
        Assert.Null(PingProber.ParseRawEchoReply(AddressFamily.InterNetwork, reply.AsSpan(0, 24), identifier));
    }

    [Fact]
    public async Task Peer_ping_works_regardless_of_ICMP_permissions_but_respects_the_egress_policy()
    {
        var peer = ProbeHelpers.CreateTask(CheckKind.Ping, "127.0.0.1", t => t.Peer = "b");
        var result = await ProbeHelpers.ProbeAsync(peer);
        Assert.Equal((CheckOutcome.Passed, ""), (result.Outcome, result.Reason));
        Assert.InRange(result.Phases.TotalUs, 1, 10_000_000);

        await ProbeHelpers.ProbeAsync(peer, new CheckPermissions(null, new Dictionary<string, string>()))
            .AssertSkippedAsync("checks are disabled on this node (monitor.agent.checks is off)");
        var restricted = new CheckPermissions(EgressPolicy.Parse(["10.0.0.0/8"], out _), new Dictionary<string, string>());
        await ProbeHelpers.ProbeAsync(peer, restricted).AssertSkippedAsync("127.0.0.1 is not allowed by monitor.agent.checks on this node");
    }

    [Fact]
    public void Accepts_only_echo_replies_that_match_a_request()
    {
        foreach (var (family, replyType) in new[] { (AddressFamily.InterNetwork, 0), (AddressFamily.InterNetworkV6, 129) })
        {
            var packet = PingProber.CreateEchoRequest(family, 2);
            Assert.Null(PingProber.ParseEchoReply(family, packet));
            packet[0] = (byte)replyType;
            Assert.Equal(2, PingProber.ParseEchoReply(family, packet));
            Assert.Null(PingProber.ParseEchoReply(family, packet.AsSpan(0, 7)));
            packet[7] = 9;
            Assert.Null(PingProber.ParseEchoReply(family, packet));
        }
    }

    private static CheckPermissions AllowCommand(string command) =>
        new(EgressPolicy.AllowAll, new Dictionary<string, string> { ["own"] = command });
}
