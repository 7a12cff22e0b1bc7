using ClusterMonitor.Seed.Fleet;
using ClusterMonitor.Seed.Fleet.Membership;
using ClusterMonitor.Seed.History;

namespace ClusterMonitor.Seed.Alerting.Checks.Quorum;

/// <summary>A run of failed probes that has ended. Times are in Unix milliseconds.</summary>
/// <param name="LastProbeMs">The start of the last failed probe.</param>
internal sealed record EndedFailure(long FromMs, long LastProbeMs, long ToMs);

/// <summary>
/// Selects the check failures that were caused by the seed's own network. Their downtime is removed ("excused") only if it ended with
/// the isolation, and membership has confirmed that the lost agents kept running.
/// </summary>
internal sealed class IsolationReviewer(string localNodeName)
{
    /// <summary>Confirmation follows a recovery within seconds, so only an unstable network has several undecided periods.</summary>
    private const int MaxIsolations = 10;

    private readonly List<Isolation> _isolations = [];

    /// <summary>Gets a value indicating whether the seed appears to be isolated from the network.</summary>
    public bool IsIsolated => _isolations is [.., { ToMs: null }];

    public void Apply(SeedCondition condition, long nowMs)
    {
        var ongoing = _isolations is [.., { ToMs: null } last] ? last : null;
        if (condition.IsolatedSinceMs is not { } sinceMs)
        {
            ongoing?.ToMs = nowMs;
        }
        else if (ongoing is null)
        {
            _isolations.Add(new Isolation(sinceMs, nowMs));
            _isolations.RemoveRange(0, Math.Max(0, _isolations.Count - MaxIsolations));
        }
    }

    /// <summary>Returns whether the seed's network may be the reason that a check is failing.</summary>
    public bool MayExplain(MonitoredCheck check) => IsIsolated && HasRemoteTarget(check)
        && check.Reviewer?.FailingSinceMs >= _isolations[^1].FromMs - SeedImpairments.MarginMs;

    /// <summary>Returns whether a probe has reached another host while the seed appears to be isolated.</summary>
    /// <param name="result">The result as the agent reported it. An error response also shows that the network works.</param>
    public bool IsContradictedBy(MonitoredCheck check, CheckResult result, long nowMs)
    {
        var startMs = nowMs - ((result.Phases?.TotalUs ?? 0) / 1_000);
        return IsIsolated && startMs >= _isolations[^1].DetectedMs && HasRemoteTarget(check)
            && (result.Outcome == CheckOutcome.Passed || result.Status > 0);
    }

    public void Add(MonitoredCheck check, EndedFailure failure)
    {
        var isolation = _isolations.FindLast(candidate => failure.FromMs >= candidate.FromMs - SeedImpairments.MarginMs);
        if (isolation is not null && HasRemoteTarget(check) && failure.LastProbeMs <= isolation.ToMs)
        {
            isolation.Failures[check.Check.Name] = failure;
        }
    }

    public void Confirm(SeedIsolationConfirmed confirmed)
    {
        // Agents that reconnect together after an outage look like a second, brief isolation, which says nothing about the first.
        foreach (var isolation in _isolations.Where(other => other.FromMs >= confirmed.FromMs && other.FromMs <= confirmed.ToMs))
        {
            isolation.IsConfirmed = true;
        }
    }

    /// <summary>Returns the failures that have become excusable since the last call, with the name of their check.</summary>
    public List<(string Check, StateInterval Interval)> TakeExcused()
    {
        List<(string, StateInterval)> excused = [];
        foreach (var isolation in _isolations.Where(candidate => candidate.IsConfirmed))
        {
            foreach (var (check, failure) in isolation.Failures)
            {
                var reason = $"no data: {SeedCondition.IsolationReason}";
                excused.Add((check, new StateInterval(AvailabilityState.AvailabilityUnknown, failure.FromMs, failure.ToMs, reason)));
            }

            isolation.Failures.Clear();
        }

        return excused;
    }

    private bool HasRemoteTarget(MonitoredCheck monitoredCheck) =>
        monitoredCheck.Check is { Push: null, IsInverted: false, Host: not ("" or "localhost") } check
        && check.Task.Kind is not (CheckKind.Process or CheckKind.Command)
        && !(IPAddress.TryParse(check.Host, out var address) && IPAddress.IsLoopback(address))
        && monitoredCheck.HostNode?.Name != localNodeName;

    /// <param name="DetectedMs">The time at which the checks learned of the isolation. Earlier probes may predate it.</param>
    private sealed record Isolation(long FromMs, long DetectedMs)
    {
        public long? ToMs { get; set; }

        public bool IsConfirmed { get; set; }

        public Dictionary<string, EndedFailure> Failures { get; } = new(StringComparer.Ordinal);
    }
}
