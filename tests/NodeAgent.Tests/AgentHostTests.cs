using System.Collections.Concurrent;

namespace ClusterMonitor.NodeAgent.Tests;

/// <summary>The whole agent but its collectors, over real links, against a stand-in for the seed.</summary>
public sealed class AgentHostTests : IAsyncLifetime
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory();
    private readonly CancellationTokenSource _stop = new();
    private readonly ConcurrentQueue<UplinkReport> _reports = new();
    private readonly ConcurrentQueue<Address> _addresses = new();
    private readonly ConcurrentQueue<WeakReference> _systems = new();
    private readonly AgentState _state = Samples.Agent();
    private readonly StandInSeed _seed;
    private Task _running = Task.CompletedTask;

    public AgentHostTests() => _seed = new StandInSeed(_folder.FullName);

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await _stop.CancelAsync();
        await _running.WaitAsync(TimeSpan.FromSeconds(30));
        await _seed.DisposeAsync();
        _state.Dispose();
        _stop.Dispose();
        _folder.Delete(recursive: true);
    }

    [Fact]
    public async Task An_agent_joins_reports_and_at_the_end_sends_what_it_has_and_leaves()
    {
        _seed.Start();
        Run();
        var hello = await _seed.Hello(0);
        Assert.Equal(("n1", 7UL), (hello.Name, hello.Incarnation));
        await Until(() => _seed.SeesAgentUp, "the agent is up");
        await Until(() => _state.Taken >= 2, "two samples");
        await _stop.CancelAsync();
        await _running.WaitAsync(TimeSpan.FromSeconds(20));
        NothingIsLost();
        await Until(() => _seed.HeardGoodbye, "the agent has left");
    }

    [Fact]
    public async Task An_actor_system_that_has_ended_is_collected()
    {
        _seed.Start();
        Run();
        await Until(() => _seed.SeesAgentUp, "the agent is up");
        _seed.Down(_seed.AgentsUp.Single());
        await Until(() => _addresses.Count == 2 && _seed.AgentsUp.Contains(_addresses.Last()), "the agent is up again");
        await Until(
            () =>
            {
                GC.Collect();
                return !_systems.First().IsAlive;
            },
            "its first actor system is collected");
    }

    [Fact]
    public async Task An_agent_that_is_declared_down_comes_back_in_the_same_process_and_loses_nothing()
    {
        _seed.Start();
        Run();
        var first = await _seed.Hello(0);
        await Until(() => _seed.SeesAgentUp, "the agent is up");
        _seed.Down(_seed.AgentsUp.Single());
        await Until(() => _addresses.Count == 2, "its next actor system");
        var second = await _seed.Hello(1);
        Assert.Equal(first.Incarnation, second.Incarnation);
        await Until(() => _seed.AgentsUp.Contains(_addresses.Last()), "the agent is up again");
        await StopAndCheckThatNothingIsLost();
    }

    [Fact]
    public async Task An_agent_whose_actor_system_Akka_shuts_down_makes_another_one()
    {
        _seed.Start();
        Run();
        await Until(() => _addresses.Count == 1 && _seed.SeesAgentUp, "the agent is up");
        _ = CoordinatedShutdown.Get(_state.Running.System!).Run(CoordinatedShutdown.ClusterDowningReason.Instance);
        await Until(() => _addresses.Count == 2, "its next actor system");

        // As a real seed does: while the old member is there, the leader promotes no other.
        _seed.Down(_addresses.First());
        await Until(() => _seed.AgentsUp.Contains(_addresses.Last()), "the agent is up again");
    }

    [Fact]
    public async Task A_seed_that_is_killed_and_started_again_gets_its_agent_back_with_all_samples()
    {
        _seed.Start();
        Run();
        await _seed.Hello(0);
        await Until(() => _state.Taken >= 1, "a sample");
        await _seed.Kill();
        await Until(() => _reports.Contains(UplinkReport.Lost), "the link is lost");
        _seed.Start();
        await Until(() => _seed.SeesAgentUp, "the agent is up at the new seed");
        await Until(() => _reports.Count(r => r == UplinkReport.Accepted) >= 2, "accepted again");
        await StopAndCheckThatNothingIsLost();
    }

    [Fact]
    public async Task Samples_are_taken_while_Akka_starts_however_long_that_takes()
    {
        _seed.Start();
        Run(_seed.SettingsWith(StartsWhenSampled.Settings(_state)));
        await Until(() => _addresses.Count == 1, "its actor system");
        Assert.True(StartsWhenSampled.WasSampled);
    }

    [Fact]
    public async Task How_far_away_the_seed_is_is_a_metric()
    {
        _seed.Start();
        Run();
        using var collector = new RoundTripCollector(_state.Running);
        await Until(
            () =>
            {
                collector.Read(default);
                return collector.Descriptors.Length > 0;
            },
            "a round trip");
        Assert.Equal("actor.remote.round_trip{seed=seed}", Assert.Single(collector.Descriptors).ToString());
        var value = new long[1];
        collector.Write(value);
        Assert.InRange(value[0], 1, 60_000_000);
    }

    /// <summary>With several, each message from one actor to the next would wake another thread.</summary>
    [Fact]
    public async Task The_actors_of_an_agent_share_one_thread()
    {
        var config = AkkaConfig.ForAgent(_seed.Settings, _seed.Data.LocalAgentCertificate, "127.0.0.1");
        using var system = MonitorSystem.Start(config, null);
        var threads = new List<int>();
        foreach (var dispatcher in new[] { "actor.default-dispatcher", "actor.internal-dispatcher", "remote.default-remote-dispatcher" })
        {
            var asked = new TaskCompletionSource<int>(TaskCreationOptions.RunContinuationsAsynchronously);
            system.Dispatchers.Lookup($"akka.{dispatcher}").Schedule(() => asked.SetResult(Environment.CurrentManagedThreadId));
            threads.Add(await asked.Task.WaitAsync(TimeSpan.FromSeconds(60)));
        }

        Assert.Single(threads.Distinct());
        await system.Terminate();
    }

    private async Task StopAndCheckThatNothingIsLost()
    {
        await Until(() => _state.Outbox.Counters.Blocks == 0 || _state.Taken > 3, "some samples");
        await _stop.CancelAsync();
        await _running.WaitAsync(TimeSpan.FromSeconds(20));
        NothingIsLost();
    }

    /// <summary>What the seed has not got within half a second of the end stays in the outbox.</summary>
    private void NothingIsLost()
    {
        var left = _state.Outbox.Save().Blocks.SelectMany(b => SampleBlock.Open(b.Bytes).Times.ToArray());
        Assert.Equal(_state.Taken, _seed.CommittedSeconds.Union(left).Count());
    }

    private void Run() => Run(_seed.Settings);

    private void Run(MonitorSettings settings) =>
        _running = new AgentHost(AgentOptions.From(settings, "host"), _state, Around()).RunAsync(_stop.Token);

    private AgentEnvironment Around() => new(TimeProvider.System, new Random(1), null, _reports.Enqueue, (system, _) =>
    {
        _systems.Enqueue(new WeakReference(system));
        _addresses.Enqueue(Cluster.Get(system).SelfAddress);
    });

    private static async Task Until(Func<bool> condition, string what)
    {
        using var patience = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        while (!condition())
        {
            Assert.False(patience.IsCancellationRequested, $"after a minute, still not: {what}");
            await Task.Delay(TimeSpan.FromMilliseconds(20), TimeProvider.System);
        }
    }
}
