using ClusterMonitor.Seed.Alerting.Alerts.Evaluation;
using ClusterMonitor.Seed.Alerting.Alerts.State;

namespace ClusterMonitor.Seed.Alerting.Alerts.Lifecycle;

/// <summary>Keeps the value in the text of each open alert current, or adds the time at which it was measured.</summary>
internal static class AlertTextUpdater
{
    /// <returns>The number of alerts whose text has changed.</returns>
    public static int Update(AlertsState state, RuleEvaluator evaluator, AlertLifecycle lifecycle, ClockReading now)
    {
        var count = 0;
        foreach (var alert in state.OpenAlerts.Values.ToList())
        {
            if (evaluator.Rules.Find(alert.Rule) is not { } rule)
            {
                continue;
            }

            var previous = AlertTextComposer.GetParts(alert);
            var renderer = evaluator.GetRenderer(AlertsState.GetKey(alert));
            if (renderer is not null && RenderSummary(alert, renderer) is { } summary)
            {
                var parts = AlertTextComposer.WithSummary(alert, summary, isRecovering: renderer.IsClearing);
                if (!parts.Equals(previous))
                {
                    lifecycle.Update(alert, parts, renderer.Value, now);
                    count++;
                }
            }
            else if (rule.Text.HasValue && previous is { MeasuredMs: 0 })
            {
                lifecycle.Update(alert, AddMeasurementTime(alert, previous, renderer?.MeasuredMs, now), alert.Value, now);
                count++;
            }
        }

        return count;
    }

    /// <summary>A flapping alert stays open for minutes after its condition has cleared, so its text must say that.</summary>
    private static string? RenderSummary(AlertInfo alert, AlertTextRenderer renderer) =>
        renderer.RenderCurrent() ?? (alert.Flapping && renderer.IsClearing ? renderer.RenderResolved() : null);

    private static AlertTextParts AddMeasurementTime(AlertInfo alert, AlertTextParts parts, long? measuredMonotonicMs, ClockReading now)
    {
        if (measuredMonotonicMs is { } measuredMs)
        {
            return new AlertTextParts(parts) { MeasuredMs = now.ToWallMs(measuredMs) };
        }

        // An unchanged value is not journaled, so only the time of its last change is known after a restart or failover.
        return new AlertTextParts(parts) { MeasuredMs = Math.Max(alert.FiredMs, alert.UpdatedMs), IsMeasuredLowerBound = true };
    }
}
