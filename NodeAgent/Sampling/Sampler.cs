namespace ClusterMonitor.NodeAgent.Sampling;

/// <summary>
/// Collects one sample per second, adds it to the outbox and publishes it to all uplinks. The owner drives the sampler with a timer.
/// Samplers in different actor systems share state, so each second is sampled once. A new sampler immediately samples the current second if
/// needed, so restarts leave no gap.
/// </summary>
internal sealed class Sampler(AgentState state, TimeProvider time)
{
    // A refresh reads several files and may trigger an update to every seed, so it does not run on every sample.
    private const int MachineRefreshIntervalSamples = 30;

    private long _nextSampleTimeMs = GetFirstSampleTimeMs(
        state.LastSampleTimeMs, SamplingSchedule.FloorToSecond(time.GetUtcNow().ToUnixTimeMilliseconds()));

    // The upper bound applies if the clock was set back since the last tick.
    public TimeSpan TimeUntilNextSample => TimeSpan.FromMilliseconds(Math.Clamp(_nextSampleTimeMs - NowMs, 0, 5_000));

    private long NowMs => time.GetUtcNow().ToUnixTimeMilliseconds();

    public void Tick()
    {
        lock (state.SamplingLock)
        {
            var step = SamplingSchedule.GetNextStep(
                NowMs, _nextSampleTimeMs, state.LastSampleTimeMs, time.GetElapsedTime(state.LastSampleTimestamp));
            _nextSampleTimeMs = step.NextSampleTimeMs;
            if (!step.ShouldSample || step.SampleTimeMs == state.LastSampleTimeMs || state.IsStopped)
            {
                return;
            }

            // Publish before adding to the outbox, because sealing a block would delay the live sample.
            var sample = CollectSample(step);
            state.Publish(sample);
            if (state.Outbox.Add(sample.Schema, sample.Sample))
            {
                state.Publish(new BlockSealed());
            }

            state.Runs?.RecordSample(step.SampleTimeMs, isDelivered: state.Outbox.IsDeliveringToAllSeeds);
            state.Events?.Tick();
        }
    }

    private static long GetFirstSampleTimeMs(long lastMs, long secondMs) => lastMs != 0 && secondMs > lastMs ? secondMs : secondMs + 1000;

    private CollectedSample CollectSample(in SamplingStep step)
    {
        state.SampleCount++;
        state.MissedSampleCount += step.MissedSeconds;
        state.LateSampleCount += (step.Flags & SampleFlags.Late) != 0 ? 1 : 0;
        state.LastSampleTimeMs = step.SampleTimeMs;
        state.LastSampleTimestamp = time.GetTimestamp();
        var collected = state.ChurnGuard.Apply(state.Source.Collect());
        var sample = new CollectedSample(
            collected.Schema, new Sample(step.SampleTimeMs, collected.Values, collected.Processes, step.Flags));
        state.LatestSample = sample;
        if (state.SampleCount % MachineRefreshIntervalSamples == 0)
        {
            state.RefreshMachineInfo();
        }

        return sample;
    }
}
