using ClusterMonitor.Seed.Alerts.Evaluation;
using ClusterMonitor.Seed.Alerts.Rules;

namespace ClusterMonitor.Seed.Alerts.Lifecycle;

/// <summary>Keeps the value in the text of each open alert current, or adds the time at which it was measured.</summary>
internal static class AlertTextUpdater
{
    private const string MeasuredPrefix = " (as of ";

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

            var notesIndex = FindNotes(alert.Text, rule);
            var (text, value) = (alert.Text, alert.Value);
            if (evaluator.GetRenderer(AlertsState.GetKey(alert)) is { } renderer && renderer.RenderCurrent() is { } current)
            {
                text = current + text[notesIndex..];
                value = renderer.Value;
            }
            else if (rule.Text.HasValue && !text.Contains(MeasuredPrefix, StringComparison.Ordinal))
            {
                text = text.Insert(notesIndex, $"{MeasuredPrefix}{TimestampFormat.Format(Math.Max(alert.FiredMs, alert.UpdatedMs))} UTC)");
            }

            // A note quoted in a reason must not be parsed as a real note, or it would be appended again on every update.
            if (text != alert.Text && text.Length - FindNotes(text, rule) == alert.Text.Length - notesIndex)
            {
                lifecycle.Update(alert, text, value, now);
                count++;
            }
        }

        return count;
    }

    /// <summary>Returns the start of the flapping and remediation notes, or the length of the text if it has none.</summary>
    private static int FindNotes(string text, Rule rule)
    {
        var index = Find(AlertLifecycle.FlappingPrefix);
        if (rule.Remediation is { } remediation)
        {
            var action = $"{remediation.ActionName} of {remediation.Target}";
            index = Math.Min(index, Math.Min(Find($" ({action}"), Find($" (no {action}")));
        }

        return index;

        int Find(string prefix) => text.IndexOf(prefix, StringComparison.Ordinal) is >= 0 and var start ? start : text.Length;
    }
}
