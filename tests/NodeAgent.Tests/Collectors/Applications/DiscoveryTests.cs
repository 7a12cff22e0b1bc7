using System.Collections.Concurrent;
using ClusterMonitor.NodeAgent.Collectors.Applications;
using ClusterMonitor.NodeAgent.Collectors.Applications.Discovery;
using ClusterMonitor.NodeAgent.Helper;
using ClusterMonitor.NodeAgent.Tests.Helper;
using static ClusterMonitor.Messages.ApplicationState;

namespace ClusterMonitor.NodeAgent.Tests.Collectors.Applications;

/// <summary>The readers in these tests record their addresses instead of connecting to them.</summary>
[LinuxOnly]
public sealed class DiscoveryTests : IDisposable
{
    private readonly DiscoveryHost _host = new();
    private readonly ConcurrentBag<string> _polledAddresses = [];
    private bool _isResponding = true;

    public void Dispose() => _host.Dispose();

    [Fact]
    public async Task Host_without_applications_has_no_series_and_creates_no_reader()
    {
        _host.AddProcess(10, "cupsd", "0.0.0.0:6379 0.0.0.0:9100");
        _host.AddProcess(11, "cache-server", "");
        using var agent = await StartAgentAsync();
        Assert.Empty(agent.Lines);
        Assert.Empty(agent.Schema.Descriptors);
        Assert.Empty(agent.Collector.Errors);
        Assert.Empty(_polledAddresses);
    }

    [Fact]
    public async Task Only_the_sockets_of_recognized_main_processes_are_used()
    {
        _host.AddProcess(10, "cupsd", "0.0.0.0:631");
        _host.AddProcess(20, "cache-server", "0.0.0.0:7001");
        _host.AddProcess(21, "cache-server", "0.0.0.0:7002", parent: 20);
        _host.AddProcess(30, "prometheus-queue-exporter", "192.0.2.7:9500");
        using var agent = await StartAgentAsync();
        Assert.Equal(["cache 127.0.0.1:7001", "prometheus-queue-exporter 192.0.2.7:9500"], Describe(agent));
        Assert.All(agent.Lines, line => Assert.True(line.Application.Discovered));
    }

    [Fact]
    public async Task Application_that_starts_later_is_found_within_90_seconds_and_names_are_stable()
    {
        _host.AddProcess(20, "cache-server", "127.0.0.1:7002");
        _host.AddProcess(21, "cache-server", "127.0.0.1:6379");
        using var agent = await StartAgentAsync();
        _host.RemoveProcess(20);
        _host.AddProcess(22, "cache-server", "127.0.0.1:7001");
        _host.AddProcess(23, "cache-server", "127.0.0.1:7002");
        await agent.TickAsync(62);
        Assert.Equal(["cache 127.0.0.1:6379", "cache-7001 127.0.0.1:7001", "cache-7002 127.0.0.1:7002"], Describe(agent));
    }

    [Theory]
    [InlineData("cache = off", "")]
    [InlineData("cache-7002 = off", "cache-7001")]
    [InlineData("sessions.cache = \"localhost:7002\"", "cache-7001 sessions")]
    [InlineData("cache-7001.cache = \"db.test:1\"", "cache-7001 cache-7002")]
    public async Task Config_entry_hides_or_replaces_a_discovered_application(string config, string names)
    {
        _host.AddProcess(20, "cache-server", "127.0.0.1:7001");
        _host.AddProcess(21, "cache-server", "127.0.0.1:7002");
        using var agent = await StartAgentAsync(config);
        Assert.Equal(names, string.Join(' ', agent.Lines.Select(line => line.Name)));
    }

    [Fact]
    public async Task Unprivileged_agent_asks_the_helper_once_for_the_sockets()
    {
        _host.IsPrivileged = false;
        _host.AddProcess(10, "cupsd", "0.0.0.0:631");
        _host.AddProcess(20, "cache-server", "0.0.0.0:7001");
        using var helper = new FakeHelperHost(_host.Root, "sockets");
        using var agent = await StartAgentAsync();
        await agent.TickAsync(130);
        Assert.Equal(["cache 127.0.0.1:7001"], Describe(agent));
        Assert.True(SpinWait.SpinUntil(() => helper.ResponseCount == 1, TimeSpan.FromSeconds(10)));
        await Assert.ThrowsAsync<HelperException>(() => new HelperClient(_host.Root, TimeProvider.System).RequestAsync("sockets", "../1"));
    }

    [Fact]
    public async Task Unprivileged_agent_without_the_helper_shows_the_config_to_add()
    {
        _host.IsPrivileged = false;
        _host.AddProcess(20, "cache-server", "0.0.0.0:6379");
        using var agent = await StartAgentAsync();
        Assert.Equal((ApplicationNeedsSetup, double.NaN), (agent.Info.State, agent.GetValue("application.up")));
        Assert.StartsWith("cannot determine the ports of process 20", agent.Info.Message, StringComparison.Ordinal);
        Assert.Equal("monitor.agent.applications.cache {\n  cache = \"HOST:PORT\"\n}", agent.Info.Setup);
        Assert.Empty(_polledAddresses);
    }

    [Fact]
    public async Task Process_without_a_known_port_is_ignored_while_it_is_starting()
    {
        // The start time of a fake process is its PID, in hundredths of a second.
        _host.IsPrivileged = false;
        _host.AddProcess(20, "cache-server", "127.0.0.1:7001");
        _host.AddProcess(9_999, "cache-server", "");
        _host.Tree.WithFile("proc/uptime", "100.00 0.00\n");
        using var agent = await StartAgentAsync();
        Assert.Equal("cache", Assert.Single(agent.Lines).Name);

        _host.Tree.WithFile("proc/uptime", "160.00 0.00\n");
        await agent.TickAsync(60);
        Assert.Equal(2, agent.Lines.Count);
    }

    [Fact]
    public async Task Process_without_a_known_port_is_listed_if_the_uptime_is_virtualized()
    {
        _host.IsPrivileged = false;
        _host.AddProcess(20, "cache-server", "127.0.0.1:7001");
        _host.AddProcess(9_999, "cache-server", "");
        _host.Tree.WithFile("proc/uptime", "50.00 0.00\n");
        using var agent = await StartAgentAsync();
        Assert.Equal(2, agent.Lines.Count);
    }

    [Fact]
    public async Task Config_entry_still_replaces_a_server_whose_port_is_unknown_after_a_restart()
    {
        _host.AddProcess(20, "cache-server", "127.0.0.1:7001");
        _host.AddProcess(21, "cache-server", "127.0.0.1:7002");
        using var agent = await StartAgentAsync("sessions.cache = \"localhost:7002\"");
        _host.IsPrivileged = false;
        _host.RemoveProcess(21);
        _host.AddProcess(22, "cache-server", "127.0.0.1:7002");
        await agent.TickAsync(130);
        Assert.Equal(["cache-7001 127.0.0.1:7001", "sessions localhost:7002"], Describe(agent));
    }

    [Fact]
    public async Task Server_that_has_closed_its_ports_to_exit_does_not_need_setup()
    {
        _host.AddProcess(20, "cache-server", "127.0.0.1:7001");
        using var agent = await StartAgentAsync();
        _host.IsPrivileged = false;
        _host.RemoveProcess(20);
        _host.AddProcess(20, "cache-server", "");
        _host.AddProcess(10, "cupsd", "0.0.0.0:631");
        await agent.TickAsync(60);
        Assert.Equal(ApplicationStopped, agent.Info.State);
    }

    [Fact]
    public async Task Container_is_reached_at_its_bridge_address_or_published_port()
    {
        _host.AddContainer(20, "cache-server", "0.0.0.0:6379", "172.17.0.5", CreateContainer('a', "bridged"));
        _host.AddContainer(21, "cache-server", "0.0.0.0:6379", "10.0.2.100", CreateContainer('b', "published") with
        {
            PublishedPorts = [new PublishedPort(6379, "127.0.0.1", 16379)],
        });
        _host.AddContainer(22, "cache-server", "0.0.0.0:6379", "10.0.2.100", CreateContainer('c', "rootless"));
        _host.AddContainer(23, "cache-server", "127.0.0.1:6379", "172.17.0.6", CreateContainer('d', "unexposed"));
        _host.AddContainer(24, "java", "0.0.0.0:8080", "172.17.0.7", CreateContainer('e', "labeled") with
        {
            Labels = new Dictionary<string, string> { ["prometheus.io/scrape"] = "true" },
        });
        _host.AddContainer(25, "java", "0.0.0.0:8080", "172.17.0.8", CreateContainer('f', "unlabeled"));
        using var agent = await StartAgentAsync();
        Assert.Equal(
            ["bridged 172.17.0.5:6379", "labeled 172.17.0.7:8080", "published 127.0.0.1:16379", "rootless ", "unexposed "],
            Describe(agent));
        Assert.All(agent.Lines, line => Assert.Equal(line.Name, line.Application.Container));
        Assert.Equal(ApplicationNeedsSetup, agent.Lines[^1].Application.State);
    }

    [Fact]
    public async Task Config_entry_with_the_published_port_replaces_a_bridged_container()
    {
        var container = CreateContainer('a', "bridged") with { PublishedPorts = [new PublishedPort(6379, "127.0.0.1", 16379)] };
        _host.AddContainer(20, "cache-server", "0.0.0.0:6379", "172.17.0.2", container);
        using var agent = await StartAgentAsync("sessions.cache = \"localhost:16379\"");
        Assert.Equal("sessions", Assert.Single(agent.Lines).Name);
    }

    [Theory]
    [InlineData("172.17.0.2:80", "\"127.0.0.1:8000\"\n}")]
    [InlineData("http://172.17.0.2:80/status", "\"http://127.0.0.1:8000/status\"\n}")]
    [InlineData("172.17.0.2:8080", "\"172.17.0.2:8080\"\n  # This address can change")]
    public void Snippet_for_a_container_prefers_the_published_port(string address, string expected)
    {
        var target = new ApplicationTarget("web", HaproxyReader.Type,
        [
            new("172.17.0.2", 80) { IsContainerAddress = true, Published = new("127.0.0.1", 8000) },
            new("172.17.0.2", 8080) { IsContainerAddress = true },
        ]);
        Assert.Contains(expected, target.FormatConfig(address), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Rootless_container_in_the_subnet_of_a_host_bridge_is_reached_at_its_published_port()
    {
        var container = CreateContainer('a', "rootless") with { PublishedPorts = [new PublishedPort(6379, "127.0.0.1", 16379)] };
        _host.AddContainer(
            20, "cache-server", "0.0.0.0:6379", "172.17.0.2", container, "user.slice/user-1000.slice/user@1000.service/user.slice");
        using var agent = await StartAgentAsync();
        Assert.Equal(["rootless 127.0.0.1:16379"], Describe(agent));
    }

    [Theory]
    [InlineData("""{"host_ip":"","container_port":80,"host_port":7100,"range":2,"protocol":"tcp"}""", "80:7100 81:7101")] // Podman 4.3
    [InlineData("""{"host_ip":"","container_port":80,"host_port":7100,"range":1,"protocol":"udp"}""", "")]
    [InlineData("""{"IP":"0.0.0.0","PrivatePort":80,"PublicPort":7100,"Type":"tcp"}""", "80:7100")]
    public void Port_mapping_yields_each_published_tcp_port(string json, string expected)
    {
        using var mapping = System.Text.Json.JsonDocument.Parse(json);
        var ports = ContainerEngineScanner.ParsePublishedPorts(mapping.RootElement);
        Assert.Equal(expected, string.Join(' ', ports.Select(p => $"{p.ContainerPort}:{p.HostPort}")));
    }

    [Fact]
    public void Labels_and_ports_survive_the_helper_protocol()
    {
        var container = CreateContainer('a', "shop") with
        {
            Labels = new Dictionary<string, string> { ["prometheus.io/port"] = "8080" },
            PublishedPorts = [new PublishedPort(8080, "127.0.0.1", 80)],
        };
        var parsed = Assert.Single(EngineReport.Parse(new EngineReport([container]).ToLines()).Containers);
        Assert.Equal(container.Labels.ToList(), parsed.Labels.ToList());
        Assert.Equal(container.PublishedPorts, parsed.PublishedPorts);
    }

    [Fact]
    public async Task Unexpected_exit_is_reported_until_the_application_returns_or_is_dismissed()
    {
        _host.AddProcess(20, "cache-server", "127.0.0.1:7001", cgroup: "system.slice/supervisor.service");
        using var agent = await StartAgentAsync();
        await ExitAsync(agent, 20);
        Assert.Equal((ApplicationStopped, 0), (agent.Info.State, agent.GetValue("application.up")));
        Assert.Equal("process exited", agent.Reason);
        _polledAddresses.Clear();
        await agent.TickAsync(30);
        Assert.Empty(_polledAddresses);

        _isResponding = true;
        _host.AddProcess(21, "cache-server", "127.0.0.1:7005");
        await agent.TickAsync(13);
        Assert.Equal(["cache 127.0.0.1:7005"], Describe(agent));
        Assert.Equal(1, agent.GetValue("application.up"));

        await ExitAsync(agent, 21);
        agent.Clock.Advance(TimeSpan.FromDays(2));
        await agent.TickAsync(30);
        Assert.Equal(ApplicationStopped, agent.Info.State);

        Assert.True(_host.ExitedApplications.Remove("cache"));
        await agent.TickAsync(13);
        Assert.Empty(agent.Lines);
        Assert.Empty(_host.ExitedApplications.Read());
    }

    [Fact]
    public async Task Exited_application_stays_down_after_an_agent_restart_although_a_sibling_is_running()
    {
        _host.AddProcess(20, "cache-server", "127.0.0.1:6379");
        _host.AddProcess(21, "cache-server", "127.0.0.1:6380");
        await RunAgentUntilExitAsync(20);

        using var agent = await StartAgentAsync(seconds: 1);
        Assert.Equal(0, agent.GetValue("application.up"));
        await agent.TickAsync(30);
        Assert.Equal([("cache", "stopped"), ("cache-6380", "ok")], agent.Lines.Select(line => (line.Name, line.State)));

        _host.AddProcess(22, "cache-server", "127.0.0.1:6379");
        await agent.TickAsync(13);
        Assert.Equal([("cache", "ok"), ("cache-6380", "ok")], agent.Lines.Select(line => (line.Name, line.State)));
        Assert.Empty(_host.ExitedApplications.Read());
    }

    [Fact]
    public async Task Application_that_is_stopped_while_the_agent_is_not_running_is_not_down()
    {
        _host.AddProcess(20, "cache-server", "127.0.0.1:6379");
        (await StartAgentAsync()).Dispose();
        _host.RemoveProcess(20);

        using var agent = await StartAgentAsync();

        Assert.Empty(agent.Lines);
    }

    [Theory]
    [InlineData("system.slice/cache.service", 0)]
    [InlineData("", 34816)]
    public async Task Application_whose_unit_stopped_or_that_ran_in_a_terminal_is_removed(string cgroup, int terminal)
    {
        _host.AddProcess(20, "cache-server", "127.0.0.1:7001", cgroup: cgroup, terminal: terminal);
        using var agent = await StartAgentAsync();
        File.Delete($"{_host.Root}/sys/fs/cgroup/{cgroup}/cgroup.procs");
        await ExitAsync(agent, 20);
        Assert.Empty(agent.Lines);
        Assert.Empty(agent.Schema.Descriptors);
    }

    [Fact]
    public async Task Connection_error_is_an_outage_only_after_the_application_has_responded()
    {
        _isResponding = false;
        _host.AddProcess(20, "cache-server", "127.0.0.1:7001");
        using var agent = await StartAgentAsync();
        Assert.Equal((ApplicationUnreachable, double.NaN), (agent.Info.State, agent.GetValue("application.up")));
        Assert.False(agent.Lines[0].HasProblem);

        _isResponding = true;
        await agent.TickAsync(5);
        _isResponding = false;
        await agent.TickAsync(5);
        Assert.Equal((true, 0), (agent.Lines[0].HasProblem, agent.GetValue("application.up")));
    }

    [Fact]
    public async Task Applications_over_the_limit_are_reported()
    {
        for (var i = 0; i < ApplicationDiscovery.MaxApplications + 2; i++)
        {
            _host.AddProcess(100 + i, "cache-server", $"127.0.0.1:{7000 + i}");
        }

        using var agent = await StartAgentAsync();
        Assert.Equal(ApplicationDiscovery.MaxApplications, agent.Lines.Count);
        Assert.Equal(
            ["application discovery (2 applications omitted because the limit is 50)"], agent.Collector.Errors.Select(e => e.Text));
    }

    private static ContainerInfo CreateContainer(char digit, string name) => new("docker", new string(digit, 64), name, "", "running", "");

    private static string[] Describe(ApplicationHarness agent) =>
        [.. agent.Lines.Select(line => $"{line.Name} {line.Application.Address}")];

    private Task ExitAsync(ApplicationHarness agent, int pid)
    {
        _host.RemoveProcess(pid);
        _isResponding = false;
        return agent.TickAsync(20);
    }

    private async Task RunAgentUntilExitAsync(int pid)
    {
        using var agent = await StartAgentAsync();
        await ExitAsync(agent, pid);
        _isResponding = true;
    }

    private async Task<ApplicationHarness> StartAgentAsync(string config = "", int seconds = 3)
    {
        var cache = DelegateReader.CreateType("cache", (target, reading, _) =>
        {
            _polledAddresses.Add(reading.Address = target.Addresses[0].ToString());
            reading.AddGauge("test.value", "1", _isResponding ? 1 : throw new IOException("connection refused"));
            return Task.CompletedTask;
        });
        var exporter = cache with
        {
            Name = "exporter",
            MatchesProgram = name => name.EndsWith("exporter", StringComparison.Ordinal),
            MatchesLabels = labels => labels.ContainsKey("prometheus.io/scrape"),
            IsNamedAfterProgram = true,
        };
        var agent = new ApplicationHarness(config, [cache with { MatchesProgram = name => name == "cache-server" }, exporter], _host);
        await agent.TickAsync(seconds);
        return agent;
    }
}
