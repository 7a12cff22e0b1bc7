using ClusterMonitor.Hosting.Logging;

namespace ClusterMonitor.Hosting;

/// <summary>
/// Runs the iterations of a background loop. An unexpected exception is logged and reported, and ends only the current iteration.
/// </summary>
/// <param name="name">Names the work in the log and in the report, such as <c>settings refresh</c>.</param>
/// <param name="reportError">Receives the error after a failed iteration, and an empty string after a successful one.</param>
public sealed class BackgroundLoop(string name, Action<string> logError, Action<string> reportError)
{
    private readonly FailureLog _failureLog = new(logError);

    /// <summary>Runs an iteration at each tick until cancellation is requested.</summary>
    public async Task RunAsync(Func<Task> iteration, PeriodicTimer timer, CancellationToken stoppingToken)
    {
        // Disposing the timer makes the pending wait return false.
        await using var registration = stoppingToken.Register(timer.Dispose).ConfigureAwait(false);
        while (await timer.WaitForNextTickAsync(CancellationToken.None).ConfigureAwait(false))
        {
            await RunOnceAsync(iteration, stoppingToken).ConfigureAwait(false);
        }
    }

    /// <inheritdoc cref="RunAsync(Func{Task}, PeriodicTimer, CancellationToken)"/>
    public Task RunAsync(Action iteration, PeriodicTimer timer, CancellationToken stoppingToken) => RunAsync(
        () =>
        {
            iteration();
            return Task.CompletedTask;
        },
        timer,
        stoppingToken);

    /// <summary>Runs one iteration of a loop that has its own trigger.</summary>
    public async Task RunOnceAsync(Func<Task> iteration, CancellationToken stoppingToken)
    {
        try
        {
            await iteration().ConfigureAwait(false);
            reportError("");
        }
        catch (OperationCanceledException) when (stoppingToken.IsCancellationRequested)
        {
            // The loop is stopping.
        }
        catch (Exception e)
        {
            Report(e);
        }
    }

    /// <inheritdoc cref="RunOnceAsync"/>
    public void RunOnce(Action iteration)
    {
        try
        {
            iteration();
            reportError("");
        }
        catch (Exception e)
        {
            Report(e);
        }
    }

    private void Report(Exception exception) => reportError($"{name} failed: {_failureLog.Report(name, exception)}");
}
