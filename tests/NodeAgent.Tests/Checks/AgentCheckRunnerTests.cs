using System.Collections.Concurrent;
using FsCheck;
using FsCheck.Fluent;

namespace ClusterMonitor.NodeAgent.Tests.Checks;

public sealed class AgentCheckRunnerTests : IDisposable
{
    private readonly ConcurrentQueue<CheckTask> _probedTasks = new();
    private readonly AgentCheckRunner _checks;
    private CheckOutcome _outcome = CheckOutcome.Passed;
    private Task _probeGate = System.Threading.Tasks.Task.CompletedTask;

    public AgentCheckRunnerTests() => _checks = new AgentCheckRunner(ProbeAsync, TimeProvider.System);

    public void Dispose() => _checks.Dispose();

    [Fact]
    public void Check_is_due_once_per_interval_at_its_offset()
    {
        var cases = from interval in Gen.Choose(1000, 60_000)
                    from offset in Gen.Choose(0, 100_000)
                    from start in Gen.Choose(0, 1_000_000)
                    from steps in Gen.Choose(1, 900).ArrayOf(200)
                    select (interval, offset, start, steps);
        Prop.ForAll(cases.ToArbitrary(), c =>
        {
            var task = new CheckTask { IntervalMs = c.interval, OffsetMs = c.offset };
            var (now, dueCount) = ((long)c.start, 0);
            foreach (var step in c.steps)
            {
                var next = CheckSchedule.GetNextDueMs(task, false, now);
                Assert.InRange(next, now + 1, now + c.interval);
                Assert.Equal(0, (next - c.offset) % c.interval);
                var isDue = CheckSchedule.IsDue(task, false, now, now + step);
                Assert.Equal(next <= now + step, isDue);
                now += step;
                dueCount += isDue ? 1 : 0;
            }

            Assert.InRange(dueCount, (now - c.start) / c.interval, ((now - c.start) / c.interval) + 1);
        }).Check(FsCheck.Config.QuickThrowOnFailure.WithReplay(1, 1));
    }

    [Fact]
    public void Offset_is_aligned_to_the_agent_phase_except_for_short_intervals()
    {
        Assert.Equal(3250, CheckSchedule.Align(new CheckTask { IntervalMs = 10_000, OffsetMs = 3999 }, 250).OffsetMs);
        Assert.Equal(333, CheckSchedule.Align(new CheckTask { IntervalMs = 1000, OffsetMs = 333 }, 250).OffsetMs);
    }

    [Theory]
    [InlineData(CheckKind.Http, "https://web.test/", "dns connect tls first_byte all")]
    [InlineData(CheckKind.Http, "http://127.0.0.1:80/", "connect first_byte all")]
    [InlineData(CheckKind.Tls, "web.test", "dns connect tls all")]
    [InlineData(CheckKind.Tcp, "[::1]:80", "connect all")]
    [InlineData(CheckKind.Tcp, "no address", "connect all")]
    [InlineData(CheckKind.Process, "nginx", "all")]
    public void Phases_depend_on_the_check_kind_and_target(CheckKind kind, string target, string phases) =>
        Assert.Equal(phases, string.Join(' ', CheckPhase.ForTask(new CheckTask { Kind = kind, Target = target }).Select(p => p.Name)));

    [Fact]
    public void Run_missed_during_a_suspend_is_skipped_until_the_next_interval()
    {
        var task = new CheckTask { IntervalMs = 60_000, OffsetMs = 0 };
        Assert.True(CheckSchedule.IsDue(task, false, 59_000, 60_001));
        Assert.False(CheckSchedule.IsDue(task, false, 59_000, 70_000));
    }

    [Fact]
    public async Task Results_are_reported_once_to_the_assigning_seed_and_again_after_a_cursor_reset()
    {
        _checks.Assign("a", [CreateTask("web")]);
        _checks.Assign("b", [CreateTask("db")]);
        var (a, b) = (0L, 0L);
        var first = await WaitForResultAsync("a", () => _checks.GetUnsentResults("a", ref a));
        Assert.Equal(("web", 1), (first.Check, first.ConsecutiveCount));
        Assert.Equal("db", (await WaitForResultAsync("b", () => _checks.GetUnsentResults("b", ref b))).Check);
        Assert.Equal(2, (await WaitForResultAsync("a", () => _checks.GetUnsentResults("a", ref a))).ConsecutiveCount);
        a = 0;
        Assert.Equal("web", Assert.Single(_checks.GetUnsentResults("a", ref a)).Check);
        _outcome = CheckOutcome.Failed;
        await WaitUntilAsync(() => _checks.GetUnsentResults("a", ref a) is [{ Outcome: CheckOutcome.Failed, ConsecutiveCount: 1 }]);
    }

    [Fact]
    public async Task Identical_checks_from_two_seeds_are_shared_until_both_are_removed()
    {
        _checks.Assign("a", [CreateTask("web")]);
        _checks.Assign("b", [CreateTask("web", t => t.OffsetMs = 500)]);
        Assert.Single(_checks.Checks);
        var (a, b) = (0L, 0L);
        await WaitForResultAsync("a", () => _checks.GetUnsentResults("a", ref a));
        await WaitForResultAsync("b", () => _checks.GetUnsentResults("b", ref b));
        _checks.Assign("a", []);
        Assert.Single(_checks.Checks);
        _checks.Assign("b", []);
        Assert.Empty(_checks.Checks);
    }

    [Fact]
    public async Task A_seed_that_assigns_a_running_check_gets_its_latest_result_immediately()
    {
        var once = CreateTask("web", t => (t.Once, t.IntervalMs) = (true, 3_600_000));
        var (a, b) = (0L, 0L);
        _checks.Assign("a", [once]);
        await WaitForResultAsync("a", () => _checks.GetUnsentResults("a", ref a));
        Assert.Empty(_checks.GetUnsentResults("b", ref b));

        _checks.Assign("b", [once]);

        Assert.Equal("web", Assert.Single(_checks.GetUnsentResults("b", ref b)).Check);
    }

    [Fact]
    public async Task One_shot_check_runs_immediately_and_only_once()
    {
        var once = CreateTask("web", t => (t.Once, t.IntervalMs) = (true, 3_600_000));
        _checks.Assign("a", [once]);
        var cursor = 0L;
        await WaitForResultAsync("a", () => _checks.GetUnsentResults("a", ref cursor));
        _checks.Assign("a", [once, CreateTask("db")]);
        await WaitUntilAsync(() => _probedTasks.Count(t => t.Check == "db") == 2);
        Assert.Single(_probedTasks, t => t.Check == "web");
    }

    [Fact]
    public async Task Latest_timings_are_exported_as_series_while_the_check_is_assigned()
    {
        using var collector = new CheckCollector(_checks);
        collector.Read(default);
        Assert.Empty(collector.Descriptors);
        var gate = new TaskCompletionSource();
        _probeGate = gate.Task;
        _checks.Assign("a", [CreateTask("web")]);
        collector.Read(default);
        Assert.Equal(
            [
                "check.good{check=web}", "check.duration{check=web,phase=dns}", "check.duration{check=web,phase=connect}",
                "check.duration{check=web,phase=all}",
            ],
            collector.Descriptors.Select(d => d.ToString()));
        Assert.Equal([MetricValue.Missing, MetricValue.Missing, MetricValue.Missing, MetricValue.Missing], ReadValues(collector));
        gate.SetResult();
        await WaitUntilAsync(() => ReadValues(collector) is [1, MetricValue.Missing, 70, 100]);
        _outcome = CheckOutcome.Failed;
        await WaitUntilAsync(() => ReadValues(collector) is [0, MetricValue.Missing, MetricValue.Missing, MetricValue.Missing]);
        _outcome = CheckOutcome.NotRun;
        await WaitUntilAsync(() => ReadValues(collector)[0] == MetricValue.Missing);
        _checks.Assign("a", []);
        collector.Read(default);
        Assert.Empty(collector.Descriptors);
    }

    [Fact]
    public async Task Peer_ping_is_exported_as_a_round_trip_series_instead_of_a_check()
    {
        using var collector = new CheckCollector(_checks);
        _checks.Assign("a", [CreateTask("@id-b", t => (t.Kind, t.Target, t.Peer) = (CheckKind.Ping, "10.0.0.2", "b")), CreateTask("web")]);
        collector.Read(default);
        Assert.Equal(["ping.round_trip{peer=b}", "check.good{check=web}"], collector.Descriptors.Take(2).Select(d => d.ToString()));
        await WaitUntilAsync(() => ReadValues(collector) is [100, 1, ..]);
        _outcome = CheckOutcome.Failed;
        await WaitUntilAsync(() => ReadValues(collector) is [MetricValue.Missing, 0, ..]);
    }

    private static CheckTask CreateTask(string name, Action<CheckTask>? configure = null)
    {
        var task = new CheckTask
        {
            Check = name,
            Revision = 1,
            Kind = CheckKind.Tcp,
            Target = "web.test:80",
            IntervalMs = 1000,
            TimeoutMs = 1000,
        };
        configure?.Invoke(task);
        return task;
    }

    private static long[] ReadValues(CheckCollector collector)
    {
        var values = new long[collector.Descriptors.Length];
        collector.Write(values);
        return values;
    }

    private static async Task<CheckResult> WaitForResultAsync(string seed, Func<List<CheckResult>> getUnreported)
    {
        CheckResult? result = null;
        await WaitUntilAsync(() => (result = getUnreported().SingleOrDefault()) is not null, $"a result for {seed}");
        return result!;
    }

    private static async Task WaitUntilAsync(Func<bool> condition, string description = "the condition")
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        while (!condition())
        {
            Assert.False(timeout.IsCancellationRequested, $"Timed out after 1 minute waiting for {description}");
            await System.Threading.Tasks.Task.Delay(10);
        }
    }

    private async Task<CheckResult> ProbeAsync(CheckTask task)
    {
        _probedTasks.Enqueue(task);
        await _probeGate;
        return new CheckResult
        {
            Check = task.Check,
            Revision = task.Revision,
            Outcome = _outcome,
            Phases = new CheckPhases { ConnectUs = 70, TotalUs = 100 },
        };
    }
}
