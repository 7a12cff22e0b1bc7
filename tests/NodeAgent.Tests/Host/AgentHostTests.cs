using System.Collections.Concurrent;
using ClusterMonitor.NodeAgent.Host;
using ClusterMonitor.NodeAgent.Sampling;
using ClusterMonitor.NodeAgent.Tests.Sampling;
using ClusterMonitor.NodeAgent.Uplink;

namespace ClusterMonitor.NodeAgent.Tests.Host;

/// <summary>Tests the full agent, except for its collectors, over real links against a fake seed.</summary>
[LinuxOnly]
public sealed class AgentHostTests : IAsyncLifetime
{
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory();
    private readonly CancellationTokenSource _stopCts = new();
    private readonly ConcurrentQueue<UplinkReport> _reports = new();
    private readonly ConcurrentQueue<Address> _addresses = new();
    private readonly ConcurrentQueue<WeakReference> _systems = new();
    private readonly AgentState _state = Samples.CreateAgentState();
    private readonly FakeSeedServer _seed;
    private Task _agentTask = Task.CompletedTask;

    public AgentHostTests() => _seed = new FakeSeedServer(_directory.FullName);

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await _stopCts.CancelAsync();
        await _agentTask.WaitAsync(TimeSpan.FromSeconds(30));
        await _seed.DisposeAsync();
        _state.Dispose();
        _stopCts.Dispose();
        _directory.Delete(recursive: true);
    }

    [Fact]
    public async Task Agent_joins_sends_samples_and_leaves_on_shutdown_without_data_loss()
    {
        _seed.Start();
        StartAgent();
        var hello = await _seed.WaitForHelloAsync(0);
        Assert.Equal(("n1", 7UL), (hello.Name, hello.Incarnation));
        await WaitUntilAsync(() => _seed.IsAgentUp, "the agent is up");
        await WaitUntilAsync(() => _state.SampleCount >= 2, "two samples are collected");
        await _stopCts.CancelAsync();
        await _agentTask.WaitAsync(TimeSpan.FromSeconds(20));
        AssertNoSamplesLost();
        await WaitUntilAsync(() => _seed.HasAgentLeft, "the agent has left");
    }

    [Fact]
    public async Task Agent_fails_without_data_loss_if_its_supervisor_gives_up()
    {
        _seed.Start();
        StartAgent();
        await WaitUntilAsync(() => _seed.IsAgentUp, "the agent is up");

        _state.ActorSystems.Current!.ActorSelection("/user/agent/sampler").Tell(PoisonPill.Instance);

        await Assert.ThrowsAsync<AgentFailedException>(() => _agentTask.WaitAsync(TimeSpan.FromSeconds(60)));
        _agentTask = Task.CompletedTask;
        AssertNoSamplesLost();
    }

    [Fact]
    public async Task Terminated_actor_system_is_garbage_collected()
    {
        _seed.Start();
        StartAgent();
        await WaitUntilAsync(() => _seed.IsAgentUp, "the agent is up");
        _seed.Down(_seed.UpAgents.Single());
        await WaitUntilAsync(() => _addresses.Count == 2 && _seed.UpAgents.Contains(_addresses.Last()), "the agent is up again");
        await WaitUntilAsync(
            () =>
            {
                GC.Collect();
                return !_systems.First().IsAlive;
            },
            "the first actor system is garbage collected");
    }

    [Fact]
    public async Task Downed_agent_rejoins_with_the_same_incarnation_without_data_loss()
    {
        _seed.Start();
        StartAgent();
        var first = await _seed.WaitForHelloAsync(0);
        await WaitUntilAsync(() => _seed.IsAgentUp, "the agent is up");
        _seed.Down(_seed.UpAgents.Single());
        await WaitUntilAsync(() => _addresses.Count == 2, "the second actor system has started");
        var second = await _seed.WaitForHelloAsync(1);
        Assert.Equal(first.Incarnation, second.Incarnation);
        await WaitUntilAsync(() => _seed.UpAgents.Contains(_addresses.Last()), "the agent is up again");
        await StopAndAssertNoSamplesLostAsync();
    }

    [Fact]
    public async Task Agent_creates_a_new_actor_system_after_a_coordinated_shutdown()
    {
        _seed.Start();
        StartAgent();
        await WaitUntilAsync(() => _addresses.Count == 1 && _seed.IsAgentUp, "the agent is up");
        _ = CoordinatedShutdown.Get(_state.ActorSystems.Current!).Run(CoordinatedShutdown.ClusterDowningReason.Instance);
        await WaitUntilAsync(() => _addresses.Count == 2, "the second actor system has started");

        // A real seed also downs the old member, because the leader promotes no new member while the old one remains.
        _seed.Down(_addresses.First());
        await WaitUntilAsync(() => _seed.UpAgents.Contains(_addresses.Last()), "the agent is up again");
    }

    [Fact]
    public async Task Agent_reconnects_to_a_restarted_seed_without_data_loss()
    {
        _seed.Start();
        StartAgent();
        await _seed.WaitForHelloAsync(0);
        await WaitUntilAsync(() => _state.SampleCount >= 1, "a sample is collected");
        await _seed.KillAsync();
        await WaitUntilAsync(() => _reports.Contains(UplinkReport.ConnectionLost), "the link is lost");
        _seed.Start();
        await WaitUntilAsync(() => _seed.IsAgentUp, "the agent is up on the new seed");
        await WaitUntilAsync(() => _reports.Count(r => r == UplinkReport.Accepted) >= 2, "the agent is accepted again");
        await StopAndAssertNoSamplesLostAsync();
    }

    [Fact]
    public async Task Sampling_starts_before_the_actor_system_has_started()
    {
        _seed.Start();
        StartAgent(_seed.CreateSettings(WaitForSampleExtension.CreateConfig(_state)));
        await WaitUntilAsync(() => _addresses.Count == 1, "the actor system has started");
        Assert.True(WaitForSampleExtension.WasSampled);
    }

    [Fact]
    public async Task Round_trip_time_to_the_seed_is_reported_as_a_metric()
    {
        _seed.Start();
        StartAgent();
        using var collector = new RoundTripCollector(_state.ActorSystems);
        await WaitUntilAsync(
            () =>
            {
                collector.Read(default);
                return collector.Descriptors.Length > 0;
            },
            "a round trip is measured");
        Assert.Equal("actor.remote.round_trip{seed=seed}", Assert.Single(collector.Descriptors).ToString());
        var value = new long[1];
        collector.Write(value);
        Assert.InRange(value[0], 1, 60_000_000);
    }

    /// <summary>With several threads, every message between actors would wake another thread.</summary>
    [Fact]
    public async Task All_agent_dispatchers_share_one_thread()
    {
        var config = AkkaConfig.ForAgent(_seed.Settings, _seed.Data.LocalAgentCertificate, "127.0.0.1");
        using var system = ActorSystemFactory.Start(config, null);
        var threads = new List<int>();
        foreach (var dispatcher in new[] { "actor.default-dispatcher", "actor.internal-dispatcher", "remote.default-remote-dispatcher" })
        {
            var threadId = new TaskCompletionSource<int>(TaskCreationOptions.RunContinuationsAsynchronously);
            system.Dispatchers.Lookup($"akka.{dispatcher}").Schedule(() => threadId.SetResult(Environment.CurrentManagedThreadId));
            threads.Add(await threadId.Task.WaitAsync(TimeSpan.FromSeconds(60)));
        }

        Assert.Single(threads.Distinct());
        await system.Terminate();
    }

    private async Task StopAndAssertNoSamplesLostAsync()
    {
        await WaitUntilAsync(() => _state.Outbox.Counters.Blocks == 0 || _state.SampleCount > 3, "samples are collected");
        await _stopCts.CancelAsync();
        await _agentTask.WaitAsync(TimeSpan.FromSeconds(20));
        AssertNoSamplesLost();
    }

    /// <summary>Samples that the seed has not received within 500 ms of shutdown must remain in the outbox.</summary>
    private void AssertNoSamplesLost()
    {
        var pendingTimes = _state.Outbox.CreateSnapshot().Blocks.SelectMany(b => SampleBlock.Open(b.Bytes).Times.ToArray());
        Assert.Equal(_state.SampleCount, _seed.CommittedTimes.Union(pendingTimes).Count());
    }

    private void StartAgent() => StartAgent(_seed.Settings);

    private void StartAgent(MonitorSettings settings) =>
        _agentTask = new AgentHost(AgentOptions.FromSettings(settings, "host"), _state, CreateEnvironment()).RunAsync(_stopCts.Token);

    private AgentEnvironment CreateEnvironment() => new(TimeProvider.System, new Random(1), null, _reports.Enqueue, (system, _) =>
    {
        _systems.Enqueue(new WeakReference(system));
        _addresses.Enqueue(Cluster.Get(system).SelfAddress);
    });

    private static async Task WaitUntilAsync(Func<bool> condition, string description)
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        while (!condition())
        {
            Assert.False(timeout.IsCancellationRequested, $"Timed out after 1 minute waiting until {description}");
            await Task.Delay(TimeSpan.FromMilliseconds(20), TimeProvider.System);
        }
    }
}
