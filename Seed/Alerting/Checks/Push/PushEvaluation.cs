using ClusterMonitor.Seed.Alerting.Checks.Definitions;
using ClusterMonitor.Seed.Alerting.Pushes;
using static ClusterMonitor.Messages.AvailabilityState;

namespace ClusterMonitor.Seed.Alerting.Checks.Push;

/// <summary>The state of a push check, without maintenance.</summary>
internal sealed record PushEvaluation(AvailabilityState State, string Reason, PushStatus Status)
{
    /// <summary>A job does not run at exactly its due time, so an outage this close to that time may have lost its push.</summary>
    private const long OutageMarginMs = 60_000;

    /// <summary>The start and the result of a short run can reach seeds whose clocks differ.</summary>
    private const long MaxClockSkewMs = 1_000;

    /// <summary>Gets whether the last run failed. The check stays up until its retries are exhausted.</summary>
    public bool HasLastRunFailed { get; private init; }

    /// <summary>Gets whether the check is down because the job said so, as opposed to missing a deadline.</summary>
    public bool IsFailureReported { get; private init; }

    /// <summary>Gets the time after which the state changes without a push, or <see cref="long.MaxValue"/> if it does not.</summary>
    public long ValidUntilMs { get; private init; }

    /// <param name="sinceMs">The time at which the check was added or resumed. Runs that were due earlier are not expected.</param>
    /// <param name="outages">The outages of the seeds, in chronological order.</param>
    /// <param name="unhandledFailure">A failure that the alert rules have not seen yet. It counts even if a success has followed.</param>
    public static PushEvaluation Create(
        Check check,
        long sinceMs,
        PushReport? start,
        PushReport? result,
        IReadOnlyList<SeedOutage> outages,
        long nowMs,
        PushReport? unhandledFailure = null)
    {
        var push = check.Push!;
        var status = new PushStatus { LastMs = result?.TimeMs ?? 0, DurationMs = result?.DurationMs ?? 0 };
        if (start?.TimeMs < sinceMs)
        {
            start = null;
        }

        if (result is not null && push.GetNextDueMs(result.TimeMs) <= sinceMs)
        {
            // Another run was due during a pause, so the last push says nothing about the current state.
            result = null;
        }

        if (unhandledFailure?.TimeMs >= sinceMs && !check.IsInverted
            && CountFailedRuns(check, sinceMs, unhandledFailure, outages) > check.Retries)
        {
            result = unhandledFailure;
        }

        var lastMs = result?.TimeMs ?? sinceMs;
        var failures = result is { Failures: > 0 } ? CountFailedRuns(check, sinceMs, result, outages) : 0;
        var retries = Math.Max(0, check.Retries - failures);
        var (deadlineMs, skippedRun) = GetDeadline(push, retries, lastMs, outages);
        var reason = $"the job missed its scheduled run: {push.Description}";
        var isRunning = start is not null && (result is null
            ? start.TimeMs > sinceMs
            : start.PreviousResultMs == result.TimeMs || start.TimeMs > result.TimeMs + MaxClockSkewMs);

        // The result of a run that was in progress during an outage may be lost.
        if (isRunning && start!.TimeMs + push.GraceMs is var limitMs
            && !outages.Any(outage => outage.ToMs > start.TimeMs && outage.FromMs < limitMs))
        {
            if (retries == 0)
            {
                deadlineMs = Math.Min(deadlineMs, limitMs);
            }

            reason = $"the job started but did not finish within its grace period of {Durations.Format(push.GraceMs)}";
        }

        // JobOutputRedactor recognizes the message by the words that precede it.
        var suffix = result is { Message.Length: > 0 } ? $": {result.Message}" : "";
        (var state, reason) = result switch
        {
            _ when failures > check.Retries => (AvailabilityDown, $"the job failed{suffix}"),
            _ when nowMs > deadlineMs => (AvailabilityDown, reason),
            null => (AvailabilityJoining, status.LastMs > 0 ? "waiting for the first push after the pause" : "waiting for the first push"),
            _ when !check.IsInverted && skippedRun is { } run && nowMs > run.DeadlineMs =>
                (AvailabilityUnknown, $"the run due at {TimestampFormat.Format(run.DueMs)} UTC is unconfirmed: the seed was offline"),
            { Failures: > 0 } => (AvailabilityUp, $"failure {failures} of {check.Retries + 1}{suffix}"),
            _ => (AvailabilityUp, $"the last push reported success{suffix}"),
        };
        if (check.IsInverted)
        {
            state = state == AvailabilityUp && result!.Failures == 0 ? AvailabilityDown : AvailabilityUp;
        }

        status.DeadlineMs = deadlineMs;
        long[] changesMs = [deadlineMs, skippedRun?.DeadlineMs ?? long.MaxValue, long.MaxValue];
        return new PushEvaluation(state, check.IsInverted ? $"inverted check; {reason}" : reason, status)
        {
            HasLastRunFailed = result is { Failures: > 0 },
            IsFailureReported = failures > check.Retries && !check.IsInverted,
            ValidUntilMs = changesMs.Where(timeMs => timeMs >= nowMs).Min(),
        };
    }

    /// <summary>Includes the runs that were missed since the last success, up to the number at which the check is down.</summary>
    private static int CountFailedRuns(Check check, long sinceMs, PushReport failure, IReadOnlyList<SeedOutage> outages)
    {
        var push = check.Push!;
        var count = 0;
        for (var dueMs = push.GetNextDueMs(Math.Max(sinceMs, failure.LastSuccessMs)); dueMs <= failure.TimeMs && count <= check.Retries;)
        {
            var outage = outages.FirstOrDefault(outage => Affects(outage, dueMs));
            count += outage is null ? 1 : 0;
            dueMs = push.GetNextDueMs(Math.Max(dueMs, outage?.ToMs ?? 0));
        }

        return Math.Max(count, failure.Failures);
    }

    private static bool Affects(SeedOutage outage, long dueMs) =>
        outage.FromMs - OutageMarginMs <= dueMs && dueMs <= outage.ToMs + OutageMarginMs;

    /// <summary>A run that was due during an outage is skipped. Any other outage extends the deadline by its duration.</summary>
    private static (long DeadlineMs, SkippedRun? FirstSkippedRun) GetDeadline(
        PushSettings push, int retries, long lastMs, IReadOnlyList<SeedOutage> outages)
    {
        SkippedRun? skippedRun = null;
        var dueMs = push.GetNextDueMs(lastMs);
        var deadlineMs = AddRetriesAndGrace(dueMs);
        foreach (var outage in outages)
        {
            if (outage.ToMs <= lastMs || outage.FromMs >= deadlineMs)
            {
                continue;
            }

            // The margin applies only once. Otherwise, repeated outages would skip every run of a frequent job.
            if (skippedRun is not null ? outage.FromMs <= dueMs && dueMs <= outage.ToMs : Affects(outage, dueMs))
            {
                skippedRun ??= new SkippedRun(dueMs, deadlineMs);
                dueMs = push.GetNextDueMs(outage.ToMs);
                deadlineMs = Math.Max(deadlineMs, AddRetriesAndGrace(dueMs));
            }
            else if (!push.IsCron || outage.FromMs > dueMs)
            {
                deadlineMs += outage.ToMs - Math.Max(outage.FromMs, lastMs);
            }
        }

        return (deadlineMs, skippedRun);

        long AddRetriesAndGrace(long timeMs) =>
            Enumerable.Range(0, retries).Aggregate(timeMs, (due, _) => push.GetNextDueMs(due)) + push.GraceMs;
    }

    /// <param name="DeadlineMs">The time at which the check would have gone down without the outage.</param>
    private sealed record SkippedRun(long DueMs, long DeadlineMs);
}
