using System.Text;
using System.Text.Json;
using ClusterMonitor.NodeAgent.Collectors.Applications.Kubernetes;
using static ClusterMonitor.NodeAgent.Tests.Collectors.Applications.Kubernetes.FakeCluster;

namespace ClusterMonitor.NodeAgent.Tests.Collectors.Applications.Kubernetes;

public sealed class KubernetesClientTests
{
    private const string Unavailable = "kubernetes.workload.unavailable";

    [Theory]
    [InlineData("401 Unauthorized", "", "the token is missing, expired or invalid")]
    [InlineData("403 Forbidden", "", "no permission to list deployments")]
    [InlineData("410 Gone", "", "the list of deployments expired 3 times")]
    [InlineData("429 Too Many Requests\r\nRetry-After: 0", "", "throttling")]
    [InlineData("500 Internal Server Error", "", "HTTP 500")]
    [InlineData("200 OK", "{\"items\":[{}", "not a Kubernetes list of deployments")]
    [InlineData("200 OK", "{}", "the items field is missing")]
    public async Task A_failed_page_neither_shortens_the_list_nor_resolves_failures(string status, string body, string message)
    {
        await using var cluster = new FakeCluster();
        cluster.Set("deployments", CreateObject("api"), CreateObject("web", "'replicas':1"));
        await cluster.PollAsync();
        ServeTwoPages(cluster, () => (status, body));
        await cluster.PollAsync();

        Assert.Equal(["cluster", "web", "api"], cluster.Lines.Select(line => line.Name));
        Assert.Contains(message, cluster.Lines[0].Output, StringComparison.Ordinal);
        Assert.Equal("stale", cluster.Lines[1].State);
        Assert.Equal(double.NaN, cluster.Agent.GetValue(Unavailable));
        Assert.True(cluster.Agent.GetValue("application.up") == 0 || cluster.Agent.Collector.Errors.Count == 1);

        cluster.Intercept = null;
        await cluster.PollAsync();
        Assert.Equal(1, cluster.Agent.GetValue(Unavailable));
    }

    [Theory]
    [InlineData("410 Gone")]
    [InlineData("429 Too Many Requests\r\nRetry-After: 0")]
    public async Task An_expired_or_throttled_page_is_retried(string status)
    {
        await using var cluster = new FakeCluster();
        var attempts = 0;
        ServeTwoPages(cluster, () => attempts++ == 0 ? (status, "") : CreatePage([CreateObject("web")]));
        await cluster.PollAsync();
        Assert.Equal(["api", "web"], cluster.Lines.Select(line => line.Name));
    }

    [Fact]
    public async Task No_request_is_sent_during_a_long_Retry_After_period()
    {
        await using var cluster = new FakeCluster { Intercept = _ => ("429 Too Many Requests\r\nRetry-After: 80", "") };
        await cluster.PollAsync(3);
        Assert.Equal(("HTTP 429", 1), (cluster.Agent.Reason, cluster.Server.Requests.Count));

        cluster.Intercept = null;
        await cluster.PollAsync();
        Assert.Equal(ApplicationState.ApplicationOk, cluster.Agent.Info.State);
    }

    [Fact]
    public async Task A_large_cluster_loses_replica_counts_first_and_reports_each_limit()
    {
        await using var cluster = new FakeCluster();
        string[] workloads = [.. Enumerable.Range(0, 5000).Select(i => CreateObject($"app-{i}")), CreateObject("web", "'replicas':1")];
        cluster.Set("deployments", workloads);
        await cluster.PollAsync();
        Assert.Equal((1, 7), (cluster.Agent.GetValue(Unavailable), cluster.Agent.GetValue("application.series.omitted")));
        Assert.StartsWith("7 series omitted", cluster.Lines[0].Output, StringComparison.Ordinal);
        Assert.Equal(workloads.Length + 1, cluster.Lines.Count);

        cluster.Set("statefulsets", workloads);
        await cluster.PollAsync();
        Assert.Equal("object limit exceeded", cluster.Agent.Reason);
        Assert.Equal(double.NaN, cluster.Agent.GetValue(Unavailable));
    }

    [Fact]
    public async Task Items_of_any_size_are_parsed_and_truncation_is_detected()
    {
        var random = new Random(1);
        for (var round = 0; round < 30; round++)
        {
            var names = Enumerable.Range(0, random.Next(30)).Select(_ => new string('é', random.Next(1 << random.Next(18)))).ToList();
            var page = Encoding.UTF8.GetBytes(CreatePage(names.Select(name => CreateObject(name)), "next").Body);
            var parsed = new List<string>();
            using var whole = new MemoryStream(page);
            using var truncated = new MemoryStream(page, 0, random.Next(page.Length));

            var parser = new ListPageParser(item => parsed.Add(item.Get("metadata").GetText("name")));
            Assert.Equal("next", await parser.ParseAsync(whole, CancellationToken.None));
            Assert.Equal(names, parsed);
            await Assert.ThrowsAnyAsync<JsonException>(() => new ListPageParser(_ => { }).ParseAsync(truncated, CancellationToken.None));
        }
    }

    private static void ServeTwoPages(FakeCluster cluster, Func<(string Status, string Body)> getSecondPage) =>
        cluster.Intercept = target => target switch
        {
            "/apis/apps/v1/deployments?limit=500" => CreatePage([CreateObject("api")], "a+b"),
            "/apis/apps/v1/deployments?limit=500&continue=a%2Bb" => getSecondPage(),
            _ => null,
        };
}
