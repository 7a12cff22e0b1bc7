namespace ClusterMonitor.Seed.Tests.Fleet.Nodes;

public sealed class HandshakeValidatorTests
{
    private static NodeHello CreateValidHello() => new() { NodeId = "a-B_9", Name = "web-1", Incarnation = 1 };

    [Fact]
    public void Accepts_a_valid_hello() => Assert.Null(HandshakeValidator.Validate(CreateValidHello()));

    [Theory]
    [InlineData("")]
    [InlineData("a/b")]
    [InlineData("a b")]
    [InlineData("$a")]
    [InlineData("ä")]
    [InlineData("a\n")]
    [InlineData("0123456789012345678901234567890123456789012345678901234567890123x")]
    public void Rejects_a_node_id_that_is_not_a_safe_actor_name(string id)
    {
        var hello = CreateValidHello();
        hello.NodeId = id;
        Assert.Contains("node ID", HandshakeValidator.Validate(hello));
    }

    [Fact]
    public void Rejects_oversized_names_labels_and_metric_names()
    {
        var longName = CreateValidHello();
        longName.Name = new string('x', 129);
        var longLabel = CreateValidHello();
        longLabel.Labels["k"] = new string('x', 257);
        var longMetricName = NodeTestData.Schema.ToProto();
        longMetricName.Descriptors[0].Name = new string('x', 300);
        Assert.All([longName, longLabel], h => Assert.NotNull(HandshakeValidator.Validate(h)));
        Assert.NotNull(HandshakeValidator.ValidateSchema(longMetricName));
    }
}
