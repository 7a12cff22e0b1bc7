using ClusterMonitor.Seed.Alerting.Outbound;
using ClusterMonitor.Seed.Alerting.Outputs;

namespace ClusterMonitor.Seed.Tests.Alerting.Outputs;

/// <summary>Tests delivery to an output that fails repeatedly while new events are recorded.</summary>
public sealed class OutputRunnerTests : AkkaTestKit, IDisposable
{
    private static readonly string[] Nodes = ["n-1", "n-2", "n-3"];
    private readonly DataFolder _folder = new(Directory.CreateTempSubdirectory("output-").FullName);
    private readonly FakeEventStore _eventStore = new();
    private readonly OutputStateCache _source = new();
    private readonly ConcurrentQueue<string> _log = [];

    public OutputRunnerTests() => _folder.CreateSubdirectory(_folder.SeedDirectory);

    void IDisposable.Dispose()
    {
        TemporaryFolder.Delete(_folder.Path);
        Dispose();
        GC.SuppressFinalize(this);
    }

    [Slow]
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task Delivers_every_event_once_and_in_order_despite_failures_and_restarts(int randomSeed)
    {
        var random = new Random(randomSeed);
        var received = new ConcurrentQueue<OutputEvent>();
        var timeMs = DateTimeOffset.UtcNow.AddHours(1).ToUnixTimeMilliseconds();
        for (var attempt = 0; attempt < 4; attempt++)
        {
            // Each iteration simulates a seed restart.
            using var stop = new CancellationTokenSource();
            var output = new FlakyOutput(random, received, GenerateEvent) { ShouldDrain = attempt == 3 };
            var running = CreateRunner(output).RunAsync(stop.Token);
            await output.Completion.WaitAsync(TimeSpan.FromSeconds(30));
            await stop.CancelAsync();
            await running;
        }

        Assert.Equal(_eventStore.Count, received.Count);
        Assert.Equal(received.Count, received.Select(e => e.Id).Distinct().Count());
        foreach (var (subject, expectedTopics) in _eventStore.GetExpectedTopics())
        {
            Assert.Equal(expectedTopics, received.Where(e => e.Subject == subject).Select(e => string.Join('.', e.Topic)));
        }

        void GenerateEvent()
        {
            // Several state changes of one node can have the same timestamp.
            timeMs += random.Next(3);
            this.GenerateEvent(random, timeMs);
        }
    }

    [Fact]
    public async Task Reports_an_output_error_with_secrets_redacted()
    {
        using var stop = new CancellationTokenSource();
        var problems = TestProblems.Create();
        var running = CreateRunner(new FailingOutput(), problems).RunAsync(stop.Token);
        var warning = problems.AwaitWarning(text => text.Length > 0);
        Assert.Equal("output bus: a bus: *** is wrong\\nhere".Replace("\\n", " ", StringComparison.Ordinal), warning);
        Assert.Equal("Output bus reported an error: a bus: *** is wrong here", Assert.Single(_log));
        Assert.Equal("a bus: *** is wrong here", OutputCheckpoints.CreateStore(_folder).Read().Outputs["bus"].Error);
        await stop.CancelAsync();
        await running;
    }

    [Fact]
    public async Task Resumes_from_checkpoints_that_were_written_while_the_clock_was_ahead()
    {
        var time = new ManualTimeProvider(DateTimeOffset.UtcNow);
        var nowMs = time.GetUtcNow().ToUnixTimeMilliseconds();
        var progress = OutputProgress.StartingAt(nowMs + TimeSpan.MillisecondsPerDay);
        progress = progress with { Changes = progress.Changes.Add("node:n-1", new ChangeCheckpoint(progress.SinceMs, 1)) };
        _eventStore.AddAlertEvent(new Random(1), nowMs + 1);
        _eventStore.AddStateChange("n-1", AvailabilityDown, nowMs);
        _source.Tell(new NodeStatusChanged("n-1", null, new NodeStatus { State = AvailabilityDown, SinceMs = nowMs }), null);
        var actor = Sys.ActorOf(Props.Create(() => new EventStoreActor(_eventStore)));
        var feed = new EventFeed(_source, new OutputEventSources(actor, actor, actor), progress, time);

        Assert.Equal(["node:n-1", "alert:a0"], (await feed.ReadPendingAsync(CancellationToken.None)).Select(e => e.Subject));
    }

    [Fact]
    public async Task Reports_that_a_node_is_still_down_after_a_monitoring_gap()
    {
        var time = new ManualTimeProvider(DateTimeOffset.UtcNow);
        var downMs = time.GetUtcNow().ToUnixTimeMilliseconds() - 60_000;
        _eventStore.AddStateChange("n-1", AvailabilityDown, downMs);
        _eventStore.AddStateChange("n-1", AvailabilityUnknown, downMs + 1_000);
        _eventStore.AddStateChange("n-1", AvailabilityDown, downMs + 2_000);
        var progress = OutputProgress.StartingAt(downMs);
        progress = progress with { Changes = progress.Changes.Add("node:n-1", new ChangeCheckpoint(downMs + 1_000, 1)) };
        _source.Tell(new NodeStatusChanged("n-1", null, new NodeStatus { State = AvailabilityDown, SinceMs = downMs }), null);
        var actor = Sys.ActorOf(Props.Create(() => new EventStoreActor(_eventStore)));
        var feed = new EventFeed(_source, new OutputEventSources(actor, actor, actor), progress, time);

        Assert.Equal([downMs + 2_000], (await feed.ReadPendingAsync(CancellationToken.None)).Select(e => e.TimeMs));
    }

    private OutputRunner CreateRunner(IOutput output, SeedProblemRegistry? problems = null)
    {
        var actor = Sys.ActorOf(Props.Create(() => new EventStoreActor(_eventStore)));
        var dependencies = new OutputDependencies(
            _source,
            new OutputEventSources(actor, actor, actor),
            actor,
            problems ?? TestProblems.Create(),
            OutputCheckpoints.CreateStore(_folder),
            new ChannelDependencies(TimeProvider.System, _ => "s3cret"))
        {
            Logger = new TestLogger<OutputRunner>(_log.Enqueue),
            RetryBackoff = new ExponentialBackoff(TimeSpan.FromMilliseconds(1), TimeSpan.FromMilliseconds(5)),
        };
        return new OutputRunner(new Output("bus", output), dependencies);
    }

    private void GenerateEvent(Random random, long timeMs)
    {
        if (random.Next(5) == 0)
        {
            _eventStore.AddAlertEvent(random, timeMs);
            return;
        }

        var id = Nodes[random.Next(Nodes.Length)];
        var state = random.Next(2) == 0 ? AvailabilityUp : AvailabilityDown;
        _eventStore.AddStateChange(id, state, timeMs);
        _source.Tell(new NodeStatusChanged(id, null, new NodeStatus { State = state, SinceMs = timeMs }), null);
    }

    /// <summary>Holds the availability and alert history that the runner queries.</summary>
    private sealed class FakeEventStore
    {
        private readonly Lock _lock = new();
        private readonly List<StateChanged> _changes = [];
        private readonly List<AlertInfo> _alerts = [];
        private readonly List<string> _alertEvents = [];

        public int Count
        {
            get
            {
                lock (_lock)
                {
                    return _changes.Count + _alertEvents.Count;
                }
            }
        }

        public void AddStateChange(string id, AvailabilityState state, long timeMs)
        {
            lock (_lock)
            {
                _changes.Add(new StateChanged { NodeId = id, Name = id, To = state, TimeMs = timeMs });
            }
        }

        /// <summary>Fires a new alert or resolves the most recent one.</summary>
        public void AddAlertEvent(Random random, long timeMs)
        {
            lock (_lock)
            {
                if (_alerts is [.., { State: AlertState.Firing } last] && random.Next(2) == 0)
                {
                    var resolved = last.Clone();
                    (resolved.State, resolved.ResolvedMs) = (AlertState.Resolved, timeMs);
                    _alerts[^1] = resolved;
                    _alertEvents.Add($"{last.Id} resolved");
                }
                else
                {
                    _alerts.Add(new AlertInfo
                    {
                        Id = $"a{_alerts.Count}",
                        State = AlertState.Firing,
                        Severity = Severity.Warning,
                        Rule = "r",
                        Node = "n",
                        FiredMs = timeMs,
                    });
                    _alertEvents.Add($"{_alerts[^1].Id} firing");
                }
            }
        }

        public Dictionary<string, List<string>> GetExpectedTopics()
        {
            lock (_lock)
            {
                return _changes.Select(c => (Subject: $"node:{c.NodeId}", Text: $"node.{c.To.ToName()}.{c.Name}"))
                    .Concat(
                        _alertEvents.Select(s => s.Split(' ')).Select(s => (Subject: $"alert:{s[0]}", Text: $"alert.{s[1]}.warning.r.n")))
                    .GroupBy(t => t.Subject)
                    .ToDictionary(g => g.Key, g => g.Select(t => t.Text).ToList());
            }
        }

        public IMessage Query(EventsQuery query)
        {
            lock (_lock)
            {
                return new EventsResponse { Transitions = { _changes.Where(c => c.NodeId == query.Node && c.TimeMs >= query.FromMs) } };
            }
        }

        public IMessage Query(AlertsQuery query)
        {
            lock (_lock)
            {
                return new AlertsResponse { Alerts = { _alerts.Where(a => a.ResolvedMs == 0 || a.ResolvedMs >= query.FromMs) } };
            }
        }
    }

    private sealed class EventStoreActor : ReceiveActor
    {
        public EventStoreActor(FakeEventStore eventStore)
        {
            Receive<EventsQuery>(q => Sender.Tell(eventStore.Query(q)));
            Receive<AlertsQuery>(q => Sender.Tell(eventStore.Query(q)));
        }
    }

    /// <summary>An output that fails at random while confirming events and generates new events between batches.</summary>
    private sealed class FlakyOutput(Random random, ConcurrentQueue<OutputEvent> received, Action generateEvent) : IOutput
    {
        private readonly TaskCompletionSource _completion = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private int _remainingEvents = 60;

        /// <summary>If true, the output completes only after all pending events are sent.</summary>
        public bool ShouldDrain { get; init; }

        public Task Completion => _completion.Task;
        public string Description => "a bus";
        public TimeSpan? SampleInterval => null;

        public async Task RunAsync(OutputRunContext run, CancellationToken token)
        {
            while (true)
            {
                var events = await run.Events.ReadPendingAsync(token);
                foreach (var e in events)
                {
                    if (random.Next(4) == 0)
                    {
                        throw new OutputException("connection closed");
                    }

                    received.Enqueue(e);
                    run.Events.Confirm(e);
                    run.SaveProgress();
                }

                run.ReportSuccess();
                if (_remainingEvents == 0 && (events.Count == 0 || !ShouldDrain))
                {
                    _completion.TrySetResult();
                    await new TaskCompletionSource().Task.WaitAsync(token);
                }

                for (var count = Math.Min(_remainingEvents, random.Next(8)); count > 0; count--)
                {
                    generateEvent();
                    _remainingEvents--;
                }
            }
        }

        public Task TestAsync(SecretRedactor redactor, CancellationToken token) => Task.CompletedTask;
    }

    private sealed class FailingOutput : IOutput
    {
        public string Description => "a bus";
        public TimeSpan? SampleInterval => null;

        public Task RunAsync(OutputRunContext run, CancellationToken token) =>
            throw new OutputException($"{run.Redactor.Resolve(Secret.TryParse("env:X")!)} is wrong\nhere");

        public Task TestAsync(SecretRedactor redactor, CancellationToken token) => Task.CompletedTask;
    }
}
