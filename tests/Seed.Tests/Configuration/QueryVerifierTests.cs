using ClusterMonitor.Seed.Configuration.Import;

namespace ClusterMonitor.Seed.Tests.Configuration;

public sealed class QueryVerifierTests
{
    [Theory]
    [InlineData("count by (release) (node_uname_info)", 0, @"lacks labels .*\(release\)")]
    [InlineData("node_load1 * on (instance) group_left (machine) node_uname_info", 0, @"lacks labels .*\(machine\)")]
    [InlineData("node_load1 * on (instance) group_left (nodename) node_uname_info", 0, "^$")]
    [InlineData("label_replace(node_load1, 'host', '$1', 'instance', '(.*):.*')", 0, "without a port")]
    [InlineData("label_replace(node_load1, 'host', '$1', 'instance', '([^:]+)(?::.*)?')", 0, "^$")]
    [InlineData("changes(node_load1[5m])", 0, "between scrapes")]
    [InlineData("changes(node_uname_info[5m])", 0, "^$")]
    [InlineData("node_network_up{device='docker0'}", 1, "select one of: eth0$")]
    [InlineData("node_network_up{device='eth0'}", 0, "^$")]
    [InlineData("node_network_up{device!='lo'}", 0, "^bridge, bond and unused")]
    [InlineData("node_load1{instance='db-1'}", 1, "select one of: web-1$")]
    [InlineData("process_open_fds{job='node'}", 1, "^process_open_fds is not a host metric")]
    [InlineData("ALERTS", 1, "inhibition")]
    [InlineData("scrape_duration_seconds", 1, "use up")]
    [InlineData("mysql_up", 1, "agent.conf")]
    public async Task Notes_apply_to_the_query_and_suggest_a_fix(string query, int missingCount, string pattern)
    {
        var entry = new ImportedEntry();
        var rewritten = new QueryRewriter(new JobMap([], []), []).Rewrite(query);
        var converted = new ConvertedEntry(entry, null) { Title = "a", SourceId = "a", Queries = [rewritten] };

        await new QueryVerifier(ListValuesAsync, 0).VerifyAsync(converted);

        Assert.Equal(missingCount, entry.MissingMetrics.Count);
        Assert.Matches(pattern, string.Join('\n', entry.Notes));
    }

    private static Task<PromQLResult> ListValuesAsync(PromQLRequest request)
    {
        string[] values = request.Label switch
        {
            "__name__" => ["node_load1", "node_network_up", "node_uname_info", "process_open_fds"],
            "device" => ["eth0"],
            "instance" => ["web-1"],
            "job" => ["shop"],
            _ => [],
        };
        return Task.FromResult(new PromQLResult { Strings = { values } });
    }
}
