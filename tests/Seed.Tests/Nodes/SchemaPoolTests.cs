using ClusterMonitor.Seed.Metrics;

namespace ClusterMonitor.Seed.Tests.Nodes;

public sealed class SchemaPoolTests
{
    [Fact]
    public void Returns_the_same_instance_for_equal_schemas()
    {
        var pool = new SchemaPool();
        var first = pool.GetOrAdd(NodeTestData.Schema);
        Assert.Same(first, pool.GetOrAdd(new MetricSchema(NodeTestData.Schema.Descriptors)));
        Assert.NotSame(first, pool.GetOrAdd(new MetricSchema(NodeTestData.Schema.Descriptors.Reverse())));
    }

    [Fact]
    public void Throws_when_the_schema_hash_does_not_match()
    {
        var proto = NodeTestData.Schema.ToProto();
        proto.Hash++;
        Assert.Throws<InvalidDataException>(() => HandshakeValidator.ReadSchema(proto, _ => null));
    }
}
