using System.Net.Sockets;
using ClusterMonitor.NodeAgent.Helper;

namespace ClusterMonitor.NodeAgent.Tests.Helper;

[LinuxOnly]
public sealed class HelperTests : IDisposable
{
    private const string PodmanListPath = "/v4.0.0/libpod/containers/json?all=true";

    private readonly string _root = Directory.CreateTempSubdirectory("helper-").FullName;

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Fact]
    public async Task Lists_Docker_containers_with_name_image_and_health()
    {
        using var engine = new FakeContainerEngine($"{_root}/run/docker.sock", "/containers/json?all=true", """
            [
              {"Id":"aa","Names":["/other/db","/shop-db-1"],"Image":"postgres:17","State":"running","Status":"Up 2 hours (healthy)"},
              {"Id":"bb","Names":["/web"],"Image":"nginx","State":"running","Status":"Up 3 seconds (health: starting)"},
              {"Id":"cc","Names":["/old"],"Image":"sha256:12","State":"exited","Status":"Exited (137) 3 hours ago"},
              {"Id":"dd","Names":["/bad"],"Image":"x","State":"running","Status":"Up 1 second (unhealthy)"},
              {"Id":"ee","Names":[],"Image":"x","State":"created","Status":"Created"}
            ]
            """);
        Assert.Equal(
            [
                new("docker", "aa", "shop-db-1", "postgres:17", "running", "healthy"),
                new("docker", "bb", "web", "nginx", "running", "starting"),
                new("docker", "cc", "old", "sha256:12", "exited (137)", ""),
                new("docker", "dd", "bad", "x", "running", "unhealthy"),
                new("docker", "ee", "", "x", "created", ""),
            ],
            await RequestContainersAsync("containers"));
    }

    [Fact]
    public async Task Lists_Podman_and_rootless_containers()
    {
        using var podman = new FakeContainerEngine($"{_root}/run/podman/podman.sock", PodmanListPath, """
            [
              {"Id":"aa","Names":["web"],"Image":"localhost/tiny:1","State":"running","Status":"unhealthy","ExitCode":0,"IsInfra":false},
              {"Id":"bb","Names":["4be-infra"],"Image":"","State":"running","Status":"","IsInfra":true},
              {"Id":"cc","Names":["job"],"Image":"tiny","State":"exited","Status":"","ExitCode":3}
            ]
            """);
        using var rootlessDocker = new FakeContainerEngine(
            $"{_root}/run/user/1000/docker.sock",
            "/containers/json?all=true",
            """[{"Id":"dd","Names":["/own"],"Image":"i","State":"paused"}]""");
        Assert.Equal(
            [
                new("podman", "aa", "web", "localhost/tiny:1", "running", "unhealthy"),
                new("podman", "cc", "job", "tiny", "exited (3)", ""),
                new("docker", "dd", "own", "i", "paused", ""),
            ],
            await RequestContainersAsync("containers"));
    }

    [Fact]
    public async Task Returns_no_containers_when_no_engine_is_installed() => Assert.Empty(await RequestContainersAsync("containers"));

    [Fact]
    public async Task Rejects_a_disallowed_task_and_names_the_setting_to_change()
    {
        var error = await Assert.ThrowsAnyAsync<IOException>(() => RequestContainersAsync());
        Assert.Equal(
            "the helper refused: the task is not allowed on this node; add containers to monitor.agent.helper", error.Message);
    }

    [Theory]
    [InlineData("", "refused: the request must be a single line of at most 32768 bytes\n")]
    [InlineData("reboot\n", "refused: task \"reboot\" is not supported by this helper version\n")]
    [InlineData("\n", "refused: task \"\" is not supported by this helper version\n")]
    public async Task Rejects_an_invalid_request(string request, string expectedResponse)
    {
        var (agent, helper) = await CreateSocketPairAsync();
        using (agent)
        {
            await agent.SendAsync(Encoding.UTF8.GetBytes(request));
            agent.Shutdown(SocketShutdown.Send);
            await CreateServer("containers").HandleRequestAsync(helper, CancellationToken.None);
            await helper.DisposeAsync();
            var bytes = new byte[1000];
            Assert.Equal(expectedResponse, Encoding.UTF8.GetString(bytes, 0, await agent.ReceiveAsync(bytes)));
        }
    }

    [Fact]
    public async Task Error_names_the_engine_that_returned_an_invalid_response()
    {
        using var engine = new FakeContainerEngine($"{_root}/run/docker.sock", PodmanListPath, "<html>");
        var error = await Assert.ThrowsAnyAsync<IOException>(() => RequestContainersAsync("containers"));
        Assert.StartsWith($"the helper failed: failed to query the container engine at {_root}/run/docker.sock: ", error.Message);
    }

    [Fact]
    public async Task Timeout_error_includes_the_timeout()
    {
        Directory.CreateDirectory($"{_root}/run");
        using var unresponsiveHelper = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        unresponsiveHelper.Bind(new UnixDomainSocketEndPoint($"{_root}/run/clustermonitor-helper"));
        unresponsiveHelper.Listen();
        var client = new HelperClient(_root, new ImmediateTimeProvider());
        var error = await Assert.ThrowsAsync<IOException>(() => client.RequestAsync("containers"));
        Assert.Equal("helper request timed out after 70s", error.Message);
    }

    [Theory]
    [InlineData(70, null, null)]
    [InlineData(60, "failed: the task timed out", null)]
    [InlineData(300, null, "helper request timed out after 70s")]
    [InlineData(300, "failed: the task timed out", "the helper failed: the task timed out")]
    [InlineData(1, "failed: no such device", "the helper failed: no such device")]
    public async Task Request_is_repeated_only_after_a_timeout_during_startup(int seconds, string? firstStatus, string? expectedError)
    {
        Directory.CreateDirectory($"{_root}/run");
        using var listener = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        listener.Bind(new UnixDomainSocketEndPoint($"{_root}/run/clustermonitor-helper"));
        listener.Listen();
        var time = new ManualTimerProvider();
        var client = new HelperClient(_root, time);

        var response = client.RequestWithStartupRetriesAsync("disks");
        using var first = await AcceptRequestAsync();
        time.Seconds = seconds;
        if (firstStatus is null)
        {
            time.FireLatestTimer();
        }
        else
        {
            await first.SendAsync(Encoding.UTF8.GetBytes(firstStatus + "\n"));
        }

        if (expectedError is not null)
        {
            Assert.Equal(expectedError, (await Assert.ThrowsAnyAsync<IOException>(() => response)).Message);
            return;
        }

        using var second = await AcceptRequestAsync();
        await second.SendAsync(" sda\ndone\n"u8.ToArray());
        Assert.Equal(["sda"], await response);

        async Task<Socket> AcceptRequestAsync()
        {
            var connection = await listener.AcceptAsync().WaitAsync(TimeSpan.FromMinutes(1));
            await connection.ReceiveAsync(new byte[100]);
            return connection;
        }
    }

    [Fact]
    public async Task Cancels_the_task_when_the_agent_disconnects()
    {
        using var engine = new FakeContainerEngine($"{_root}/run/docker.sock", null, "");
        var (agent, helper) = await CreateSocketPairAsync();
        await agent.SendAsync("containers\n"u8.ToArray());
        var serverTask = CreateServer("containers").HandleRequestAsync(helper, CancellationToken.None);
        await engine.RequestReceived;
        agent.Dispose();
        await serverTask.WaitAsync(TimeSpan.FromSeconds(10));
        await helper.DisposeAsync();
    }

    [Theory]
    [InlineData("on", "containers")]
    [InlineData("off", "")]
    [InlineData("containers", "containers")]
    public void Reads_the_allowed_tasks_from_the_config(string value, string allowed) =>
        Assert.Equal(allowed, string.Join(' ', HelperCatalog.GetAllowedTasks(LoadSettings(value)).Where(t => t == "containers")));

    [Fact]
    public void Throws_for_an_unknown_task_name_in_the_config()
    {
        var error = Assert.Throws<UserError>(() => HelperCatalog.GetAllowedTasks(LoadSettings("container")));
        Assert.Contains("on, off, or a list of task names (btrfs, containers", error.Message);
    }

    private static MonitorSettings LoadSettings(string value) =>
        SettingsLoader.Load(new Dictionary<string, string> { ["MONITOR_AGENT_HELPER"] = value }, Hocon.HoconObject.Empty);

    private static async Task<(Socket Agent, NetworkStream Helper)> CreateSocketPairAsync()
    {
        var path = Path.Combine(Path.GetTempPath(), Path.GetRandomFileName());
        using var listener = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        listener.Bind(new UnixDomainSocketEndPoint(path));
        listener.Listen();
        var agent = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        await agent.ConnectAsync(new UnixDomainSocketEndPoint(path));
        var helper = new NetworkStream(await listener.AcceptAsync(), ownsSocket: true);
        File.Delete(path);
        return (agent, helper);
    }

    private HelperServer CreateServer(params string[] allowed) =>
        new(() => new HelperConfig(allowed, _root, () => NodeAgent.Helper.Actions.ActionPermissions.None), TimeProvider.System, _ => { });

    /// <summary>Sends a request with the agent's client and serves a single connection, as under systemd socket activation.</summary>
    private async Task<ContainerInfo[]> RequestContainersAsync(params string[] allowed)
    {
        Directory.CreateDirectory($"{_root}/run");
        using var listener = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        listener.Bind(new UnixDomainSocketEndPoint($"{_root}/run/clustermonitor-helper"));
        listener.Listen();
        var client = new HelperClient(_root, TimeProvider.System);
        Assert.True(client.IsAvailable);
        var requestTask = client.RequestAsync("containers");
        await using (var helper = new NetworkStream(await listener.AcceptAsync(), ownsSocket: true))
        {
            await CreateServer(allowed).HandleRequestAsync(helper, CancellationToken.None);
        }

        return [.. EngineReport.Parse(await requestTask).Containers.Select(c => c with { Socket = "" })];
    }

    private sealed class ManualTimerProvider : TimeProvider
    {
        private ITimer? _latestTimer;

        public long Seconds { get; set; }

        public override long TimestampFrequency => 1;

        public override long GetTimestamp() => Seconds;

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            _latestTimer = base.CreateTimer(callback, state, Timeout.InfiniteTimeSpan, period);

        public void FireLatestTimer() => _latestTimer!.Change(TimeSpan.Zero, Timeout.InfiniteTimeSpan);
    }

    private sealed class ImmediateTimeProvider : TimeProvider
    {
        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            base.CreateTimer(callback, state, TimeSpan.Zero, period);
    }
}
