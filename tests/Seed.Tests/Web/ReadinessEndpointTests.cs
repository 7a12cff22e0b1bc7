namespace ClusterMonitor.Seed.Tests.Web;

/// <summary>
/// Tests the readiness endpoint used by load balancers and container runtimes. The test actor replaces the request router.
/// </summary>
public sealed class ReadinessEndpointTests : WebTestKit
{
    public override Task InitializeAsync() => StartAsync(TestActor, address: new Uri("https://monitor.example/monitor/"));

    [Theory]
    [InlineData("GET", "/ready", true, "ready\n")]
    [InlineData("GET", "/monitor/ready", true, "ready\n")]
    [InlineData("HEAD", "/ready", true, "")]
    [InlineData("HEAD", "/ready", false, "")]
    [InlineData("GET", "/ready", false, "The seed cannot write to its journal. See the seed log for details.\n")]
    public async Task Reports_readiness_without_authentication(string method, string path, bool isWritable, string expectedBody)
    {
        SetAutoPilot(new DelegateAutoPilot((sender, message) =>
        {
            if (message is ReadinessQuery)
            {
                sender.Tell(new JournalWritabilityChanged(isWritable));
            }

            return AutoPilot.KeepRunning;
        }));
        using var response = await Http.SendAsync(new HttpRequestMessage(new HttpMethod(method), GetUrl(path)));
        Assert.Equal(isWritable ? HttpStatusCode.OK : HttpStatusCode.ServiceUnavailable, response.StatusCode);
        Assert.Equal(expectedBody, await response.Content.ReadAsStringAsync());
        Assert.True(response.Headers.CacheControl!.NoStore);
    }

    [Fact]
    public async Task Returns_503_when_the_seed_does_not_respond()
    {
        using var response = await Http.GetAsync(GetUrl("/ready"));
        Assert.Equal(HttpStatusCode.ServiceUnavailable, response.StatusCode);
    }
}
