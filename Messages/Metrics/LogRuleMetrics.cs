namespace ClusterMonitor.Messages.Metrics;

/// <summary>Defines how agents report the results of log rules.</summary>
public static class LogRuleMetrics
{
    /// <summary>The gauge that holds the number of matching lines in a rule's window.</summary>
    public const string Matches = "log.matches";

    /// <summary>The attribute that names the affected rule in an alert about a log rule that cannot be evaluated.</summary>
    public const string FailingRuleAttribute = "log_rule";

    /// <summary>The start of a collector error about a log rule. The format is <c>log rule NAME (REASON)</c>.</summary>
    public const string ErrorPrefix = "log rule ";

    /// <summary>The reason that an agent reports if a rule has never run because the helper is not installed.</summary>
    public const string NoHelperReason = "log rules require the helper, which is included in the Linux agent package";

    /// <summary>The maximum number of log rules that an agent evaluates.</summary>
    public const int MaxRulesPerNode = 32;

    /// <summary>Returns the series of a rule. Changing the pattern, source or window starts a new series.</summary>
    public static MetricDescriptor Describe(LogWatch watch)
    {
        ArgumentNullException.ThrowIfNull(watch);
        var window = watch.WindowSeconds % 3600 == 0 ? $"{watch.WindowSeconds / 3600}h"
            : watch.WindowSeconds % 60 == 0 ? $"{watch.WindowSeconds / 60}m"
            : $"{watch.WindowSeconds}s";
        (string, string)[] attributes = [("pattern", watch.Pattern), ("rule", watch.Rule), ("source", watch.Source), ("window", window)];
        return MetricDescriptor.Of(Matches, "{line}", MetricKind.Gauge, 0, attributes);
    }
}
