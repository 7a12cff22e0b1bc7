namespace ClusterMonitor.Seed.Alerting;

/// <summary>Polls the config files in the background, so that a slow disk cannot delay an actor.</summary>
internal sealed class AlertingConfigPoller(AlertingConfigService config, SeedProblemRegistry problems, TimeProvider time)
    : PollingService("config reload", TimeSpan.FromSeconds(1), problems, time)
{
    protected override Task PollAsync(CancellationToken stoppingToken)
    {
        config.Poll();
        return Task.CompletedTask;
    }
}
