namespace ClusterMonitor.NodeAgent.Sampling;

/// <summary>Collects a sample at each wall-clock second boundary.</summary>
internal sealed class SamplerActor : ReceiveActor, IWithTimers
{
    private static readonly Tick TickMessage = new();

    private readonly Sampler _sampler;

    public SamplerActor(AgentState state, TimeProvider time)
    {
        _sampler = new Sampler(state, time);
        Receive<Tick>(_ => OnTick());
    }

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PreStart() => ScheduleNextTick();

    private void OnTick()
    {
        _sampler.Tick();
        ScheduleNextTick();
    }

    private void ScheduleNextTick() => Timers.StartSingleTimer(TickMessage, TickMessage, _sampler.TimeUntilNextSample);

    private sealed record Tick;
}

/// <summary>Notifies the uplinks that the outbox has a new block to send.</summary>
internal sealed record BlockSealed;
