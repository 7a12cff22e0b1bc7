using ClusterMonitor.NodeAgent.Collectors.Linux;

namespace ClusterMonitor.NodeAgent.Collectors.Own;

/// <summary>A metric that a user added, with its value.</summary>
/// <param name="Metric">Its name, unit, kind and attributes. The scale is chosen with the columns.</param>
/// <param name="Value">NaN: none at present.</param>
internal readonly record struct OwnValue(MetricDescriptor Metric, double Value);

/// <summary>The metrics of a program, a file or a message.</summary>
/// <param name="Fault">What is wrong with it, for people; null: nothing.</param>
internal sealed record OwnSource(string Name, ImmutableArray<OwnValue> Values, string? Fault = null)
{
    /// <summary>Safe to show: anybody may name a file.</summary>
    public string Name { get; } = SafeName.Of(Encoding.UTF8.GetBytes(Name), 60);

    /// <summary>Name and fault, as a node's page and the log have them.</summary>
    public string? Problem => Fault is null ? null : $"{Name} ({Fault})";
}
