namespace ClusterMonitor.Seed.Alerting.Alerts.Evaluation;

/// <summary>Describes the cause or remedy of a hardware or file system fault, based on the other series of the same object.</summary>
internal static class FaultReason
{
    private const string StatusMetric = "hw.status";
    private const string ForgetCommand = "sudo clustermonitor agent hardware forget";

    /// <summary>Returns null if the metric does not describe such a fault.</summary>
    public static string? Describe(RuleTarget target, NodeSampleEvaluator evaluator) => target.Rule.Metric switch
    {
        "system.filesystem.error" => DescribeFileSystemError(target, evaluator),
        "hw.thin_pool.utilization" => DescribeThinPoolRemedy(target),
        StatusMetric when GetAttribute(target, "state") == "failed" => DescribeFailure(target, evaluator),
        StatusMetric when GetAttribute(target, "state") == "degraded" => DescribeDegradation(target, evaluator),
        StatusMetric when GetAttribute(target, "state") == "overheated" => DescribeOverheating(target, evaluator),
        _ => null,
    };

    private static string DescribeOverheating(RuleTarget target, NodeSampleEvaluator evaluator)
    {
        const string Text = "has reached its critical temperature";
        return evaluator.FindSeries("hw.temperature.overheated", "device", GetAttribute(target, "device")).FirstOrDefault() is { } sensor
            ? $"{Text}: {sensor.Attribute("sensor")} is at "
                + Quantity.Format(evaluator.GetLatestValue(sensor.Name, sensor.Attributes), "Cel")
            : Text;
    }

    private static string DescribeFileSystemError(RuleTarget target, NodeSampleEvaluator evaluator)
    {
        if (evaluator.GetLatestValue("system.filesystem.hung", target.Attributes) > 0)
        {
            return "is not responding; check the kernel log";
        }

        return GetAttribute(target, "type") is "btrfs" or "xfs"
            ? "has shut down; check the kernel log, then unmount it and mount it again"
            : "cannot be accessed; check the kernel log";
    }

    private static string DescribeThinPoolRemedy(RuleTarget target)
    {
        var option = GetAttribute(target, "resource") == "metadata" ? "--poolmetadatasize +256M" : "--extents +10%LV";
        return $"extend it, for example with `lvextend {option} {QuoteDevice(target)}`";
    }

    private static string DescribeFailure(RuleTarget target, NodeSampleEvaluator evaluator)
    {
        if (!HasState(target, evaluator, "missing"))
        {
            return GetAttribute(target, "type") switch
            {
                "multipath" => "failed: it has no working path",
                "snapshot" => "failed: it ran out of space or had an I/O error",
                _ => DescribeFaultyMembers(target, evaluator, "disk") is { } members ? $"failed: {members}" : "failed",
            };
        }

        // If another component has taken the name, the device is "ID (was NAME)".
        var id = ShellQuoting.QuoteIfNeeded((GetAttribute(target, "device") ?? "").Split(" (was ")[0]);
        return $"is missing; if this is intended, accept it on the node with `{ForgetCommand} {id}`";
    }

    private static string DescribeDegradation(RuleTarget target, NodeSampleEvaluator evaluator)
    {
        if (HasState(target, evaluator, "data_errors"))
        {
            return $"it has unrecoverable data errors; list the affected files with `zpool status -v {QuoteDevice(target)}`";
        }

        return GetAttribute(target, "type") switch
        {
            "raid" or "pool" when HasState(target, evaluator, "recovering") =>
                DescribeFaultyMembers(target, evaluator, "disk") is { } members ? $"it is being rebuilt; {members}" : "it is being rebuilt",
            "raid" or "pool" => DescribeFaultyMembers(target, evaluator, "disk") ?? "a disk is missing or faulty",
            "multipath" => DescribeFaultyMembers(target, evaluator, "path")
                ?? $"a path is missing; if this is intended, accept it on the node with `{ForgetCommand} {QuoteDevice(target)}`",
            "ups" => "it needs a new battery, is overloaded, or is off or in bypass",
            "fan" => "its speed is outside the configured range",
            "battery" => "it needs to be replaced",
            _ => "it reports a fault",
        };
    }

    /// <summary>Returns null if no member is known, because it has been removed or the agent is older than version 0.6.0.</summary>
    private static string? DescribeFaultyMembers(RuleTarget target, NodeSampleEvaluator evaluator, string noun)
    {
        var members = evaluator.FindSeries("hw.member.faulty", "device", GetAttribute(target, "device"))
            .Where(series => series.Attribute("type") == GetAttribute(target, "type"))
            .Select(series => series.Attribute("member"))
            .ToList();
        return members switch
        {
            [] => null,
            [var member] => $"{noun} {member} is faulty",
            _ => $"{noun}s {string.Join(", ", members)} are faulty",
        };
    }

    private static bool HasState(RuleTarget target, NodeSampleEvaluator evaluator, string state) => evaluator.GetLatestValue(
        StatusMetric, [.. target.Attributes.Select(a => a.Key == "state" ? KeyValuePair.Create(a.Key, state) : a)]) > 0;

    private static string QuoteDevice(RuleTarget target) => ShellQuoting.QuoteIfNeeded(GetAttribute(target, "device") ?? "");

    private static string? GetAttribute(RuleTarget target, string key) => target.Attributes.FirstOrDefault(a => a.Key == key).Value;
}
