using System.Net.Sockets;

namespace ClusterMonitor.NodeAgent.Tests.Checks;

/// <summary>Checks of the machine that the agent runs on, and pings.</summary>
public sealed class LocalProberTests
{
    [Fact]
    public async Task A_program_must_run()
    {
        var own = Path.GetFileName(Environment.ProcessPath)!;
        var result = await Looks.LookAsync(Looks.Task(CheckKind.Process, own));
        Assert.Equal(CheckOutcome.Good, result.Outcome);
        Assert.Matches(@"^\d+ process(es)?$", result.Reason);
        await Looks.LookAsync(Looks.Task(CheckKind.Process, "no-such-program")).IsBadAsync("no process is no-such-program");
        Assert.Equal(CheckOutcome.NotDone, (await Looks.LookAsync(Looks.Task(CheckKind.Process, ""))).Outcome);
    }

    [Theory]
    [InlineData("echo all well; echo more", CheckOutcome.Good, "all well")]
    [InlineData("echo 3 jobs hang >&2; exit 2", CheckOutcome.Bad, "exit code 2: 3 jobs hang")]
    [InlineData("echo postgres://me:secret@db token=abc; exit 1", CheckOutcome.Bad, "exit code 1: postgres://***@db token=***")]
    [InlineData("exit 1", CheckOutcome.Bad, "exit code 1")]
    [InlineData("cat; printf '\\033[31mred'", CheckOutcome.Good, "\\u001b[31mred")]
    [InlineData("yes | head -c 3000000", CheckOutcome.Good, "y")]
    [InlineData("(yes 2>&3 | head -n 1 >/dev/null) 3>&1; echo no broken pipe", CheckOutcome.Good, "no broken pipe")]
    [InlineData("(while echo; do sleep 0.1; done) & echo started", CheckOutcome.Good, "started")]
    public async Task A_command_of_the_owner_says_it_by_its_exit_code_and_first_line(string command, CheckOutcome outcome, string reason) =>
        await Looks.LookAsync(Looks.Task(CheckKind.Command, "own"), Rights(command)).IsAsync(outcome, reason);

    [Fact]
    public async Task A_command_does_not_inherit_the_agents_secrets()
    {
        Environment.SetEnvironmentVariable("CHECK_TEST_SECRET", "swordfish");
        await Looks.LookAsync(Looks.Task(CheckKind.Command, "own"), Rights("echo ${CHECK_TEST_SECRET-unset} ${PATH:+path}"))
            .IsAsync(CheckOutcome.Good, "unset path");
    }

    [Fact]
    public async Task A_command_that_hangs_is_ended_with_all_that_it_started()
    {
        var folder = Directory.CreateTempSubdirectory();
        var pid = Path.Combine(folder.FullName, "pid");
        var task = Looks.Task(CheckKind.Command, "own", t => t.TimeoutMs = 1000);
        await Looks.LookAsync(task, Rights($"(sleep 1000 & echo $! > {pid}); sleep 1000")).IsBadAsync("command timed out after 1s");
        var sleeper = $"/proc/{File.ReadAllText(pid).Trim()}/cmdline";
        Assert.True(SpinWait.SpinUntil(() => !File.Exists(sleeper) || File.ReadAllText(sleeper).Length == 0, TimeSpan.FromSeconds(20)));
        folder.Delete(recursive: true);
    }

    [Fact]
    public async Task A_seed_can_run_nothing_that_the_owner_has_not_named() =>
        await Looks.LookAsync(Looks.Task(CheckKind.Command, "echo hello"), Rights("true"))
            .IsNotDoneAsync("this machine has no command echo hello: write it into monitor.agent.commands of its agent");

    [Fact]
    public async Task An_owner_who_says_no_has_nothing_done()
    {
        foreach (var kind in Enum.GetValues<CheckKind>())
        {
            await Looks.LookAsync(Looks.Task(kind, "own"), Rights("true") with { Reach = null })
                .IsNotDoneAsync("monitor.agent.checks is off on this machine");
        }
    }

    [Fact]
    public async Task A_kind_of_a_later_release_is_not_done() =>
        Assert.Equal(CheckOutcome.NotDone, (await Looks.LookAsync(Looks.Task((CheckKind)99, "x"))).Outcome);

    /// <summary>
    /// Which of both is so stands in a setting of the kernel: nobody's group, or everybody's. Somewhere between, either may be.
    /// </summary>
    [Fact]
    public async Task A_ping_is_answered_where_the_kernel_lets_it_out()
    {
        const int NetRaw = 13;
        var groups = File.ReadAllText("/proc/sys/net/ipv4/ping_group_range").Split();
        var capabilities = File.ReadLines("/proc/self/status").Single(l => l.StartsWith("CapEff:", StringComparison.Ordinal)).Split()[^1];
        var hasRawSockets = (Convert.ToUInt64(capabilities, 16) & (1UL << NetRaw)) != 0;
        var result = await Looks.LookAsync(Looks.Task(CheckKind.Ping, "127.0.0.1"));
        Assert.True(
            result.Outcome == CheckOutcome.Good
                || (result.Outcome == CheckOutcome.NotDone && !hasRawSockets && groups[..2] is not ["0", "2147483647"]),
            result.Reason);
        if (result.Outcome == CheckOutcome.Good)
        {
            Assert.True(hasRawSockets || groups[..2] is not ["1", "0"]);
            Assert.InRange(result.Phases.AllUs, 1, 10_000_000);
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
    public void A_raw_ping_has_a_valid_checksum_and_ignores_replies_to_others(ushort identifier)
    {
        var packet = PingProber.Request(AddressFamily.InterNetwork, 2, identifier);
        Assert.Equal(0, packet.Chunk(2).Sum(word => (word[0] << 8) | word[1]) % 0xffff);

        byte[] reply = [0x45, .. new byte[19], 0, .. packet[1..]];
        Assert.Equal(2, PingProber.AnsweredRaw(AddressFamily.InterNetwork, reply, identifier));
        Assert.Null(PingProber.AnsweredRaw(AddressFamily.InterNetwork, reply, (ushort)(identifier ^ 1)));
        Assert.Null(PingProber.AnsweredRaw(AddressFamily.InterNetwork, reply.AsSpan(0, 24), identifier));
    }

    [Fact]
    public async Task How_far_another_agent_is_can_be_measured_whatever_the_kernel_allows_but_not_against_the_owners_will()
    {
        var peer = Looks.Task(CheckKind.Ping, "127.0.0.1", t => t.Peer = "b");
        var result = await Looks.LookAsync(peer);
        Assert.Equal((CheckOutcome.Good, ""), (result.Outcome, result.Reason));
        Assert.InRange(result.Phases.AllUs, 1, 10_000_000);

        await Looks.LookAsync(peer, new CheckRights(null, new Dictionary<string, string>()))
            .IsNotDoneAsync("monitor.agent.checks is off on this machine");
        var elsewhere = new CheckRights(EgressPolicy.Parse(["10.0.0.0/8"], out _), new Dictionary<string, string>());
        await Looks.LookAsync(peer, elsewhere).IsNotDoneAsync("monitor.agent.checks of this machine does not allow 127.0.0.1");
    }

    [Fact]
    public void Only_the_answer_to_a_ping_of_ours_counts()
    {
        foreach (var (family, answer) in new[] { (AddressFamily.InterNetwork, 0), (AddressFamily.InterNetworkV6, 129) })
        {
            var packet = PingProber.Request(family, 2);
            Assert.Null(PingProber.Answered(family, packet));
            packet[0] = (byte)answer;
            Assert.Equal(2, PingProber.Answered(family, packet));
            Assert.Null(PingProber.Answered(family, packet.AsSpan(0, 7)));
            packet[7] = 9;
            Assert.Null(PingProber.Answered(family, packet));
        }
    }

    private static CheckRights Rights(string command) => new(EgressPolicy.Any, new Dictionary<string, string> { ["own"] = command });
}
