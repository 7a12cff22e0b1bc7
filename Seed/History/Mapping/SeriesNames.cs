using ClusterMonitor.Seed.PromQL;

namespace ClusterMonitor.Seed.History.Mapping;

/// <summary>Converts metric names and attributes to Prometheus names and labels.</summary>
internal static class SeriesNames
{
    public const string NodeLabel = "node";
    public const string InstanceLabel = "instance";
    public const string JobLabel = "job";
    public const string ApplicationLabel = "application";

    /// <summary>The job of all series that do not belong to an application.</summary>
    public const string HostJob = "clustermonitor";

    public const string Up = "up";

    /// <summary>Scraped metrics, whose names have no dot, already follow the Prometheus conventions.</summary>
    public static string GetMetricName(string name, bool isCounter) =>
        Sanitize(name, allowColon: true) + (isCounter && name.Contains('.', StringComparison.Ordinal) ? "_total" : "");

    /// <summary>
    /// Returns a valid label name that is not taken. Prometheus reserves names that start with two underscores, and also uses the
    /// <c>exported_</c> prefix for conflicts.
    /// </summary>
    public static string GetLabelName(string key, Func<string, bool> isTaken)
    {
        var name = Sanitize(key, allowColon: false);
        while (name.StartsWith("__", StringComparison.Ordinal) || isTaken(name))
        {
            name = "exported_" + name;
        }

        return name;
    }

    public static bool IsTargetLabel(string name) => name is NodeLabel or InstanceLabel or JobLabel;

    /// <summary>Removes the suffix, such as <c>#2</c>, that distinguishes the replicas of a Kubernetes workload on one node.</summary>
    public static string RemoveReplicaSuffix(string name) =>
        name.IndexOf('#', StringComparison.Ordinal) is > 0 and var i ? name[..i] : name;

    /// <summary>Creates the labels of a series, without those of its node.</summary>
    public static LabelSet CreateLabels(string name, IEnumerable<KeyValuePair<string, string>> attributes, string job = HostJob)
    {
        var labels = new Dictionary<string, string>(StringComparer.Ordinal) { [LabelSet.NameLabel] = name, [JobLabel] = job };
        foreach (var (key, value) in attributes)
        {
            labels[GetLabelName(key, label => IsTargetLabel(label) || labels.ContainsKey(label))] = value;
        }

        return LabelSet.Create(labels);
    }

    private static string Sanitize(string name, bool allowColon) => string.Create(name.Length, (name, allowColon), static (result, state) =>
    {
        for (var i = 0; i < result.Length; i++)
        {
            var c = state.name[i];
            result[i] = char.IsAsciiLetter(c) || (char.IsAsciiDigit(c) && i > 0) || (c == ':' && state.allowColon) ? c : '_';
        }
    });
}
