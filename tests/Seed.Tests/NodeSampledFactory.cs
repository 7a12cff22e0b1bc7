namespace ClusterMonitor.Seed.Tests;

/// <summary>Creates partially populated <see cref="NodeSampleReceived"/> messages for actor tests.</summary>
internal static class NodeSampledFactory
{
    private static readonly MetricSchema EmptySchema = new([]);

    /// <summary>Creates a message with the fields that the fleet actor reads.</summary>
    public static NodeSampleReceived FromSummary(string nodeId, NodeSummary summary) =>
        new(nodeId, 1, EmptySchema, new Sample(summary.TimeMs, [], []), summary);

    /// <summary>Creates a message with the fields that the membership actor reads.</summary>
    public static NodeSampleReceived Create(string nodeId, ulong incarnation, long atMs, long skewMs) =>
        new(nodeId, incarnation, EmptySchema, new Sample(atMs, [], []), new NodeSummary()) { ReceivedAtMs = atMs, ClockSkewMs = skewMs };

    /// <summary>Creates a message with the fields that the alerts actor reads.</summary>
    public static NodeSampleReceived Create(
        string nodeId, MetricSchema schema, Sample sample, IReadOnlyList<CollectorError> errors, long atMs) =>
            new(nodeId, 1, schema, sample, new NodeSummary())
            {
                ReceivedAtMs = atMs,
                CollectorErrors = errors,
            };
}
