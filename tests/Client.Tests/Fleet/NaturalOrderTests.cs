namespace ClusterMonitor.Client.Tests.Fleet;

public sealed class NaturalOrderTests
{
    [Fact]
    public void Sorts_names_in_natural_order()
    {
        string[] names = ["node-10", "node-9", "Node-1", "node-09", "alpha"];
        Array.Sort(names, (a, b) => NaturalOrder.Compare(a, b));
        Assert.Equal(["alpha", "Node-1", "node-09", "node-9", "node-10"], names);
    }
}
