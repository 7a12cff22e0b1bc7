namespace ClusterMonitor.NodeAgent.Tests.Collectors;

public sealed class WatchListTests
{
    private static readonly string[] Names = [.. Enumerable.Range(0, WatchList.MaxNames + 2).Select(number => $"name{number}")];

    [Fact]
    [LinuxOnly]
    public void Names_beyond_the_limit_are_collector_errors_until_their_rules_are_removed()
    {
        using var tree = new ProcessTree();
        var watched = tree.Watched;
        using ICollector collector = new WatchedProcessCollector(tree.Collector, watched);

        watched.Update(Names, [new string('x', 300)]);
        tree.Collect(collector);
        Assert.Collection(
            collector.Errors.Select(error => error.Text),
            error => Assert.StartsWith("process rules (2 not monitored, such as name64:", error, StringComparison.Ordinal),
            error => Assert.StartsWith("unit rules (1 not monitored", error, StringComparison.Ordinal));

        watched.Update(Names[..WatchList.MaxNames], []);
        tree.Collect(collector);
        Assert.Empty(collector.Errors);
    }

    [Fact]
    public void Alias_targets_do_not_count_toward_the_limit()
    {
        var watched = new WatchList();
        watched.Update([], Names[..WatchList.MaxNames]);

        watched.SetAliasTargets(["ssh.service"]);

        Assert.Contains("ssh.service", watched.MeasuredUnits);
    }
}
