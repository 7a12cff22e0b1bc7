using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace ClusterMonitor.Seed.Alerting;

/// <summary>Polls the config files in the background, so that a slow disk cannot delay an actor.</summary>
internal sealed class AlertingConfigPoller(
    AlertingConfigService config, SeedProblemRegistry problems, TimeProvider time, ILogger<AlertingConfigPoller> logger) : BackgroundService
{
    private const string ProblemKey = "config reload";

    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);

    /// <summary>Reports an unexpected exception as a seed problem. The previous configuration stays in effect.</summary>
    public void Poll()
    {
        try
        {
            config.Poll();
            problems.Set(SeedProblemKind.General, ProblemKey, "");
        }
        catch (Exception e)
        {
            if (problems.Set(SeedProblemKind.General, ProblemKey, $"cannot reload rules and checks: {e.GetType().Name}; see the seed log"))
            {
                logger.LogError(e, "Failed to reload rules and checks");
            }
        }
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = PollTimer.Create(PollInterval, time);
        while (await timer.WaitForNextTickAsync(stoppingToken).ConfigureAwait(false))
        {
            Poll();
        }
    }
}
