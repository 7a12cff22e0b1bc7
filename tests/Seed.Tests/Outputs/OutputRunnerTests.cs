using ClusterMonitor.Seed.Outputs;

namespace ClusterMonitor.Seed.Tests.Outputs;

/// <summary>An output that fails again and again, over ledgers that grow meanwhile.</summary>
public sealed class OutputRunnerTests : TestKit, IDisposable
{
    private static readonly string[] s_nodes = ["n-1", "n-2", "n-3"];
    private readonly DataFolder _folder = new(Directory.CreateTempSubdirectory("output-").FullName);
    private readonly Ledgers _ledgers = new();
    private readonly OutputSource _source = new();
    private readonly ConcurrentQueue<string> _log = [];

    public OutputRunnerTests() => _folder.Create(_folder.Seed);

    void IDisposable.Dispose()
    {
        Directory.Delete(_folder.Path, recursive: true);
        Dispose();
        GC.SuppressFinalize(this);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task Every_change_and_alert_arrives_once_and_in_order_however_often_sending_fails(int number)
    {
        var dice = new Random(number);
        var taken = new ConcurrentQueue<OutputEvent>();
        var timeMs = DateTimeOffset.UtcNow.AddHours(1).ToUnixTimeMilliseconds();
        for (var start = 0; start < 4; start++)
        {
            // The seed itself ends and starts in between.
            using var stop = new CancellationTokenSource();
            var kind = new Flaky(dice, taken, Step) { SendsAll = start == 3 };
            var running = Runner(kind).RunAsync(stop.Token);
            await kind.Done.WaitAsync(TimeSpan.FromSeconds(30));
            await stop.CancelAsync();
            await running;
        }

        Assert.Equal(_ledgers.Count, taken.Count);
        Assert.Equal(taken.Count, taken.Select(e => e.Id).Distinct().Count());
        foreach (var (subject, wanted) in _ledgers.Texts())
        {
            Assert.Equal(wanted, taken.Where(e => e.Subject == subject).Select(e => string.Join('.', e.Topic)));
        }

        void Step()
        {
            // Several changes of a node may share a millisecond.
            timeMs += dice.Next(3);
            this.Step(dice, timeMs);
        }
    }

    [Fact]
    public async Task Operators_read_why_it_fails_and_no_secret()
    {
        using var stop = new CancellationTokenSource();
        var fleet = CreateTestProbe();
        var running = Runner(new Broken(), fleet).RunAsync(stop.Token);
        var warning = fleet.ExpectMsg<WarningRaised>();
        Assert.Equal("output bus: a bus: *** is wrong\\nhere".Replace("\\n", " ", StringComparison.Ordinal), warning.Text);
        Assert.Equal("bus: a bus: *** is wrong here", Assert.Single(_log));
        Assert.Equal("a bus: *** is wrong here", OutputCheckpoints.In(_folder).Read().Outputs["bus"].Trouble);
        await stop.CancelAsync();
        await running;
    }

    private OutputRunner Runner(IOutput kind, IActorRef? fleet = null)
    {
        var actor = Sys.ActorOf(Props.Create(() => new LedgerActor(_ledgers)));
        var needs = new OutputDependencies(
            _source,
            new OutputEventSources(actor, actor, actor),
            actor,
            fleet ?? CreateTestProbe(),
            OutputCheckpoints.In(_folder),
            new ChannelDependencies(TimeProvider.System, _ => "s3cret"))
        {
            Log = (_, text) => _log.Enqueue(text),
            Pause = new ExponentialBackoff(TimeSpan.FromMilliseconds(1), TimeSpan.FromMilliseconds(5)),
        };
        return new OutputRunner(new Output("bus", kind), needs);
    }

    private void Step(Random dice, long timeMs)
    {
        if (dice.Next(5) == 0)
        {
            _ledgers.StepAlert(dice, timeMs);
            return;
        }

        var id = s_nodes[dice.Next(s_nodes.Length)];
        var state = dice.Next(2) == 0 ? AvailabilityUp : AvailabilityDown;
        _ledgers.Change(id, state, timeMs);
        _source.Tell(new NodeStatusChanged(id, null, new NodeStanding { State = state, SinceMs = timeMs }), null);
    }

    /// <summary>What the seed's books have.</summary>
    private sealed class Ledgers
    {
        private readonly Lock _gate = new();
        private readonly List<StateChanged> _changes = [];
        private readonly List<AlertInfo> _alerts = [];
        private readonly List<string> _steps = [];

        public int Count
        {
            get
            {
                lock (_gate)
                {
                    return _changes.Count + _steps.Count;
                }
            }
        }

        public void Change(string id, AvailabilityState state, long timeMs)
        {
            lock (_gate)
            {
                _changes.Add(new StateChanged { NodeId = id, Name = id, To = state, TimeMs = timeMs });
            }
        }

        /// <summary>An alert fires, or the last one is over.</summary>
        public void StepAlert(Random dice, long timeMs)
        {
            lock (_gate)
            {
                if (_alerts is [.., { State: AlertState.Firing } last] && dice.Next(2) == 0)
                {
                    var over = last.Clone();
                    (over.State, over.ResolvedMs) = (AlertState.Resolved, timeMs);
                    _alerts[^1] = over;
                    _steps.Add($"{last.Id} resolved");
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
                    _steps.Add($"{_alerts[^1].Id} firing");
                }
            }
        }

        public Dictionary<string, List<string>> Texts()
        {
            lock (_gate)
            {
                return _changes.Select(c => (Subject: $"node:{c.NodeId}", Text: $"node.{c.To.Word()}.{c.Name}"))
                    .Concat(_steps.Select(s => s.Split(' ')).Select(s => (Subject: $"alert:{s[0]}", Text: $"alert.{s[1]}.warning.r.n")))
                    .GroupBy(t => t.Subject)
                    .ToDictionary(g => g.Key, g => g.Select(t => t.Text).ToList());
            }
        }

        public IMessage Answer(EventsQuery query)
        {
            lock (_gate)
            {
                return new EventsAnswer { Transitions = { _changes.Where(c => c.NodeId == query.Node && c.TimeMs >= query.FromMs) } };
            }
        }

        public IMessage Answer(AlertsQuery query)
        {
            lock (_gate)
            {
                return new AlertsAnswer { Alerts = { _alerts.Where(a => a.ResolvedMs == 0 || a.ResolvedMs >= query.FromMs) } };
            }
        }
    }

    private sealed class LedgerActor : ReceiveActor
    {
        public LedgerActor(Ledgers ledgers)
        {
            Receive<EventsQuery>(q => Sender.Tell(ledgers.Answer(q)));
            Receive<AlertsQuery>(q => Sender.Tell(ledgers.Answer(q)));
        }
    }

    /// <summary>Confirms some events and then fails. In between more happens.</summary>
    private sealed class Flaky(Random dice, ConcurrentQueue<OutputEvent> taken, Action happen) : IOutput
    {
        private readonly TaskCompletionSource _done = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private int _left = 60;

        /// <summary>Whether it is done only when nothing is left to send.</summary>
        public bool SendsAll { get; init; }

        public Task Done => _done.Task;
        public string Where => "a bus";
        public TimeSpan? SampleEvery => null;

        public async Task RunAsync(OutputRun run, CancellationToken token)
        {
            while (true)
            {
                var events = await run.Events.NextAsync(token);
                foreach (var e in events)
                {
                    if (dice.Next(4) == 0)
                    {
                        throw new OutputException("it ended");
                    }

                    taken.Enqueue(e);
                    run.Events.Confirm(e);
                    run.Save();
                }

                run.Works();
                if (_left == 0 && (events.Count == 0 || !SendsAll))
                {
                    _done.TrySetResult();
                    await new TaskCompletionSource().Task.WaitAsync(token);
                }

                for (var count = Math.Min(_left, dice.Next(8)); count > 0; count--)
                {
                    happen();
                    _left--;
                }
            }
        }

        public Task TryAsync(SecretRedactor vault, CancellationToken token) => Task.CompletedTask;
    }

    private sealed class Broken : IOutput
    {
        public string Where => "a bus";
        public TimeSpan? SampleEvery => null;

        public Task RunAsync(OutputRun run, CancellationToken token) =>
            throw new OutputException($"{run.Vault.Reveal(Secret.TryParse("env:X")!)} is wrong\nhere");

        public Task TryAsync(SecretRedactor vault, CancellationToken token) => Task.CompletedTask;
    }
}
