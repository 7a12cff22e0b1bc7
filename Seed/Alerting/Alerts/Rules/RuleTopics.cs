using ClusterMonitor.Seed.Alerting.Alerts.Conditions;

namespace ClusterMonitor.Seed.Alerting.Alerts.Rules;

/// <summary>Assigns the heading under which a rule is listed.</summary>
internal static class RuleTopics
{
    public static string Get(Rule rule) => rule.Condition switch
    {
        StateCondition state => state.AppliesToChecks ? "Checks" : "Availability",
        SeriesCondition series and not LogCondition when KnownMetric.All.ContainsKey(series.Metric) => GetForMetric(series),
        LogCondition => "Logs",
        _ => "Custom",
    };

    private static string GetForMetric(SeriesCondition condition) => condition.Metric.Split('.') switch
    {
        ["monitor", "reboot", ..] or ["monitor", "seed", "pool", ..] => "Availability",
        ["monitor" or "actor", ..] => "Monitor",
        ["check", ..] => "Checks",
        ["system", "linux", "psi", ..] => condition.Attributes.Find("resource")?.Included switch
        {
            ["cpu"] => "CPU",
            ["memory"] => "Memory",
            ["io"] => "Disks",
            _ => "System",
        },
        ["system", "cpu", ..] => "CPU",
        ["system", "memory" or "paging", ..] or ["system", "linux", "memory", ..] => "Memory",
        ["system", "filesystem" or "disk", ..] or ["hw", "pool" or "thin_pool", ..] or ["cgroup", "disk", ..] => "Disks",
        ["system" or "hw", "network", ..] or ["ping", ..] or ["system", "linux", "link" or "tcp" or "udp" or "conntrack", ..] => "Network",
        ["hw", ..] or ["system", "linux", "edac", ..] => "Hardware",
        ["container", ..] or ["system", "containers", ..] => "Containers",
        ["systemd" or "process" or "job", ..] => "Services",
        ["system", ..] => "System",
        ["kubernetes", ..] => "Kubernetes",
        ["postgresql" or "mysql" or "redis", ..] => "Databases",
        ["nginx" or "apache" or "haproxy", ..] => "Web servers",
        _ => "Applications",
    };
}
