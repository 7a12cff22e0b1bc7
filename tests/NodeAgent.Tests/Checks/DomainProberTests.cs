namespace ClusterMonitor.NodeAgent.Tests.Checks;

/// <summary>The mock serves a bootstrap registry (RFC 9224, section 4) and domain objects (RFC 9083, section 5.3).</summary>
public sealed class DomainProberTests : IAsyncLifetime
{
    private const string Valid = "domain expires in 364 days, on 2031-01-01";

    private readonly ManualTimeProvider _time = new(new DateTimeOffset(2030, 1, 1, 1, 0, 0, TimeSpan.Zero));
    private readonly FakeHttpServer _bootstrap;
    private readonly FakeHttpServer _registry;
    private readonly ProbeDispatcher _prober;
    private (string Status, string Body) _response = ("200 OK", CreateDomain("2031-01-01T00:00:00Z"));

    public DomainProberTests()
    {
        _registry = new FakeHttpServer((_, _) => _response);
        _bootstrap = FakeHttpServer.WithResponse("200 OK", $$"""
            {"version": "1.0", "publication": "2030-01-01T00:00:00Z", "services": [
              [["example", "test"], ["{{_registry.Url}}/tld/"]],
              [["co.test"], ["{{_registry.Url}}/co/"]]]}
            """);
        _prober = ProbeHelpers.CreateProber(_time, _bootstrap.Url + "/dns.json");
    }

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await _bootstrap.DisposeAsync();
        await _registry.DisposeAsync();
    }

    [Theory]
    [InlineData("", "the registry does not publish the expiration date; set min-days-valid = 0 to disable this warning")]
    [InlineData(
        """{"eventAction": "expiration", "eventDate": "2030-12-30"}, {"eventAction": "registrar expiration", "eventDate": "2029-12-30"}""",
        "domain expired 2 days ago, on 2029-12-30, according to the registrar")]
    public async Task Missing_date_or_unpaid_renewal_is_a_warning(string events, string reason)
    {
        _response.Body = $$"""{"objectClassName": "domain", "events": [{{events}}]}""";
        Assert.Equal(CheckWarningKind.Domain, (await ProbeAsync("shop.test").AssertPassedAsync(reason)).Warning.Kind);
    }

    [Fact]
    public async Task Queries_the_service_with_the_longest_suffix_once_a_day()
    {
        await Task.WhenAll(Enumerable.Range(0, 5).Select(_ => ProbeAsync("shop.test").AssertPassedAsync(Valid)));
        await ProbeAsync("shop.co.test").AssertPassedAsync(Valid);
        await ProbeAsync("shop.taco.test").AssertPassedAsync(Valid);
        await ProbeAsync("shop.invalid")
            .AssertSkippedAsync("IANA lists no RDAP service for .invalid; if the registry has one, set rdap-url");
        _time.Advance(TimeSpan.FromHours(22));
        await ProbeAsync("shop.test").AssertPassedAsync(Valid);

        Assert.Equal(
            ["/tld/domain/shop.test", "/co/domain/shop.co.test", "/tld/domain/shop.taco.test"], _registry.Requests.Select(r => r.Target));
        Assert.Single(_bootstrap.Requests);
        _time.Advance(TimeSpan.FromHours(2));
        await ProbeAsync("shop.test");
        Assert.Equal((2, 4), (_bootstrap.Requests.Count, _registry.Requests.Count));
    }

    [Fact]
    public async Task Warns_before_expiry_and_notices_a_renewal_within_an_hour()
    {
        _response.Body = CreateDomain("2030-01-11T14:00:00.5+02:00");
        var result = await ProbeAsync("shop.test").AssertPassedAsync("domain expires in 10 days, on 2030-01-11");
        Assert.Equal(CheckWarningKind.Domain, result.Warning.Kind);

        _response.Body = CreateDomain("2031-01-01T00:00:00Z");
        _time.Advance(TimeSpan.FromHours(1));
        Assert.Null((await ProbeAsync("shop.test").AssertPassedAsync(Valid)).Warning);
    }

    [Theory]
    [InlineData("2029-12-30T00:00:00Z", "active", "domain expired 2 days ago, on 2029-12-30")]
    [InlineData("2031-01-01T00:00:00Z", "client hold", "domain has the status \"client hold\"")]
    public async Task Fails_if_the_domain_is_expired_or_suspended(string expiration, string status, string reason)
    {
        _response.Body = CreateDomain(expiration, status);
        await ProbeAsync("shop.test").AssertFailedAsync(reason);
    }

    [Theory]
    [InlineData("404 Not Found", "", "shop.test is not registered according to 127.0.0.1", CheckOutcome.Failed)]
    [InlineData("500 Error", "", "RDAP lookup at 127.0.0.1: status 500 Error")]
    [InlineData("200 OK", "{}", "RDAP lookup at 127.0.0.1: response is not a domain object")]
    [InlineData("200 OK", "<html>", "RDAP lookup at 127.0.0.1: response is not JSON")]
    public async Task Failed_lookup_is_not_repeated_at_once(
        string status, string body, string reason, CheckOutcome outcome = CheckOutcome.NotRun)
    {
        _response = (status, body);
        await ProbeAsync("shop.test");
        _time.Advance(TimeSpan.FromMinutes(14));
        var result = await ProbeAsync("shop.test");

        Assert.Equal((outcome, outcome == CheckOutcome.NotRun, 1), (result.Outcome, result.Inconclusive, _registry.Requests.Count));
        Assert.StartsWith(reason, result.Reason, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Retry_after_pauses_all_lookups_at_the_server_and_the_last_response_is_used_for_a_week()
    {
        const string RateLimited = "RDAP lookup at 127.0.0.1: status 429 Too Many Requests";
        await ProbeAsync("shop.test").AssertPassedAsync(Valid);
        _response = ("429 Too Many Requests\r\nRetry-After: 7200", "");
        _time.Advance(TimeSpan.FromDays(1));
        await ProbeAsync("shop.test").AssertPassedAsync("domain expires in 363 days, on 2031-01-01");
        _time.Advance(TimeSpan.FromHours(1));
        await ProbeAsync("shop.test").AssertPassedAsync("domain expires in 363 days, on 2031-01-01");
        await ProbeAsync("other.test").AssertSkippedAsync(RateLimited);
        Assert.Equal(2, _registry.Requests.Count);

        _time.Advance(TimeSpan.FromDays(6));
        await ProbeAsync("shop.test").AssertSkippedAsync(RateLimited);
    }

    private static string CreateDomain(string expiration, string status = "client transfer prohibited") => $$"""
        {"rdapConformance": ["rdap_level_0"], "objectClassName": "domain", "ldhName": "shop.test", "status": ["{{status}}"], "events": [
          {"eventAction": "registration", "eventDate": "2001-01-01T00:00:00Z"}, {"eventAction": "expiration", "eventDate": "{{expiration}}"}
        ]}
        """;

    private Task<CheckResult> ProbeAsync(string domain) => _prober.ProbeAsync(
        ProbeHelpers.CreateTask(CheckKind.Domain, domain, t => t.Domain = new() { MinDaysValid = 30 }));
}
