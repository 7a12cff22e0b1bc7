using ClusterMonitor.Seed.ControlPlane.SharedConfig;
using ClusterMonitor.Seed.ControlPlane.Store;
using ClusterMonitor.Seed.Storage;
using Microsoft.Extensions.Logging;

namespace ClusterMonitor.Seed.Alerting.Outputs;

/// <summary>
/// Starts, restarts and stops outputs when their configuration or placement changes. This is not a hosted service because outputs share the
/// lifetime of the monitoring actors, which can move to another seed.
/// </summary>
internal sealed class OutputsService(
    SharedSettingsSource settings, ConfigStore store, OutputPlacement placement, OutputDependencies dependencies, TimeProvider time)
{
    /// <summary>
    /// The failure detection time. Events from this period are resent on failover, because the failed seed may not have sent them.
    /// </summary>
    private const long TakeoverOverlapMs = 4_000;

    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);

    /// <summary>The minimum interval between status updates in which only the dropped sample count has changed.</summary>
    private static readonly TimeSpan DroppedCountShareInterval = TimeSpan.FromSeconds(30);

    private readonly CancellationTokenSource _stoppingCts = new();
    private readonly Dictionary<string, RunningOutput> _running = new(StringComparer.Ordinal);

    /// <summary>The Unix time in milliseconds at which another seed was last known to run each output.</summary>
    private readonly Dictionary<string, long> _lastRunByPeerMs = new(StringComparer.Ordinal);
    private Task _runTask = Task.CompletedTask;

    public OutputPlacement Placement => placement;

    /// <summary>Starts the outputs in the background.</summary>
    /// <param name="previousStopped">Completes when the outputs of the previous monitoring actors have saved their checkpoints.</param>
    public void Start(Task previousStopped) => _runTask = Task.Run(async () =>
    {
        await previousStopped.ConfigureAwait(false);
        await RunAsync(_stoppingCts.Token).ConfigureAwait(false);
    });

    /// <summary>Stops all outputs so that another seed can safely take over.</summary>
    public async Task StopAsync()
    {
        await _stoppingCts.CancelAsync().ConfigureAwait(false);
        await _runTask.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private static string GetDefinition(SharedEntry entry) => $"{entry.IsStored}\n{entry.Body.ToHocon()}";

    private async Task RunAsync(CancellationToken stoppingToken)
    {
        var loop = dependencies.Problems.CreateLoop("output update");
        while (!stoppingToken.IsCancellationRequested)
        {
            var current = settings.Current;
            await loop.RunOnceAsync(() => ApplyAsync(current.Outputs, stoppingToken), stoppingToken).ConfigureAwait(false);
            await settings.WhenChanged(current)
                .WaitAsync(current.Outputs.IsEmpty ? Timeout.InfiniteTimeSpan : PollInterval, time, stoppingToken)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        await Task.WhenAll(_running.Values.Select(output => output.StopAsync())).ConfigureAwait(false);
    }

    private async Task ApplyAsync(ImmutableArray<SharedEntry> outputs, CancellationToken stoppingToken)
    {
        var wanted = outputs.Where(placement.ShouldRunLocally).ToDictionary(o => o.Name, StringComparer.Ordinal);
        foreach (var output in outputs.Where(o => !wanted.ContainsKey(o.Name) && placement.IsRunningOnPeer(o)))
        {
            _lastRunByPeerMs[output.Name] = time.GetUtcNow().ToUnixTimeMilliseconds();
        }

        foreach (var (name, running) in _running.ToList())
        {
            if (!wanted.TryGetValue(name, out var entry) || GetDefinition(entry) != running.Definition)
            {
                _running.Remove(name);
                await running.StopAsync().ConfigureAwait(false);
                running.Runner.ClearWarning();
                dependencies.Logger.LogInformation("{Output}: stopped", name);
            }
        }

        var errors = new List<string>();
        foreach (var entry in wanted.Values)
        {
            try
            {
                ShareStatus(entry.Name, _running.GetValueOrDefault(entry.Name) ?? StartOutput(entry, stoppingToken));
            }
            catch (Exception e) when (e is UserError or HoconException)
            {
                // The definition is invalid or the checkpoints are unreadable. Continue with the other outputs and retry on the next poll.
                errors.Add($"failed to start output {entry.Name}: {e.Message}");
            }
        }

        dependencies.Problems.SetAndLog(SeedProblemKind.General, "outputs", string.Join("; ", errors));
    }

    private RunningOutput StartOutput(SharedEntry entry, CancellationToken stoppingToken)
    {
        var runner = new OutputRunner(Output.Load(entry, dependencies.Channels), dependencies, GetTakeoverMs(entry.Name));
        _lastRunByPeerMs.Remove(entry.Name);
        return _running[entry.Name] = new RunningOutput(GetDefinition(entry), runner, stoppingToken);
    }

    /// <summary>Returns the time from which to resend events after a failover, or null if no other seed ran the output.</summary>
    private long? GetTakeoverMs(string name) => !_lastRunByPeerMs.TryGetValue(name, out var lastRunMs) ? null
        : OutputStatus.Find(store.Current, name) is ({ Error.Length: > 0 } failing, _)
            ? Math.Min(failing.ErrorChangedMs, lastRunMs) - TakeoverOverlapMs
        : lastRunMs - TakeoverOverlapMs;

    private void ShareStatus(string name, RunningOutput output)
    {
        var status = output.Runner.Status;
        if (status == output.SharedStatus
            || (status.Error == output.SharedStatus?.Error && time.GetElapsedTime(output.SharedTimestamp) < DroppedCountShareInterval)
            || (!placement.HasPeers && OutputStatus.Find(store.Current, name) is null))
        {
            return;
        }

        try
        {
            store.Update(settings.Local.Explicit.Seed, _ => [status.ToChange(name)]);
            output.SharedStatus = status;
            output.SharedTimestamp = time.GetTimestamp();
        }
        catch (DatabaseUnavailableError e)
        {
            dependencies.Logger.LogDebug("{Output}: failed to share the status; retrying: {Error}", name, e.Message);
        }
    }

    private sealed class RunningOutput
    {
        private readonly CancellationTokenSource _stoppingCts;
        private readonly Task _runTask;

        public RunningOutput(string definition, OutputRunner runner, CancellationToken stoppingToken)
        {
            Definition = definition;
            Runner = runner;
            _stoppingCts = CancellationTokenSource.CreateLinkedTokenSource(stoppingToken);
            _runTask = Task.Run(() => runner.RunAsync(_stoppingCts.Token), CancellationToken.None);
        }

        public string Definition { get; }

        public OutputRunner Runner { get; }

        public OutputStatus? SharedStatus { get; set; }

        public long SharedTimestamp { get; set; }

        public async Task StopAsync()
        {
            await _stoppingCts.CancelAsync().ConfigureAwait(false);
            await _runTask.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            _stoppingCts.Dispose();
        }
    }
}
