using System.Text;
using System.Text.Json;
using ClusterMonitor.NodeAgent.Collectors.Applications;
using ClusterMonitor.NodeAgent.Collectors.Applications.Discovery;
using ClusterMonitor.NodeAgent.Collectors.Applications.Kubernetes;
using static ClusterMonitor.NodeAgent.Tests.Collectors.Applications.Kubernetes.FakeCluster;

namespace ClusterMonitor.NodeAgent.Tests.Collectors.Applications.Kubernetes;

public sealed class KubernetesClientTests
{
    private const string Unavailable = "kubernetes.workload.unavailable";

    [Theory]
    [InlineData(19, "Evicted: low memory")]
    [InlineData(18, "Evicted: low me...")]
    public void A_truncated_reason_ends_with_an_ellipsis(int maxLength, string expected) =>
        Assert.Equal(expected, JsonElement.Parse("""{"reason":"Evicted","message":"low memory"}""").FormatReason(maxLength));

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
        Assert.Equal(0, cluster.Agent.GetValue("application.up"));
        Assert.Equal(body.Length == 0 ? $"HTTP {status[..3]}" : "invalid response", cluster.Agent.Reason);
        Assert.Empty(cluster.Agent.Collector.Errors);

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

    [Theory]
    [InlineData("401 Unauthorized", true)]
    [InlineData("403 Forbidden", true)]
    [InlineData("500 Internal Server Error", false)]
    public async Task Pod_discovery_reports_denied_access_without_a_grace_period(string status, bool isReported)
    {
        await using var cluster = new FakeCluster { Intercept = _ => (status, "") };
        var address = ApplicationAddress.FromUrl(new Uri($"{cluster.Server.Url}"));
        var context = new ApplicationContext("", cluster.Agent.Clock, TrustedRootStore.CreateDefault(), _ => null);
        using var client = new KubernetesClient(new ApplicationTarget("cluster", KubernetesReader.Type, [address]), context);
        var discovery = new PodDiscovery(token => client.ListAsync<ApplicationTarget>("api/v1/pods", "", _ => null, token), context.Time);

        await discovery.ScanAsync([], new HashSet<string>());

        Assert.Equal(isReported, discovery.Error is not null);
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
        Assert.Equal((1, 7), (cluster.Agent.GetValue(Unavailable), cluster.Agent.GetValue("kubernetes.series.omitted")));
        Assert.StartsWith("7 series omitted", cluster.Lines[0].Output, StringComparison.Ordinal);
        Assert.Equal(workloads.Length + 1, cluster.Lines.Count);

        cluster.Set("statefulsets", workloads);
        await cluster.PollAsync();
        Assert.Equal("object limit exceeded", cluster.Agent.Reason);
        Assert.Equal(double.NaN, cluster.Agent.GetValue(Unavailable));
    }

    [Fact]
    public async Task An_unreadable_token_is_an_outage()
    {
        await using var cluster = new FakeCluster();
        using var agent = new ApplicationHarness($"cluster {{ kubernetes = \"{cluster.Server.Url}\", token = \"file:/nonexistent\" }}");
        await agent.TickAsync(2);
        Assert.Equal((0, "credentials unreadable"), (agent.GetValue("application.up"), agent.Reason));
    }

    [Theory]
    [InlineData(-1, 10, "pods pending")]
    [InlineData(1, 0, "")]
    public async Task The_age_of_a_pod_is_measured_with_the_clock_of_the_API_server(int aheadHours, int ageMinutes, string state)
    {
        await using var cluster = new FakeCluster();
        var now = TimeProvider.System.GetUtcNow();
        var serverTime = now.AddHours(-aheadHours);
        cluster.Agent.Clock.Advance(now - cluster.Agent.Clock.GetUtcNow());
        var pod = CreateObject("a", "", "'phase':'Pending'", $"'creationTimestamp':'{serverTime.AddMinutes(-ageMinutes):O}'");
        cluster.Intercept = target =>
            ($"200 OK\r\nDate: {serverTime:R}", CreatePage(target.Contains("/pods", StringComparison.Ordinal) ? [pod] : []).Body);
        await cluster.PollAsync();
        Assert.Equal(state, string.Concat(cluster.Lines.Select(line => line.State)));
    }

    [Fact]
    public async Task Pending_pods_do_not_count_toward_the_object_limit()
    {
        await using var cluster = new FakeCluster();
        cluster.Set("pods", [.. Enumerable.Repeat(CreateObject("a", "", "'phase':'Pending'"), 10_001)]);
        await cluster.PollAsync();
        Assert.Equal(10_001, cluster.Agent.GetValue("kubernetes.namespace.pending_pods"));
    }

    [Fact]
    public async Task Every_failing_workload_is_reported_before_any_second_failure()
    {
        const string TimedOut = "'conditions':[{'type':'Progressing','reason':'ProgressDeadlineExceeded'}]";
        await using var cluster = new FakeCluster();
        cluster.Set("deployments", [.. Enumerable.Range(0, 5100).Select(i => CreateObject($"app-{i}", "'replicas':1", TimedOut))]);
        await cluster.PollAsync();
        Assert.Equal(5100, cluster.Agent.Schema.Descriptors.Count(metric => metric.Name == Unavailable));
    }

    [Fact]
    public async Task Reasons_are_updated_less_often_in_a_large_outage()
    {
        await using var cluster = new FakeCluster();
        var schemas = new List<MetricSchema>();
        for (var desired = 1; desired <= 3; desired++)
        {
            cluster.Set("deployments", [.. Enumerable.Range(0, 300).Select(i => CreateObject($"app-{i}", $"'replicas':{desired}"))]);
            cluster.Agent.Clock.Advance(TimeSpan.FromMinutes(6));
            await cluster.PollAsync();
            schemas.Add(cluster.Agent.Schema);
        }

        Assert.Equal(schemas[0].Hash, schemas[1].Hash);
        Assert.Equal(1, cluster.Agent.GetValue("kubernetes.reason", "app-0", "0 of 3 replicas available"));
    }

    [Fact]
    public void Workloads_share_a_pod_query_if_they_have_the_same_namespace_and_label_keys()
    {
        var queries = PodQueries.Create(
            [Create("shop", "app", "a"), Create("shop", "app", "b"), Create("shop", "name", "c"), Create("ci", "app", "d")]);
        Assert.Equal(
            ["shop: app in (a,b)", "shop: name in (c)", "ci: app in (d)"],
            queries.Select(query => $"{query.Path.Split('/')[3]}: {Uri.UnescapeDataString(query.Query.Split('=')[^1])}"));
        Assert.Equal("api/v1/pods", Assert.Single(PodQueries.Create(Enumerable.Range(0, 101).Select(i => Create($"n{i}", "a", "b")))).Path);

        static ClusterObject Create(string @namespace, string label, string name) =>
            new(new ObjectKey(@namespace, ObjectKey.Deployment, name), "") { MatchLabels = [(label, name)] };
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
