namespace ClusterMonitor.Seed.Fleet.Membership;

internal static class HelloNormalizer
{
    /// <summary>Normalizes a hello message for comparison by clearing the fields that change with every message.</summary>
    public static NodeHello Normalize(NodeHello hello, Address address)
    {
        var normalized = hello.Clone();
        normalized.ClockMs = 0;
        normalized.Interruptions.Clear();
        normalized.OldestUnackedSequence = 0;
        normalized.Address = address.ToString();
        return normalized;
    }
}
