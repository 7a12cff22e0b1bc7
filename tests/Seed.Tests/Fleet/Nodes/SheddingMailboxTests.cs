using Akka.Cluster.Sharding;
using ClusterMonitor.Seed.Alerting.Alerts.Queries;
using ClusterMonitor.Seed.History;
using Microsoft.Extensions.Logging.Abstractions;

namespace ClusterMonitor.Seed.Tests.Fleet.Nodes;

public sealed class SheddingMailboxTests() : AkkaTestKit(SheddingMailbox.DefaultConfig)
{
    private static readonly int MaxSamples = CreateSample("a", 0).MaxQueued;

    [Theory]
    [InlineData(typeof(Consumer))]
    [InlineData(typeof(ConsumerWithStash))]
    public void A_stalled_actor_loses_only_live_samples_and_is_reported(Type type)
    {
        var reports = CreateTestProbe();
        Sys.EventStream.Subscribe(reports, typeof(SamplesShed));
        var consumer = Sys.ActorOf(Props.Create(type));
        var stall = Stall(consumer);
        List<object> expected = [];
        for (var second = 0; second < 2 * SheddingMessageQueue.MaxAgentSamples; second++)
        {
            object[] messages =
            [
                new BlockOffered { Sequence = second },
                new AgentTerminated("a", (ulong)second),
                CreateSample("a", second),
                new LiveSample { TimeMs = second },
            ];
            foreach (var message in messages)
            {
                consumer.Tell(message);
            }

            expected.AddRange(messages.Where(message => message switch
            {
                NodeSampleReceived => second < MaxSamples,
                LiveSample => second < SheddingMessageQueue.MaxAgentSamples,
                _ => true,
            }));
        }

        Assert.Equal(consumer.Path, reports.ExpectMsg<SamplesShed>().Consumer);
        stall.SetResult();
        Assert.Equal(expected, ReceiveN(expected.Count));
    }

    [Fact]
    public void An_actor_that_crashes_with_a_full_mailbox_gets_its_whole_capacity_back()
    {
        var consumer = Sys.ActorOf(Props.Create<ConsumerWithStash>());
        for (var restart = 0; restart < 3; restart++)
        {
            var stall = Stall(consumer);
            var samples = Enumerable.Range(0, 2 * MaxSamples).Select(second => CreateSample("a", second)).ToList();
            foreach (var sample in samples)
            {
                consumer.Tell(sample);
            }

            stall.SetException(new InvalidOperationException("injected crash"));
            Assert.Equal(samples.Take(MaxSamples), ReceiveN(MaxSamples));
        }
    }

    [Fact]
    public void A_slow_actor_sees_every_node_within_the_memory_limit()
    {
        const int NodeCount = 10;
        var queue = new SheddingMessageQueue(Sys, () => 15 * SampleSize.Estimate(0));
        var lastSeconds = new Dictionary<string, long>();
        for (var second = 0; second < 200; second++)
        {
            for (var node = 0; node < NodeCount; node++)
            {
                queue.Enqueue(TestActor, new Envelope(CreateSample($"n{node}", second), TestActor));
            }

            Assert.InRange(queue.Count, 1, 15 + NodeCount);
            for (var i = 0; i < 3 && queue.TryDequeue(out var envelope); i++)
            {
                lastSeconds[((NodeSampleReceived)envelope.Message).NodeId] = second;
            }
        }

        Assert.Equal(NodeCount, lastSeconds.Values.Count(second => second >= 190));
    }

    [Fact]
    public void Limits_samples_in_envelopes_and_batches_and_counts_unstashed_ones()
    {
        var queue = new SheddingMessageQueue(Sys, () => 1);
        object[] messages =
            [new ShardingEnvelope("a", new LiveSample()), new QuerySamples([CreateSample("a", 0)]), new QueryRound([], [], false, 0)];
        foreach (var message in messages)
        {
            queue.EnqueueFirst(new Envelope(message, TestActor));
            queue.Enqueue(TestActor, new Envelope(message, TestActor));
        }

        Assert.Equal(messages.Length, queue.Count);
    }

    [Fact]
    public void Accepts_a_burst_of_check_results_up_to_the_memory_limit()
    {
        const int MaxBytes = 1 << 20;
        var queue = new SheddingMessageQueue(Sys, () => MaxBytes);
        var results = new CheckResults { NodeId = "a", Results = { new CheckResult { Reason = new string('x', 1_000) } } };
        for (var i = 0; i < 2_000; i++)
        {
            queue.Enqueue(TestActor, new Envelope(results, TestActor));
        }

        var count = queue.Count;
        Assert.InRange(count, 200, MaxBytes / results.CalculateSize());

        queue.Enqueue(TestActor, new Envelope(new CheckResults { NodeId = "b" }, TestActor));
        Assert.Equal(count + 1, queue.Count);
    }

    [Fact]
    public void Limits_the_readings_for_a_stalled_device_aggregate()
    {
        var queue = new SheddingMessageQueue(Sys, () => long.MaxValue);
        for (var i = 0; i < 100; i++)
        {
            queue.Enqueue(TestActor, new Envelope(new DeviceValues { ReadMs = i }, TestActor));
        }

        Assert.Equal(12, queue.Count);
    }

    [Fact]
    public void Limits_requests_and_handshakes_by_count_even_when_samples_fill_the_memory()
    {
        var queue = new SheddingMessageQueue(Sys, () => 1);
        queue.Enqueue(TestActor, new Envelope(CreateSample("a", 0), TestActor));
        for (var i = 0; i < 2 * SheddingMessageQueue.MaxRequests; i++)
        {
            queue.Enqueue(TestActor, new Envelope(new AggregateQuery("a"), TestActor));
            queue.Enqueue(TestActor, new Envelope(new AgentAdmitted(new NodeHello { NodeId = "a" }, TestActor), TestActor));
        }

        Assert.Equal(1 + SheddingMessageQueue.MaxRequests + SheddingMessageQueue.MaxHandshakes, queue.Count);
    }

    [Fact]
    public async Task Shedding_is_a_problem_until_a_minute_has_passed_without_it()
    {
        var clock = new ManualTimeProvider(DateTimeOffset.FromUnixTimeMilliseconds(NodeTestData.T0), uptime: TimeSpan.FromHours(1));
        var problems = new SeedProblemRegistry(clock, NullLogger.Instance);
        var reporter = Sys.ActorOf(Props.Create<SheddingReporter>(problems, new Func<bool>(() => false)));
        await reporter.Ask<ActorIdentity>(new Identify("subscribed"));
        for (var i = 0; i < 3; i++)
        {
            Sys.EventStream.Publish(new SamplesShed(TestActor.Path));
            await reporter.Ask<ActorIdentity>(new Identify(i));
            clock.Advance(TimeSpan.FromSeconds(50));
            Assert.Contains("dropping live samples", problems.GetWarning(), StringComparison.Ordinal);
        }

        clock.Advance(TimeSpan.FromSeconds(10));
        Assert.Empty(problems.GetAll());
    }

    [Fact]
    public async Task Shedding_is_no_separate_problem_once_the_seed_is_behind()
    {
        var problems = new SeedProblemRegistry(TimeProvider.System, NullLogger.Instance);
        var isBehind = new Queue<bool>([false, true]);
        var reporter = Sys.ActorOf(Props.Create<SheddingReporter>(problems, new Func<bool>(isBehind.Dequeue)));
        reporter.Tell(new SamplesShed(TestActor.Path));
        await reporter.Ask<ActorIdentity>(new Identify(1));
        Assert.Single(problems.GetAll());

        reporter.Tell(new SamplesShed(TestActor.Path));
        await reporter.Ask<ActorIdentity>(new Identify(2));

        Assert.Empty(problems.GetAll());
    }

    private static NodeSampleReceived CreateSample(string nodeId, int second) => NodeSampledFactory.Create(nodeId, 1, second * 1000L, 0);

    private TaskCompletionSource Stall(IActorRef consumer)
    {
        var stall = new TaskCompletionSource();
        consumer.Tell(stall);
        ExpectMsg("stalled");
        return stall;
    }

    private class Consumer : ReceiveActor
    {
        public Consumer()
        {
            Receive<TaskCompletionSource>(stall =>
            {
                Sender.Tell("stalled");
                stall.Task.Wait(TimeSpan.FromMinutes(1));
            });
            ReceiveAny(message => Sender.Tell(message));
        }
    }

    private sealed class ConsumerWithStash : Consumer, IWithUnboundedStash
    {
        public IStash Stash { get; set; } = null!;
    }
}
