using System.Collections.Concurrent;
using ClusterMonitor.Seed.ControlPlane.Audit;
using ClusterMonitor.Seed.Fleet.Actions;
using static ClusterMonitor.Seed.Tests.Fleet.Nodes.NodeRegistryHarness;

namespace ClusterMonitor.Seed.Tests.Fleet.Actions;

/// <summary>Runs rollouts against simulated agents.</summary>
public sealed class RolloutTests
{
    private const string RestartedState = "active (running), 2 automatic restarts";

    private readonly ConcurrentQueue<string> _started = [];
    private readonly ConcurrentQueue<AuditEvent> _audit = [];
    private readonly Dictionary<string, string> _faults = [];
    private readonly SimulatedClock _clock = new();
    private readonly RolloutCoordinator _coordinator;
    private int _remainingCommandPolls = 3;
    private ActionEnd? _commandResult;

    public RolloutTests() => _coordinator = new RolloutCoordinator(
        () => Task.FromResult<IMessage>(new FleetFrame { Full = true, Seed = new SeedInfo(), Nodes = { Names.Select(CreateNode) } }),
        new RolloutDependencies(
            request => Task.FromResult(Answer(request)),
            id => Task.FromResult<FleetNode?>(CreateNode(id)),
            (_, auditEvent) => _audit.Enqueue(auditEvent),
            _clock),
        CancellationToken.None);

    private static string[] Names => ["web-10", "db-1", "web-2", "web-1", "web-3"];

    [Fact]
    public async Task Runs_once_on_each_selected_node_in_natural_order()
    {
        var plan = await PlanAsync("role=web,!web-3");
        Assert.Empty(_started);

        await SendAsync(new() { Operation = RolloutOperation.Start, Id = plan.Id });
        var result = await RunAsync(plan);

        Assert.Equal(["web-1", "web-2", "web-10"], _started);
        Assert.Equal("succeeded", result.State);
        Assert.Equal(_started, _audit.Where(e => e.Action == "action.start").Select(e => e.Node));
    }

    [Theory]
    [InlineData("exit", "exit code 1")]
    [InlineData("refuse", "not allowed")]
    [InlineData("exception", "internal error: unexpected")]
    [InlineData("crash", "did not stay up")]
    [InlineData("crash-loop", "did not stay up: active (running), 2 automatic restarts")]
    [InlineData("clean-exit", "did not stay up: inactive")]
    [InlineData("no-state", "did not report the state")]
    [InlineData("down", "did not come back")]
    [InlineData("silent", "did not come back")]
    [InlineData("lost", "did not come back")]
    public async Task Stops_at_the_first_failure(string fault, string expected)
    {
        _faults["web-2"] = fault;

        var result = await RunAsync(await PlanAsync("web-*"));

        Assert.Equal(["web-1", "web-2"], _started);
        Assert.Equal(["succeeded", "failed", "skipped", "skipped"], result.Nodes.Select(node => node.State));
        Assert.Contains(expected, result.Nodes[1].Text, StringComparison.Ordinal);
        Assert.Equal(("rollout.complete", AuditOutcome.Failed), (_audit.Last().Action, _audit.Last().Outcome));
    }

    [Fact]
    public async Task Continues_when_the_action_restarts_the_agent()
    {
        _faults["web-1"] = "upgrade";

        var result = await RunAsync(await PlanAsync("web-1 web-2"));

        Assert.Equal("succeeded", result.State);
        Assert.Contains("restarted with version 2", result.Nodes[0].Text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Waits_for_a_command_that_continues_after_it_has_restarted_the_agent()
    {
        _faults["web-1"] = "upgrade";
        var plan = await SendAsync(new() { Operation = RolloutOperation.Plan, Nodes = { "web-1" }, Verb = "run", Target = "upgrade" });

        Assert.Equal("succeeded", (await RunAsync(plan)).State);
        Assert.Equal(0, _remainingCommandPolls);
    }

    [Theory]
    [InlineData("upgrade", 1, "the helper response was truncated", "succeeded")]
    [InlineData("upgrade", 143, "exit code 143", "succeeded")]
    [InlineData("upgrade", 1, "result unknown: the agent restarted", "succeeded")]
    [InlineData("upgrade", 3, "exit code 3", "failed")]
    [InlineData("none", 1, "the helper response was truncated", "failed")]
    [InlineData("down", 1, "the helper response was truncated", "failed")]
    public async Task An_interrupted_command_succeeds_only_if_the_agent_restarts(string fault, int exitCode, string text, string expected)
    {
        _faults["web-1"] = fault;
        _commandResult = new ActionEnd { ExitCode = exitCode, Text = text };
        var plan = await SendAsync(new() { Operation = RolloutOperation.Plan, Nodes = { "web-1" }, Verb = "run", Target = "upgrade" });

        Assert.Equal(expected, (await RunAsync(plan)).State);
    }

    [Theory]
    [InlineData(ActionEndKind.Exited, "failed")]
    [InlineData(ActionEndKind.Aborted, "succeeded")]
    [InlineData(ActionEndKind.Lost, "succeeded")]
    public async Task The_kind_of_a_result_decides_whether_a_command_was_interrupted(ActionEndKind kind, string expected)
    {
        _faults["web-1"] = "upgrade";
        _commandResult = new ActionEnd { ExitCode = 1, Text = "any text", Kind = kind };
        var plan = await SendAsync(new() { Operation = RolloutOperation.Plan, Nodes = { "web-1" }, Verb = "run", Target = "upgrade" });

        Assert.Equal(expected, (await RunAsync(plan)).State);
    }

    [Fact]
    public async Task Ignores_automatic_restarts_from_before_the_action()
    {
        _faults["web-1"] = "earlier-crashes";

        Assert.Equal("succeeded", (await RunAsync(await PlanAsync("web-1"))).State);
    }

    [Fact]
    public async Task A_node_that_does_not_allow_the_action_prevents_the_start_unless_it_is_skipped()
    {
        var plan = await PlanAsync("db-1,web-1");
        var start = new RolloutRequest { Operation = RolloutOperation.Start, Id = plan.Id };
        var refusal = Assert.IsType<QueryRefused>(await _coordinator.HandleAsync(start));
        Assert.Contains("db-1 is blocked", refusal.Text, StringComparison.Ordinal);

        await SendAsync(new(start) { SkipsBlocked = true });

        Assert.Equal(["skipped", "succeeded"], (await RunAsync(plan)).Nodes.Select(node => node.State));
        Assert.Equal(["web-1"], _started);
    }

    [Fact]
    public async Task Stops_after_the_current_batch_when_the_client_disconnects()
    {
        var plan = await PlanAsync("web-*");
        await SendAsync(new() { Operation = RolloutOperation.Start, Id = plan.Id, BatchSize = 2 });

        (await _clock.LongTimer.Task.WaitAsync(TimeSpan.FromMinutes(1)))();
        await WaitUntilAsync(() => Task.FromResult(_audit.Any(e => e.Action == "rollout.complete")));

        Assert.Equal("stopped", (await RunAsync(plan)).State);
        Assert.Equal(["web-1", "web-2"], _started.Order());
    }

    [Fact]
    public async Task A_scope_hides_other_nodes_and_their_rollouts()
    {
        var scope = new ResolvedScope { Nodes = { ["web-1"] = "web-1" } };
        var request = new RolloutRequest { Operation = RolloutOperation.Plan, Nodes = { "*" }, Verb = "run", Target = "a", Scope = scope };

        Assert.Equal("web-1", Assert.Single((await SendAsync(request)).Nodes).Name);
        var response = await _coordinator.HandleAsync(new() { Id = (await PlanAsync("web-*")).Id, Scope = scope });
        Assert.Equal(QueryRefusal.NotFound, Assert.IsType<QueryRefused>(response).Reason);
    }

    private async Task<Rollout> SendAsync(RolloutRequest request) => Assert.IsType<Rollout>(await _coordinator.HandleAsync(request));

    private Task<Rollout> PlanAsync(string nodes) =>
        SendAsync(new() { Operation = RolloutOperation.Plan, Nodes = { nodes }, Verb = "restart", Target = "nginx" });

    private async Task<Rollout> RunAsync(Rollout plan)
    {
        var rollout = await SendAsync(new() { Operation = RolloutOperation.Start, Id = plan.Id });
        while (rollout.State == "running")
        {
            rollout = await SendAsync(new() { Id = plan.Id });
        }

        return rollout;
    }

    private string? GetFault(string name) => _started.Contains(name) ? _faults.GetValueOrDefault(name) : null;

    private FleetNode CreateNode(string name) => new()
    {
        NodeId = name,
        Identity = new NodeIdentity
        {
            Name = name,
            Labels = { ["role"] = name.Split('-')[0] },
            Incarnation = 1,
            StartedMs = GetFault(name) == "upgrade" ? 2 : 1,
            AgentVersion = GetFault(name) == "upgrade" ? "2" : "1",
        },
        Status = new NodeStatus { State = GetFault(name) is "down" or "lost" ? AvailabilityDown : AvailabilityUp },
        Summary = new NodeSummary { TimeMs = GetFault(name) == "silent" ? 1 : _clock.GetTimestamp() },
    };

    private object Answer(object request)
    {
        if (request is ActionsQuery query)
        {
            var state = GetFault(query.Node) switch
            {
                "crash" => "activating (auto-restart)",
                "crash-loop" or "earlier-crashes" => RestartedState,
                "clean-exit" => "inactive (dead)",
                _ => "active (running)",
            };
            var target = query.Node == "db-1" ? "postgresql.service" : "nginx.service";
            var commandState = GetFault(query.Node) is not null && --_remainingCommandPolls > 0 ? "running" : "timeout 1h, user root";
            AllowedAction[] actions =
            [
                new() { Verb = "restart", Target = target, State = state },
                new() { Verb = "run", Target = "upgrade", State = commandState },
            ];
            return new AllowedActions { Ticket = 1, Actions = { GetFault(query.Node) == "no-state" ? [] : actions } };
        }

        if (request is not RunAction action)
        {
            _clock.Advance(2_000);
            return new ActionOutput();
        }

        _started.Enqueue(action.Node);
        return GetFault(action.Node) switch
        {
            _ when _commandResult is not null => new ActionOutput { End = _commandResult },
            "refuse" => new QueryRefused { Text = "not allowed" },
            "exception" => throw new InvalidOperationException("unexpected"),
            "upgrade" or "lost" => new ActionOutput(),
            "exit" => new ActionOutput { End = new() { ExitCode = 1, Text = "exit code 1" } },
            "earlier-crashes" => new ActionOutput { End = new() { Text = RestartedState } },
            _ => new ActionOutput { End = new() { Text = "active (running)" } },
        };
    }

    /// <summary>Time passes only while a node is being polled, so that the test's own polls cannot cause a timeout.</summary>
    private sealed class SimulatedClock : TimeProvider
    {
        private long _nowMs = 1;

        public TaskCompletionSource<Action> LongTimer { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public override long TimestampFrequency => 1000;

        public override long GetTimestamp() => Interlocked.Read(ref _nowMs);

        public void Advance(long ms) => Interlocked.Add(ref _nowMs, ms);

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            if (dueTime > TimeSpan.FromSeconds(1))
            {
                LongTimer.TrySetResult(() => callback(state));
                return base.CreateTimer(callback, state, Timeout.InfiniteTimeSpan, period);
            }

            Advance(dueTime == NodeActionRun.PollInterval ? 1_000 : 0);
            return base.CreateTimer(callback, state, TimeSpan.Zero, period);
        }
    }
}
