using ClusterMonitor.Seed.Alerting.Checks.Definitions;
using ClusterMonitor.Seed.Alerting.Checks.Placement;
using ClusterMonitor.Seed.Alerting.Checks.Quorum;

namespace ClusterMonitor.Seed.Alerting.Checks;

/// <summary>
/// Tracks on-demand check runs. Each location runs the check once, and the caller receives the results when all locations have reported or
/// the timeout expires.
/// </summary>
internal sealed class OnDemandCheckTracker
{
    /// <summary>The time added to the check timeout for communication with the agents.</summary>
    private const long RoundTripAllowanceMs = 3_000;

    /// <summary>See <see cref="HttpOptions.KumaCompatible"/>.</summary>
    private const long KumaTimeoutExtensionMs = 10_000;

    private readonly Dictionary<string, OnDemandRun> _runs = new(StringComparer.Ordinal);
    private int _lastRunId;

    /// <summary>Gets the pending tasks and the locations that run them.</summary>
    public IEnumerable<(CheckTask Task, IReadOnlyList<ProbeLocation> Locations)> Tasks => _runs.Values.Select(t => (t.Task, t.Locations));

    public static QueryRefused CreateNoLocationError(Check check, string reason) => new()
    {
        Text = check.Push is null
            ? $"no location is available to run {check.Name}: {reason}"
            : $"{check.Name} is a push check; to test it, {(check.IsDraft ? "save it and " : "")}call its URL",
    };

    public void Start(Check check, IReadOnlyList<ProbeLocation> locations, Action<CheckTestResult> onCompleted, ClockReading now)
    {
        // Check names cannot contain '?', so this name is unique.
        var task = new CheckTask(check.Task) { Check = $"{check.Name}?{++_lastRunId}", Once = true, Poll = check.IsDevice };
        var extensionMs = task.Http is { KumaCompatible: true } ? KumaTimeoutExtensionMs : 0;
        var deadlineMs = now.MonotonicMs + task.TimeoutMs + extensionMs + RoundTripAllowanceMs;
        _runs.Add(task.Check, new OnDemandRun(check, task, locations, onCompleted, deadlineMs));
    }

    public void RecordResults(CheckResults report)
    {
        foreach (var result in report.Results)
        {
            if (_runs.TryGetValue(result.Check, out var trial))
            {
                trial.Results[report.NodeId] = LocationState.Redact(LocationState.Interpret(result, trial.Check), trial.Task.Kind);
            }
        }
    }

    /// <summary>
    /// Completes the trials that have all results or have timed out. Returns true if any trial completed, in which case the assignments
    /// must be updated.
    /// </summary>
    public bool CompleteDueRuns(ClockReading now)
    {
        var completed = _runs.Values.Where(
            t => now.MonotonicMs >= t.DeadlineMonotonicMs || t.Locations.All(p => t.Results.ContainsKey(p.NodeId)))
            .ToList();
        foreach (var trial in completed)
        {
            _runs.Remove(trial.Task.Check);
            var locations = trial.Locations.OrderBy(p => p.Name, StringComparer.Ordinal).Select(p => new LocationStatus
            {
                NodeId = p.NodeId,
                Node = p.Name,
                Last = trial.Results.GetValueOrDefault(p.NodeId),
                Result = trial.Results.GetValueOrDefault(p.NodeId)?.Outcome switch
                {
                    CheckOutcome.Passed => LocationResult.Passed,
                    CheckOutcome.Failed => LocationResult.Failed,
                    CheckOutcome.NotRun => LocationResult.NotRun,
                    _ => LocationResult.None,
                },
            });
            trial.OnCompleted(new CheckTestResult { Locations = { locations.Select(location => ApplyThresholds(location, trial.Check)) } });
        }

        return completed.Count > 0;
    }

    private static LocationStatus ApplyThresholds(LocationStatus location, Check check)
    {
        if (location.Result != LocationResult.Passed)
        {
            return location;
        }

        var failure = LocationState.DescribeSlowResponse(location.Last, check.MaxResponseTimeMs);
        if ((failure ?? LocationState.DescribeSlowResponse(location.Last, check.SlowWarningMs)) is { } reason)
        {
            location.Last = new CheckResult(location.Last) { Reason = reason };
        }

        // For compatibility, a slow response does not change the exit code of `check test`.
        if (failure is not null && check.IsDraft)
        {
            location.Result = LocationResult.Slow;
        }

        return location;
    }

    private sealed record OnDemandRun(
        Check Check, CheckTask Task, IReadOnlyList<ProbeLocation> Locations, Action<CheckTestResult> OnCompleted, long DeadlineMonotonicMs)
    {
        public Dictionary<string, CheckResult> Results { get; } = new(StringComparer.Ordinal);
    }
}
