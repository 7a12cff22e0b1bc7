using ClusterMonitor.Seed.Alerting.Notifications;
using ClusterMonitor.Seed.Alerting.Notifications.Formatting;
using ClusterMonitor.Seed.Alerting.Outbound;
using ClusterMonitor.Seed.Storage;
using Microsoft.Extensions.Logging;

namespace ClusterMonitor.Seed.Alerting.Outputs;

/// <summary>The seed components that outputs depend on.</summary>
/// <param name="QueryRouter">The actor that handles API queries.</param>
internal sealed record OutputDependencies(
    OutputStateCache Source,
    OutputEventSources EventSources,
    IActorRef QueryRouter,
    SeedProblemRegistry Problems,
    IDocumentStore<OutputCheckpoints> CheckpointStore,
    ChannelDependencies Channels)
{
    public required ILogger Logger { get; init; }

    /// <summary>The backoff between attempts after a failure.</summary>
    public ExponentialBackoff RetryBackoff { get; init; } = new(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(30));
}

/// <summary>The context for a single connection attempt of an output.</summary>
internal sealed class OutputRunContext(OutputRunner runner, SecretRedactor redactor)
{
    private volatile string _degradedError = "";

    public SecretRedactor Redactor => redactor;
    public SampleFeed Samples => runner.Samples;
    public EventFeed Events => runner.Events;
    public TimeProvider Clock => runner.Clock;

    /// <summary>Sends a query to the same router that serves dashboards.</summary>
    public Task<object> QueryAsync(object request, CancellationToken cancellationToken) => runner.QueryAsync(request, cancellationToken);

    /// <summary>Reports that the destination accepted data.</summary>
    public void ReportSuccess() => runner.UpdateStatus(_degradedError, redactor);

    /// <summary>Reports an error that persists even while sending succeeds. Pass an empty string to clear the error.</summary>
    public void SetDegraded(string error) => runner.UpdateStatus(_degradedError = error, redactor);

    /// <summary>Reports an error without ending the current attempt.</summary>
    public void ReportError(string error) => runner.UpdateStatus(error, redactor);

    /// <summary>Persists the checkpoints of confirmed events.</summary>
    public void SaveProgress() => runner.SaveProgress();
}

/// <summary>Runs an output, restarts it after failures, persists its progress, and reports errors to operators.</summary>
internal sealed class OutputRunner
{
    private const int MaxErrorLength = 300;
    private static readonly TimeSpan QueryTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan DroppedCountSaveInterval = TimeSpan.FromSeconds(2);
    private readonly Lock _lock = new();
    private readonly Output _output;
    private readonly OutputDependencies _dependencies;
    private readonly FailureLog _failureLog;
    private string _error = "";
    private long _errorChangedMs;
    private int _failureCount;
    private long _savedDroppedCount;

    /// <param name="takeoverMs">
    /// The time up to which another seed has delivered events, or null to resume from the saved checkpoints.
    /// </param>
    public OutputRunner(Output output, OutputDependencies dependencies, long? takeoverMs = null)
    {
        _output = output;
        _dependencies = dependencies;
        _failureLog = new FailureLog(text => dependencies.Logger.LogError("{Error}", text));
        var savedProgress = takeoverMs is { } sinceMs
            ? OutputProgress.StartingAt(sinceMs) with { IsTakeover = true }
            : dependencies.CheckpointStore.Read().Outputs.GetValueOrDefault(output.Name) ?? OutputProgress.StartingAt(NowMs);
        Events = new EventFeed(dependencies.Source, dependencies.EventSources, savedProgress, Clock);
        Samples = new SampleFeed(dependencies.Source, output.Destination.SampleInterval ?? TimeSpan.FromMinutes(1));
        SaveProgress();
    }

    public SampleFeed Samples { get; }
    public EventFeed Events { get; }
    public TimeProvider Clock => _dependencies.Channels.Clock;

    public OutputStatus Status => new(_error, _errorChangedMs, Samples.DroppedCount);

    private string WarningSource => $"output {_output.Name}";

    private long NowMs => Clock.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>Runs the output until cancellation is requested.</summary>
    public async Task RunAsync(CancellationToken stoppingToken)
    {
        var collectTask = _output.Destination.SampleInterval is not { } interval
            ? Task.CompletedTask
            : Task.WhenAll(
                RepeatAsync("sample collection", Samples.Collect, interval, stoppingToken),
                RepeatAsync("status update", SaveDroppedCount, DroppedCountSaveInterval, stoppingToken));
        while (!stoppingToken.IsCancellationRequested)
        {
            await RunAttemptAsync(stoppingToken).ConfigureAwait(false);
            await Task.Delay(_dependencies.RetryBackoff.GetDelay(_failureCount), Clock, stoppingToken)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        await collectTask.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    public Task<object> QueryAsync(object request, CancellationToken cancellationToken) =>
        _dependencies.QueryRouter.Ask<object>(request, QueryTimeout, cancellationToken);

    /// <param name="error">The current error, or an empty string if the output is healthy.</param>
    public void UpdateStatus(string error, SecretRedactor redactor)
    {
        if (error.Length == 0)
        {
            _failureCount = 0;
        }

        var text = TextSanitizer.ToSingleLine(redactor.Scrub(error), MaxErrorLength);
        if (text == _error)
        {
            return;
        }

        _error = text;
        _errorChangedMs = NowMs;
        var isFailing = text.Length > 0;
        if (isFailing)
        {
            _dependencies.Logger.LogWarning("Output {Output} reported an error: {Error}", _output.Name, text);
        }
        else
        {
            var droppedSuffix = Samples.DroppedCount > 0
                ? $"; {Quantity.FormatCount(Samples.DroppedCount, "sample")} dropped since the seed started"
                : "";
            _dependencies.Logger.LogInformation(
                "Output {Output} ({Destination}) recovered{DroppedSamples}", _output.Name, _output.Destination.Description, droppedSuffix);
        }

        _dependencies.Problems.Set(SeedProblemKind.General, WarningSource, isFailing ? $"{WarningSource}: {text}" : "");
        SaveProgress();
    }

    public void ClearWarning() => _dependencies.Problems.Set(SeedProblemKind.General, WarningSource, "");

    /// <summary>
    /// Persists the delivery progress. Delivery continues even if saving fails. In that case, the events sent since the last successful
    /// save are resent after a restart.
    /// </summary>
    public void SaveProgress()
    {
        lock (_lock)
        {
            _savedDroppedCount = Samples.DroppedCount;
            var progress = Events.Progress with { Error = _error, ErrorChangedMs = _errorChangedMs, Dropped = _savedDroppedCount };
            try
            {
                _dependencies.CheckpointStore.Update(
                    checkpoints => (checkpoints with { Outputs = checkpoints.Outputs.SetItem(_output.Name, progress) }, true));
            }
            catch (UserError e)
            {
                _dependencies.Logger.LogWarning("Failed to save the progress of output {Output}: {Error}", _output.Name, e.Message);
            }
        }
    }

    private async Task RepeatAsync(string name, Action iteration, TimeSpan interval, CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(interval, Clock);
        var loop = _dependencies.Problems.CreateLoop($"{name} of output {_output.Name}");
        await loop.RunAsync(iteration, timer, stoppingToken).ConfigureAwait(false);
    }

    /// <summary>Saves the dropped sample count so that <c>output list</c> stays current during an outage.</summary>
    private void SaveDroppedCount()
    {
        if (Samples.DroppedCount != Interlocked.Read(ref _savedDroppedCount))
        {
            SaveProgress();
        }
    }

    private async Task RunAttemptAsync(CancellationToken stoppingToken)
    {
        var redactor = new SecretRedactor(_dependencies.Channels.GetEnvironmentVariable);
        _failureCount++;
        Events.Reset();
        try
        {
            await _output.Destination.RunAsync(new OutputRunContext(this, redactor), stoppingToken).ConfigureAwait(false);
        }
        catch (Exception e) when (!stoppingToken.IsCancellationRequested)
        {
            // Catch all exceptions so that an unexpected error does not stop the output permanently.
            _failureLog.ReportIfUnexpected(WarningSource, e);
            UpdateStatus($"{_output.Destination.Description}: {OutputException.GetMessage(e)}", redactor);
        }
        catch (Exception) when (stoppingToken.IsCancellationRequested)
        {
            // Exceptions are expected during shutdown.
        }
    }
}
