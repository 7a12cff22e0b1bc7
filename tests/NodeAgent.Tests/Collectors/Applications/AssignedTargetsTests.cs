using ClusterMonitor.NodeAgent.Collectors.Applications;
using ClusterMonitor.NodeAgent.Tests.Checks;

namespace ClusterMonitor.NodeAgent.Tests.Collectors.Applications;

public sealed class AssignedTargetsTests : IDisposable
{
    private const string Url = "prometheus = \"https://shop.invalid\"";

    private readonly TemporaryFolder _folder = new();
    private readonly List<string> _log = [];

    private string CacheFile => _folder.File(AssignedTargets.FileName);

    [Theory]
    [InlineData(Url + ", token = \"file:FILE\"", "must be the secret itself")]
    [InlineData(Url + ", user = a, password = \"env:PATH\"", "must be the secret itself")]
    [InlineData(Url + ", token = ${PATH}", "PATH")]
    [InlineData(Url + "\ninclude \"FILE\"", "include")]
    [InlineData(Url + ", tls-ca = \"FILE\"", "tls-ca is not a setting")]
    [InlineData(Url + ", tls-certificate = \"FILE\"", "tls-certificate is not a setting")]
    [InlineData(Url + ", tls-key = \"FILE\"", "tls-key is not a setting")]
    [InlineData("prometheus = \"FILE\"", "must be an http or https URL")]
    [InlineData("prometheus = \"file://FILE\"", "must be an http or https URL")]
    [InlineData("redis = \"FILE\"", "redis is not a setting")]
    [InlineData("kubernetes = \"https://cluster.invalid\"", "kubernetes is not a setting")]
    [LinuxOnly]
    public void References_to_local_resources_are_rejected(string settings, string error)
    {
        File.WriteAllText(_folder.File("secret.conf"), "token = secret");
        var targets = Create();

        targets.Assign("a", Assignment(("shop", settings.Replace("FILE", _folder.File("secret.conf"), StringComparison.Ordinal))));

        Assert.Empty(targets.Current.Targets);
        Assert.Contains(error, Assert.Single(targets.Current.Rejected).Application.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("off", true, "monitor.agent.applications is off")]
    [InlineData("{ shop = off }", true, "monitor.agent.applications.shop is off")]
    [InlineData("on", false, "monitor.agent.checks is off")]
    [InlineData("{ big { " + Url + ", max-series = 7000 } }", true, "max-series raises the total on this node to 9000")]
    public void Local_settings_restrict_targets(string local, bool allowsChecks, string reason)
    {
        var egress = allowsChecks ? EgressPolicy.AllowAll : null;
        var targets = new AssignedTargets(ApplicationHarness.LoadSettings(local), egress, CacheFile, _log.Add);

        targets.Assign("a", Assignment(("shop", Url + ", max-series = 2000")));

        Assert.Empty(targets.Current.Targets);
        Assert.StartsWith(reason, Assert.Single(targets.Current.Rejected).Application.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Target_over_the_limit_does_not_displace_running_targets()
    {
        var targets = Create();
        var existing = Enumerable.Range(0, AssignedTargets.MaxTargets).Select(i => ($"shop-{i}", Url)).ToArray();
        targets.Assign("a", Assignment(existing));

        targets.Assign("a", Assignment([("billing", Url), .. existing]));

        Assert.Equal("billing", Assert.Single(targets.Current.Rejected).Name);

        var restarted = Create();
        restarted.Assign("a", Assignment([("billing", Url), .. existing]));
        Assert.Equal("billing", Assert.Single(restarted.Current.Rejected).Name);
    }

    [Fact]
    public void Raising_max_series_does_not_displace_another_target()
    {
        var targets = Create();
        var shop = ("shop", Url + ", max-series = 4000");
        targets.Assign("a", Assignment(("billing", Url), shop));

        targets.Assign("a", Assignment(("billing", Url + ", max-series = 5000"), shop));

        Assert.Equal("billing", Assert.Single(targets.Current.Rejected).Name);
    }

    [Fact]
    public void Target_on_a_node_without_checks_is_an_error_and_is_not_cached()
    {
        var targets = new AssignedTargets(ApplicationHarness.LoadSettings("on"), egress: null, CacheFile, _log.Add);

        targets.Assign("a", Assignment(("shop", Url + ", token = secret")));

        Assert.True(Assert.Single(targets.Current.Rejected).HasProblem);
        Assert.False(File.Exists(CacheFile));
    }

    [Theory]
    [InlineData("secret\\n")]
    [InlineData("sécret")]
    public void Token_that_is_not_a_valid_header_value_is_rejected(string token)
    {
        var targets = Create();

        targets.Assign("a", Assignment(("shop", $"{Url}, token = \"{token}\"")));

        Assert.Contains("printable ASCII", Assert.Single(targets.Current.Rejected).Application.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Failed_cache_write_is_reported_and_retried()
    {
        await using var server = new FakeHttpServer((_, _) => ("200 OK", "orders 3\n"));
        var targets = Create();
        using var harness = new ApplicationHarness("", assigned: targets);
        Directory.CreateDirectory(CacheFile);

        targets.Assign("a", Assignment(("shop", $"prometheus = \"{server.Url}\"")));
        await harness.TickAsync(20);
        Assert.Equal(3, harness.GetValue("orders"));
        Assert.Contains("failed to write", Assert.Single(harness.Collector.Errors).Text, StringComparison.Ordinal);
        Assert.Single(_log);

        Directory.Delete(CacheFile);
        await harness.TickAsync(20);
        Assert.Empty(harness.Collector.Errors);
        Assert.Single(Create().Current.Targets);
    }

    [Fact]
    public async Task Allowlist_applies_and_an_edit_keeps_the_series()
    {
        await using var allowed = new FakeHttpServer((_, _) => ("200 OK", "orders 3\n"));
        await using var denied = new FakeHttpServer((_, _) => ("200 OK", "orders 4\n"));
        var targets = Create(EgressPolicy.Parse([new Uri($"{allowed.Url}").Authority], out _));
        using var harness = new ApplicationHarness("", assigned: targets);

        targets.Assign("a", Assignment(("shop", $"prometheus = \"{denied.Url}\"")));
        await harness.TickAsync(2);
        Assert.Contains("is not allowed by monitor.agent.checks", harness.Info.Message, StringComparison.Ordinal);
        Assert.Empty(denied.Requests);

        targets.Assign("a", Assignment(("shop", $"prometheus = \"{allowed.Url}\"")));
        await harness.TickAsync(1);
        Assert.Equal(0, harness.GetValue("application.up"));
        await harness.TickAsync(1);
        Assert.Equal(3, harness.GetValue("orders"));

        targets.Assign("a", Assignment());
        await harness.TickAsync(1);
        Assert.Empty(harness.Lines);
        Assert.Empty(harness.Collector.Descriptors);
    }

    [Theory]
    [InlineData("shop", "", "shop", "replaces the discovered endpoint pdf_exporter")]
    [InlineData("shop", "/metrics?format=text", "shop", "replaces the discovered endpoint pdf_exporter")]
    [InlineData("shop", "/probe", "pdf_exporter,shop", "^$")]
    [InlineData("pdf_exporter", "/probe", "pdf_exporter", "if they differ, rename the target")]
    [LinuxOnly]
    public async Task Target_replaces_a_discovered_endpoint_with_a_notice(string name, string path, string expectedNames, string pattern)
    {
        await using var server = new FakeHttpServer((_, _) => ("200 OK", "orders 3\n"));
        var authority = $"127.0.0.1:{new Uri($"{server.Url}").Port}";
        using var host = new DiscoveryHost();
        host.AddProcess(10, "pdf_exporter", authority);
        var targets = Create();
        using var harness = new ApplicationHarness("", host: host, assigned: targets);
        await harness.TickAsync(3);
        Assert.Equal("pdf_exporter", Assert.Single(harness.Lines).Name);

        targets.Assign("a", Assignment((name, $"prometheus = \"http://{authority}{path}\"")));
        await harness.TickAsync(3);

        Assert.Equal(expectedNames.Split(','), harness.Lines.Select(line => line.Name));
        Assert.Matches(pattern, harness.Lines.Single(line => line.Name == name).Application.Message);
    }

    [Fact]
    public async Task Redirect_to_another_origin_is_not_followed()
    {
        await using var other = new FakeHttpServer((_, _) => ("200 OK", "orders 3\n"));
        await using var server = new FakeHttpServer((_, _) => ($"302 Found\r\nLocation: {other.Url}", ""));
        var targets = Create();
        using var harness = new ApplicationHarness("", assigned: targets);

        targets.Assign("a", Assignment(("shop", $"prometheus = \"{server.Url}\", token = secret")));
        await harness.TickAsync(2);

        Assert.Contains("another origin", harness.Info.Message, StringComparison.Ordinal);
        Assert.Empty(other.Requests);
    }

    [Fact]
    public void Connected_seed_with_the_highest_revision_takes_precedence()
    {
        var targets = Create();
        targets.Assign("a", new ScrapeAssignment(Assignment(("new", Url))) { Revision = 2 });
        targets.Assign("b", new ScrapeAssignment(Assignment(("old", Url))) { Revision = 1 });
        Assert.Equal("new", Assert.Single(targets.Current.Targets).Name);

        targets.OnDisconnected("a");
        targets.OnDisconnected("b");

        Assert.Equal("old", Assert.Single(targets.Current.Targets).Name);
    }

    [Fact]
    public void Cache_is_private_and_is_replaced_by_the_first_assignment()
    {
        Create().Assign("a", new ScrapeAssignment(Assignment(("shop", Url))) { Revision = 2 });
        Assert.False(FileModes.IsMorePermissiveThan(CacheFile, FileModes.OwnerFile));
        var restarted = Create();
        Assert.Single(restarted.Current.Targets);

        restarted.Assign("b", Assignment());

        Assert.Empty(Create().Current.Targets);
    }

    [Fact]
    public void Corrupt_cache_is_reported_once()
    {
        File.WriteAllBytes(CacheFile, [0x0A, 0x7F]);

        Create().Assign("a", Assignment());

        Assert.Empty(Create().Current.Targets);
        Assert.StartsWith("Failed to read", Assert.Single(_log), StringComparison.Ordinal);
    }

    public void Dispose() => _folder.Dispose();

    private static ScrapeAssignment Assignment(params (string Name, string Settings)[] targets) =>
        new() { Targets = { targets.ToDictionary() } };

    private AssignedTargets Create(EgressPolicy? egress = null) =>
        new(new ApplicationSettings(IsEnabled: true, [], []), egress ?? EgressPolicy.AllowAll, CacheFile, _log.Add);
}
