using System.Collections.Immutable;
using System.Diagnostics;
using System.Globalization;
using System.Text.Json;
using ClusterMonitor.Hosting;
using ClusterMonitor.Messages.Metrics;
using ClusterMonitor.NodeAgent;
using ClusterMonitor.NodeAgent.Collectors;

namespace ClusterMonitor.Load;

/// <summary>How many agents, and of what kind.</summary>
internal sealed record LoadPlan(
    IReadOnlyList<HostPort> Seeds,
    DataFolder Data,
    MonitorSettings Settings,
    int Nodes,
    int Metrics,
    TimeSpan? Duration,
    string Prefix,
    int DiceSeed,
    bool Probe,
    int Flood)
{
    /// <summary>Where every sample is written down; the load averages then tell second and node.</summary>
    public string? SampleFile { get; init; }

    /// <summary>Seconds of samples that each agent has in its outbox at its start.</summary>
    public int BacklogSeconds { get; init; }
}

/// <summary>
/// Many agents in one process, each with an actor system, a node id and a link of its own; only what they measure is made up.
/// </summary>
internal sealed class LoadRun(LoadPlan plan, TimeProvider time, ProgramLog log)
{
    // More at once would measure the making of actor systems.
    private const int StartingAtOnce = 8;

    private readonly List<AgentState> _agents = [];
    private int _accepted;
    private int _lost;
    private int _refused;

    /// <summary>Runs until the time is over or a signal comes; gives what was sent and acked.</summary>
    public async Task<string> Run(CancellationToken stop)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(stop);
        using var starting = new SemaphoreSlim(StartingAtOnce);
        using var samples = plan.SampleFile is { } path ? new SampleLog(path) : null;
        var started = time.GetTimestamp();
        var lives = Enumerable.Range(1, plan.Nodes).Select(n => Live(n, samples, starting, end.Token)).ToList();
        if (plan.Duration is { } duration)
        {
            end.CancelAfter(duration);
        }

        await Task.Delay(Timeout.InfiniteTimeSpan, time, end.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await Task.WhenAll(lives).ConfigureAwait(false);
        var report = Report(time.GetElapsedTime(started));
        _agents.ForEach(a => a.Dispose());
        return report;
    }

    private async Task Live(int number, SampleLog? samples, SemaphoreSlim starting, CancellationToken stop)
    {
        var isProbe = plan.Probe && number == 1;
        var name = isProbe ? "probe" : string.Create(CultureInfo.InvariantCulture, $"{plan.Prefix}-{number:d4}");

        // The same numbers give the same nodes, run after run, but each process is an incarnation of its own.
        var identity = new Random(unchecked((plan.DiceSeed * 1_000_003) + number));
        var life = new Random(unchecked((int)time.GetUtcNow().Ticks ^ (number * 7919)));
        var profile = new AgentProfile(
            AgentIdentity.NewNodeId(identity),
            name,
            AgentIdentity.NewIncarnation(life),
            time.GetUtcNow().ToUnixTimeMilliseconds(),
            ProgramContext.Version,
            new MachineInfo("Load GNU/Linux 1", "6.1.0-load", 8, 16L << 30, 0),
            ImmutableSortedDictionary<string, string>.Empty.Add("rack", "r" + (number % 20)));
        ISampleSource source = new LifelikeSource(identity.Next(), plan.Metrics);
        var recorded = samples is null && !isProbe ? null : new RecordedSource(source, samples is null ? 0 : number, samples);
        var outbox = new Outbox(new OutboxLimits());
        await Task.Run(() => Fill(outbox, source), stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var state = new AgentState(profile, recorded ?? source, outbox);
        recorded?.Of(state);
        lock (_agents)
        {
            _agents.Add(state);
        }

        var options = new AgentOptions(plan.Seeds, name, profile.Labels, plan.Data, plan.Settings);
        var first = true;
        await starting.WaitAsync(stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        try
        {
            await new AgentHost(options, state, new AgentEnvironment(time, life, null, Hear, plan.Flood > 0 && number == 1 ? Flood : null))
                .RunAsync(stop).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            // The end came before it had begun.
        }
        finally
        {
            Started();
        }

        void Flood(ActorSystem system, IActorRef uplink)
        {
            var every = TimeSpan.FromSeconds(1.0 / plan.Flood);
            system.Scheduler.Advanced.ScheduleRepeatedly(every, every, () =>
            {
                if (state.Latest is { } latest)
                {
                    uplink.Tell(latest, ActorRefs.NoSender);
                }
            });
        }

        void Hear(UplinkReport report)
        {
            switch (report)
            {
                case UplinkReport.Accepted:
                    Interlocked.Increment(ref _accepted);
                    Started();
                    break;
                case UplinkReport.Lost:
                    Interlocked.Increment(ref _lost);
                    break;
                case UplinkReport.Refused:
                    Interlocked.Increment(ref _refused);
                    log.Warning("load", $"{name} is refused");
                    break;
            }
        }

        void Started()
        {
            if (first && !stop.IsCancellationRequested)
            {
                first = false;
                starting.Release();
            }
        }
    }

    private void Fill(Outbox outbox, ISampleSource source)
    {
        var now = time.GetUtcNow().ToUnixTimeMilliseconds() / 1000 * 1000;
        for (var second = plan.BacklogSeconds; second > 0; second--)
        {
            var collected = source.Collect();
            outbox.Add(collected.Schema, new Sample(now - (second * 1000L), collected.Values, []));
        }
    }

    private string Report(TimeSpan elapsed)
    {
        using var self = Process.GetCurrentProcess();
        var outboxes = _agents.Select(a => a.Outbox.Counters).ToList();
        var counters = _agents.Select(a => a.Counters()).ToList();
        return JsonSerializer.Serialize(new
        {
            nodes = plan.Nodes,
            metrics = _agents.FirstOrDefault()?.Latest?.Schema.Count ?? 0,
            seconds = Math.Round(elapsed.TotalSeconds, 1),
            accepted = _accepted,
            lost_links = _lost,
            refused = _refused,
            samples = _agents.Sum(a => a.Taken),
            missed_ticks = counters.Sum(c => c.MissedTicks),
            late_ticks = counters.Sum(c => c.LateTicks),
            blocks_sealed = outboxes.Sum(o => o.LastSequence),
            blocks_acked = outboxes.Sum(o => o.AckedSequence),
            block_bytes_sealed = outboxes.Sum(o => o.SealedBytes),
            thinned_samples = outboxes.Sum(o => o.ThinnedSamples),
            shed_samples = outboxes.Sum(o => o.ShedSamples),
            cpu_ms_per_node_and_s =
                Math.Round(self.TotalProcessorTime.TotalMilliseconds / Math.Max(1, plan.Nodes * elapsed.TotalSeconds), 3),
            rss_mib = Math.Round(self.WorkingSet64 / 1048576.0, 1),
        });
    }
}
