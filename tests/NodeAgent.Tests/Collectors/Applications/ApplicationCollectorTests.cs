using ClusterMonitor.NodeAgent.Collectors.Applications;
using static ClusterMonitor.Messages.ApplicationState;

namespace ClusterMonitor.NodeAgent.Tests.Collectors.Applications;

public sealed class ApplicationCollectorTests
{
    [Fact]
    public async Task Reader_that_blocks_does_not_delay_samples_and_times_out()
    {
        using var release = new ManualResetEventSlim();
        var type = DelegateReader.CreateType("test", (_, _, _) =>
        {
            release.Wait(CancellationToken.None);
            return Task.CompletedTask;
        });
        using var agent = new ApplicationHarness("app { test = db.test, timeout = 100ms }", [type]);
        agent.Sample();
        Assert.Equal(ApplicationPending, agent.Info.State);

        await agent.Collector.PendingWork;
        agent.Sample();
        Assert.Equal((ApplicationTimedOut, "no response within 100ms"), (agent.Info.State, agent.Info.Message));
        Assert.Equal(0, agent.GetValue("application.up"));
        release.Set();
    }

    [Theory]
    [InlineData("redis = \"127.0.0.1:PORT\"")]
    [InlineData("haproxy = \"127.0.0.1:PORT\"")]
    [InlineData("nginx = \"http://127.0.0.1:PORT/\"")]
    [InlineData("apache = \"https://127.0.0.1:PORT/\"")]
    public async Task Server_that_hangs_times_out(string address)
    {
        await using var server = new ScriptedServer(connection => connection.StallAsync());
        using var agent = new ApplicationHarness(
            $"app {{ {address.Replace("PORT", $"{server.Port}", StringComparison.Ordinal)}, timeout = 200ms }}");
        await agent.TickAsync(2);
        Assert.Equal((ApplicationTimedOut, "timed out"), (agent.Info.State, agent.Reason));
    }

    [Theory]
    [InlineData("500 Secret", "HTTP 500")]
    [InlineData("302 Found", "HTTP 302")]
    [InlineData("200 OK", "invalid response")]
    public async Task Reason_contains_no_text_from_the_server(string status, string reason)
    {
        await using var server = FakeHttpServer.WithResponse(status, "secret");
        using var agent = new ApplicationHarness($"app.nginx = \"{server.Url}\"");
        await agent.TickAsync(2);
        Assert.Equal(reason, agent.Reason);
    }

    [Theory]
    [InlineData(-1)]
    [InlineData(1)]
    public async Task Clock_adjustment_does_not_affect_rates(int hours)
    {
        var total = 0;
        await using var server = new FakeHttpServer((_, _) => ("200 OK", $"orders_total {total += 30}\nprocess_start_time_seconds 9\n"));
        using var agent = new ApplicationHarness($"app = \"{server.Url}\"");
        await agent.TickAsync(2);
        agent.Clock.AdjustWallClock(TimeSpan.FromHours(hours));
        await agent.TickAsync(15);
        Assert.Equal(2, agent.GetValue("orders_total.rate"));
    }

    [Fact]
    public async Task Restart_between_polls_has_no_rate_even_if_the_counter_is_higher()
    {
        var polls = new Queue<(double Uptime, double Total)>([(100, 10), (110, 30), (4, 500), (14, 550)]);
        var type = DelegateReader.CreateType("test", (_, reading, _) =>
        {
            (reading.UptimeSeconds, var total) = polls.Dequeue();
            reading.AddCounter("test.requests", "{request}", total);
            return Task.CompletedTask;
        });
        using var agent = new ApplicationHarness("app { test = db.test, interval = 10s }", [type]);
        await agent.TickAsync(2);
        foreach (var rate in new[] { 2, double.NaN, 5 })
        {
            await agent.TickAsync(10);
            Assert.Equal(rate, agent.GetValue("test.requests.rate", "app"));
        }
    }

    [Theory]
    [InlineData("# TYPE pg_up gauge\npg_up 0\n", 0)]
    [InlineData("mongodb_up{cluster_role=\"mongod\"} 0\n", 0)]
    [InlineData("haproxy_up 1\nhaproxy_server_up{server=\"a\"} 0\nlink_up{port=\"1\"} 0\nlink_up{port=\"2\"} 1\n", 1)]
    [LinuxOnly]
    public async Task Up_gauge_of_an_exporter_is_reported_as_the_state_of_its_target(string metrics, double expected)
    {
        await using var server = FakeHttpServer.WithResponse("200 OK", metrics);
        using var agent = new ApplicationHarness($"app = \"{server.Url}\"");
        await agent.TickAsync(2);
        Assert.Equal((1, expected), (agent.GetValue("application.up"), agent.GetValue("exporter.target.up")));
        Assert.Equal(expected == 0, agent.Info.Message.Contains("_up is 0", StringComparison.Ordinal));
    }

    [Fact]
    [LinuxOnly]
    public async Task Secret_file_is_used_at_the_next_poll_after_it_is_created()
    {
        using var folder = new TemporaryFolder();
        await using var server = FakeHttpServer.WithResponse("200 OK", "queue 1\n");
        using var agent = new ApplicationHarness($"app {{ prometheus = \"{server.Url}\", token = \"file:{folder.File("token")}\" }}");
        await agent.TickAsync(2);
        Assert.Equal(ApplicationLoginRefused, agent.Info.State);
        File.WriteAllText(folder.File("token"), "secret");
        await agent.TickUntilAsync(ApplicationOk, maxSeconds: 15);
    }

    [Fact]
    public async Task Availability_is_unknown_between_refused_logins_if_the_connection_must_not_be_tested()
    {
        var type = DelegateReader.CreateType("db", (_, _, _) => throw new ApplicationStatusException(ApplicationStatus.LoginRefused("no")));
        using var agent = new ApplicationHarness("app { db = \"127.0.0.1:1\" }", [type with { BlocksConnectionTests = true }]);
        await agent.TickAsync(2);
        Assert.Equal((ApplicationLoginRefused, 1), (agent.Info.State, agent.GetValue("application.up")));

        await agent.TickAsync(10);

        Assert.Equal((ApplicationLoginRefused, double.NaN), (agent.Info.State, agent.GetValue("application.up")));
    }

    [Fact]
    public async Task Status_message_does_not_hide_a_series_error()
    {
        await using var server = FakeHttpServer.WithResponse("200 OK", "pg_up 0\nhuge 1e300\n");
        using var agent = new ApplicationHarness($"app = \"{server.Url}\"");
        await agent.TickAsync(2);
        Assert.Matches("pg_up is 0.*huge", agent.Info.Message);
    }

    [Fact]
    [LinuxOnly]
    public async Task Discovered_exporter_that_fails_after_a_restart_is_down()
    {
        var status = "200 OK";
        await using var server = new FakeHttpServer((_, _) => (status, "queue 1\n"));
        using var host = new DiscoveryHost();
        host.AddProcess(20, "queue_exporter", $"127.0.0.1:{new Uri(server.Url).Port}");
        using var agent = new ApplicationHarness("", host: host);
        await agent.TickAsync(3);
        status = "500 Error";
        host.RemoveProcess(20);
        host.AddProcess(21, "queue_exporter", $"127.0.0.1:{new Uri(server.Url).Port}");
        await agent.TickAsync(65);
        Assert.Equal((ApplicationInvalidResponse, 0), (agent.Info.State, agent.GetValue("application.up")));
    }

    [Fact]
    public async Task Unreadable_secret_is_reported_without_connecting()
    {
        await using var server = new ScriptedServer(connection => connection.StallAsync());
        using var agent = new ApplicationHarness($"app {{ redis = \"127.0.0.1:{server.Port}\", password = \"env:UNSET\" }}");
        await agent.TickAsync(2);
        Assert.Equal(
            ["app (login refused: secret env:UNSET is empty or not set; set it on the agent host)"],
            agent.Collector.Errors.Select(e => e.Text));
        Assert.Equal((0, double.NaN), (server.ConnectionCount, agent.GetValue("application.up")));
    }

    [Theory]
    [InlineData("on", true)]
    [InlineData("off", false)]
    [InlineData("{}", true)]
    public void Setting_is_a_switch_or_a_block(string value, bool isEnabled) =>
        Assert.Equal(isEnabled, ApplicationHarness.LoadSettings(value).IsEnabled);

    [Theory]
    [InlineData("maybe", "applications must be on, off, or a block of applications")]
    [InlineData("{ a {} }", "applications.a: missing address; set one of ")]
    [InlineData("{ a.reddis = b }", "did you mean")]
    [InlineData("{ a { redis = b, nginx = \"http://b\" } }", "set only one of redis, nginx")]
    [InlineData("{ a { redis = b, pasword = c } }", "unknown key \"monitor.agent.applications.a.pasword\"")]
    [InlineData("{ a.redis = \"redis://:hunter2@b\" }", "a.redis must be HOST:PORT or the absolute path of a socket")]
    [InlineData("{ a.nginx = \"b:80\" }", "a.nginx must be an http or https URL")]
    [InlineData("{ a.nginx = \"http://u:hunter2@b\" }", "must not contain credentials")]
    [InlineData("{ a { nginx = \"http://b\", password = hunter2 } }", "missing key \"user\"")]
    [InlineData("{ a { nginx = \"http://b\", user = u, token = hunter2 } }", "either token or user")]
    [InlineData("{ a { nginx = \"http://b\", tls-ca = /ca.pem } }", "require an https URL")]
    [InlineData("{ a { redis = b, tls-key = /key.pem } }", "missing key \"tls-certificate\"")]
    [InlineData("{ a { redis = b, password = \"file:relative\" } }", "must be a secret reference")]
    [InlineData("{ a { redis = b, interval = 5ms } }", "between 1s and 1h")]
    [InlineData("{ a { redis = b, max-series = 2000 } }", "unknown key")]
    [InlineData("{ a { haproxy = \"b:1\", max-series = 8001 } }", "8000")]
    [InlineData("{ a { haproxy = \"b:1\", max-series = 5000 }, c { haproxy = \"b:1\", max-series = 5000 } }", "the maximum is 8000")]
    public void Invalid_setting_is_reported_with_its_position_and_without_secrets(string value, string message)
    {
        var error = Assert.Throws<UserError>(() => ApplicationHarness.LoadSettings(value));
        Assert.Contains("agent.conf:1:", error.Message, StringComparison.Ordinal);
        Assert.Contains(message, error.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("hunter2", error.Message, StringComparison.Ordinal);
    }
}
