using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.Alerting.Checks.Push;
using ClusterMonitor.Seed.Alerting.Pushes;
using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.ControlPlane.Store;
using ClusterMonitor.Seed.Storage;
using ClusterMonitor.Seed.Tests.Alerting.Alerts;

namespace ClusterMonitor.Seed.Tests.Alerting.Checks;

public sealed class PushMonitorTests : DataFolderTestBase
{
    private const string Config = "shop { push = on, every = 10m, grace = 1m }";

    private readonly ManualTimeProvider _time = new(DateTimeOffset.FromUnixTimeMilliseconds(ChecksScenario.StartMs));
    private readonly ChecksScenario _checks = new("");
    private readonly ConfigStore _store;
    private readonly PushReceiver _receiver;
    private readonly ManualTimer _timer;
    private PushMonitor _monitor;
    private AlertScenario? _alerts;

    public PushMonitorTests()
    {
        _store = new ConfigStore(ControlDatabase.CreateSqlite(Path.Combine(Folder.Path, "config.db")), new ClockMonitor(_time));
        _store.Refresh();
        _receiver = new PushReceiver(_store, _timer = new ManualTimer(_time));
        _monitor = new PushMonitor(_store, isLeader: true, TestFailureLog.Strict);
        _monitor.Start(0, _checks.Now);
        Load(Config);
    }

    private string Token => _store.Current.Find<PushRegistration>(PushEntries.Registrations, "shop")!.Token;

    [Fact]
    public void The_result_of_an_overlapping_run_does_not_finish_the_latest_run()
    {
        var (first, second) = (Guid.NewGuid(), Guid.NewGuid());
        Send(PushSignal.Start, first);
        Send(PushSignal.Start, second);
        Send(PushSignal.Success, first);
        Advance(60);
        Assert.Equal(AvailabilityDown, _checks.State);

        Send(PushSignal.Success, second);
        Assert.Equal((AvailabilityUp, 70_000), (_checks.State, _checks.Shop.Push!.Status.DurationMs));

        void Send(PushSignal signal, Guid runId)
        {
            _receiver.Accept(IPAddress.Loopback, Token, signal, "", 0, runId);
            Advance(5);
        }
    }

    [Theory]
    [InlineData(0, "")]
    [InlineData(3, "")]
    [InlineData(0, "grouping.wait = 30s")]
    public void A_failure_is_notified_even_if_a_success_follows(int secondsToSuccess, string settings)
    {
        var alerts = StartAlerts(settings);
        _receiver.Accept(IPAddress.Loopback, Token, PushSignal.Failure, "disk full", 0);
        if (secondsToSuccess > 0)
        {
            Advance(secondsToSuccess);
        }

        Push(Token);
        Advance(120);

        Assert.Equal(AvailabilityUp, _checks.State);
        Assert.Equal(2, alerts.Notifications.Count);
        Assert.Equal("shop is down: the job failed: disk full", Assert.Single(alerts.EngineState.ResolvedAlerts).FiredText);
    }

    [Fact]
    public void A_failure_that_was_accepted_just_before_a_restart_is_notified_once()
    {
        var alerts = StartAlerts();
        Push(Token, PushSignal.Failure);
        Push(Token);
        _receiver.Stop();

        Restart(TimeSpan.FromSeconds(20));
        Advance(60);
        Restart(TimeSpan.FromSeconds(20));
        Advance(60);

        Assert.Equal(2, alerts.Notifications.Count);
    }

    [Theory]
    [InlineData(1, 0)]
    [InlineData(2, 1)]
    public void A_failure_before_a_success_counts_only_if_it_exceeds_the_retries(int failures, int alertCount)
    {
        Load("shop { push = on, every = 10m, retries = 1 }");
        var alerts = StartAlerts();
        for (var i = 0; i < failures; i++)
        {
            Push(Token, PushSignal.Failure);
        }

        Push(Token);
        Push(Token, PushSignal.Failure);
        Push(Token);
        Advance(60);

        Assert.Equal(alertCount, alerts.EngineState.ResolvedAlerts.Count());
    }

    [Fact]
    public void An_unconfirmed_run_is_a_warning_until_the_next_push()
    {
        var alerts = StartAlerts();
        Push(Token);
        Advance(590);
        Restart(TimeSpan.FromSeconds(40));
        Advance(400);

        var alert = Assert.Single(alerts.EngineState.OpenAlerts.Values);
        Assert.Equal(("check-unconfirmed", Severity.Warning), (alert.Rule, alert.Severity));
        Assert.Matches("^shop: the run due at .* is unconfirmed: the seed was offline$", alert.Text);
        var jobs = PushJobList.Create(new WorkloadsQuery(), _checks.Engine.Checks.Values, [], _checks.Now.WallMs);
        Assert.Equal("unconfirmed", Assert.Single(jobs.Workloads).State);

        Push(Token);
        Advance(5);
        Assert.Equal(AvailabilityUp, _checks.State);
        Assert.Empty(alerts.EngineState.OpenAlerts);
    }

    [Theory]
    [InlineData(60, AvailabilityUp)]
    [InlineData(700, AvailabilityJoining)]
    public void A_pause_keeps_the_last_push_and_a_removal_does_not(int pauseSeconds, AvailabilityState expected)
    {
        Push(Token);
        var pushedMs = _checks.Now.WallMs;
        for (var pause = 0; pause < 2; pause++)
        {
            Load("", "shop");
            Advance(pauseSeconds);
            Load(Config);
            Assert.Equal((expected, pushedMs), (_checks.State, _checks.Shop.Push!.Status.LastMs));
        }

        Load("");
        Load(Config);
        Assert.Equal((AvailabilityJoining, 0), (_checks.State, _checks.Shop.Push!.Status.LastMs));
    }

    [Fact]
    public void The_first_missed_run_is_an_outage_and_needs_no_agent()
    {
        Advance(660);
        Assert.Empty(_checks.SetNodeState("a", AvailabilityUp).Engine.Assigner.GetAssignments([])["id-a"].Tasks);
        Assert.Equal((AvailabilityJoining, false), (_checks.State, _checks.Shop.IsUnassigned));
        Advance(1);
        Assert.Equal(AvailabilityDown, _checks.State);

        Assert.Equal(PushOutcome.Accepted, Push(Token));
        Advance(1);
        Assert.Equal(AvailabilityUp, _checks.State);
    }

    [Fact]
    public void Short_pauses_of_the_seed_extend_the_deadline_until_the_next_push()
    {
        Advance(650);
        _time.Advance(TimeSpan.FromSeconds(20));
        Assert.Empty(_monitor.Tick(_checks.Advance(20_000).Now, hasPaused: true));
        Advance(10);
        Assert.Equal(AvailabilityJoining, _checks.State);
        Advance(1);
        Assert.Equal(AvailabilityDown, _checks.State);

        Push(Token);
        Advance(661);
        Assert.Equal(AvailabilityDown, _checks.State);
    }

    [Fact]
    public void The_URL_survives_an_edit_and_a_pause_and_the_pause_is_not_counted()
    {
        var token = Token;
        Load("", "shop");
        Assert.Equal(PushOutcome.Accepted, Push(token, PushSignal.Failure));
        Advance(3600);
        Load(Config.Replace("10m", "20m", StringComparison.Ordinal));
        Advance(1200);
        Assert.Equal((token, AvailabilityJoining), (Token, _checks.State));

        Load("");
        Assert.Equal(PushOutcome.UnknownToken, Push(token));
    }

    [Fact]
    public async Task An_imported_token_works_until_it_is_replaced_and_only_operators_see_it()
    {
        const string Imported = "shop { push = on, every = 10m, token = KumaToken1 }";
        Load(Imported);
        var handler = new PushUrlHandler(_store, _time);
        Assert.Equal("https://seed/api/push/KumaToken1", await GetUrlAsync(Role.Operator, replace: false));
        Assert.Equal("", await GetUrlAsync(Role.Viewer, replace: true));
        Assert.Equal(PushOutcome.Accepted, Push("KumaToken1"));

        var url = await GetUrlAsync(Role.Operator, replace: true);
        Load(Imported);
        Assert.Equal((PushOutcome.UnknownToken, PushOutcome.Accepted), (Push("KumaToken1"), Push(url.Split('/')[^1])));

        async Task<string> GetUrlAsync(Role role, bool replace) => ((PushUrl)await handler.HandleAsync(
            new PushUrlQuery { Check = "shop", Replace = replace }, new Caller("ann", role, "token"), () => "https://seed/")).Url;
    }

    [Theory]
    [InlineData(true, false, AvailabilityUnknown)]
    [InlineData(true, true, AvailabilityDown)]
    [InlineData(false, false, AvailabilityDown)]
    public void A_restart_excuses_a_missed_run_only_if_no_seed_was_running(bool isLeader, bool isActorRestart, AvailabilityState expected)
    {
        Push(Token);
        Advance(1);
        var lastActiveMs = _checks.Now.WallMs;
        _checks.Advance(3_600_000);
        _time.Advance(TimeSpan.FromHours(1));
        _monitor = new PushMonitor(_store, isLeader: null, TestFailureLog.Strict);
        _monitor.Start(lastActiveMs, _checks.Now, isActorRestart ? lastActiveMs - 1_000 : null);
        Load(Config);
        _monitor.Apply(new LeaderElected("a", isLeader ? null : new Address("akka", "seed", "a", 1)));

        Advance(600);
        Assert.Equal(expected, _checks.State);
        Advance(61);
        Assert.Equal(AvailabilityDown, _checks.State);
    }

    [Fact]
    public void Removing_the_token_setting_keeps_the_URL()
    {
        Load("shop { push = on, every = 10m, token = KumaToken1 }");
        Load(Config);

        Assert.Equal("KumaToken1", Token);
    }

    [Fact]
    public void A_stopping_seed_writes_the_accepted_pushes_and_rejects_further_ones()
    {
        Push(Token);
        Push(Token, PushSignal.Failure);
        _receiver.Stop();

        Assert.Equal(1, _store.Current.Find<PushReport>(PushEntries.Results, "shop")!.Failures);
        Assert.Equal(PushOutcome.Unavailable, Push(Token));
    }

    [Theory]
    [InlineData(false, AvailabilityDown)]
    [InlineData(true, AvailabilityUp)]
    public void A_run_that_starts_right_after_a_result_must_finish_within_the_grace_period(bool finishes, AvailabilityState expected)
    {
        Push(Token);
        Push(Token, PushSignal.Start);
        Push(Token, finishes ? PushSignal.Success : PushSignal.Log);
        Advance(61);

        Assert.Equal(expected, _checks.State);
    }

    [Theory]
    [InlineData(600, AvailabilityUp)]
    [InlineData(1200, AvailabilityDown)]
    [InlineData(3600, AvailabilityDown)]
    public void Failed_and_missed_runs_count_toward_the_same_retries(int secondsToFailure, AvailabilityState expected)
    {
        Load("shop { push = on, every = 10m, grace = 1m, retries = 1 }");
        Advance(900);
        Push(Token);
        Advance(secondsToFailure);
        Push(Token, PushSignal.Failure);
        Advance(660);
        Assert.Equal(expected, _checks.State);

        Advance(1);
        Assert.Equal(AvailabilityDown, _checks.State);
    }

    [Fact]
    public void A_clock_that_was_ahead_does_not_postpone_the_deadline()
    {
        var now = _checks.Now;
        _time.Advance(TimeSpan.FromDays(10));
        var ahead = now with { WallMs = now.WallMs + (10 * TimeSpan.MillisecondsPerDay) };
        Load("", "shop");
        _checks.LoadChecks(Config);
        _monitor.Configure(_checks.Engine.Checks.Values, _checks.Engine.Checks.Keys.ToHashSet(), []);
        _monitor.Tick(ahead);
        Push(Token);

        Advance(600);
        Assert.Equal(AvailabilityUp, _checks.State);
        Advance(120);
        Assert.Equal(AvailabilityDown, _checks.State);
    }

    [Fact]
    public void A_burst_is_limited_and_its_last_accepted_push_counts()
    {
        var outcomes = Enumerable.Range(1, 25).Select(i => Push(Token, i < 20 ? PushSignal.Success : PushSignal.Failure)).ToList();
        Advance(1);

        Assert.Equal([.. Enumerable.Repeat(PushOutcome.Accepted, 20), .. Enumerable.Repeat(PushOutcome.RateLimited, 5)], outcomes);
        Assert.Equal(AvailabilityDown, _checks.State);
        Assert.Equal(PushOutcome.Accepted, Push(Token));
    }

    [Theory]
    [InlineData("retries = 0", 1)]
    [InlineData("", 2)]
    [InlineData("retries = 3", 4)]
    public void A_probed_check_is_down_after_its_retries_whether_or_not_it_is_inverted(string retries, int probes)
    {
        foreach (var isInverted in new[] { false, true })
        {
            var checks = new ChecksScenario($"shop {{ tcp = \"db:1\", invert = {(isInverted ? "on" : "off")}\n{retries} }}", "a", "b");
            checks.Probe(_ => isInverted ? "refused" : null);
            var states = Enumerable.Range(0, probes).Select(_ => checks.Probe(_ => isInverted ? null : "refused").State);

            Assert.Equal([.. Enumerable.Repeat(AvailabilityUp, probes - 1), AvailabilityDown], states);
        }
    }

    private PushOutcome Push(string token, PushSignal signal = PushSignal.Success) =>
        _receiver.Accept(IPAddress.Loopback, token, signal, "", 0);

    private AlertScenario StartAlerts(string settings = "")
    {
        var ruleSet = AlertScenario.ParseRules($"{settings}\n{AlertScenario.Receivers}{AlertScenario.Routes}");
        return _alerts = new AlertScenario(ruleSet with { Rules = DefaultRules.RuleSet.Rules });
    }

    private void Restart(TimeSpan downtime)
    {
        var lastActiveMs = _checks.Now.WallMs;
        _checks.Advance((int)downtime.TotalMilliseconds);
        _time.Advance(downtime);
        _monitor = new PushMonitor(_store, isLeader: true, TestFailureLog.Strict);
        _monitor.Start(lastActiveMs, _checks.Now);
        Load(Config);
    }

    private void Load(string config, params string[] paused)
    {
        _checks.LoadChecks(config, paused);
        _monitor.Configure(_checks.Engine.Checks.Values, _checks.Engine.Checks.Keys.ToHashSet(), paused);
        Advance(0);
    }

    private void Advance(int seconds)
    {
        for (var second = Math.Min(seconds, 1); second <= seconds; second++)
        {
            _time.Advance(TimeSpan.FromSeconds(Math.Min(second, 1)));
            _checks.Advance(Math.Min(second, 1) * 1000);
            _timer.Fire();
            foreach (var check in _monitor.Tick(_checks.Now))
            {
                _checks.Engine.Refresh(check, _checks.Now);
                _alerts?.Apply(check.ToStatusChange(_checks.Now.WallMs));
            }

            _alerts?.Advance(1);
        }
    }

    private sealed class ManualTimer(TimeProvider clock) : TimeProvider, ITimer
    {
        private Action? _callback;
        private bool _isScheduled;

        public override DateTimeOffset GetUtcNow() => clock.GetUtcNow();

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            _callback = () => callback(state);
            return this;
        }

        public bool Change(TimeSpan dueTime, TimeSpan period) => _isScheduled = true;

        public void Fire()
        {
            if (Interlocked.Exchange(ref _isScheduled, false))
            {
                _callback!();
            }
        }

        public void Dispose()
        {
        }

        public ValueTask DisposeAsync() => ValueTask.CompletedTask;
    }
}
