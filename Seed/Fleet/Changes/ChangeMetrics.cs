using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.History.Query;

namespace ClusterMonitor.Seed.Fleet.Changes;

/// <summary>Defines which series are compared, how they are grouped, and how large a change must be to be reported.</summary>
internal static class ChangeMetrics
{
    private static readonly string[] GroupPrefixes =
        ["system.disk.", "system.filesystem.", "system.linux.threads", "system.linux.memory.", "system.paging."];

    /// <summary>
    /// Excludes status codes and series that duplicate another series or grow by design. Series about checks and other nodes are also
    /// excluded, so the result never contains a name from outside the caller's scope.
    /// </summary>
    public static bool IsRead(MetricDescriptor metric) => metric.Name switch
    {
        "system.cpu.utilization" => metric.Attribute("cpu") is null && metric.Attribute("state") != "idle",
        "system.memory.usage" or "system.paging.usage" or "system.filesystem.usage" or "system.filesystem.inodes.usage" =>
            MetricStates.IsDefault(metric),
        "system.cpu.load_average.5m" or "system.cpu.load_average.15m" or "system.linux.memory.available" or "system.updates.age"
            or "system.paging.utilization" or "job.overdue" or "job.share_of_usual" or "job.duration" => false,
        "system.linux.memory.page_cache" or "system.linux.boot_time" or "system.linux.clock.max_error"
            or "system.linux.clock.estimated_error" => false,
        UserMetrics.Cpu or UserMetrics.Memory or ProgramMetrics.MemoryEstimated => false,
        ReasonMetrics.HostMetric or ReasonMetrics.ContainerMetric or ReasonMetrics.UnitMetric or "systemd.unit.oom_killed" => false,
        ApplicationErrorMetric.Name or "job.exit_code" or "kubernetes.reason" or HistogramColumns.SummedMetric => false,
        "system.updates.waiting" or "system.updates.security" or "postgresql.transactions.id_age" => false,

        // A newer agent can report built-in metrics for which this seed has no display name.
        var name when (HasPrefix(metric, "system.") || HasPrefix(metric, "hw.")) && !SeriesLabel.HasLabel(name) => false,
        _ when metric.Attribute("le") is not null => false,
        var name => ScopeMatcher.GetReferenceAttribute(name) is null && !HasPrefix(metric, "actor."),
    };

    /// <summary>
    /// Returns true for a counter or an age that is reported as a gauge: it never falls, and rises in most steps of the baseline. Sizes and
    /// ratios are excluded, because their growth uses up a resource.
    /// </summary>
    public static bool AlwaysGrows(SeriesExtrema series, int windowStart)
    {
        if (series.Metric is not { Kind: MetricKind.Gauge, Unit: not ("By" or "1") })
        {
            return false;
        }

        var values = series.Max.Where(double.IsFinite).ToList();
        var deltas = values.Zip(values.Skip(1), (previous, next) => next - previous).ToList();
        var baselineCount = series.Max.Take(windowStart).Count(double.IsFinite) - 1;
        return deltas.TrueForAll(delta => delta >= 0) && deltas.Take(baselineCount).Count(delta => delta > 0) > baselineCount / 2;
    }

    public static double GetMinChange(MetricDescriptor metric) => (metric.Name, SelectorResolver.GetDisplayUnit(metric)) switch
    {
        ("hw.errors" or "system.linux.edac.errors" or "process.watched.count", _) => 0,
        ("system.linux.tcp.retransmits" or "system.linux.tcp.listen_drops" or "system.linux.tcp.listen_overflows", _) => 10,
        ("system.linux.udp.buffer_errors" or "system.linux.tcp.syn_retransmits", _) => 10,
        ("system.cpu.load_average.1m", _) => 1,
        ("system.network.dropped" or "system.network.errors", _) => 10,
        (_, "1") => 0.02,
        (_, "By/s") => 100_000,
        (_, "By") => 10 << 20,
        (_, "s") => 0.01,
        (_, "Cel") => 5,
        (_, "W" or "{thread}" or "{process}") => 10,
        (_, "{packet}/s" or "{operation}/s" or "{process}/s" or "{segment}/s" or "{datagram}/s") => 100,
        (_, "{socket}") => 100,
        (_, "rpm") => 500,
        (_, "{inode}" or "{switch}/s" or "{fault}/s" or "{handle}" or "{entry}" or "{page}") => 1_000,
        (var name, "{connection}" or "{connection}/s" or "{client}" or "{session}" or "{request}" or "{worker}" or "{message}" or "{key}")
            when KnownMetric.All.ContainsKey(name) => 10,
        _ => metric.Kind == MetricKind.Counter ? 2 : 0,
    };

    /// <summary>Returns a key that is shared by the series that describe the same activity of the same device.</summary>
    public static string GetGroup(MetricDescriptor metric)
    {
        var family = metric.Name switch
        {
            "system.network.packets" => "system.network.io",
            "system.memory.utilization" => "system.memory.usage",
            var name => Array.Find(GroupPrefixes, prefix => HasPrefix(metric, prefix)) ?? name,
        };
        return string.Join('\n', metric.Attributes.Where(a => !IsVariant(a.Key)).Select(a => a.Value).Prepend(family));
    }

    /// <summary>Returns true for metrics with one series per state, of which only the state that was entered is reported.</summary>
    public static bool IsStateSet(MetricDescriptor metric) => metric.Name is "hw.status" or "hw.printer.status";

    /// <summary>Returns true for the series that represent their group best, such as bytes rather than packets.</summary>
    public static bool IsPrimary(MetricDescriptor metric) =>
        metric.Name is "system.disk.io" or "system.network.io" or "system.filesystem.usage" or "system.memory.usage";

    /// <summary>Compares series from different nodes, on which the same device can have a different name.</summary>
    public static bool AreEquivalent(MetricDescriptor a, MetricDescriptor b) =>
        a.Name == b.Name && a.Attributes.All(pair => pair.Key is "device" or "serial" or "sensor" || b.Attribute(pair.Key) == pair.Value);

    /// <summary>Agents do not report a device before its first traffic, or a container before it has started.</summary>
    public static bool IsZeroWhenAbsent(MetricDescriptor metric) =>
        metric.Name is "system.network.io" or "system.disk.io" or "container.cpu.time" or "container.memory.working_set";

    public static bool SurvivesReboot(MetricDescriptor metric) =>
        HasPrefix(metric, "system.filesystem.") || HasPrefix(metric, "hw.") || metric.Name == "system.memory.limit";

    /// <summary>Returns the container or unit that a series describes, or null for other series.</summary>
    public static (string Kind, string Name)? GetWorkload(MetricDescriptor metric) =>
        HasPrefix(metric, "container.") && metric.Attribute("container") is { } container ? ("container", container)
        : HasPrefix(metric, "systemd.unit.") && metric.Attribute("unit") is { } unit ? ("unit", unit)
        : null;

    private static bool IsVariant(string attribute) => attribute is "state" or "direction" or "type";

    private static bool HasPrefix(MetricDescriptor metric, string prefix) => metric.Name.StartsWith(prefix, StringComparison.Ordinal);
}
