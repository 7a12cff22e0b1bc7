namespace ClusterMonitor.Simulation.Programs;

/// <summary>Polls the fleet projection as a dashboard does and records the observed changes in the trace.</summary>
internal sealed class DashboardObserver : UntypedActor, IWithTimers
{
    private const int MaxWaitMs = 8_000;
    private readonly Fleet _fleet;
    private readonly int _seedGeneration;
    private readonly IActorRef _projection;
    private readonly Dictionary<string, (AvailabilityState State, string Reason)> _lastStates = [];
    private readonly Dictionary<string, long> _lastSampleTimes = [];
    private string _lastWarning = "";

    public DashboardObserver(Fleet fleet, int seedGeneration, IActorRef projection) =>
        (_fleet, _seedGeneration, _projection) = (fleet, seedGeneration, projection);

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PreStart() => Pull(0, 0);

    protected override void OnReceive(object message)
    {
        if (message is FleetFrame frame)
        {
            RecordFrame(frame);
            Pull(frame.SeedIncarnation, frame.Version);
        }
        else if (message is "again" or QueryRefused)
        {
            Pull(0, 0);
        }
    }

    private void Pull(ulong incarnation, long version)
    {
        _projection.Tell(new FleetPull { SeedIncarnation = incarnation, KnownVersion = version, MaxWaitMs = MaxWaitMs }, Self);
        Timers.StartSingleTimer("again", "again", TimeSpan.FromMilliseconds(2 * MaxWaitMs));
    }

    private void RecordFrame(FleetFrame frame)
    {
        var now = _fleet.Time.Elapsed;
        foreach (var node in frame.Nodes)
        {
            var name = _fleet.GetHost(node.NodeId);
            if (node.Status is { } status && _lastStates.GetValueOrDefault(name) != (status.State, status.Reason))
            {
                _lastStates[name] = (status.State, status.Reason);
                _fleet.Trace.Add(new StateObserved(now, name, status.State, status.Reason));
            }

            if (node.Summary is { } summary && _lastSampleTimes.GetValueOrDefault(name) != summary.TimeMs)
            {
                _lastSampleTimes[name] = summary.TimeMs;
                _fleet.Trace.Add(new SampleObserved(now, name, _seedGeneration, summary.TimeMs));
            }
        }

        if (frame.Seed.Warning != _lastWarning)
        {
            _lastWarning = frame.Seed.Warning;
            _fleet.Trace.Log(Fleet.SeedHost, $"warning: \"{_lastWarning}\"");
        }
    }
}
