using System.Diagnostics;
using System.Net.Http.Headers;
using System.Text.Json.Nodes;
using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.Host.Startup;
using ClusterMonitor.Seed.Storage;
using ClusterMonitor.Seed.Tests.Api.Scopes;
using ClusterMonitor.Seed.Tests.ControlPlane.Auth;
using ClusterMonitor.Seed.Tests.Host.Cli;
using ClusterMonitor.Seed.Web;
using static ClusterMonitor.Seed.Tests.Fleet.Nodes.NodeRegistryHarness;

namespace ClusterMonitor.Seed.Tests.Api.Queries;

/// <summary>Queries a complete seed over HTTP and with <c>clustermonitor query</c>.</summary>
public sealed class PrometheusApiTests : CliTestBase
{
    private const string Cpu = "system_cpu_utilization_ratio";

    private Uri _address = null!;
    private string _token = "";
    private string _scopedToken = "";

    public PrometheusApiTests() => SeedEnvironment["MONITOR_SEED_WEB_PORT"] = "0";

    public override async Task InitializeAsync()
    {
        Folder.CreateSubdirectory(Folder.SeedDirectory);
        _token = TestAccounts.CreateToken(Folder, Role.Viewer, name: "ann");
        _scopedToken = TestAccounts.CreateToken(Folder, Role.Viewer, new Seed.ControlPlane.Auth.Scope(["team=apple"], []), name: "bob");
        await base.InitializeAsync();
        MetricDescriptor[] references = [MetricDescriptor.Of("ping.round_trip", "s", MetricKind.Gauge, 0, ("peer", "zebra-1"))];
        Host.System.ActorOf(Props.Create(() => new FakeAgent("apple-1", "apple", 0.25, references)));
        Host.System.ActorOf(Props.Create(() => new FakeAgent("zebra-1", "zebra", 0.5, references)));
        await WaitUntilAsync(() => new WebUrlFile(Folder).Read() is not null);
        _address = new Uri(new Uri(new WebUrlFile(Folder).Read()!), "/prometheus/");
        await WaitUntilAsync(async () => (await SendAsync($"query?query=count({Cpu})")).Body.Contains("\"2\"", StringComparison.Ordinal));
    }

    private protected override SeedOptions ConfigureSeed(SeedOptions options) =>
        options with { Web = WebSettings.From(options.Settings, options.Folder, options.Time) };

    [Fact]
    public async Task Responses_have_the_format_of_Prometheus()
    {
        (string Path, string Data)[] cases =
        [
            ("query?query=1%2B1&time=4", """{"resultType":"scalar","result":[4,"2"]}"""),
            ("query?query='a'&time=1970-01-01T00:00:04.5Z", """{"resultType":"string","result":[4.500,"a"]}"""),
            ("query?query=vector(-1/0)&time=4&other=1", """{"resultType":"vector","result":[{"metric":{},"value":[4,"-Inf"]}]}"""),
            ("query?query=1&time=1970-01-01T02:00:04.999999999%2B02:00", """{"resultType":"scalar","result":[4.999,"1"]}"""),
            ("label/team/values?start=-292273086-05-16T16:47:06Z&end=292277025-08-18T07:12:54.999999999Z", """["apple","zebra"]"""),
            ("metadata?metric=missing&limit=-1", "{}"),
            ("query?query=missing", """{"resultType":"vector","result":[]}"""),
            (
                "query_range?query=time()/4&start=1&end=3&step=2s",
                """{"resultType":"matrix","result":[{"metric":{},"values":[[1,"0.25"],[3,"0.75"]]}]}"""),
            ("labels?match[]=up", """["__name__","instance","job","node","site","team"]"""),
            ("label/team/values?match[]={__name__!=''}", """["apple","zebra"]"""),
            (
                "series?match[]=up{team='apple'}",
                """[{"__name__":"up","instance":"apple-1","job":"clustermonitor","node":"apple-1","site":"north","team":"apple"}]"""),
            ("metadata?metric=ping_round_trip", """{"ping_round_trip":[{"type":"gauge","unit":"seconds","help":""}]}"""),
            ("label/node/values?limit=1", """["apple-1"],"warnings":["results truncated due to limit"]"""),
            ("rules", """{"groups":[]}"""),
            ("query_exemplars?query=up", "[]"),
        ];
        foreach (var (path, data) in cases)
        {
            Assert.Equal((200, $$"""{"status":"success","data":{{data}}}"""), await SendAsync(path));
        }

        Assert.Null(JsonNode.Parse((await SendAsync("status/buildinfo")).Body)!["data"]!["features"]);

        // Lists without a selector skip series that cannot add anything.
        Assert.Equal(await SendAsync("label/node/values?match[]={__name__!=''}"), await SendAsync("label/node/values"));

        // Grafana posts a pattern with all selected nodes, which exceeds the body limit of other routes.
        var nodes = string.Join('|', Enumerable.Range(0, 10_000).Select(i => $"zebra-{i}"));
        using var form = new FormUrlEncodedContent([new("query", $"sum({Cpu}{{node=~'{nodes}'}})")]);
        Assert.EndsWith(""","0.5"]}]}}""", (await SendAsync("query", content: form)).Body);
    }

    [Fact]
    public async Task Errors_have_the_status_and_type_of_Prometheus()
    {
        (string Path, int Status, string Type, string Text)[] cases =
        [
            ("query", 400, "bad_data", "\"query\""),
            ("query?query=sum(up))", 400, "bad_data", "1:8: parse error"),
            ("query?query=up&time=noon", 400, "bad_data", "\"time\""),
            ("query?query=up&time=10:00GMT", 400, "bad_data", "RFC 3339"),
            ("query?query=up&time=2015-07-01T20:10:51", 400, "bad_data", "RFC 3339"),
            ("labels?limit=-1", 400, "bad_data", "\"limit\""),
            ("query_range?query=up&start=1&end=2&step=0", 400, "bad_data", "\"step\""),
            ("query_range?query=up&start=2&end=1&step=1", 400, "bad_data", "\"end\""),
            ("query_range?query=up&start=0&end=1e300&step=1", 400, "bad_data", "11"),
            ("series", 400, "bad_data", "match[]"),
            ("labels?match[]=1", 400, "bad_data", "selector"),
            ("query?query=up%2Bon(job)up", 422, "execution", ""),
            ("query?query=quantile_over_time(0.5,vector(1)[5d:1s])[1d:1m]&timeout=0.05", 503, "timeout", "timed out after 0.05s"),
            ("targets", 404, "not_found", ""),
        ];
        foreach (var (path, status, type, text) in cases)
        {
            var response = await SendAsync(path);
            var error = JsonNode.Parse(response.Body)!;
            Assert.Equal((path, status, type), (path, response.Status, (string?)error["errorType"]));
            Assert.Contains(text, (string)error["error"]!, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task A_scope_hides_nodes_and_references_to_them_before_aggregation()
    {
        var scoped = new AuthenticationHeaderValue("Bearer", _scopedToken);
        string[] paths =
        [
            "query?query={job!=''}", "query?query=up[1m]", "query?query=count by (peer) (ping_round_trip)", "series?match[]={job!=''}",
            "label/node/values", "label/peer/values",
        ];
        foreach (var path in paths)
        {
            Assert.Contains("zebra", (await SendAsync(path)).Body, StringComparison.Ordinal);
            Assert.Matches("^{\"status\":\"success\"(?!.*zebra)", (await SendAsync(path, scoped)).Body);
        }

        Assert.EndsWith(""","0.25"]}]}}""", (await SendAsync($"query?query=sum({Cpu})", scoped)).Body);
    }

    [Fact]
    public async Task Basic_authentication_is_accepted_only_by_the_Prometheus_API()
    {
        Assert.Equal(200, (await SendAsync("labels", CreateBasic(_token))).Status);
        Assert.Equal(401, (await SendAsync("labels", CreateBasic("wrong"))).Status);
        Assert.Equal(401, (await SendAsync("labels", new AuthenticationHeaderValue("Basic", "a"))).Status);
        Assert.Equal(401, (await SendAsync("../../../api/v1/nodes", CreateBasic(_token))).Status);

        static AuthenticationHeaderValue CreateBasic(string password) =>
            new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes($"grafana:{password}")));
    }

    [FactRequires("promtool")]
    public async Task Promtool_can_query_the_seed()
    {
        var url = new UriBuilder(_address) { UserName = "promtool", Password = _token }.ToString();

        Assert.StartsWith("{team=\"zebra\"} => 0.5 @", await RunPromtoolAsync("instant", url, $"max by (team) ({Cpu} > 0.3)"));
        Assert.StartsWith(
            "{} =>\n1 @[10]\n1 @[15]", await RunPromtoolAsync("range", "--start=10", "--end=15", "--step=5s", url, "vector(1)"));
        Assert.Contains("node=\"apple-1\"", await RunPromtoolAsync("series", "--match=up", url), StringComparison.Ordinal);
        Assert.Equal("apple-1\nzebra-1\n", await RunPromtoolAsync("labels", url, "node"));

        static async Task<string> RunPromtoolAsync(params string[] arguments)
        {
            using var process = Process.Start(
                new ProcessStartInfo("promtool", ["query", .. arguments]) { RedirectStandardOutput = true, RedirectStandardError = true })!;
            var output = await Task.WhenAll(process.StandardOutput.ReadToEndAsync(), process.StandardError.ReadToEndAsync());
            return string.Concat(output);
        }
    }

    [Fact]
    public async Task The_command_prints_tables_charts_JSON_and_CSV()
    {
        Assert.Equal(
            "node     VALUE\nzebra-1  0.5\napple-1  0.25\n",
            (await RunSuccessfullyAsync("query", $"sort_desc(sum by (node, instance) ({Cpu}))")).ReplaceLineEndings("\n"));
        Assert.Matches(
            @"^time_ms,team,value\r\n\d+,zebra,0\.5\r\n$", await RunSuccessfullyAsync("query", $"sum by (team) ({Cpu}) > 0.3", "--csv"));
        var chart = await RunSuccessfullyAsync("query", "vector(-3)", "--since", "1h");
        Assert.Matches(@"(?s) 0(\.0+)?\|.* -3(\.0+)?\|a{40}.*LINE  MIN  MEAN  MAX  LAST\s+a +-3 ", chart);

        // 24 series of 11,000 points do not fit in one message.
        var expression = string.Join(" or ", Enumerable.Range(0, 24).Select(i => $"label_replace(vector({i}), 'i', '{i}', '', '')"));
        var json = JsonNode.Parse(await RunSuccessfullyAsync("query", expression, "--since", "10999s", "--step", "1s", "--json"))!;
        Assert.Equal(24 * 11_000, json["data"]!["result"]!.AsArray().Sum(series => series!["values"]!.AsArray().Count));
    }

    [Fact]
    public async Task The_command_points_at_a_syntax_error()
    {
        var (code, _, error) = await RunAsync("query", "sum(up))");

        Assert.Equal(ExitCodes.Usage, code);
        Assert.EndsWith("\n  sum(up))\n         ^\n", error.ReplaceLineEndings("\n"));
    }

    private async Task<(int Status, string Body)> SendAsync(
        string path, AuthenticationHeaderValue? authorization = null, HttpContent? content = null)
    {
        using var handler = new HttpClientHandler { AutomaticDecompression = content is null ? default : DecompressionMethods.GZip };
        using var http = new HttpClient(handler);
        using var request = new HttpRequestMessage(content is null ? HttpMethod.Get : HttpMethod.Post, new Uri(_address, "api/v1/" + path));
        request.Headers.Authorization = authorization ?? new AuthenticationHeaderValue("Bearer", _token);
        request.Content = content;
        using var response = await http.SendAsync(request);
        return ((int)response.StatusCode, await response.Content.ReadAsStringAsync());
    }
}
