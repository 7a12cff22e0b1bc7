namespace ClusterMonitor.Seed.Tests.Nodes;

public sealed class HelloValidatorTests
{
    private static NodeHello Good() => new() { NodeId = "a-B_9", Name = "web-1", Incarnation = 1, Schema = NodeData.Schema.ToProto() };

    [Fact]
    public void A_plain_hello_is_fine() => Assert.Null(HelloValidator.Problem(Good()));

    [Theory]
    [InlineData("")]
    [InlineData("a/b")]
    [InlineData("a b")]
    [InlineData("$a")]
    [InlineData("ä")]
    [InlineData("a\n")]
    [InlineData("0123456789012345678901234567890123456789012345678901234567890123x")]
    public void A_node_id_that_is_no_name_of_an_actor_is_refused(string id)
    {
        var hello = Good();
        hello.NodeId = id;
        Assert.Contains("node id", HelloValidator.Problem(hello));
    }

    [Fact]
    public void Texts_that_are_too_long_are_refused()
    {
        var name = Good();
        name.Name = new string('x', 129);
        var label = Good();
        label.Labels["k"] = new string('x', 257);
        var metric = Good();
        metric.Schema.Descriptors[0].Name = new string('x', 300);
        Assert.All([name, label, metric], h => Assert.NotNull(HelloValidator.Problem(h)));
    }
}
