using ClusterMonitor.Seed.Alerting.Checks.Definitions;
using ClusterMonitor.Seed.Alerting.Checks.Placement;
using ClusterMonitor.Seed.Fleet;
using ClusterMonitor.Seed.Fleet.Membership;
using static ClusterMonitor.Messages.AvailabilityState;

namespace ClusterMonitor.Seed.Alerting.Checks.Quorum;

/// <param name="ReasonParts">
/// The history stores only the text, so a part with node names or counts also needs a pattern in <c>ReasonRedactor</c>.
/// </param>
internal readonly record struct QuorumResult(AvailabilityState State, CheckReason ReasonParts)
{
    private const int MaxListedItems = 3;

    /// <summary>The number of server errors below which they count as a short outage. Over 3 minutes at the default interval.</summary>
    private const int MinServerErrors = 20;

    private static readonly CheckWarning NoWarning = new();

    public string Reason => ReasonParts.Text;

    /// <summary>
    /// Evaluates the state of a check. The check is down if a quorum of locations is failing, and up if the failing and undecided locations
    /// together are below the quorum. Otherwise, the state is unchanged, so that adding or removing a location does not start or end an
    /// outage.
    /// </summary>
    /// <param name="locations">All nodes, used to explain missing locations.</param>
    public static QuorumResult Evaluate(MonitoredCheck check, ProbeLocationRegistry locations, long nowMs)
    {
        if (check.Check.Push is not null)
        {
            return check.Push switch
            {
                { State: AvailabilityDown } push => CreateDownResult(check, push.Reason, nowMs),
                { } push => new(push.State, push.Reason),
                null => new(check.History.State == AvailabilityUnknown ? AvailabilityUnknown : AvailabilityJoining, "loading pushes"),
            };
        }

        List<LocationState> reporting = [.. check.LocationStates
            .Where(v => v.Status != LocationResult.NotRun)
            .OrderBy(v => v.Location.Name, StringComparer.Ordinal)];
        if (reporting.Count == 0)
        {
            var reason = check.LocationStates is [var first, ..]
                ? first.GetFailureReason(check.Check)
                : locations.GetNoLocationReason(check.Check);
            return new(AvailabilityUnknown, reason);
        }

        if (reporting.TrueForAll(v => v.IsOverdue))
        {
            return new(AvailabilityUnknown, $"no data: {SeedImpairments.OverloadReason}");
        }

        List<LocationState> failing = [.. reporting.Where(v => v.IsFailing)];
        var quorum = Math.Min(check.Check.Quorum, reporting.Count);
        if (failing.Count >= quorum)
        {
            return CreateDownResult(check, failing, nowMs);
        }

        if (failing.Count + reporting.Count(v => v.IsUndecided) < quorum)
        {
            return new(AvailabilityUp, FormatUpReason(check, failing, reporting));
        }

        return check.History.State switch
        {
            AvailabilityUp => new(AvailabilityUp, FormatUpReason(check, failing, reporting)),
            AvailabilityDown or AvailabilityExpectedOff when failing.Count > 0 => CreateDownResult(check, failing, nowMs),
            AvailabilityDown or AvailabilityExpectedOff => new(check.History.State, check.ReasonParts),
            AvailabilityUnknown => new(AvailabilityUnknown, "waiting for first result"),
            _ => new(AvailabilityJoining, "waiting for first result"),
        };
    }

    /// <summary>
    /// Returns the value for <see cref="MonitoredCheck.Warning"/>. One location is enough to raise a warning because each location may
    /// reach a different backend. A failed probe does not clear a warning, because the probe may have failed before it could detect the
    /// problem.
    /// </summary>
    public static CheckWarning? GetWarning(MonitoredCheck check) => FindFirstWarning(check.LocationStates)
        ?? (check.LocationStates.TrueForAll(v => v.LastResult is not null)
            && check.LocationStates.Exists(v => v.LastResult!.Outcome == CheckOutcome.Passed)
            ? NoWarning
            : null);

    /// <summary>Returns the value for <see cref="MonitoredCheck.FlappingWarning"/>.</summary>
    public static string? GetFlappingWarning(MonitoredCheck check)
    {
        var histories = check.LocationStates.ConvertAll(v => v.RecentProbes);
        var quorum = Math.Max(1, Math.Min(check.Check.Quorum, histories.Count));
        var flapping = histories.FindAll(h => h.IsFlapping is true);

        // Round robin and session affinity can send every probe of one location to the same broken backend. A 5xx status needs no quorum,
        // because it shows that the location's network works.
        var hasServerErrors = histories.Sum(h => h.ServerErrorCount) >= Math.Max(MinServerErrors, histories.Sum(h => h.Count) / 5);
        if (flapping.Count < quorum && !hasServerErrors)
        {
            return histories.Count == 0 || histories.Count(h => h.IsFlapping is not false) >= quorum ? null : "";
        }

        var share = (double)histories.Sum(h => h.FailureCount) / histories.Sum(h => h.Count);
        var example = flapping.Count >= quorum ? flapping[0] : histories.MaxBy(h => h.ServerErrorCount)!;
        return $"{share * 100:0}% of recent probes failed: {example.LastFailureReason}";
    }

    /// <summary>Returns the value for <see cref="MonitoredCheck.SlowWarning"/>. Retries and the quorum apply as for failures.</summary>
    public static string? GetSlowWarning(MonitoredCheck monitoredCheck)
    {
        var check = monitoredCheck.Check;
        if (check.SlowWarningMs == 0)
        {
            return "";
        }

        var reporting = monitoredCheck.LocationStates.FindAll(v => v.Status != LocationResult.NotRun);
        var quorum = Math.Max(1, Math.Min(check.Quorum, reporting.Count));
        var reasons = reporting.Where(v => v.ConsecutiveSlowProbes > check.Retries)
            .Select(v => LocationState.DescribeSlowResponse(v.LastResult, check.SlowWarningMs))
            .OfType<string>()
            .ToList();
        if (reasons.Count >= quorum)
        {
            return reasons[0];
        }

        return reporting.Count == 0 || reporting.Count(v => v.LastResult is null || v.ConsecutiveSlowProbes > 0) >= quorum ? null : "";
    }

    /// <summary>Describes a slow response that retries have not confirmed yet, as after a restart. Failures take precedence.</summary>
    public static string? GetUnconfirmedSlowReason(MonitoredCheck check) => check.LocationStates.Exists(v => v.IsFailing)
        ? null
        : check.LocationStates
            .Select(v => LocationState.DescribeSlowResponse(v.LastResult, check.Check.SlowWarningMs))
            .FirstOrDefault(reason => reason is not null);

    /// <summary>Replaces the reason of a check that is up with a warning, unless the warning is empty.</summary>
    public QuorumResult WithWarning(string? warning) =>
        State == AvailabilityUp && warning is { Length: > 0 } ? this with { ReasonParts = warning } : this;

    private static CheckWarning? FindFirstWarning(List<LocationState> states) =>
        states.Find(v => v.LastResult?.Warning is not null)?.LastResult!.Warning;

    private static QuorumResult CreateDownResult(MonitoredCheck check, List<LocationState> failing, long nowMs) =>
        CreateDownResult(check, FormatFailureReasons(check.Check, failing), nowMs);

    private static QuorumResult CreateDownResult(MonitoredCheck check, CheckReason reason, long nowMs)
    {
        if (check.History.GetMaintenanceAt(nowMs) is { } maintenance)
        {
            var prefix = $"maintenance{(maintenance.Reason.Length == 0 ? "" : $" ({maintenance.Reason})")}; ";
            return new(AvailabilityExpectedOff, CheckReason.Concat(prefix, reason));
        }

        return check.HostNode switch
        {
            { Status.MaintenanceUntilMs: > 0 } nodeInMaintenance =>
                new(AvailabilityExpectedOff, Explain(nodeInMaintenance, "in maintenance")),
            { IsUnavailable: true } unavailableNode when unavailableNode.NodeId != DeviceNode.GetId(check.Check.Name) =>
                new(AvailabilityDown, Explain(unavailableNode, unavailableNode.Status.State.ToName())),
            _ => new(AvailabilityDown, reason),
        };

        CheckReason Explain(ProbeLocation node, string state) =>
            CheckReason.Concat(CheckReason.FromNodes("node ", [node.Name], $" is {state}; "), reason);
    }

    /// <summary>Describes a check that is up, including any failures below the quorum.</summary>
    private static CheckReason FormatUpReason(MonitoredCheck check, List<LocationState> failing, List<LocationState> reporting)
    {
        var healthyCount = reporting.Count(v => v.Status == LocationResult.Passed);

        // A check recovers before all locations have probed again, so their failures are usually out of date at that moment.
        if (failing.Count == 0 || check.History.State == AvailabilityDown)
        {
            return healthyCount == 0 ? "" : CheckReason.Concat(
                "OK",
                CheckReason.FromCount($" from {Quantity.FormatCount(healthyCount, "location")}"),
                FindFirstWarning(reporting) is { } warning ? $"; {warning.Text}" : "");
        }

        var summary = failing.Exists(v => v.Status == LocationResult.Slow) ? "slow"
            : failing.TrueForAll(v => v.LastResult is { Status: 0 }) ? "unreachable"
            : "failing";
        return CheckReason.Concat(
            summary,
            ListLocations(" from ", failing, ""),
            $": {failing[0].GetFailureReason(check.Check)}",
            healthyCount == 0 ? "" : CheckReason.FromCount($"; OK from {healthyCount} other{(healthyCount == 1 ? "" : "s")}"));
    }

    /// <summary>Lists each distinct failure reason with the locations that reported it.</summary>
    private static CheckReason FormatFailureReasons(Check check, List<LocationState> failing)
    {
        var reasons = failing.GroupBy(v => v.GetFailureReason(check), StringComparer.Ordinal).OrderByDescending(g => g.Count()).ToList();
        return CheckReason.Concat(reasons.Take(MaxListedItems).Select((group, index) =>
            CheckReason.Concat(index == 0 ? group.Key : $"; {group.Key}", ListLocations(" (from ", [.. group], ")"))));
    }

    private static CheckReason ListLocations(string prefix, List<LocationState> states, string suffix) => CheckReason.FromNodes(
        prefix, states.Take(MaxListedItems).Select(v => v.Location.Name), suffix, Math.Max(0, states.Count - MaxListedItems));
}
