using System.Collections.Concurrent;
using Akka.Dispatch;
using ClusterMonitor.Hosting.AkkaInternals;

namespace ClusterMonitor.Hosting.Tests.Links;

/// <summary>The seed has one thread, which the tests block while they advance the clock.</summary>
public sealed class OverloadTests : IDisposable
{
    private static readonly TimeSpan TestTimeout = TimeSpan.FromSeconds(30);

    private readonly ManualClock _clock = new();
    private readonly ManualResetEventSlim _unblocked = new();
    private readonly WorkQueue _queue;
    private readonly SeedBacklog _backlog;

    public OverloadTests()
    {
        _queue = new WorkQueue(_clock, maxWorkers: 1);
        _backlog = new SeedBacklog(_queue);
    }

    public void Dispose() => _unblocked.Set();

    [Fact]
    public async Task Actors_run_in_order_and_before_waiting_input()
    {
        var order = new ConcurrentQueue<string>();
        await _queue.EnqueueInput().Task.WaitAsync(TestTimeout);
        await BlockAsync();
        var input = _queue.EnqueueInput().Task.ContinueWith(_ => order.Enqueue("input"), TaskScheduler.Default);
        _queue.EnqueueActor(new ActionRunnable(() => order.Enqueue("first")));
        _queue.EnqueueActor(new ActionRunnable(() => order.Enqueue("second")));

        _unblocked.Set();
        await input.WaitAsync(TestTimeout);

        Assert.Equal(["first", "second", "input"], order);
    }

    [Fact]
    public async Task Actors_that_are_always_ready_do_not_starve_input()
    {
        void Spin()
        {
            _clock.Advance(10);
            if (!_unblocked.IsSet)
            {
                _queue.EnqueueActor(new ActionRunnable(Spin));
            }
        }

        _queue.EnqueueActor(new ActionRunnable(Spin));
        var inputs = Enumerable.Range(0, 3).Select(_ => _queue.EnqueueInput().Task).ToList();

        await Task.WhenAll(inputs).WaitAsync(TestTimeout);
    }

    [Fact]
    public async Task A_blocked_actor_does_not_block_the_others()
    {
        var queue = new WorkQueue(_clock, maxWorkers: 2);
        var ran = new TaskCompletionSource();
        queue.EnqueueActor(new ActionRunnable(() => _unblocked.Wait()));
        queue.EnqueueActor(new ActionRunnable(ran.SetResult));

        _clock.Advance(100);
        queue.EnqueueActor(new ActionRunnable(() => { }));

        await ran.Task.WaitAsync(TestTimeout);
    }

    [Fact]
    public async Task The_seed_is_behind_until_it_has_kept_up_for_a_while()
    {
        await FallBehindAsync(SeedBacklog.MaxDelayMs);
        Assert.False(_backlog.Load.IsBehind);

        _clock.Advance(500);
        Assert.Equal(new SeedLoad(2_500, DelaysConnections: false), _backlog.Load);
        Assert.False(_backlog.IsCatchingUp);

        await CatchUpAsync();
        Assert.True(_backlog.IsCatchingUp);
        _clock.Advance(SeedBacklog.RecoveryMs);
        Assert.Equal(default, _backlog.Load);
    }

    [Fact]
    public async Task Connections_wait_while_the_seed_is_busy_and_the_newest_goes_first()
    {
        var handshakes = new HandshakeQueue(_backlog);
        await FallBehindAsync(1_000);
        Assert.True(await handshakes.WaitAsync());
        var expired = handshakes.WaitAsync();
        _clock.Advance(HandshakeQueue.MaxWaitMs + 1);
        var older = handshakes.WaitAsync();
        var wasOlderFirst = handshakes.WaitAsync().ContinueWith(
            _ => older.IsCompleted, CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);

        Assert.False(await expired.WaitAsync(TestTimeout));
        Assert.True(_backlog.Load.DelaysConnections);
        Assert.False(older.IsCompleted);

        _unblocked.Set();
        Assert.True(await older.WaitAsync(TestTimeout));
        Assert.False(await wasOlderFirst);
    }

    [Fact]
    public async Task A_waiting_link_is_read_early_if_nothing_more_arrives()
    {
        var throttle = new LinkThrottle(_backlog);
        await FallBehindAsync(1_000);
        Assert.True(throttle.WaitForTurnAsync().IsCompleted);

        _clock.Advance(LinkThrottle.ExemptionMs);
        var turn = throttle.WaitForTurnAsync();
        throttle.ReleaseIfQuiet(100);
        throttle.ReleaseIfQuiet(200);
        Assert.True(throttle.IsWaiting);

        throttle.ReleaseIfQuiet(200);
        await turn.WaitAsync(TestTimeout);
    }

    [Fact]
    public async Task A_closed_link_is_excused_only_if_its_window_was_left_full()
    {
        var throttle = new LinkThrottle(_backlog);
        await FallBehindAsync(LinkThrottle.ExemptionMs);
        _ = throttle.WaitForTurnAsync();
        for (var second = 1; second <= 10; second++)
        {
            _clock.Advance(1_000);
            throttle.ReleaseIfQuiet(100 * second);
        }

        Assert.False(throttle.MayHaveBlockedPeer(LinkThrottle.FullWindowBytes));

        _clock.Advance(LinkThrottle.MaxFullWindowMs);
        Assert.True(throttle.MayHaveBlockedPeer(LinkThrottle.FullWindowBytes));
        Assert.False(throttle.MayHaveBlockedPeer(LinkThrottle.FullWindowBytes - 1));

        // The error appears only after the data has been read.
        throttle.EndTurn(LinkThrottle.FullWindowBytes);
        Assert.True(throttle.MayHaveBlockedPeer(0));
        _clock.Advance(SeedBacklog.MaxSilenceMs);
        Assert.False(throttle.MayHaveBlockedPeer(0));
    }

    [Fact]
    public void A_lost_tunnel_is_excused_only_after_late_heartbeats()
    {
        _backlog.RecordHeartbeatRound();
        _clock.Advance(SeedBacklog.PingTimeoutMs / 2);
        _backlog.RecordHeartbeatRound();
        Assert.False(_backlog.MayHaveMissedPings);

        _clock.Advance(SeedBacklog.PingTimeoutMs);
        _backlog.RecordHeartbeatRound();
        Assert.True(_backlog.MayHaveMissedPings);

        for (var second = 0; second < 60; second++)
        {
            _clock.Advance(1_000);
            _backlog.RecordHeartbeatRound();
        }

        Assert.False(_backlog.MayHaveMissedPings);
    }

    [Fact]
    public void The_gossip_tick_of_Akka_is_recognized()
    {
        var tick = typeof(Akka.Cluster.Cluster).Assembly.GetTypes().Single(type => type.Name == "GossipTick");
        Assert.True(AkkaClusterInternals.IsGossipTick(Activator.CreateInstance(tick, nonPublic: true)!));
    }

    [Fact]
    public async Task Live_samples_are_dropped_in_gaps_with_a_full_sample_between_them()
    {
        var shedder = new InboundLoadShedder(_backlog, jitter: 0);
        bool IsDropped(bool isDelta) => shedder.ShouldDropSample() || shedder.ShouldDropAfterGap(isDelta);
        Assert.False(IsDropped(isDelta: false) || IsDropped(isDelta: true));

        await FallBehindAsync(3_000);
        Assert.True(IsDropped(isDelta: true));
        _clock.Advance(6_000);
        Assert.False(IsDropped(isDelta: true));
        Assert.True(IsDropped(isDelta: true));
        Assert.False(IsDropped(isDelta: false));
        Assert.True(IsDropped(isDelta: true));
    }

    [Fact]
    public async Task A_gap_ends_when_the_seed_has_caught_up()
    {
        var shedder = new InboundLoadShedder(_backlog, jitter: 0);
        Assert.False(shedder.ShouldDropSample() || shedder.ShouldDropAfterGap(isDelta: false));
        await FallBehindAsync(3_000);
        Assert.True(shedder.ShouldDropSample());

        await CatchUpAsync();
        Assert.False(shedder.ShouldDropSample());
    }

    [Fact]
    public async Task Only_a_repeated_handshake_is_dropped()
    {
        var shedder = new InboundLoadShedder(_backlog, jitter: 0);
        Assert.False(shedder.ShouldDropHello() || shedder.ShouldDropHello());

        await FallBehindAsync(3_000);
        Assert.True(shedder.ShouldDropHello());
        shedder.ShouldDropSample();
        Assert.False(shedder.ShouldDropHello());
        _clock.Advance(InboundLoadShedder.MinHelloIntervalMs);
        Assert.False(shedder.ShouldDropHello());
    }

    [Fact]
    public async Task Backlog_ends_before_the_seed_has_recovered()
    {
        await FallBehindAsync(3_000);
        Assert.True(_backlog.HasBacklog);

        await CatchUpAsync();

        Assert.False(_backlog.HasBacklog);
        Assert.True(_backlog.Load.IsBehind);
    }

    private Task BlockAsync()
    {
        var blocked = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _queue.EnqueueActor(new ActionRunnable(() =>
        {
            blocked.SetResult();
            _unblocked.Wait();
        }));
        return blocked.Task.WaitAsync(TestTimeout);
    }

    private async Task FallBehindAsync(long delayMs)
    {
        await BlockAsync();
        _queue.EnqueueActor(new ActionRunnable(() => { }));
        _clock.Advance(delayMs);
    }

    private Task CatchUpAsync()
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _queue.EnqueueActor(new ActionRunnable(done.SetResult));
        _unblocked.Set();
        return done.Task.WaitAsync(TestTimeout);
    }

    private sealed class ManualClock : TimeProvider
    {
        private long _ms = 1_000_000;

        public override long TimestampFrequency => 1_000;

        public override long GetTimestamp() => Interlocked.Read(ref _ms);

        public void Advance(long ms) => Interlocked.Add(ref _ms, ms);
    }
}
