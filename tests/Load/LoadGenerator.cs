using System.Collections.Immutable;
using System.Diagnostics;
using System.Globalization;
using System.Text.Json;
using ClusterMonitor.Benchmarks;
using ClusterMonitor.Hosting;
using ClusterMonitor.Hosting.Files;
using ClusterMonitor.Hosting.Logging;
using ClusterMonitor.Hosting.Net;
using ClusterMonitor.Hosting.Settings;
using ClusterMonitor.Messages.Metrics;
using ClusterMonitor.NodeAgent.Collectors;
using ClusterMonitor.NodeAgent.Host;
using ClusterMonitor.NodeAgent.Buffering;
using ClusterMonitor.NodeAgent.Profile;
using ClusterMonitor.NodeAgent.Sampling;
using ClusterMonitor.NodeAgent.Uplink;

namespace ClusterMonitor.Load;

internal sealed record LoadOptions(
    IReadOnlyList<HostPort> Seeds,
    DataFolder Data,
    MonitorSettings Settings,
    int Nodes,
    int Metrics,
    TimeSpan? Duration,
    string Prefix,
    int RandomSeed,
    bool Probe,
    int FloodRate)
{
    /// <summary>
    /// The path of the sample log, or null to disable it. When set, each load average value encodes its timestamp and node number.
    /// </summary>
    public string? SampleFile { get; init; }

    /// <summary>Whether live samples include the series of <see cref="HostHealthSampleSource"/>.</summary>
    public bool HasHostHealth { get; init; }

    /// <summary>Whether live samples include the series of <see cref="ProgramSampleSource"/>.</summary>
    public bool HasPrograms { get; init; }

    /// <summary>The number of seconds of unsent samples in each agent's outbox at startup.</summary>
    public int BacklogSeconds { get; init; }

    /// <summary>Gets the block length of the backlog of light agents.</summary>
    public int BacklogBlockSeconds { get; init; }

    public bool LogsAgents { get; init; }

    /// <summary>The recording that provides the backlog and its start in Unix seconds, or null for synthetic values.</summary>
    public (SeriesSource Source, long StartSeconds)? Recording { get; init; }
}

/// <summary>
/// Runs many agents in one process. Each agent has its own actor system, node ID, and link; only the metric values are synthetic.
/// </summary>
internal sealed class LoadGenerator(LoadOptions loadOptions, ProgramContext context, TimeProvider time, ProgramLog log)
{
    // With more concurrent starts, actor system creation would dominate the measurement.
    private const int MaxConcurrentStarts = 8;

    private readonly List<AgentState> _agents = [];
    private int _accepted;
    private int _lostLinks;
    private int _refused;

    /// <summary>
    /// Runs the agents until the duration elapses or cancellation is requested, and returns a JSON report of the data sent and
    /// acknowledged.
    /// </summary>
    public async Task<string> RunAsync(CancellationToken cancellationToken)
    {
        using var runCts = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        using var startupSemaphore = new SemaphoreSlim(MaxConcurrentStarts);
        using var samples = loadOptions.SampleFile is { } path ? new SampleLog(path) : null;
        var startTimestamp = time.GetTimestamp();
        var agentTasks = Enumerable.Range(1, loadOptions.Nodes).Select(n => RunAgentAsync(n, samples, startupSemaphore, runCts.Token))
            .ToList();
        if (loadOptions.Duration is { } duration)
        {
            runCts.CancelAfter(duration);
        }

        await Task.Delay(Timeout.InfiniteTimeSpan, time, runCts.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await Task.WhenAll(agentTasks).ConfigureAwait(false);
        var report = FormatReport(time.GetElapsedTime(startTimestamp));
        foreach (var a in _agents)
        {
            a.Dispose();
        }

        return report;
    }

    private async Task RunAgentAsync(int number, SampleLog? samples, SemaphoreSlim startupSemaphore, CancellationToken cancellationToken)
    {
        var isProbe = loadOptions.Probe && number == 1;
        var name = isProbe ? "probe" : string.Create(CultureInfo.InvariantCulture, $"{loadOptions.Prefix}-{number:d4}");

        // Node IDs are deterministic across runs, but each process gets a new incarnation.
        var identityRandom = new Random(unchecked((loadOptions.RandomSeed * 1_000_003) + number));
        var incarnationRandom = new Random(unchecked((int)time.GetUtcNow().Ticks ^ (number * 7919)));
        var nodeId = AgentIdentity.NewNodeId(identityRandom);
        nodeId = await JoinAsync(name, incarnationRandom, cancellationToken).ConfigureAwait(false) ?? nodeId;
        var source = new SyntheticSampleSource(identityRandom.Next(), loadOptions.Metrics, (loadOptions.RandomSeed * 10_000) + number);
        var profile = new AgentProfile(
            nodeId,
            name,
            AgentIdentity.NewIncarnation(incarnationRandom),
            time.GetUtcNow().ToUnixTimeMilliseconds(),
            ProgramContext.Version,
            source.Machine,
            ImmutableSortedDictionary<string, string>.Empty.Add("rack", "r" + (number % 20)));
        var recordingSource = samples is null && !isProbe ? null : new RecordingSampleSource(source, samples is null ? 0 : number, samples);
        var outbox = new Outbox(new OutboxLimits());
        await Task.Run(() => FillBacklog(outbox, source, number), cancellationToken)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var liveSource = (ISampleSource?)recordingSource ?? source;
        if (loadOptions.HasHostHealth)
        {
            liveSource = new HostHealthSampleSource(liveSource);
        }

        if (loadOptions.HasPrograms)
        {
            liveSource = new ProgramSampleSource(liveSource, number);
        }

        var state = new AgentState(profile, liveSource, outbox);
        recordingSource?.Attach(state);
        lock (_agents)
        {
            _agents.Add(state);
        }

        var options = new AgentOptions(loadOptions.Seeds, name, profile.Labels, loadOptions.Data, loadOptions.Settings);
        var holdsStartupSlot = true;
        await startupSemaphore.WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        try
        {
            var environment = new AgentEnvironment(
                time,
                incarnationRandom,
                loadOptions.LogsAgents ? log : null,
                OnUplinkReport,
                loadOptions.FloodRate > 0 && number == 1 ? StartFlood : null);
            await new AgentHost(options, state, environment).RunAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            // The run was canceled before the agent started.
        }
        finally
        {
            ReleaseStartupSlot();
        }

        void StartFlood(ActorSystem system, IActorRef uplink)
        {
            var interval = TimeSpan.FromSeconds(1.0 / loadOptions.FloodRate);
            system.Scheduler.Advanced.ScheduleRepeatedly(interval, interval, () =>
            {
                if (state.LatestSample is { } latest)
                {
                    uplink.Tell(latest, ActorRefs.NoSender);
                }
            });
        }

        void OnUplinkReport(UplinkReport report)
        {
            switch (report)
            {
                case UplinkReport.Accepted:
                    Interlocked.Increment(ref _accepted);
                    ReleaseStartupSlot();
                    break;
                case UplinkReport.ConnectionLost:
                    Interlocked.Increment(ref _lostLinks);
                    break;
                case UplinkReport.Refused:
                    Interlocked.Increment(ref _refused);
                    log.Warning("load", $"The seed rejected agent {name}");
                    break;
            }
        }

        void ReleaseStartupSlot()
        {
            if (holdsStartupSlot && !cancellationToken.IsCancellationRequested)
            {
                holdsStartupSlot = false;
                startupSemaphore.Release();
            }
        }
    }

    /// <summary>Enrolls an agent unless it has a certificate. Returns its node ID, or null if no token is configured.</summary>
    private async Task<string?> JoinAsync(string name, Random random, CancellationToken cancellationToken)
    {
        if (AgentOptions.GetToken(loadOptions.Settings, loadOptions.Data.GetAgentDirectory(name)) is not { } token)
        {
            return null;
        }

        var labels = ImmutableSortedDictionary<string, string>.Empty;
        var options = new AgentOptions(loadOptions.Seeds, name, labels, loadOptions.Data, loadOptions.Settings) { Token = token };
        using var identity = AgentIdentity.Open(loadOptions.Data, name, random);
        var enroller = new AgentEnroller(options, identity, context with { Random = random }, text => log.Warning("load", text));
        if (enroller.IsEnrollmentRequired)
        {
            await enroller.EnrollAsync(wait: true, cancellationToken).ConfigureAwait(false);
        }

        return identity.NodeId;
    }

    private void FillBacklog(Outbox outbox, SyntheticSampleSource source, int number)
    {
        if (loadOptions.Recording is var (recording, startSeconds))
        {
            var series = recording.CreateNodeSeries(number - 1, loadOptions.BacklogSeconds);
            foreach (var sample in series.GetSamples(0, loadOptions.BacklogSeconds, startSeconds * 1000))
            {
                outbox.Add(recording.Schema, sample);
            }

            return;
        }

        var now = time.GetUtcNow().ToUnixTimeMilliseconds() / 1000 * 1000;
        for (var second = loadOptions.BacklogSeconds; second > 0; second--)
        {
            var collected = source.Collect();
            outbox.Add(collected.Schema, new Sample(now - (second * 1000L), collected.Values, []));
        }
    }

    private string FormatReport(TimeSpan elapsed)
    {
        using var self = Process.GetCurrentProcess();
        var outboxes = _agents.Select(a => a.Outbox.Counters).ToList();
        var counters = _agents.Select(a => a.GetCounters()).ToList();
        return JsonSerializer.Serialize(new
        {
            nodes = loadOptions.Nodes,
            metrics = _agents.FirstOrDefault()?.LatestSample?.Schema.Count ?? 0,
            seconds = Math.Round(elapsed.TotalSeconds, 1),
            accepted = _accepted,
            lost_links = _lostLinks,
            refused = _refused,
            samples = _agents.Sum(a => a.SampleCount),
            missed_ticks = counters.Sum(c => c.MissedTicks),
            late_ticks = counters.Sum(c => c.LateTicks),
            blocks_sealed = outboxes.Sum(o => o.LastSequence),
            blocks_acked = outboxes.Sum(o => o.AckedSequence),
            block_bytes_sealed = outboxes.Sum(o => o.SealedBytes),
            thinned_samples = outboxes.Sum(o => o.DownsampledSamples),
            shed_samples = outboxes.Sum(o => o.DroppedSamples),
            cpu_ms_per_node_and_s =
                Math.Round(self.TotalProcessorTime.TotalMilliseconds / Math.Max(1, loadOptions.Nodes * elapsed.TotalSeconds), 3),
            rss_mib = Math.Round(self.WorkingSet64 / 1048576.0, 1),
        });
    }
}
