namespace ClusterMonitor.Client.Tests.Fleet;

public sealed class ExclusionTests
{
    private static readonly List<MaintenanceSubject> Nodes =
    [
        new("db-primary", new Dictionary<string, string> { ["dc"] = "fra" }, IsCheck: false, new()),
        new("db-replica", new Dictionary<string, string>(), IsCheck: false, new()),
    ];

    [Theory]
    [InlineData("!db-primary")]
    [InlineData("!dc=fra")]
    [InlineData("dc!=fra")]
    [InlineData("dc=!f*")]
    public void Names_and_labels_can_be_excluded(string term)
    {
        var (matches, problem) = MaintenanceSubject.Select(Nodes, ["db-*", term]);
        Assert.Null(problem);
        Assert.Equal("db-replica", Assert.Single(matches).Name);
    }

    [Theory]
    [InlineData("!db-primay")]
    [InlineData("!!db-primary")]
    [InlineData("!")]
    [InlineData("!cd=fra")]
    [InlineData("dc!=far")]
    [InlineData("dc=!far")]
    public void Unmatched_exclusion_selects_nothing(string term)
    {
        var (matches, problem) = MaintenanceSubject.Select(Nodes, ["db-*", term]);
        Assert.Empty(matches);
        Assert.Contains($"exclusion \"{term}\"", problem, StringComparison.Ordinal);
    }
}
