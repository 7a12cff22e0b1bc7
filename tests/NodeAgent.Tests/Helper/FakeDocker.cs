using System.Text.Json;
using System.Web;

namespace ClusterMonitor.NodeAgent.Tests.Helper;

/// <summary>
/// A fake Docker Engine API on a Unix socket. Event order and restart counts follow daemon/monitor.go and daemon/kill.go in Moby, and the
/// event buffer follows daemon/events/events.go.
/// </summary>
internal sealed class FakeDocker : IDisposable
{
    private const string ApiPrefix = "/v1.47/";
    private const int EventBufferSize = 256;

    private readonly TimeProvider _time;
    private readonly FakeContainerEngine _server;
    private readonly List<DockerContainer> _containers = [];
    private readonly List<(long Time, string Json)> _events = [];
    private int _createdCount;

    /// <param name="firstId">Keeps the container IDs of several engines apart.</param>
    public FakeDocker(string root, TimeProvider time, string socket = "run/docker.sock", int firstId = 1)
    {
        _time = time;
        _createdCount = firstId - 1;
        _server = new FakeContainerEngine(HandleRequest, $"{root}/{socket}", "Api-Version: 1.47\r\n");
    }

    public List<string> Requests { get; } = [];

    public bool ShouldFailRequests { get; set; }

    private long NowSeconds => _time.GetUtcNow().ToUnixTimeSeconds();

    public DockerContainer Run(string name, string health = "")
    {
        var container = new DockerContainer($"{++_createdCount:x12}".PadRight(64, 'd'), name) { Health = health };
        _containers.Add(container);
        Start(container);
        return container;
    }

    public void Start(DockerContainer container)
    {
        if (container.State != "restarting")
        {
            container.RestartCount = 0;
        }

        container.Error = "";
        (container.State, container.StateChangedAt) = ("running", NowSeconds);
        RecordEvent(container, "start");
    }

    /// <summary>Simulates a container exit.</summary>
    /// <param name="restart">True if the restart policy applies.</param>
    public void Exit(DockerContainer container, int code, bool restart = false)
    {
        container.RestartCount += restart ? 1 : 0;
        (container.State, container.ExitCode, container.StateChangedAt) = (restart ? "restarting" : "exited", code, NowSeconds);
        RecordEvent(container, "die", code);
    }

    public void Stop(DockerContainer container, int code)
    {
        RecordEvent(container, "kill");
        Exit(container, code);
        RecordEvent(container, "stop");
    }

    public void ClearEvents() => _events.Clear();

    public void Remove(DockerContainer container)
    {
        _containers.Remove(container);
        RecordEvent(container, "destroy");
    }

    public void RecordEvent(DockerContainer container, string action, int? exitCode = null)
    {
        var attributes = new Dictionary<string, string> { ["name"] = container.Name };
        if (exitCode is not null)
        {
            attributes["exitCode"] = $"{exitCode}";
        }

        var message = new
        {
            Type = "container",
            Action = action,
            Actor = new { ID = container.Id, Attributes = attributes },
            time = NowSeconds,
        };
        _events.Add((NowSeconds, JsonSerializer.Serialize(message)));
    }

    public void Dispose() => _server.Dispose();

    private string? HandleRequest(string target)
    {
        var url = new Uri($"http://engine{target}");
        var query = HttpUtility.ParseQueryString(url.Query);
        Requests.Add(url.AbsolutePath);
        return ShouldFailRequests ? null : url.AbsolutePath switch
        {
            "/_ping" => "OK",
            $"{ApiPrefix}containers/json" => JsonSerializer.Serialize(
                _containers.Select(c => new { c.Id, Names = new[] { $"/{c.Name}" }, Image = "app:1", c.State, Status = FormatStatus(c) })),
            $"{ApiPrefix}events" => string.Join('\n', _events.TakeLast(EventBufferSize)
                .Where(e => e.Time >= ParseSeconds(query["since"]) && e.Time <= ParseSeconds(query["until"]))
                .Select(e => e.Json)),
            var path => _containers.Where(c => path == $"{ApiPrefix}containers/{c.Id}/json")
                .Select(c => c.IsDamaged ? FakeContainerEngine.ServerError : JsonSerializer.Serialize(new
                {
                    c.Id,
                    c.RestartCount,
                    Config = new { c.Labels },
                    State = new { c.ExitCode, c.Error, OOMKilled = c.IsOomKilled },
                    HostConfig = new { RestartPolicy = new { Name = c.RestartPolicy, c.MaximumRetryCount }, c.Memory },
                }))
                .FirstOrDefault(),
        };

        static long ParseSeconds(string? text) => long.Parse(text!, System.Globalization.CultureInfo.InvariantCulture);
    }

    private string FormatStatus(DockerContainer container)
    {
        var age = (NowSeconds - container.StateChangedAt) switch
        {
            < 60 and var seconds => $"{seconds} seconds",
            < 3600 and var seconds => $"{seconds / 60} minutes",
            var seconds => $"{seconds / 3600} hours",
        };
        return container.State switch
        {
            "running" => container.Health.Length > 0 ? $"Up {age} ({container.Health})" : $"Up {age}",
            "restarting" => $"Restarting ({container.ExitCode}) {age} ago",
            "dead" => "Dead",
            _ => $"Exited ({container.ExitCode}) {age} ago",
        };
    }
}

internal sealed class DockerContainer(string id, string name)
{
    public string Id => id;
    public string Name => name;
    public string State { get; set; } = "created";
    public string Health { get; set; } = "";
    public string RestartPolicy { get; set; } = "no";
    public Dictionary<string, string> Labels { get; } = [];
    public int RestartCount { get; set; }
    public int MaximumRetryCount { get; set; }
    public int ExitCode { get; set; }
    public string Error { get; set; } = "";
    public bool IsOomKilled { get; set; }
    public long Memory { get; set; }

    /// <summary>Gets or sets whether the writable layer is missing, which makes daemon/inspect.go fail.</summary>
    public bool IsDamaged { get; set; }

    /// <summary>Gets or sets the time of the last start or exit, in Unix seconds.</summary>
    public long StateChangedAt { get; set; }
}
