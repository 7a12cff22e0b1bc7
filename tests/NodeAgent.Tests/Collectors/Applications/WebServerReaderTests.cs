using System.Net.Sockets;
using ClusterMonitor.NodeAgent.Helper;
using ClusterMonitor.NodeAgent.Tests.Helper;
using static ClusterMonitor.Messages.ApplicationState;

namespace ClusterMonitor.NodeAgent.Tests.Collectors.Applications;

[LinuxOnly]
public sealed class WebServerReaderTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly DiscoveryHost _host = new();
    private readonly HttpClient _client = new(new SocketsHttpHandler { UseProxy = false });
    private readonly int _port = ServerProcess.GetFreePort();

    public void Dispose()
    {
        _client.Dispose();
        _host.Dispose();
        _folder.Dispose();
    }

    [FactRequires("nginx")]
    public async Task Nginx_status_page_is_found_in_its_config_without_other_requests()
    {
        File.WriteAllText(_folder.File("status.inc"), $$"""
            server { # location /commented { stub_status; }
                listen 127.0.0.1:{{_port}}; server_name *.test status.test;
                location = "/internal/stats" { stub_status; }
            }
            """);
        using var server = StartNginx("include *.inc;");
        using var agent = await DiscoverAsync(server);
        Assert.Equal((ApplicationOk, $"http://127.0.0.1:{_port}/internal/stats"), (agent.Info.State, agent.Info.Address));
        Assert.Equal(1, agent.GetValue("nginx.requests"));

        await SendRequestsAsync(9);
        await agent.TickAsync(5);
        Assert.Equal(2, agent.GetValue("nginx.requests.rate"));
        Assert.Equal((2, 1), (agent.GetValue("nginx.connections.active"), agent.GetValue("nginx.connections.count", "waiting")));
        Assert.Equal(0, agent.GetValue("nginx.connections.dropped"));
    }

    [FactRequires("nginx")]
    public async Task Nginx_without_a_status_page_gets_no_requests_and_the_snippet_enables_it()
    {
        using var server = StartNginx("include *.inc;");
        using var agent = await DiscoverAsync(server);
        Assert.Equal((ApplicationNeedsSetup, 1), (agent.Info.State, agent.GetValue("application.up")));
        Assert.Empty(File.ReadAllText(_folder.File("access.log")));

        var statusPort = ServerProcess.GetFreePort();
        File.WriteAllText(_folder.File("status.inc"), agent.Info.Setup.Replace("18080", $"{statusPort}", StringComparison.Ordinal));
        ServerProcess.Run("nginx", "-e", "stderr", "-c", _folder.File("nginx.conf"), "-s", "reload");
        server.WaitForPort(statusPort);
        await agent.TickAsync(62);
        Assert.Equal((ApplicationOk, $"http://127.0.0.1:{statusPort}/stub_status"), (agent.Info.State, agent.Info.Address));
    }

    [FactRequires("nginx kill")]
    public async Task Nginx_without_a_status_page_is_down_while_it_hangs()
    {
        using var server = StartNginx("", global: "master_process off;");
        using var agent = await DiscoverAsync(server);
        await agent.VerifyHangDuringSetupAsync(server, maxSeconds: 62);
    }

    [FactRequires("apache2")]
    public async Task Apache_snippet_enables_the_status_page()
    {
        string setup;
        using (var unconfigured = StartApache(""))
        using (var otherHost = new DiscoveryHost())
        {
            otherHost.Expose(unconfigured, _folder.Path);
            using var firstAgent = new ApplicationHarness("", host: otherHost);
            await firstAgent.TickAsync(3);
            Assert.Equal((ApplicationNeedsSetup, 1), (firstAgent.Info.State, firstAgent.GetValue("application.up")));
            setup = firstAgent.Info.Setup;
        }

        using var server = StartApache(setup);
        using var agent = await DiscoverAsync(server);
        Assert.Equal((ApplicationOk, $"http://127.0.0.1:{_port}/server-status"), (agent.Info.State, agent.Info.Address));
        Assert.Contains($"Apache/{agent.Info.Version} ", ServerProcess.Run("apache2", "-v"), StringComparison.Ordinal);
        Assert.Equal(agent.GetValue("apache.workers.count", "busy") / 50, agent.GetValue("apache.workers.utilization"));

        // Apache counts a request after it has sent the response, so the last one may be missing.
        await SendRequestsAsync(9);
        await agent.TickAsync(5);
        Assert.InRange(agent.GetValue("apache.requests"), 9, 11);
        Assert.InRange(agent.GetValue("apache.request.duration"), 0, 10);
    }

    [FactRequires("haproxy")]
    public async Task Haproxy_is_read_from_the_socket_in_its_config()
    {
        var requestCount = 0;
        await using var backend = new FakeHttpServer((_, _) => (++requestCount == 4 ? "500 Error" : "200 OK", "text"));
        using var server = StartHaproxy($"stats socket {_folder.File("admin.sock")} mode 600 level admin", new Uri(backend.Url).Port);
        using var agent = await DiscoverAsync(server);
        Assert.Equal(ApplicationOk, agent.Info.State);
        Assert.Contains($" {agent.Info.Version} ", ServerProcess.Run("haproxy", "-v"), StringComparison.Ordinal);

        await SendRequestsAsync(4);
        await SendHaproxyCommandAsync("set server spare/a health down");
        await agent.TickAsync(5);
        Assert.Equal(0.8, agent.GetValue("haproxy.backend.requests.rate", "web"));
        Assert.Equal(0.25, agent.GetValue("haproxy.backend.error_ratio", "web"));
        Assert.Equal((1, 0), (agent.GetValue("haproxy.backend.up", "web"), agent.GetValue("haproxy.backend.up", "spare")));
        Assert.Equal(1, agent.GetValue("haproxy.backend.servers", "web", "up"));
        Assert.Equal(0, agent.GetValue("haproxy.backend.servers", "web", "down"));
        Assert.Equal(1, agent.GetValue("haproxy.backend.servers", "spare", "down"));
        Assert.Equal(agent.GetValue("haproxy.connections.count") / 100, agent.GetValue("haproxy.connections.utilization"));
    }

    [FactRequires("haproxy")]
    public async Task Haproxy_counts_the_requests_in_the_queue_of_a_server()
    {
        using var backend = new TcpListener(System.Net.IPAddress.Loopback, 0);
        backend.Start();
        var socket = _folder.File("admin.sock");
        using var server = new ServerProcess(_port, "haproxy", "-db", "-f", WriteConfig("haproxy.cfg", $"""
            global
                stats socket {socket}
            listen sticky
                bind 127.0.0.1:{_port}
                balance source
                server a {backend.LocalEndpoint} maxconn 1
            """));
        using var agent = new ApplicationHarness($"proxy {{ haproxy = \"{socket}\", interval = 1s }}");
        using TcpClient first = new("127.0.0.1", _port), second = new("127.0.0.1", _port), third = new("127.0.0.1", _port);
        await agent.TickAsync(2);
        for (var i = 0; i < 1000 && agent.GetValue("haproxy.backend.queued") < 2; i++)
        {
            await agent.TickAsync(1);
        }

        // The connection that detected the open port can also be waiting.
        Assert.InRange(agent.GetValue("haproxy.backend.queued"), 2, 3);
    }

    [FactRequires("haproxy")]
    public async Task Haproxy_frontend_that_is_paused_or_full_is_reported()
    {
        await using var backend = FakeHttpServer.WithResponse("200 OK");
        var socket = _folder.File("admin.sock");
        using var server = StartHaproxy($"stats socket {socket} level admin", new Uri(backend.Url).Port);
        using var agent = new ApplicationHarness($"proxy {{ haproxy = \"{socket}\", interval = 1s }}");
        await agent.TickAsync(2);
        Assert.Equal(0, agent.GetValue("haproxy.frontends.blocked"));

        await SendHaproxyCommandAsync("disable frontend main");
        await AssertBlockedAsync("paused");

        await SendHaproxyCommandAsync("enable frontend main");
        await SendHaproxyCommandAsync("set maxconn frontend main 1");
        using var client = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        await client.GetStringAsync(new Uri($"http://127.0.0.1:{_port}/"));
        await AssertBlockedAsync("at maxconn");

        async Task AssertBlockedAsync(string reason)
        {
            await agent.TickAsync(2);
            Assert.Equal(1, agent.GetValue("haproxy.frontends.blocked"));
            Assert.Equal($"frontends that accept no connections: main ({reason})", agent.Info.Message);
        }
    }

    [FactRequires("haproxy")]
    public async Task Haproxy_is_read_from_a_configured_socket_or_page_and_through_the_helper()
    {
        await using var backend = FakeHttpServer.WithResponse("200 OK");
        using var server = StartHaproxy($"stats socket {_folder.File("admin.sock")} level user", new Uri(backend.Url).Port);
        using var agent = new ApplicationHarness($$"""
            socket.haproxy = "{{_folder.File("admin.sock")}}"
            page { haproxy = "http://127.0.0.1:{{_port}}/stats", user = monitor, password = secret }
            refused { haproxy = "http://127.0.0.1:{{_port}}/stats", user = monitor, password = wrong }
            """);
        await agent.TickAsync(2);
        Assert.Equal(["refused login refused", "page ok", "socket ok"], agent.Lines.Select(line => $"{line.Name} {line.State}"));
        Assert.Equal((1, 1), (agent.GetValue("haproxy.backend.up", "page", "web"), agent.GetValue("haproxy.backend.up", "socket", "web")));

        _host.Expose(server, _folder.Path);
        using var helper = new FakeHelperHost(_host.Root, "haproxy");
        var response = await new HelperClient(_host.Root, TimeProvider.System).RequestAsync("haproxy", $"{server.Pid}");
        Assert.Contains(response, line => line.StartsWith("web,BACKEND", StringComparison.Ordinal));
    }

    [FactRequires("haproxy")]
    public async Task Haproxy_without_a_stats_socket_needs_setup_and_its_frontends_get_no_requests()
    {
        await using var backend = FakeHttpServer.WithResponse("200 OK");
        using var server = StartHaproxy("", new Uri(backend.Url).Port);
        using var agent = await DiscoverAsync(server);
        Assert.Equal(ApplicationNeedsSetup, agent.Info.State);
        Assert.Contains("stats socket", agent.Info.Setup, StringComparison.Ordinal);
        Assert.Empty(backend.Requests);
    }

    [FactRequires("haproxy")]
    public async Task Haproxy_is_up_while_a_new_stats_socket_awaits_a_reload()
    {
        await using var backend = FakeHttpServer.WithResponse("200 OK");
        using var server = StartHaproxy("", new Uri(backend.Url).Port);
        await File.AppendAllTextAsync(_folder.File("haproxy.cfg"), $"global\n    stats socket {_folder.File("new.sock")}\n");
        using var agent = await DiscoverAsync(server);
        Assert.Equal((ApplicationNeedsSetup, 1), (agent.Info.State, agent.GetValue("application.up")));
        Assert.Equal(
            "no stats socket found; add the snippet to haproxy.cfg if none is configured, then reload HAProxy", agent.Info.Message);
    }

    [FactRequires("haproxy")]
    public async Task Haproxy_is_read_from_the_first_stats_socket_that_exists()
    {
        await using var backend = FakeHttpServer.WithResponse("200 OK");
        using var server = StartHaproxy($"stats socket {_folder.File("admin.sock")}", new Uri(backend.Url).Port);
        var config = await File.ReadAllTextAsync(_folder.File("haproxy.cfg"));
        WriteConfig("haproxy.cfg", $"global\n    stats socket {_folder.File("new.sock")}\n{config}");
        using var agent = await DiscoverAsync(server);
        Assert.Equal(ApplicationOk, agent.Info.State);
    }

    [FactRequires("haproxy kill")]
    public async Task Haproxy_without_a_stats_socket_is_down_while_its_worker_is_suspended_or_not_accepting()
    {
        await using var backend = FakeHttpServer.WithResponse("200 OK");
        using var server = StartHaproxy("master-worker", new Uri(backend.Url).Port, maxConnections: 1);
        await SendRequestsAsync(1);
        var worker = File.ReadAllText($"/proc/{server.Pid}/task/{server.Pid}/children").Trim();
        Directory.CreateSymbolicLink($"{_host.Root}/proc/{worker}", $"/proc/{worker}");
        using var agent = await DiscoverAsync(server);
        Assert.Equal((ApplicationNeedsSetup, 1), (agent.Info.State, agent.GetValue("application.up")));

        ServerProcess.Run("kill", "-STOP", worker);
        Assert.True(SpinWait.SpinUntil(
            () => File.ReadAllText($"/proc/{worker}/status").Contains("(stopped)", StringComparison.Ordinal), TimeSpan.FromSeconds(30)));
        await agent.TickUntilAsync(ApplicationUnreachable, maxSeconds: 62);
        Assert.Equal((0, "process suspended"), (agent.GetValue("application.up"), agent.Reason));
        ServerProcess.Run("kill", "-CONT", worker);
        await agent.TickUntilAsync(ApplicationNeedsSetup, maxSeconds: 6);

        using var accepted = new TcpClient("127.0.0.1", _port);
        using var queued = new TcpClient("127.0.0.1", _port);
        await agent.TickUntilAsync(ApplicationUnreachable, maxSeconds: 122);
        Assert.Equal((0, "not accepting connections"), (agent.GetValue("application.up"), agent.Reason));
        Assert.Single(backend.Requests);
    }

    [FactRequires("haproxy")]
    public async Task Haproxy_backend_is_down_on_a_page_that_hides_servers_in_maintenance()
    {
        await using var backend = FakeHttpServer.WithResponse("200 OK");
        using var server = StartHaproxy($"stats socket {_folder.File("admin.sock")} level admin", new Uri(backend.Url).Port);
        await SendHaproxyCommandAsync("set server spare/a health down");
        using var agent = new ApplicationHarness(
            $$"""page { haproxy = "http://127.0.0.1:{{_port}}/stats;no-maint", user = monitor, password = secret }""");
        await agent.TickAsync(2);
        Assert.Equal(0, agent.GetValue("haproxy.backend.up", "spare"));
    }

    [Fact]
    public async Task Haproxy_in_a_container_gets_only_a_snippet_that_works_in_the_official_image()
    {
        _host.AddContainer(20, "haproxy", "", "172.17.0.5", new ContainerInfo("docker", new string('a', 64), "a", "", "running", ""));
        _host.AddContainer(21, "haproxy", "", "172.17.0.6", new ContainerInfo("docker", new string('b', 64), "b", "", "running", ""));
        _host.Tree.WithFile("proc/20/root/readable", "");
        using var agent = new ApplicationHarness("", host: _host);
        await agent.TickAsync(3);
        Assert.All(agent.Lines, line => Assert.Equal(ApplicationNeedsSetup, line.Application.State));
        Assert.Equal(
            ["global\n    stats socket /var/lib/haproxy/haproxy.sock mode 600 level user", ""],
            agent.Lines.Select(line => line.Application.Setup));
    }

    [Fact]
    public async Task Helper_sends_no_command_to_a_socket_of_another_program()
    {
        _host.AddProcess(2, "haproxy", "");
        _host.AddProcess(Environment.ProcessId, "dockerd", "");
        _host.Tree.WithFile("proc/2/cmdline", "haproxy\0-f\0/haproxy.cfg\0").WithFile("haproxy.cfg", "stats socket /other.sock\n");
        using var other = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        other.Bind(new UnixDomainSocketEndPoint($"{_host.Root}/other.sock"));
        other.Listen();
        var error = await Assert.ThrowsAsync<IOException>(
            () => ReadHaproxyStatsTask.ReadAsync(_host.Root, 2, false, CancellationToken.None));
        Assert.EndsWith("other.sock does not belong to HAProxy", error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("nginx", "200 OK", "<html>Welcome</html>", ApplicationInvalidResponse, "is not a valid nginx status page")]
    [InlineData("nginx", "200 OK", "Active connections: 1", ApplicationInvalidResponse, "incomplete")]
    [InlineData("nginx", "302 Found", "", ApplicationInvalidResponse, "no valid redirect location")]
    [InlineData("apache", "503 Service Unavailable", "", ApplicationInvalidResponse, "HTTP 503")]
    [InlineData("apache", "403 Forbidden", "", ApplicationLoginRefused, "HTTP 403")]
    [InlineData("apache", "200 OK", "BusyWorkers: 1\nScoreboard: W_", ApplicationNeedsSetup, "request metrics require ExtendedStatus")]
    [InlineData("haproxy", "200 OK", "a,b,c", ApplicationInvalidResponse, "does not contain HAProxy statistics")]
    [InlineData("haproxy", "garbage", "", ApplicationInvalidResponse, "invalid status")]
    public async Task Unexpected_response_is_described_in_the_status(
        string type, string status, string body, ApplicationState state, string message)
    {
        await using var server = FakeHttpServer.WithResponse(status, body);
        using var agent = new ApplicationHarness($"app.{type} = \"{server.Url}/status\"");
        await agent.TickAsync(2);
        Assert.Equal(state, agent.Info.State);
        Assert.Contains(message, agent.Info.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Nginx_counts_dropped_connections_only_if_the_difference_persists()
    {
        var totals = new Queue<string>(["10 10", "21 20", "30 30", "45 40", "55 50"]);
        await using var server = new FakeHttpServer((_, _) => (
            "200 OK",
            $"Active connections: 1\nserver accepts handled requests\n {totals.Dequeue()} 9\nReading: 0 Writing: 1 Waiting: 0\n"));
        using var agent = new ApplicationHarness($"app.nginx = \"{server.Url}\"");
        await agent.TickAsync(2);
        foreach (var rate in new[] { 0, 0, 0, 1 })
        {
            await agent.TickAsync(5);
            Assert.Equal(rate, agent.GetValue("nginx.connections.dropped.rate"));
        }
    }

    private async Task<ApplicationHarness> DiscoverAsync(ServerProcess server)
    {
        _host.Expose(server, _folder.Path);
        var agent = new ApplicationHarness("", host: _host);
        await agent.TickAsync(3);
        return agent;
    }

    private async Task SendRequestsAsync(int count)
    {
        for (var i = 0; i < count; i++)
        {
            using var response = await _client.GetAsync($"http://127.0.0.1:{_port}/");
        }
    }

    private async Task SendHaproxyCommandAsync(string command)
    {
        using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        await socket.ConnectAsync(new UnixDomainSocketEndPoint(_folder.File("admin.sock")));
        await socket.SendAsync(Encoding.ASCII.GetBytes(command + "\n"));
        using var reader = new StreamReader(new NetworkStream(socket));
        Assert.Equal("", (await reader.ReadToEndAsync()).Trim());
    }

    private string WriteConfig(string name, string text)
    {
        File.WriteAllText(_folder.File(name), text + "\n");
        return _folder.File(name);
    }

    private ServerProcess StartNginx(string directives, string global = "") => new(
        _port, "nginx", "-e", "stderr", "-c", WriteConfig("nginx.conf", $$"""
        daemon off; pid {{_folder.File("nginx.pid")}}; events {} {{global}}
        http {
            access_log {{_folder.File("access.log")}};
            client_body_temp_path {{_folder.Path}}/t; proxy_temp_path {{_folder.Path}}/t; fastcgi_temp_path {{_folder.Path}}/t;
            uwsgi_temp_path {{_folder.Path}}/t; scgi_temp_path {{_folder.Path}}/t;
            server { listen 127.0.0.1:{{_port}} default_server; return 200 "welcome"; }
            {{directives}}
        }
        """));

    // Apache signals its whole process group when it stops, so NO_DETACH gives it its own session.
    private ServerProcess StartApache(string directives) => new(_port, "apache2", "-DNO_DETACH", "-f", WriteConfig("apache.conf", $"""
        LoadModule mpm_event_module /usr/lib/apache2/modules/mod_mpm_event.so
        LoadModule authz_core_module /usr/lib/apache2/modules/mod_authz_core.so
        LoadModule authz_host_module /usr/lib/apache2/modules/mod_authz_host.so
        LoadModule status_module /usr/lib/apache2/modules/mod_status.so
        Listen 127.0.0.1:{_port}
        ServerName localhost
        User #65534
        Group #65534
        StartServers 1
        MaxRequestWorkers 50
        DefaultRuntimeDir {_folder.Path}
        PidFile {_folder.File("apache.pid")}
        ErrorLog {_folder.File("error.log")}
        {directives}
        """), "-d", _folder.Path);

    private ServerProcess StartHaproxy(string global, int backendPort, int maxConnections = 100) => new(
        _port, "haproxy", "-db", "-f", WriteConfig("haproxy.cfg", $"""
        global
            maxconn {maxConnections}
            {global}
        defaults
            mode http
            timeout client 1m
            timeout server 1m
            timeout connect 1m
        frontend main
            bind 127.0.0.1:{_port}
            stats uri /stats
            stats auth monitor:secret
            default_backend web
        backend web
            server a 127.0.0.1:{backendPort}
            server b 127.0.0.1:{backendPort} disabled
        backend spare
            server a 127.0.0.1:{backendPort} check inter 1h
        """));
}
