using ClusterMonitor.Seed.Alerting.Alerts.Conditions;

namespace ClusterMonitor.Seed.Alerting.Alerts.Rules;

/// <summary>The <c>times = 5, within = 10m</c> option, which fires only if the condition becomes true repeatedly.</summary>
internal sealed record Recurrence(int Times, long WithinMs)
{
    private const int MaxTimes = 100;

    /// <summary>Returns null if the option is not set, or if the condition does not support it.</summary>
    public static Recurrence? Read(ConfigBlock fields, Condition condition)
    {
        if (condition is not (StateCondition or ThresholdCondition) or CheckWarningCondition or LogCondition || !fields.Contains("times"))
        {
            return null;
        }

        var within = fields.GetDuration("within", TimeSpan.FromMinutes(10), TimeSpan.FromSeconds(10), TimeSpan.FromDays(7));
        return new Recurrence(fields.GetInt32("times", 2, 2, MaxTimes), (long)within.TotalMilliseconds);
    }
}
