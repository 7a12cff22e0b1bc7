using ClusterMonitor.Seed.Alerting.Notifications;

namespace ClusterMonitor.Seed.Alerting.Alerts;

/// <summary>Sets the heartbeat configuration. A null configuration disables the heartbeat.</summary>
internal sealed record ConfigureDeadMansSwitch(DeadMansSwitchConfig? Config);

/// <summary>Asks whether notifications can currently be delivered. The response is <see cref="NotificationHealthResponse"/>.</summary>
internal sealed record NotificationHealthQuery;

/// <param name="Error">The reason why notifications cannot be delivered, or null if they can.</param>
internal sealed record NotificationHealthResponse(string? Error);

/// <summary>
/// Sends a periodic heartbeat to an external monitor. The heartbeat is withheld if monitoring is not making progress or all
/// receivers are failing, so that these conditions look like a seed outage.
/// </summary>
internal sealed class DeadMansSwitch : ReceiveActor, IWithTimers
{
    private static readonly TimeSpan AskTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan HealthPollInterval = TimeSpan.FromSeconds(1);

    private readonly ICanTell _alerts;
    private readonly SeedProblemRegistry _problems;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private DeadMansSwitchConfig? _config;
    private bool _hasLoggedSuccess;
    private int _consecutiveFailures;

    public DeadMansSwitch(ICanTell alerts, Func<bool> isSeedHealthy, SeedProblemRegistry problems)
    {
        _alerts = alerts;
        _problems = problems;
        Receive<ConfigureDeadMansSwitch>(message =>
        {
            if (message.Config?.Url != _config?.Url)
            {
                SetWarning("");
                _hasLoggedSuccess = false;
                _consecutiveFailures = 0;
            }

            _config = message.Config;
            ScheduleNext(TimeSpan.Zero);
        });
        Receive<HeartbeatTick>(_ =>
        {
            if (_config is not null && !isSeedHealthy())
            {
                ScheduleNext(HealthPollInterval);
            }
            else if (_config is { } config)
            {
                TrySendHeartbeatAsync(config)
                    .PipeTo(Self, Self, error => new HeartbeatResult(config, error), e => new HeartbeatResult(config, e.Message));
            }
        });
        Receive<HeartbeatResult>(HandleResult);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private async Task<string?> TrySendHeartbeatAsync(DeadMansSwitchConfig config)
    {
        try
        {
            if (await _alerts.Ask<object>(new NotificationHealthQuery(), AskTimeout)
                .ConfigureAwait(false) is not NotificationHealthResponse response)
            {
                return "skipped because alerts are still loading from the journal";
            }

            if (response.Error is not null)
            {
                return $"skipped because {response.Error}";
            }
        }
        catch (AskTimeoutException)
        {
            return "skipped because the seed's health check timed out";
        }

        return await config.SendAsync().ConfigureAwait(false);
    }

    private void HandleResult(HeartbeatResult result)
    {
        if (result.Config != _config)
        {
            return;
        }

        if (result.Error is null)
        {
            if (!_hasLoggedSuccess || _consecutiveFailures > 1)
            {
                _log.Info("Sending a heartbeat to {Url} every {Interval}", _config.Url.DisplayText, Durations.Format(
                    (long)_config.Interval.TotalMilliseconds));
                SetWarning("");
            }

            _hasLoggedSuccess = true;
            _consecutiveFailures = 0;
            ScheduleNext(_config.Interval);
            return;
        }

        // A single failure is not reported, because the retry normally succeeds before the external monitor times out.
        if (++_consecutiveFailures == 2)
        {
            _log.Warning("Failed to send heartbeat to {Url}: {Error}", _config.Url.DisplayText, result.Error);
        }

        if (_consecutiveFailures > 1)
        {
            SetWarning($"failed to send heartbeat to {_config.Url.DisplayText}: {result.Error}");
        }

        ScheduleNext(_config.Interval < RetryDelay ? _config.Interval : RetryDelay);
    }

    private void ScheduleNext(TimeSpan delay) => Timers.StartSingleTimer(nameof(HeartbeatTick), new HeartbeatTick(), delay);

    private void SetWarning(string text) => _problems.Set(SeedProblemKind.General, "heartbeat", text);

    private sealed record HeartbeatTick;

    private sealed record HeartbeatResult(DeadMansSwitchConfig Config, string? Error);
}
