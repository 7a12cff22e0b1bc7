using ClusterMonitor.Seed.Alerts.Notify;
using ClusterMonitor.Seed.Outputs;

namespace ClusterMonitor.Seed;

/// <summary>Starts the outputs, and copies messages between the seed's actors to them. Without outputs it does nothing.</summary>
/// <param name="book">Where their progress is stored.</param>
internal sealed class OutputsModule(ActorSystem system, SeedOptions options, IDocumentStore<OutputCheckpoints> book)
{
    private static readonly TimeSpan Again = TimeSpan.FromSeconds(10);

    private readonly OutputSource _source = new();
    private readonly CancellationTokenSource _stop = new();
    private Task _running = Task.CompletedTask;

    /// <summary>Sends to this receiver and to the outputs.</summary>
    public ICanTell With(ICanTell receiver) => options.Outputs.IsEmpty ? receiver : new Broadcast(receiver, _source);

    /// <summary>Starts them; they run until they are stopped.</summary>
    public void Run(IActorRef door, ICanTell membership, ICanTell checks, ICanTell alerts, ICanTell fleet)
    {
        if (options.Outputs.IsEmpty)
        {
            return;
        }

        var log = Logging.GetLogger(system, "output");
        var needs = new OutputDependencies(
            _source,
            new OutputEventSources(membership, checks, alerts),
            door,
            fleet,
            book,
            new ChannelDependencies(options.Time, options.Variable))
        {
            Log = (isWarning, text) => log.Log(isWarning ? LogLevel.WarningLevel : LogLevel.InfoLevel, null, "{Text}", text),
        };
        _running = Task.Run(() => RunAsync(needs, _stop.Token));
    }

    /// <summary>Ends them; from then on another seed may run them.</summary>
    public async Task StopAsync()
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        await _running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task RunAsync(OutputDependencies needs, CancellationToken stop)
    {
        for (var said = ""; ;)
        {
            try
            {
                List<OutputRunner> runners = [.. options.Outputs.Select(output => new OutputRunner(output, needs))];
                needs.Fleet.Tell(new WarningRaised("outputs", ""), ActorRefs.NoSender);
                await Task.WhenAll(runners.Select(runner => runner.RunAsync(stop))).ConfigureAwait(false);
                return;
            }
            catch (UserError e)
            {
                // Their progress can't be read. The seed watches all the same.
                var text = $"no output runs: {e.Message}";
                if (text != said)
                {
                    said = text;
                    needs.Log(true, text);
                    needs.Fleet.Tell(new WarningRaised("outputs", text), ActorRefs.NoSender);
                }
            }

            await Task.Delay(Again, options.Time, stop).ConfigureAwait(false);
        }
    }
}
