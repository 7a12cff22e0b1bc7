namespace ClusterMonitor.NodeAgent.Tests.Checks;

public sealed class ProbeRunTrackerTests
{
    private readonly ProbeRunTracker _runs = new();
    private long _nowMs = 1_000_000;

    [Fact]
    public void A_run_is_reported_once_it_has_ended()
    {
        Assert.Empty(Probe("+xx"));

        var run = Assert.Single(Probe("+"));

        Assert.Equal((CheckOutcome.Failed, 2, "refused"), (run.Outcome, run.Count, run.Reason));
        Assert.Equal((1_010_000, 1_020_000, 1_040_000), (run.PreviousProbeMs, run.FromMs, run.ToMs));
    }

    [Fact]
    public void A_run_does_not_span_a_time_without_probes()
    {
        Probe("+xx");
        _nowMs += 60_000;

        Assert.Empty(Probe("x+"));
    }

    [Fact]
    public void Only_the_last_runs_of_the_past_hour_are_kept()
    {
        Assert.Equal([2, 3, 4], Probe("+x+xx+xxx+xxxx+").Where(run => run.Outcome == CheckOutcome.Failed).Select(run => run.Count));
        Assert.Empty(Probe(new string('+', 361)));
    }

    /// <summary>Records a probe every 10 s, with <c>+</c> for a success, and returns the runs of the last result.</summary>
    private List<ProbeRun> Probe(string probes)
    {
        var result = new CheckResult();
        foreach (var probe in probes)
        {
            _nowMs += 10_000;
            var outcome = probe == '+' ? CheckOutcome.Passed : CheckOutcome.Failed;
            result = new CheckResult { TimeMs = _nowMs, Outcome = outcome, Reason = "refused" };
            _runs.Record(result, maxGapMs: 10_000);
        }

        return [.. result.EndedRuns];
    }
}
