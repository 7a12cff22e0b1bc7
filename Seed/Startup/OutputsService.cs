using ClusterMonitor.Seed.Outputs;
using Microsoft.Extensions.Logging;

namespace ClusterMonitor.Seed.Startup;

/// <summary>
/// Runs the configured outputs. This is not a hosted service because outputs must start and stop with their <see cref="MonitoringScope"/>,
/// which can move to another seed.
/// </summary>
internal sealed class OutputsService(ImmutableArray<Output> outputs, OutputDependencies dependencies, TimeProvider time)
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(10);

    private readonly CancellationTokenSource _stoppingCts = new();
    private Task _runTask = Task.CompletedTask;

    /// <summary>Starts the outputs in the background.</summary>
    public void Start()
    {
        if (!outputs.IsEmpty)
        {
            _runTask = Task.Run(() => RunAsync(_stoppingCts.Token));
        }
    }

    /// <summary>Stops the outputs, after which another seed can safely run them.</summary>
    public async Task StopAsync()
    {
        await _stoppingCts.CancelAsync().ConfigureAwait(false);
        await _runTask.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task RunAsync(CancellationToken cancellationToken)
    {
        for (var lastWarning = ""; ;)
        {
            try
            {
                List<OutputRunner> runners = [.. outputs.Select(output => new OutputRunner(output, dependencies))];
                dependencies.Fleet.Tell(new WarningRaised("outputs", ""), ActorRefs.NoSender);
                await Task.WhenAll(runners.Select(runner => runner.RunAsync(cancellationToken))).ConfigureAwait(false);
                return;
            }
            catch (UserError e)
            {
                // The checkpoints are unreadable. Monitoring continues without outputs until a retry succeeds.
                var text = $"failed to start outputs: {e.Message}";
                if (text != lastWarning)
                {
                    lastWarning = text;
                    dependencies.Logger.LogWarning("Failed to start outputs: {Error}", e.Message);
                    dependencies.Fleet.Tell(new WarningRaised("outputs", text), ActorRefs.NoSender);
                }
            }

            await Task.Delay(RetryDelay, time, cancellationToken).ConfigureAwait(false);
        }
    }
}
