using ClusterMonitor.NodeAgent.Collectors.Linux.Cgroups;
using ClusterMonitor.NodeAgent.Helper;
using ClusterMonitor.NodeAgent.Tests.Helper;

namespace ClusterMonitor.NodeAgent.Tests.Collectors;

/// <summary>Podman writes every request to the journal, so it must be queried only when necessary.</summary>
[LinuxOnly]
public sealed class PodmanPollingTests : IDisposable
{
    private const string Socket = "/run/podman/podman.sock";

    private readonly KernelTree _tree = new();
    private readonly ManualTimeProvider _clock = new(DateTimeOffset.FromUnixTimeSeconds(1_700_000_000));
    private readonly EnginePoller _poller;
    private ContainerInfo[] _containers = [new("podman", "a", "shop", "shop:1", "running", "") { Socket = Socket, RestartCount = 0 }];
    private Action<string>? _sendLine;

    public PodmanPollingTests()
    {
        _tree.WithFile(Socket[1..], "");
        _poller = new EnginePoller(_tree.Root, _clock, QueryAsync, changes: new EngineChangeMonitor(_clock, WatchAsync));
    }

    private int QueryCount { get; set; }

    public void Dispose()
    {
        _poller.StopWatching();
        _tree.Dispose();
    }

    [Fact]
    public async Task Engine_is_queried_after_an_event_and_otherwise_every_5_minutes()
    {
        await CountQueriesAsync(minutes: 1, "a");
        Assert.Equal(12, await CountQueriesAsync(minutes: 60, "a"));
        Assert.Equal("shop", Assert.Single(_poller.Latest!.Containers.Values).Name);

        _containers = [_containers[0] with { Health = "unhealthy" }];
        _sendLine!($"+{Socket}");
        Assert.Equal(1, await CountQueriesAsync(minutes: 2, "a"));
        Assert.Equal("unhealthy", _poller.Latest.Containers["a"].Health);
    }

    [Fact]
    public async Task Engine_is_queried_every_30_seconds_while_its_event_stream_is_closed()
    {
        await CountQueriesAsync(minutes: 1, "a");
        _sendLine!($"-{Socket}");
        Assert.Equal(6, await CountQueriesAsync(minutes: 3, "a"));

        await CountQueriesAsync(minutes: 3, "a");
        Assert.Equal(2, await CountQueriesAsync(minutes: 10, "a"));
    }

    [Fact]
    public async Task Engine_without_containers_is_queried_every_10_minutes_and_when_a_container_appears()
    {
        _containers = [];
        Assert.Equal(4, await CountQueriesAsync(minutes: 35));
        Assert.Null(_sendLine);
        Assert.Equal(1, await CountQueriesAsync(minutes: 1, "new"));
    }

    [Fact]
    public async Task Events_are_still_followed_after_the_last_container_is_removed()
    {
        await CountQueriesAsync(minutes: 1, "a");
        _containers = [];
        _sendLine!($"+{Socket}");
        Assert.Equal(1, await CountQueriesAsync(minutes: 1));
        _sendLine($"+{Socket}");
        Assert.Equal(1, await CountQueriesAsync(minutes: 3));
    }

    [Fact]
    public async Task Repeated_health_check_results_are_not_changes()
    {
        string[] results = ["healthy", "healthy", "healthy", "unhealthy", "unhealthy"];
        var events = results.Select(result => $$"""{"Action":"health_status","Actor":{"ID":"a"},"HealthStatus":"{{result}}"}""");
        var socket = $"{_tree.Root}/run/user/1000/podman/podman.sock";
        using var engine = new FakeContainerEngine(_ => string.Join('\n', events), socket);
        var lines = new List<string>();
        await PodmanEventWatcher.RunAsync(_tree.Root, [socket, $"{_tree.Root}/other.sock"], AddLineAsync, CancellationToken.None);
        Assert.Equal([$"+{socket}", $"+{socket}", $"+{socket}", $"-{socket}"], lines);

        Task AddLineAsync(string line)
        {
            lines.Add(line);
            return Task.CompletedTask;
        }
    }

    private async Task<int> CountQueriesAsync(int minutes, params string[] runningIds)
    {
        QueryCount = 0;
        for (var poll = 0; poll < minutes * 60 / EnginePoller.IntervalSeconds; poll++)
        {
            _clock.Advance(TimeSpan.FromSeconds(EnginePoller.IntervalSeconds));
            _poller.Poll([.. runningIds]);
            await _poller.PendingPoll;
        }

        return QueryCount;
    }

    private Task<EngineReport> QueryAsync(EngineQuery query)
    {
        var isSkipped = EngineQuery.Parse([.. query.ToArguments()]).SkippedSockets.Contains(Socket);
        QueryCount += isSkipped ? 0 : 1;
        var report = new EngineReport(isSkipped ? [] : _containers) { Engines = [new EngineStatus(Socket) { IsSkipped = isSkipped }] };
        return Task.FromResult(EngineReport.Parse(report.ToLines()));
    }

    private Task WatchAsync(IReadOnlyList<string> sockets, Action<string> onLine, CancellationToken cancellationToken)
    {
        _sendLine = onLine;
        onLine($"+{Assert.Single(sockets)}");
        return new TaskCompletionSource().Task.WaitAsync(cancellationToken);
    }
}
