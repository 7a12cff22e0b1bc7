using ClusterMonitor.Seed.Fleet;

namespace ClusterMonitor.Seed.Alerting.Alerts.Evaluation;

/// <summary>The reason why a series has no value, although its node is reporting.</summary>
internal enum MissingReason
{
    /// <summary>The value may be unreadable. The series has ended only if the agent removes it from the schema.</summary>
    Unknown,

    /// <summary>The application or collector that provides the series is failing.</summary>
    SourceFailed,

    /// <summary>A successful scrape did not contain the series.</summary>
    NotScraped,

    /// <summary>The container, unit, program or custom metric is gone, but it may be restarting.</summary>
    Stopped,
}

/// <summary>Distinguishes a series that has ended, whose alert resolves, from one that cannot be read, whose alert is unknown.</summary>
internal static class MissingSeries
{
    /// <param name="latest">The latest sample of the node. Its schema does not have to contain the series.</param>
    public static MissingReason GetReason(MetricDescriptor metric, NodeSampleReceived latest)
    {
        if (metric.Attribute("application") is { } application && ApplicationColumns.FindUp(latest.Schema, application) is { } up)
        {
            if (latest.Sample.Values[up] is 0 or MetricValue.Missing || IsFailing(latest, CollectorNames.Applications, application))
            {
                return MissingReason.SourceFailed;
            }

            // Other types run several queries per poll, and remain up if only some of them fail.
            return latest.Schema.Descriptors[up].Attribute("type") == "prometheus" ? MissingReason.NotScraped : MissingReason.Unknown;
        }

        // The errors of custom metrics name a file or program, which the series does not identify.
        if (!metric.Name.Contains('.', StringComparison.Ordinal) && !DeviceNode.IsDeviceId(latest.NodeId))
        {
            return LogRuleHealth.ExcludeLogRuleErrors(latest.CollectorErrors).Count == 0 ? MissingReason.Stopped : MissingReason.Unknown;
        }

        if (GetCollector(metric.Name) is not { } collector)
        {
            return MissingReason.Unknown;
        }

        if (IsFailing(latest, collector))
        {
            return MissingReason.SourceFailed;
        }

        var isPending = metric.Name is ProgramMetrics.Memory or UserMetrics.Memory
            && ProgramSubject.Find(metric.Name, metric.Attributes)?.IsMemoryPending(latest) is true;
        return isPending ? MissingReason.Unknown : MissingReason.Stopped;
    }

    /// <summary>
    /// Returns whether the agent may not have applied the list of alerting programs yet, or cannot read them. It receives the list with
    /// each handshake, and applies it within 10 s.
    /// </summary>
    public static bool AreProgramsUnavailable(NodeEvaluationState node) =>
        node is not { LatestSample: { } latest, LatestSampleAtMs: { } sampledMs, ConnectedSinceMs: { } connectedMs }
        || sampledMs - connectedMs < RuleEvaluator.StaleTimeoutMs
        || IsFailing(latest, CollectorNames.Programs);

    /// <summary>Returns whether a metric is absent from a node's schema because its source cannot be read.</summary>
    public static bool IsUnavailable(NodeEvaluationState node, string? metric)
    {
        // A reader that restarts during an API server outage reports no objects, although they may still be failing.
        if (KubernetesObjects.IsMetric(metric) && node.LatestSample is { } latest)
        {
            return KubernetesSeries.ForSchema(latest.Schema).UpMetrics.Any(up => GetReason(up, latest) == MissingReason.SourceFailed);
        }

        if (metric is not null && GetCollector(metric) == CollectorNames.Programs)
        {
            return AreProgramsUnavailable(node);
        }

        return node.IsDeviceMetricUnavailable(metric);
    }

    /// <summary>Returns whether a series belongs to a file system that is expected but not mounted, so that its state is unknown.</summary>
    public static bool IsOnMissingMount(NodeEvaluationState node, string? mountpoint) => mountpoint is not null
        && node.LatestSample is { } latest && MountStates.ForSchema(latest.Schema).IsMissing(mountpoint, latest.Sample);

    /// <summary>Returns the collector of a metric that has a value for as long as its object exists, or null for other metrics.</summary>
    private static string? GetCollector(string metric)
    {
        if (KnownMetric.All.GetValueOrDefault(metric) is not { IsFlag: false })
        {
            return null;
        }

        if (metric.StartsWith("container.", StringComparison.Ordinal))
        {
            return CollectorNames.Containers;
        }

        if (ProgramMetrics.IsProgramMetric(metric) || UserMetrics.IsUserMetric(metric))
        {
            return CollectorNames.Programs;
        }

        return metric.StartsWith("systemd.unit.", StringComparison.Ordinal) ? CollectorNames.Units : null;
    }

    private static bool IsFailing(NodeSampleReceived latest, string collector, string subject = "") =>
        latest.CollectorErrors.Any(error => error.Collector == collector && error.Subject == subject);
}
