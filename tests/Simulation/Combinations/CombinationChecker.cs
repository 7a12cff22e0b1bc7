using ClusterMonitor.Seed.Fleet;
using ClusterMonitor.Seed.Fleet.Membership;

namespace ClusterMonitor.Simulation.Combinations;

/// <summary>Verifies that a seed fault neither causes a false outage nor hides a real one.</summary>
internal sealed class CombinationChecker(Combination combination, CombinationRun run)
{
    private static readonly TimeSpan NodeDetectionTime = TimeSpan.FromSeconds(4);

    /// <summary>Two probes at an interval of 5 s, and the delivery of the result.</summary>
    private static readonly TimeSpan CheckDetectionTime = TimeSpan.FromSeconds(12);

    /// <summary>The <c>for</c> duration of the rules, and the grouping interval.</summary>
    private static readonly TimeSpan AlertDelay = TimeSpan.FromSeconds(15);

    /// <summary>The time that agents have to reconnect to a new seed process, with the default <c>down-after</c>.</summary>
    private static readonly TimeSpan RestartGrace = TimeSpan.FromMilliseconds(FailureDetectionTimeouts.CreateDefault(20_000).ReturnGraceMs);

    /// <summary>The seed measures a pause of 10 s from its previous tick, which is up to 0.5 s earlier.</summary>
    private static readonly TimeSpan LongPause = TimeSpan.FromSeconds(9.5);

    private static readonly TimeSpan FailoverGrace = TimeSpan.FromMilliseconds(FailureDetectionTimeouts.FailoverGraceMs);

    /// <summary>The longest time that an agent needs to reconnect after its own outage and send its first sample.</summary>
    private static readonly TimeSpan RecoveryTime = TimeSpan.FromSeconds(12);

    private Period Outage => combination.OutagePeriod;

    /// <summary>Gets the time that the seed needs to detect the outage while it can observe.</summary>
    private TimeSpan DetectionTime => (combination.Outage == OutageKind.FailingCheck ? CheckDetectionTime : NodeDetectionTime)
        + combination.Trouble switch
        {
            SeedTrouble.Overload => CombinationRun.Backlog * 1.5,
            SeedTrouble.Restart when combination.Outage != OutageKind.FailingCheck => RestartGrace,
            SeedTrouble.Failover when combination.Outage != OutageKind.FailingCheck => FailoverGrace,
            _ => TimeSpan.Zero,
        };

    public IEnumerable<string> Check(IReadOnlyList<StateTimeline> timelines, IReadOnlyDictionary<string, TimeSpan> notifications)
    {
        foreach (var name in run.Fleet.AgentHosts.Append(CombinationRun.CheckName))
        {
            var spans = timelines.Single(timeline => timeline.Name == name).Spans;
            var downtime = TimeSpan.FromMilliseconds(AvailabilityCalculator.GetTotals(spans).UnavailableMs);
            string?[] violations = run.Victims.Contains(name)
                ? [CheckNotification(notifications.TryGetValue(name, out var time) ? time : null), CheckDowntime(downtime)]
                : [downtime > TimeSpan.Zero ? $"is healthy, but has {Format(downtime)} of downtime" : null];
            foreach (var violation in violations.OfType<string>())
            {
                var startMs = (run.Fleet.Time.GetUtcNow() - run.Fleet.Time.Elapsed).ToUnixTimeMilliseconds();
                var history = spans.Select(span => $"{(span.FromMs - startMs) / 1000.0:0.0} {span.State.ToName()}");
                yield return $"{name} {violation}; history: {string.Join(", ", history)}";
            }
        }
    }

    private static string Format(TimeSpan time) => $"{time.TotalSeconds:0.0} s";

    private string? CheckNotification(TimeSpan? notifiedAt)
    {
        var untilNotified = Outage with { To = notifiedAt < Outage.To ? notifiedAt.Value : Outage.To };
        var observed = untilNotified.Length - run.GetUnobservedTime(untilNotified);
        var allowed = DetectionTime + AlertDelay + GetNotificationDelay();
        return observed > allowed ? $"was not notified after {Format(observed)} of observation" : null;
    }

    /// <summary>Returns the additional delay after a seed fault, which is at most the duration of the fault.</summary>
    private TimeSpan GetNotificationDelay()
    {
        var length = combination.Trouble == SeedTrouble.RepeatedPauses ? combination.PauseLength : combination.TroublePeriod.Length;
        return combination.Trouble switch
        {
            // After a long pause, the nodes are unknown while their agents reconnect.
            SeedTrouble.Pause or SeedTrouble.RepeatedPauses when length > LongPause => length < RestartGrace ? length : RestartGrace,

            // The deliveries that failed are retried with a backoff.
            SeedTrouble.CutOff => length,
            _ => TimeSpan.Zero,
        };
    }

    private string? CheckDowntime(TimeSpan downtime)
    {
        var unobserved = run.GetUnobservedTime(new Period(TimeSpan.Zero, TimeSpan.MaxValue));
        if (downtime > Outage.Length + unobserved + RecoveryTime)
        {
            return $"has {Format(downtime)} of downtime for an outage of {Format(Outage.Length)}";
        }

        var maxMissing = (2 * unobserved) + DetectionTime + GetSiteDetectionTime();
        return Outage.Length - downtime > maxMissing
            ? $"has {Format(downtime)} of downtime for an outage of {Format(Outage.Length)}, of which {Format(maxMissing)} may be missing"
            : null;
    }

    /// <summary>
    /// A site outage is indistinguishable from seed isolation until the seed reaches a remote host while the agents remain disconnected.
    /// </summary>
    private TimeSpan GetSiteDetectionTime() => combination.Outage != OutageKind.Site
        ? TimeSpan.Zero
        : (combination.HasHeartbeat ? CombinationRun.HeartbeatInterval : AlertDelay) + TimeSpan.FromMilliseconds(SeedImpairments.MarginMs);
}
