using Microsoft.Extensions.Hosting;

namespace ClusterMonitor.Seed.Common.Health;

/// <summary>The base class of periodic services. An unexpected exception raises a seed problem, and polling continues.</summary>
/// <param name="name">Names the service in the log and in the seed problem.</param>
internal abstract class PollingService(string name, TimeSpan interval, SeedProblemRegistry problems, TimeProvider time) : BackgroundService
{
    protected BackgroundLoop Loop { get; } = problems.CreateLoop(name);

    protected SeedProblemRegistry Problems => problems;

    protected TimeProvider Time => time;

    /// <summary>Gets a value indicating whether the first poll runs immediately instead of at the first tick.</summary>
    protected virtual bool PollsImmediately => false;

    protected abstract Task PollAsync(CancellationToken stoppingToken);

    protected sealed override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = PollTimer.Create(interval, time);
        if (PollsImmediately)
        {
            await Loop.RunOnceAsync(() => PollAsync(stoppingToken), stoppingToken).ConfigureAwait(false);
        }

        await Loop.RunAsync(() => PollAsync(stoppingToken), timer, stoppingToken).ConfigureAwait(false);
    }
}
