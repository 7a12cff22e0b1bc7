namespace ClusterMonitor.Seed.Alerting.Alerts.Evaluation;

/// <summary>Describes the cause of a failure or an OOM kill. If the agent reports no cause, the text claims none.</summary>
internal static class WorkloadReason
{
    public const string UnknownVictim = "a process";

    /// <summary>Returns null if the metric does not describe such a fault.</summary>
    public static string? Describe(RuleTarget target, NodeSampleEvaluator evaluator)
    {
        return target.Rule.Metric switch
        {
            "container.crashed" => Find(ReasonMetrics.ContainerMetric, ReasonMetrics.FailureFault) ?? "it crashed",
            "container.oom_kills" =>
                Find(ReasonMetrics.ContainerMetric, ReasonMetrics.OomFault) ?? "the container or the node ran out of memory",
            "systemd.unit.failed" =>
                Find(ReasonMetrics.UnitMetric, ReasonMetrics.FailureFault) is { } cause ? $"failed: {cause}" : "failed",
            "systemd.unit.oom_killed" => Find(ReasonMetrics.UnitMetric, ReasonMetrics.OomFault) ?? "a memory limit was reached",
            "system.linux.memory.oom_kills" => target.Attributes.FirstOrDefault(a => a.Key == "cause").Value switch
            {
                "host" => "ran out of memory",
                "limit" => "has a workload that reached its memory limit",
                _ => "or one of its workloads ran out of memory",
            },
            _ => null,
        };

        string? Find(string metric, string fault) => target.Attributes.IsEmpty ? null : FindReason(metric, fault, target, evaluator);
    }

    /// <summary>Returns the program and the user of an OOM kill, or null if the metric does not count such kills.</summary>
    public static string? DescribeVictim(RuleTarget target, NodeSampleEvaluator evaluator)
    {
        var metric = target.Rule.Metric switch
        {
            "container.oom_kills" when !target.Attributes.IsEmpty => ReasonMetrics.ContainerMetric,
            "systemd.unit.oom_killed" when !target.Attributes.IsEmpty => ReasonMetrics.UnitMetric,
            "system.linux.memory.oom_kills" => ReasonMetrics.HostMetric,
            _ => null,
        };
        return metric is null ? null : FindReason(metric, ReasonMetrics.OomVictimFault, target, evaluator) ?? UnknownVictim;
    }

    private static string? FindReason(string metric, string fault, RuleTarget target, NodeSampleEvaluator evaluator) => evaluator
        .FindSeries(metric, ReasonMetrics.FaultAttribute, fault)
        .FirstOrDefault(series => target.Attributes.All(a => series.Attribute(a.Key) == a.Value))
        ?.Attribute(ReasonMetrics.ReasonAttribute);
}
