using ClusterMonitor.Seed.Notifications;
using ClusterMonitor.Seed.Outputs;
using ClusterMonitor.Seed.Storage;

namespace ClusterMonitor.Seed.Startup;

/// <summary>
/// Runs the configured outputs and mirrors messages between the seed's actors to them. Does nothing if no outputs are configured.
/// </summary>
internal sealed class OutputsModule(ActorSystem system, SeedOptions options, IDocumentStore<OutputCheckpoints> checkpointStore)
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(10);

    private readonly OutputSource _source = new();
    private readonly CancellationTokenSource _stoppingSource = new();
    private Task _runTask = Task.CompletedTask;

    /// <summary>Wraps <paramref name="target"/> so that each message is also sent to the outputs.</summary>
    public ICanTell Tee(ICanTell target) => options.Outputs.IsEmpty ? target : new Broadcast(target, _source);

    /// <summary>Starts the outputs in the background.</summary>
    public void Start(IActorRef requestRouter, ICanTell membership, ICanTell checks, ICanTell alerts, ICanTell fleet)
    {
        if (options.Outputs.IsEmpty)
        {
            return;
        }

        var log = Logging.GetLogger(system, "output");
        var dependencies = new OutputDependencies(
            _source,
            new OutputEventSources(membership, checks, alerts),
            requestRouter,
            fleet,
            checkpointStore,
            new ChannelDependencies(options.Time, options.GetEnvironmentVariable))
        {
            Log = (isWarning, text) => log.Log(isWarning ? LogLevel.WarningLevel : LogLevel.InfoLevel, null, "{Text}", text),
        };
        _runTask = Task.Run(() => RunAsync(dependencies, _stoppingSource.Token));
    }

    /// <summary>Stops the outputs, after which another seed can safely run them.</summary>
    public async Task StopAsync()
    {
        await _stoppingSource.CancelAsync().ConfigureAwait(false);
        await _runTask.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task RunAsync(OutputDependencies dependencies, CancellationToken cancellationToken)
    {
        for (var lastWarning = ""; ;)
        {
            try
            {
                List<OutputRunner> runners = [.. options.Outputs.Select(output => new OutputRunner(output, dependencies))];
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
                    dependencies.Log(true, text);
                    dependencies.Fleet.Tell(new WarningRaised("outputs", text), ActorRefs.NoSender);
                }
            }

            await Task.Delay(RetryDelay, options.Time, cancellationToken).ConfigureAwait(false);
        }
    }
}
