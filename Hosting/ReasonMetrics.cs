using ClusterMonitor.Messages.Metrics;

namespace ClusterMonitor.Hosting;

/// <summary>
/// The series whose <c>reason</c> attribute explains a fault of a host, container or unit. They are separate from the series of the
/// fault, so that a new reason does not raise a new alert.
/// </summary>
public static class ReasonMetrics
{
    public const string HostMetric = "system.reason";
    public const string ContainerMetric = "container.reason";
    public const string UnitMetric = "systemd.unit.reason";

    public const string FaultAttribute = "fault";
    public const string ReasonAttribute = "reason";

    public const string FailureFault = "failure";
    public const string OomFault = "oom";

    /// <summary>The fault whose reason is the program and the user of the last OOM kill.</summary>
    public const string OomVictimFault = "oom-victim";

    public static MetricDescriptor ForHost(IEnumerable<(string Key, string Value)> attributes, string fault, string reason) =>
        MetricDescriptor.Of(HostMetric, "1", MetricKind.Gauge, 0, [.. attributes, (FaultAttribute, fault), (ReasonAttribute, reason)]);

    public static MetricDescriptor ForContainer(IEnumerable<(string Key, string Value)> attributes, string fault, string reason) =>
        MetricDescriptor.Of(ContainerMetric, "1", MetricKind.Gauge, 0, [.. attributes, (FaultAttribute, fault), (ReasonAttribute, reason)]);

    public static MetricDescriptor ForUnit(string unit, string fault, string reason) =>
        MetricDescriptor.Of(UnitMetric, "1", MetricKind.Gauge, 0, ("unit", unit), (FaultAttribute, fault), (ReasonAttribute, reason));
}
