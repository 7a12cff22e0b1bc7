using ClusterMonitor.Seed.Alerts.Notify;

namespace ClusterMonitor.Seed.Alerts;

/// <summary>alerts -> sign of life: send it by this plan from now on; null: send none.</summary>
internal sealed record ConfigureDeadMansSwitch(DeadMansSwitchConfig? Plan);

/// <summary>sign of life -> alerts: would people hear of an alert? Answered with <see cref="CanNotify"/>.</summary>
internal sealed record CanNotifyQuery;

/// <param name="Problem">Why nobody would; null: somebody would.</param>
internal sealed record CanNotify(string? Problem);

/// <summary>
/// Sends the sign of life, but only after alerts and membership have answered: a seed that hangs, or whose receivers are all broken, is as
/// silent as a dead one. Its own faults are a warning on dashboards.
/// </summary>
internal sealed class DeadMansSwitch : ReceiveActor, IWithTimers
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Again = TimeSpan.FromSeconds(10);

    private readonly ICanTell _alerts;
    private readonly ICanTell _membership;
    private readonly ICanTell _fleet;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private DeadMansSwitchConfig? _plan;
    private bool _isSaid;
    private int _failures;

    /// <param name="fleet">Shows warnings.</param>
    public DeadMansSwitch(ICanTell alerts, ICanTell membership, ICanTell fleet)
    {
        _alerts = alerts;
        _membership = membership;
        _fleet = fleet;
        Receive<ConfigureDeadMansSwitch>(use =>
        {
            if (use.Plan?.Url != _plan?.Url)
            {
                Warn("");
                _isSaid = false;
                _failures = 0;
            }

            _plan = use.Plan;
            Next(TimeSpan.Zero);
        });
        Receive<Due>(_ =>
        {
            if (_plan is { } plan)
            {
                TryAsync(plan).PipeTo(Self, Self, problem => new Tried(plan, problem), e => new Tried(plan, e.Message));
            }
        });
        Receive<Tried>(Take);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private async Task<string?> TryAsync(DeadMansSwitchConfig plan)
    {
        try
        {
            if (await _alerts.Ask<object>(new CanNotifyQuery(), Patience).ConfigureAwait(false) is not CanNotify can)
            {
                return "it is withheld, as alerts are not read from the journal";
            }

            if (can.Problem is not null)
            {
                return $"it is withheld, as {can.Problem}";
            }

            await _membership.Ask<object>(new ReadyQuery(), Patience).ConfigureAwait(false);
        }
        catch (AskTimeoutException)
        {
            return "it is withheld, as the seed is too slow to judge";
        }

        return await plan.SendAsync().ConfigureAwait(false);
    }

    private void Take(Tried tried)
    {
        if (tried.Plan != _plan)
        {
            return;
        }

        if (tried.Problem is null)
        {
            if (!_isSaid || _failures > 1)
            {
                _log.Info("A sign of life reaches {0} each {1}", _plan.Url.Shown, Durations.Say((long)_plan.Every.TotalMilliseconds));
                Warn("");
            }

            _isSaid = true;
            _failures = 0;
            Next(_plan.Every);
            return;
        }

        // One that fails is made up for before anybody outside misses it.
        if (++_failures == 2)
        {
            _log.Warning("No sign of life reaches {0}: {1}", _plan.Url.Shown, tried.Problem);
        }

        if (_failures > 1)
        {
            Warn($"no sign of life reaches {_plan.Url.Shown}: {tried.Problem}");
        }

        Next(_plan.Every < Again ? _plan.Every : Again);
    }

    private void Next(TimeSpan pause) => Timers.StartSingleTimer(nameof(Due), new Due(), pause);

    private void Warn(string text) => _fleet.Tell(new WarningRaised(SeedPaths.Alerts + "-sign-of-life", text), Self);

    private sealed record Due;

    private sealed record Tried(DeadMansSwitchConfig Plan, string? Problem);
}
