using ClusterMonitor.Seed.Alerting.Alerts.Routing;
using ClusterMonitor.Seed.Alerting.Alerts.State;

namespace ClusterMonitor.Seed.Alerting.Alerts;

/// <summary>Runs the planners in order. The events of each are applied before the next one reads the state.</summary>
internal sealed class NotificationPipeline(AlertEventLog events)
{
    private readonly AlertGrouper _grouper = new();

    /// <summary>The deadline for the next planning run, in monotonic milliseconds.</summary>
    public long NextRunMs { get; private set; } = long.MaxValue;

    /// <summary>Whether the planners must run again when an attempt ends.</summary>
    public bool IsAwaitingResult { get; private set; }

    public void Run(PlanningContext context)
    {
        var now = context.Now;
        IsAwaitingResult = false;
        NextRunMs = context.Suppressions.NextRemediationWaitMs is var wait and < long.MaxValue ? now.MonotonicMs + wait : long.MaxValue;
        if (context.Rules.HasSchedules)
        {
            // A handover can occur at the start of any minute.
            var untilNextMinuteMs = TimeSpan.MillisecondsPerMinute - (now.WallMs % TimeSpan.MillisecondsPerMinute);
            NextRunMs = Math.Min(NextRunMs, now.MonotonicMs + untilNextMinuteMs);
        }

        Apply(_grouper.Plan(context), now);
        Apply(CancellationPlanner.PlanRecipients(context), now);
        foreach (var alertGroup in context.Notifications.Groups.Values.ToList())
        {
            Apply(new NotificationPlanner(alertGroup, context).Plan(), now);
        }

        Apply(QuietHoursPlanner.Plan(context), now);
        Apply(CancellationPlanner.PlanExpiry(context), now);
    }

    private void Apply(PlanResult result, ClockReading now)
    {
        foreach (var e in result.Events)
        {
            events.Emit(e, now);
        }

        NextRunMs = Math.Min(NextRunMs, result.NextRunMs);
        IsAwaitingResult |= result.IsAwaitingResult;
    }
}
