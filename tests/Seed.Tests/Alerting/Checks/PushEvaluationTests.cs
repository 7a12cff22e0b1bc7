using System.Globalization;
using ClusterMonitor.Seed.Alerting.Checks.Definitions;
using ClusterMonitor.Seed.Alerting.Checks.Push;
using ClusterMonitor.Seed.Alerting.Pushes;

namespace ClusterMonitor.Seed.Tests.Alerting.Checks;

public sealed class PushEvaluationTests
{
    private const string Daily = "every = 1d, grace = 1h";
    private const string Nightly = """cron = "30 2 * * *", zone = "Europe/Berlin", grace = 1h""";

    [Theory]
    [InlineData(Daily, "03-01 02:00", "", "03-02 03:00")]
    [InlineData("every = 1h", "03-01 02:00", "", "03-01 03:06")]
    [InlineData(Daily + ", retries = 2", "03-01 02:00", "", "03-04 03:00")]
    [InlineData(Nightly, "03-01 01:45", "", "03-02 02:30")]
    // The job's clock is fast.
    [InlineData(Nightly, "03-01 01:29:55", "", "03-02 02:30")]
    // 02:30 does not exist on 28 March and occurs twice on 31 October. Cron runs the job once on each day.
    [InlineData(Nightly, "03-27 01:45", "", "03-28 02:00")]
    [InlineData(Nightly, "10-31 00:45", "", "11-01 02:30")]
    // Cron runs this job on the 13th and on Fridays.
    [InlineData("""cron = "0 0 13 * 5", grace = 1h""", "03-01 00:00", "", "03-05 01:00")]
    [InlineData("""cron = "@daily" """, "03-01 00:00", "", "03-02 01:00")]
    // An outage extends the deadline, or skips the run whose push it may have lost.
    [InlineData(Daily, "03-01 02:00", "03-01 10:00,03-01 12:00", "03-02 05:00")]
    [InlineData(Daily, "03-01 02:00", "03-02 01:55,03-02 02:05", "03-03 03:05")]
    [InlineData(Daily, "03-01 02:00", "03-02 03:30,03-05 00:00", "03-02 03:00")]
    [InlineData(Daily, "03-01 02:00", "02-20 00:00,03-01 01:00", "03-02 03:00")]
    [InlineData(Nightly, "03-01 01:45", "03-01 10:00,03-01 12:00", "03-02 02:30")]
    [InlineData(Nightly, "03-01 01:45", "03-02 01:00,03-02 04:00", "03-03 02:30")]
    public void A_job_is_down_after_its_deadline(string settings, string last, string outage, string deadline)
    {
        SeedOutage[] outages = outage.Split(',') is [var from, var to] ? [new(At(from), At(to))] : [];
        var (before, after) = (Evaluate(At(deadline)), Evaluate(At(deadline) + 1));

        Assert.NotEqual(AvailabilityDown, before.State);
        Assert.Equal((AvailabilityDown, At(deadline)), (after.State, before.Status.DeadlineMs));

        PushEvaluation Evaluate(long nowMs) => PushEvaluation.Create(Read(settings), 0, null, new(At(last)), outages, nowMs);
    }

    [Theory]
    [InlineData(Daily, null, null, "03-02 00:59", "joining: waiting for the first push")]
    [InlineData(Daily, null, null, "03-02 01:01", "down: the job missed its scheduled run: every 1d")]
    [InlineData(Daily, null, 1, "03-01 05:00", "down: the job failed: disk full")]
    [InlineData(Daily + ", retries = 1", null, 1, "03-01 05:00", "up: failure 1 of 2: disk full")]
    [InlineData(Daily, "03-01 06:00", 0, "03-01 06:59", "up: the last push reported success: disk full")]
    [InlineData(Daily, "03-01 06:00", 0, "03-01 07:01", "down: the job started but did not finish")]
    [InlineData(Daily, "03-01 03:00", 0, "03-01 07:01", "up: ")]
    [InlineData(Daily + ", invert = on", null, 0, "03-01 05:00", "down: inverted check")]
    [InlineData(Daily + ", invert = on", null, null, "03-09 00:00", "up: inverted check")]
    public void The_state_follows_the_reports(string settings, string? start, int? failures, string now, string expected)
    {
        var result = failures is { } count ? new PushReport(At("03-01 04:00"), count, "disk full") : null;
        var started = start is null ? null : new PushReport(At(start));
        var evaluation = PushEvaluation.Create(Read(settings), At("03-01 00:00"), started, result, [], At(now));

        Assert.StartsWith(expected, $"{evaluation.State.ToName()}: {evaluation.Reason}", StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("30 * * * *", "03-28 00:30", "03-28 01:30")]
    [InlineData("0 */2 * * *", "03-27 23:00", "03-28 02:00")]
    [InlineData("30 1-3 * * *", "03-28 00:30", "03-28 01:00")]
    [InlineData("30 1-3 * * *", "10-31 00:30", "10-31 02:30")]
    [InlineData("30 2 * * *", "10-31 01:10", "11-01 01:30")]
    [InlineData("*/20 2 * * *", "10-31 00:20", "10-31 00:40")]
    [InlineData("*/20 2 * * *", "10-31 00:40", "10-31 01:00")]
    [InlineData("@hourly", "10-31 00:00", "10-31 01:00")]
    [InlineData("*/60 * * * *", "10-31 00:00", "10-31 01:00")]
    [InlineData("0 */24 * * *", "03-01 00:00", "03-01 23:00")]
    public void Clock_changes_and_large_steps_are_handled_as_in_cron(string cron, string last, string next) =>
        Assert.Equal(At(next), Read($"cron = \"{cron}\", zone = Europe/Berlin").Push!.GetNextDueMs(At(last)));

    [Theory]
    [InlineData(Daily, "03-02 03:00", AvailabilityUp)]
    [InlineData(Daily, "03-02 03:01", AvailabilityUnknown)]
    [InlineData(Daily, "03-03 03:06", AvailabilityDown)]
    [InlineData(Daily + ", retries = 1", "03-02 03:01", AvailabilityUp)]
    public void A_run_that_was_due_during_an_outage_is_unconfirmed_when_it_is_late(string settings, string now, AvailabilityState state)
    {
        SeedOutage[] outages = [new(At("03-02 01:55"), At("03-02 02:05"))];

        Assert.Equal(state, PushEvaluation.Create(Read(settings), 0, null, new(At("03-01 02:00")), outages, At(now)).State);
    }

    [Fact]
    public void Repeated_outages_delay_the_deadline_of_a_frequent_job_but_do_not_cancel_it()
    {
        var lastMs = At("03-01 02:00");
        var outages = Enumerable.Range(0, 100).Select(i => lastMs + (i * 85_000)).Select(ms => new SeedOutage(ms, ms + 35_000)).ToList();

        var evaluation = PushEvaluation.Create(Read("every = 2m, grace = 30s"), 0, null, new(lastMs), outages, lastMs + 900_000);

        Assert.Equal(AvailabilityDown, evaluation.State);
    }

    [Fact]
    public void A_run_that_was_due_during_an_outage_does_not_use_a_retry()
    {
        var failure = new PushReport(At("03-05 02:00"), Failures: 1, LastSuccessMs: At("03-01 02:00"));
        SeedOutage[] outages = [new(At("03-02 00:00"), At("03-04 01:00"))];

        var evaluation = PushEvaluation.Create(Read(Daily + ", retries = 1"), 0, null, failure, outages, failure.TimeMs);

        Assert.Equal("failure 1 of 2", evaluation.Reason);
    }

    [Theory]
    [InlineData("", "missing schedule")]
    [InlineData("every = 1h, zone = UTC", "requires cron")]
    [InlineData("evrey = 1d", "evrey")]
    [InlineData("every = 60", "every")]
    [InlineData("""every = 1d, cron = "0 0 * * *" """, "cannot be combined")]
    [InlineData("""cron = "0 25 * * *" """, "five fields")]
    [InlineData("""cron = "" """, "five fields")]
    [InlineData("""cron = "0 0 30 2 *" """, "never runs")]
    [InlineData("""cron = "0 0 * * *", zone = Mars""", "Europe/Berlin")]
    [InlineData("""every = 1d, token = "a/b/c/d/e" """, "letters, digits")]
    [InlineData("every = 1d, timeout = 5s", "timeout")]
    public void Invalid_settings_are_rejected(string settings, string error) =>
        Assert.Contains(error, Assert.Throws<HoconException>(() => Read(settings)).Message, StringComparison.Ordinal);

    private static Check Read(string settings) => CheckReader.Read("backup", HoconReader.Read($"push = on\n{settings}", "checks.conf"))!;

    private static long At(string time) => DateTimeOffset.Parse($"2027-{time}Z", CultureInfo.InvariantCulture).ToUnixTimeMilliseconds();
}
