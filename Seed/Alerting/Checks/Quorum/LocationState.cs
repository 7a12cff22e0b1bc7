using ClusterMonitor.Seed.Alerting.Checks.Definitions;
using ClusterMonitor.Seed.Alerting.Checks.Placement;

namespace ClusterMonitor.Seed.Alerting.Checks.Quorum;

/// <summary>
/// Tracks the results of a check at one location. A failure counts after the check's retries, while a success takes effect immediately.
/// </summary>
/// <param name="now">The time at which the check was assigned to the location.</param>
internal sealed class LocationState(ProbeLocation location, ClockReading now)
{
    private const string InvertedReason = "the inverted probe succeeded";

    private int _consecutiveFailures;
    private long _lastReportMonotonicMs = now.MonotonicMs;
    private long _unobservedMs;
    private long _probeStartMonotonicMs;
    private long _recoveryMonotonicMs = long.MinValue;

    public ProbeLocation Location { get; set; } = location;

    public LocationResult Status { get; private set; } = LocationResult.None;

    /// <summary>The time of the last status change, in Unix milliseconds.</summary>
    public long StatusChangedAtMs { get; private set; } = now.WallMs;

    /// <summary>The latest probe result, or null if there is none.</summary>
    public CheckResult? LastResult { get; private set; }

    public ProbeHistory RecentProbes { get; } = new();

    /// <summary>The number of consecutive successful probes that exceeded <see cref="Check.SlowWarningMs"/>.</summary>
    public int ConsecutiveSlowProbes { get; private set; }

    /// <summary>The start times of the first and latest of the consecutive failed probes, or null if the latest did not fail.</summary>
    public (long FirstMonotonicMs, long LastMonotonicMs)? FailedProbes { get; private set; }

    /// <summary>The recent failures that outlasted the check's retries and have ended, with times on the seed's clock.</summary>
    public IReadOnlyList<ProbeRun> EndedFailures { get; private set; } = [];

    /// <summary>Gets or sets a value indicating whether a result is overdue, and may still be waiting in the seed's backlog.</summary>
    public bool IsOverdue { get; set; }

    public bool IsFailing => Status is LocationResult.Failed or LocationResult.Slow;

    /// <summary>Gets a value indicating whether the location has no result yet or has an unconfirmed failure.</summary>
    public bool IsUndecided => Status is LocationResult.None or LocationResult.Unconfirmed;

    /// <summary>Records a probe result. Returns false if the result is a duplicate.</summary>
    public bool RecordResult(CheckResult result, Check check, ClockReading currentTime)
    {
        _lastReportMonotonicMs = currentTime.MonotonicMs;
        _unobservedMs = 0;
        IsOverdue = false;
        result = Interpret(result, check);
        if (LastResult is { } last && last.TimeMs == result.TimeMs && last.Outcome == result.Outcome)
        {
            return false;
        }

        LastResult = Redact(result, check.Task.Kind);
        EndedFailures = [.. result.EndedRuns.Where(run => IsConfirmedFailure(run, check)).Select(ToSeedTime)];
        _probeStartMonotonicMs = currentTime.MonotonicMs - GetDurationMs(result);
        if (result.Outcome == CheckOutcome.Passed)
        {
            ConsecutiveSlowProbes = check.SlowWarningMs > 0 && GetDurationMs(result) > check.SlowWarningMs ? ConsecutiveSlowProbes + 1 : 0;
        }

        var isSlow = result.Outcome == CheckOutcome.Passed && check.MaxResponseTimeMs > 0
            && GetDurationMs(result) > check.MaxResponseTimeMs;
        _consecutiveFailures = isSlow
            ? _consecutiveFailures + 1
            : result.Outcome == CheckOutcome.Failed ? Math.Max(_consecutiveFailures + 1, result.ConsecutiveCount) : 0;
        var status = result.Outcome switch
        {
            CheckOutcome.Passed when !isSlow => LocationResult.Passed,
            CheckOutcome.Passed or CheckOutcome.Failed when _consecutiveFailures <= check.Retries => LocationResult.Unconfirmed,
            CheckOutcome.Passed => LocationResult.Slow,
            CheckOutcome.Failed => LocationResult.Failed,
            _ => LocationResult.NotRun,
        };
        UpdateFailedProbes(result, check, currentTime);
        if (status == LocationResult.Passed && Status is LocationResult.Unconfirmed or LocationResult.Failed)
        {
            _recoveryMonotonicMs = currentTime.MonotonicMs;
        }

        if (status != Status)
        {
            Status = status;
            StatusChangedAtMs = currentTime.WallMs;
        }

        return true;
    }

    /// <summary>Excludes a period in which the seed was paused or overloaded from the time since the location's last report.</summary>
    public void ExtendTimeout(long durationMs, ClockReading currentTime) =>
        _unobservedMs = Math.Min(_unobservedMs + durationMs, currentTime.MonotonicMs - _lastReportMonotonicMs);

    /// <summary>Adds the latest result to <see cref="RecentProbes"/>.</summary>
    public void CountLastResult(Check check, bool isCheckUp) => RecentProbes.Add(
        Status == LocationResult.Passed ? null : GetFailureReason(check),
        isServerError: isCheckUp && LastResult is { Outcome: CheckOutcome.Failed, Status: >= 500 and < 600 });

    /// <summary>Returns true if this location is healthy and was not failing when the other location started its last probe.</summary>
    public bool WasHealthyDuringLastProbeOf(LocationState other) =>
        Status == LocationResult.Passed && _recoveryMonotonicMs < other._probeStartMonotonicMs;

    /// <summary>Returns true if the latest result is too old. The delay may have been caused by the seed.</summary>
    public bool IsLate(Check check, ClockReading currentTime) => currentTime.MonotonicMs - _lastReportMonotonicMs > check.MaxResultAgeMs;

    /// <summary>Returns true if the location has stopped reporting, so that the check should be reassigned.</summary>
    public bool IsStale(Check check, ClockReading currentTime) =>
        currentTime.MonotonicMs - _lastReportMonotonicMs - _unobservedMs > check.MaxResultAgeMs;

    /// <summary>
    /// Redacts a result for viewers. The revision of an SNMP check is a hash that could be used to brute-force the community string.
    /// </summary>
    public static CheckResult Redact(CheckResult result, CheckKind kind)
    {
        if (result.EndedRuns.Count > 0)
        {
            result = result.Clone();
            result.EndedRuns.Clear();
        }

        return kind == CheckKind.Snmp || result.Device is not null ? new CheckResult(result) { Device = null, Revision = 0 } : result;
    }

    /// <summary>Applies <see cref="Check.IsInverted"/>. Doing this on the seed works with agents of any release.</summary>
    public static CheckResult Interpret(CheckResult result, Check check) => (check.IsInverted, result.Outcome) switch
    {
        (true, CheckOutcome.Passed) =>
            new CheckResult(result) { Outcome = CheckOutcome.Failed, Reason = InvertedReason, Warning = null },
        (true, CheckOutcome.Failed) => new CheckResult(result) { Outcome = CheckOutcome.Passed, Phases = null, Warning = null },
        _ => result,
    };

    public string GetFailureReason(Check check) => Status != LocationResult.Passed && LastResult is { Outcome: CheckOutcome.Passed }
        ? FormatSlowResponse(LastResult, check.MaxResponseTimeMs)
        : LastResult is { Reason.Length: > 0 } last ? last.Reason : "unknown error";

    /// <summary>Returns null if the threshold is 0, or if the probe failed or was fast enough.</summary>
    public static string? DescribeSlowResponse(CheckResult? result, int thresholdMs) =>
        thresholdMs > 0 && result is { Outcome: CheckOutcome.Passed } && GetDurationMs(result) > thresholdMs
            ? FormatSlowResponse(result, thresholdMs)
            : null;

    public LocationStatus ToProto() => new()
    {
        NodeId = Location.NodeId,
        Node = Location.Name,
        Result = Status,
        SinceMs = StatusChangedAtMs,
        Last = LastResult,
        RecentProbes = RecentProbes.Count,
        RecentFailures = RecentProbes.FailureCount,
    };

    private static bool IsConfirmedFailure(ProbeRun run, Check check) =>
        run.Outcome == (check.IsInverted ? CheckOutcome.Passed : CheckOutcome.Failed) && run.Count > check.Retries;

    private ProbeRun ToSeedTime(ProbeRun run) => new(run)
    {
        PreviousProbeMs = run.PreviousProbeMs - Location.Status.ClockSkewMs,
        FromMs = run.FromMs - Location.Status.ClockSkewMs,
        ToMs = run.ToMs - Location.Status.ClockSkewMs,
        Reason = run.Outcome == CheckOutcome.Passed ? InvertedReason : run.Reason,
    };

    private void UpdateFailedProbes(CheckResult result, Check check, ClockReading currentTime)
    {
        if (_consecutiveFailures == 0)
        {
            FailedProbes = null;
            return;
        }

        // An agent resends its latest result after reconnecting, and keeps counting failures while it is disconnected.
        var ageMs = currentTime.WallMs - (result.TimeMs - Location.Status.ClockSkewMs);
        var startMs = currentTime.MonotonicMs - Math.Clamp(ageMs, 0, (long)check.Task.IntervalMs + check.Task.TimeoutMs);
        FailedProbes = (FailedProbes?.FirstMonotonicMs ?? (startMs - ((_consecutiveFailures - 1L) * check.Task.IntervalMs)), startMs);
    }

    private static string FormatSlowResponse(CheckResult result, int thresholdMs) =>
        $"response time {Quantity.Format(GetDurationMs(result) / 1000.0, "s")} exceeds the threshold of "
            + Quantity.Format(thresholdMs / 1000.0, "s");

    private static long GetDurationMs(CheckResult result) => (result.Phases?.TotalUs ?? 0) / 1_000;
}
