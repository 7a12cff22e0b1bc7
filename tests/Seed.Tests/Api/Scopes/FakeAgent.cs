namespace ClusterMonitor.Seed.Tests.Api.Scopes;

/// <summary>An in-process agent that sends constant samples, fails every check and answers workload, job and action requests.</summary>
internal sealed class FakeAgent : ReceiveActor, IWithTimers
{
    private readonly NodeHello _hello;
    private readonly ulong _schemaHash;
    private readonly long[] _values;
    private IActorRef? _aggregate;
    private ChecksAssigned _assigned = new();

    /// <param name="cpu">The CPU utilization, from 0 to 1.</param>
    /// <param name="references">Additional series, such as those that name other nodes and checks. Each has the value 1.</param>
    public FakeAgent(string name, string team, double cpu, MetricDescriptor[] references)
    {
        var schema = new MetricSchema(
        [
            MetricDescriptor.Of("system.cpu.utilization", "1", MetricKind.Gauge, -4, ("state", "user")),
            MetricDescriptor.Of("system.cpu.utilization", "1", MetricKind.Gauge, -4, ("state", "idle")),
            .. references,
        ]);
        _values = [(long)(cpu * 10_000), (long)((1 - cpu) * 10_000), .. references.Select(_ => 1L)];
        _schemaHash = schema.Hash;
        _hello = new NodeHello
        {
            NodeId = GetId(name),
            Name = name,
            Incarnation = 1,
            StartedMs = NowMs,
            Labels = { ["team"] = team, ["site"] = "north" },
            CheckKinds = { NodeAgent.Checks.ProbeDispatcher.SupportedKinds },
            ListsWorkloads = true,
            ListsApplications = true,
            TakesActions = true,
        };
        Receive<HelloAccepted>(_ =>
        {
            _aggregate = Sender;
            _aggregate.Tell(schema.ToProto(), Self);
            Timers.StartPeriodicTimer(nameof(Tick), new Tick(), TimeSpan.Zero, TimeSpan.FromMilliseconds(500));
        });
        Receive<HelloRequest>(_ => SendHello());
        Receive<SetTeam>(change =>
        {
            _hello.Labels["team"] = change.Team;
            _hello.Incarnation++;
            _hello.StartedMs = NowMs;
            SendHello();
        });
        Receive<Tick>(_ => SendSampleAndResults());
        Receive<ChecksAssigned>(assigned => _assigned = assigned);
        Receive<WorkloadsRequest>(request => Sender.Tell(new WorkloadsResponse
        {
            NodeId = _hello.NodeId,
            RequestId = request.RequestId,
            List = new WorkloadList { Workloads = { new WorkloadLine { Name = $"{name}-workload" } } },
        }));
        Receive<ProcessesRequest>(request => Sender.Tell(new ProcessesResponse
        {
            NodeId = _hello.NodeId,
            RequestId = request.RequestId,
            List = new ProcessList { Processes = { new ProcessLine { Name = $"{name}-process", User = team } } },
        }));
        Receive<JobRunRequest>(request => Sender.Tell(new JobRunResponse { NodeId = _hello.NodeId, RequestId = request.RequestId }));
        Receive<AgentActionRequest>(request => Sender.Tell(CreateActionResponse(request)));
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private static long NowMs => TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds();

    public static string GetId(string name) => $"id-{name}";

    protected override void PreStart() => SendHello();

    private void SendHello() => Context.ActorSelection("/user/nodes").Tell(_hello.Clone(), Self);

    private void SendSampleAndResults()
    {
        _aggregate.Tell(new LiveSample
        {
            NodeId = _hello.NodeId,
            Incarnation = _hello.Incarnation,
            SchemaHash = _schemaHash,
            TimeMs = NowMs,
            Values = { _values },
        });
        var results = _assigned.Tasks.Select(task => new CheckResult
        {
            Check = task.Check,
            Revision = task.Revision,
            TimeMs = NowMs,
            Outcome = CheckOutcome.Failed,
            Reason = "connection refused",
            ConsecutiveCount = 2,
        });
        _aggregate.Tell(
            new CheckResults { NodeId = _hello.NodeId, Incarnation = _hello.Incarnation, RoundTripUs = 100, Results = { results } });
    }

    private AgentActionResponse CreateActionResponse(AgentActionRequest request)
    {
        var response = new AgentActionResponse { NodeId = _hello.NodeId, RequestId = request.RequestId };
        if (request.List is not null)
        {
            response.Allowed = new AllowedActions
            {
                Ticket = 1,
                Actions = { new AllowedAction { Verb = "restart", Target = $"{_hello.Name}.service" } },
            };
        }
        else if (request.LogSearch is not null || request.LogPoll is not null)
        {
            response.Logs = new LogResults { Cursor = "next", Lines = { new LogLine { Text = $"error on {_hello.Name}" } } };
        }
        else
        {
            response.Output = new ActionOutput { Id = request.Begin?.Action.Ticket ?? 0, End = new ActionEnd { Text = "running" } };
        }

        return response;
    }

    /// <summary>Restarts the agent with a different <c>team</c> label.</summary>
    internal sealed record SetTeam(string Team);

    private sealed record Tick;
}
