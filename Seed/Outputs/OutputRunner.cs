using ClusterMonitor.Seed.Alerts.Notify.Words;
using ClusterMonitor.Seed.Alerts.Notify;

namespace ClusterMonitor.Seed.Outputs;

/// <summary>The parts of the seed that outputs use.</summary>
/// <param name="Door">Answers the questions of programs.</param>
/// <param name="Fleet">Shows warnings to operators.</param>
internal sealed record OutputDependencies(
    OutputSource Source, OutputEventSources Ledgers, IActorRef Door, ICanTell Fleet, IDocumentStore<OutputCheckpoints> Book, ChannelDependencies Channels)
{
    /// <summary>Writes to the log; the first argument is true for a warning.</summary>
    public Action<bool, string> Log { get; init; } = (_, _) => { };

    /// <summary>From the first failure on.</summary>
    public ExponentialBackoff Pause { get; init; } = new(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(30));
}

/// <summary>One attempt of an output, with its data.</summary>
internal sealed class OutputRun(OutputRunner runner, SecretRedactor vault)
{
    private volatile string _degraded = "";

    public SecretRedactor Vault => vault;
    public SampleFeed Samples => runner.Samples;
    public EventFeed Events => runner.Events;
    public TimeProvider Time => runner.Time;

    /// <summary>Asks the door for dashboards.</summary>
    public Task<object> AskAsync(object question, CancellationToken token) => runner.AskAsync(question, token);

    /// <summary>The other side has taken something.</summary>
    public void Works() => runner.Report(_degraded, vault);

    /// <summary>Reports an error that remains while sending works. An empty one clears it.</summary>
    public void SetDegraded(string error) => runner.Report(_degraded = error, vault);

    /// <summary>Reports trouble that does not end this attempt.</summary>
    public void Warn(string trouble) => runner.Report(trouble, vault);

    /// <summary>Stores which events are confirmed.</summary>
    public void Save() => runner.Save();
}

/// <summary>Runs an output: restarts it after failures, stores its progress, and reports its trouble to operators.</summary>
internal sealed class OutputRunner
{
    private const int LongestReason = 300;
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_droppedSaveInterval = TimeSpan.FromSeconds(2);
    private readonly Lock _gate = new();
    private readonly Output _output;
    private readonly OutputDependencies _needs;
    private string _trouble = "";
    private long _troubleMs;
    private int _failures;
    private long _savedDropped;

    public OutputRunner(Output output, OutputDependencies needs)
    {
        _output = output;
        _needs = needs;
        var known = needs.Book.Read().Outputs.GetValueOrDefault(output.Name) ?? OutputProgress.From(NowMs);
        Events = new EventFeed(needs.Source, needs.Ledgers, known, Time);
        Samples = new SampleFeed(needs.Source, output.Kind.SampleEvery ?? TimeSpan.FromMinutes(1), Time);
        Save();
    }

    public SampleFeed Samples { get; }
    public EventFeed Events { get; }
    public TimeProvider Time => _needs.Channels.Clock;

    private long NowMs => Time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>Runs until it is cancelled.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        var collecting = _output.Kind.SampleEvery is null
            ? Task.CompletedTask
            : Task.WhenAll(Samples.CollectAsync(stop), SaveDroppedAsync(stop));
        while (!stop.IsCancellationRequested)
        {
            await TryAsync(stop).ConfigureAwait(false);
            await Task.Delay(_needs.Pause.After(_failures), Time, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        await collecting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    public Task<object> AskAsync(object question, CancellationToken token) => _needs.Door.Ask<object>(question, s_patience, token);

    /// <param name="trouble">Empty: it works.</param>
    public void Report(string trouble, SecretRedactor vault)
    {
        _failures = trouble.Length == 0 ? 0 : _failures;
        var text = TextSanitizer.Line(vault.Scrub(trouble), LongestReason);
        if (text == _trouble)
        {
            return;
        }

        _trouble = text;
        _troubleMs = NowMs;
        var isBroken = text.Length > 0;
        var dropped = Samples.Dropped > 0 ? $"; {Samples.Dropped} samples were dropped since the seed's start" : "";
        _needs.Log(isBroken, $"{_output.Name}: {(isBroken ? text : $"{_output.Kind.Where} works again{dropped}")}");
        var source = $"output {_output.Name}";
        _needs.Fleet.Tell(new WarningRaised(source, isBroken ? $"{source}: {text}" : ""), ActorRefs.NoSender);
        Save();
    }

    /// <summary>Stores the progress. On a full disk sending goes on, and a restart repeats the events since.</summary>
    public void Save()
    {
        lock (_gate)
        {
            _savedDropped = Samples.Dropped;
            var progress = Events.Progress with { Trouble = _trouble, TroubleMs = _troubleMs, Dropped = _savedDropped };
            try
            {
                _needs.Book.Update(book => (book with { Outputs = book.Outputs.SetItem(_output.Name, progress) }, true));
            }
            catch (UserError e)
            {
                _needs.Log(true, $"{_output.Name}: its progress can't be stored: {e.Message}");
            }
        }
    }

    /// <summary>Keeps the count that <c>Seed output list</c> reads up to date during an outage.</summary>
    private async Task SaveDroppedAsync(CancellationToken stop)
    {
        using var timer = new PeriodicTimer(s_droppedSaveInterval, Time);
        while (await timer.WaitForNextTickAsync(stop).ConfigureAwait(false))
        {
            if (Samples.Dropped != Interlocked.Read(ref _savedDropped))
            {
                Save();
            }
        }
    }

    private async Task TryAsync(CancellationToken stop)
    {
        var vault = new SecretRedactor(_needs.Channels.Environment);
        _failures++;
        Events.Restart();
        try
        {
            await _output.Kind.RunAsync(new OutputRun(this, vault), stop).ConfigureAwait(false);
        }
        catch (Exception e) when (!stop.IsCancellationRequested)
        {
            // All exceptions: an unforeseen one must not end the output.
            Report($"{_output.Kind.Where}: {OutputException.Reason(e)}", vault);
        }
        catch (Exception) when (stop.IsCancellationRequested)
        {
            // The seed stops.
        }
    }
}
