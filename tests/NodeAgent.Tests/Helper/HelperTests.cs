using System.Net.Sockets;
using ClusterMonitor.NodeAgent.Helper;

namespace ClusterMonitor.NodeAgent.Tests.Helper;

public sealed class HelperTests : IDisposable
{
    private const string PodmansPath = "/v4.0.0/libpod/containers/json?all=true";

    private readonly string _root = Directory.CreateTempSubdirectory("helper-").FullName;

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Fact]
    public async Task Containers_of_docker_have_names_images_and_health()
    {
        using var engine = new StandInEngine($"{_root}/run/docker.sock", "/containers/json?all=true", """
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
            await AskForContainers("containers"));
    }

    [Fact]
    public async Task Containers_of_podman_and_of_ordinary_users_are_there_too()
    {
        using var podman = new StandInEngine($"{_root}/run/podman/podman.sock", PodmansPath, """
            [
              {"Id":"aa","Names":["web"],"Image":"localhost/tiny:1","State":"running","Status":"unhealthy","ExitCode":0,"IsInfra":false},
              {"Id":"bb","Names":["4be-infra"],"Image":"","State":"running","Status":"","IsInfra":true},
              {"Id":"cc","Names":["job"],"Image":"tiny","State":"exited","Status":"","ExitCode":3}
            ]
            """);
        using var users = new StandInEngine(
            $"{_root}/run/user/1000/docker.sock",
            "/containers/json?all=true",
            """[{"Id":"dd","Names":["/own"],"Image":"i","State":"paused"}]""");
        Assert.Equal(
            [
                new("podman", "aa", "web", "localhost/tiny:1", "running", "unhealthy"),
                new("podman", "cc", "job", "tiny", "exited (3)", ""),
                new("docker", "dd", "own", "i", "paused", ""),
            ],
            await AskForContainers("containers"));
    }

    [Fact]
    public async Task A_machine_without_an_engine_has_no_containers() => Assert.Empty(await AskForContainers("containers"));

    [Fact]
    public async Task What_the_owner_does_not_allow_is_refused_with_the_remedy()
    {
        var refused = await Assert.ThrowsAnyAsync<IOException>(() => AskForContainers());
        Assert.Equal(
            "the helper refused: the owner of this machine doesn't allow it: add containers to monitor.agent.helper", refused.Message);
    }

    [Theory]
    [InlineData("", "refused: a request is one line of at most 4096 bytes\n")]
    [InlineData("reboot\n", "refused: this version of the helper has no task \"reboot\"\n")]
    [InlineData("\n", "refused: this version of the helper has no task \"\"\n")]
    public async Task A_request_that_makes_no_sense_is_refused(string request, string answer)
    {
        var (agent, helper) = await Connected();
        using (agent)
        {
            await agent.SendAsync(Encoding.UTF8.GetBytes(request));
            agent.Shutdown(SocketShutdown.Send);
            await Door("containers").AnswerAsync(helper, CancellationToken.None);
            await helper.DisposeAsync();
            var bytes = new byte[1000];
            Assert.Equal(answer, Encoding.UTF8.GetString(bytes, 0, await agent.ReceiveAsync(bytes)));
        }
    }

    [Fact]
    public async Task An_engine_that_talks_nonsense_is_named()
    {
        using var engine = new StandInEngine($"{_root}/run/docker.sock", PodmansPath, "<html>");
        var failed = await Assert.ThrowsAnyAsync<IOException>(() => AskForContainers("containers"));
        Assert.StartsWith($"the helper failed: the engine at {_root}/run/docker.sock does not answer: ", failed.Message);
    }

    [Fact]
    public async Task A_task_ends_when_the_agent_hangs_up()
    {
        using var engine = new StandInEngine($"{_root}/run/docker.sock", null, "");
        var (agent, helper) = await Connected();
        await agent.SendAsync("containers\n"u8.ToArray());
        var answering = Door("containers").AnswerAsync(helper, CancellationToken.None);
        await engine.Asked;
        agent.Dispose();
        await answering.WaitAsync(TimeSpan.FromSeconds(10));
        await helper.DisposeAsync();
    }

    [Theory]
    [InlineData("on", "containers")]
    [InlineData("off", "")]
    [InlineData("containers", "containers")]
    public void The_owner_allows_tasks_in_the_configuration(string value, string allowed) =>
        Assert.Equal(allowed, string.Join(' ', HelperCatalog.AllowedBy(Settings(value)).Where(t => t == "containers")));

    [Fact]
    public void A_misspelt_task_is_no_silent_off()
    {
        var wrong = Assert.Throws<UserError>(() => HelperCatalog.AllowedBy(Settings("container")));
        Assert.Contains("on, off, or a list of containers", wrong.Message);
    }

    private static MonitorSettings Settings(string value) =>
        SettingsLoader.Load(new Dictionary<string, string> { ["MONITOR_AGENT_HELPER"] = value }, Hocon.HoconObject.Empty);

    private static async Task<(Socket Agent, NetworkStream Helper)> Connected()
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

    private HelperServer Door(params string[] allowed) =>
        new(() => new HelperConfig(allowed, _root, () => NodeAgent.Helper.Actions.ActionRights.None), TimeProvider.System, _ => { });

    /// <summary>Asks as the agent does, and answers as systemd lets the helper do.</summary>
    private async Task<ContainerInfo[]> AskForContainers(params string[] allowed)
    {
        Directory.CreateDirectory($"{_root}/run");
        using var listener = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        listener.Bind(new UnixDomainSocketEndPoint($"{_root}/run/clustermonitor-helper"));
        listener.Listen();
        var client = new HelperClient(_root, TimeProvider.System);
        Assert.True(client.IsThere);
        var asking = client.AskAsync("containers");
        await using (var helper = new NetworkStream(await listener.AcceptAsync(), ownsSocket: true))
        {
            await Door(allowed).AnswerAsync(helper, CancellationToken.None);
        }

        return [.. EngineReport.Parse(await asking).Containers];
    }
}
