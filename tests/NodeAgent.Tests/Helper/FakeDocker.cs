using System.Text.Json;
using System.Web;

namespace ClusterMonitor.NodeAgent.Tests.Helper;

/// <summary>
/// The Docker Engine API on a Unix socket. The order of events and the restart count follow moby's daemon/monitor.go and daemon/kill.go,
/// the event buffer daemon/events/events.go.
/// </summary>
internal sealed class FakeDocker : IDisposable
{
    private const string Prefix = "/v1.47/";
    private const int EventBuffer = 256;

    private readonly TimeProvider _time;
    private readonly StandInEngine _server;
    private readonly List<DockerContainer> _containers = [];
    private readonly List<(long Time, string Json)> _events = [];
    private int _created;

    public FakeDocker(string root, TimeProvider time)
    {
        _time = time;
        _server = new StandInEngine(Respond, $"{root}/run/docker.sock", "Api-Version: 1.47\r\n");
    }

    /// <summary>The paths that were requested.</summary>
    public List<string> Requests { get; } = [];

    /// <summary>Whether it answers everything with an error.</summary>
    public bool IsBroken { get; set; }

    private long Now => _time.GetUtcNow().ToUnixTimeSeconds();

    public DockerContainer Run(string name, string health = "")
    {
        var container = new DockerContainer($"{++_created:x12}".PadRight(64, 'd'), name) { Health = health };
        _containers.Add(container);
        Start(container);
        return container;
    }

    public void Start(DockerContainer container)
    {
        container.RestartCount = container.State == "restarting" ? container.RestartCount : 0;
        (container.State, container.Changed) = ("running", Now);
        Log(container, "start");
    }

    /// <param name="restart">Its restart policy applies.</param>
    public void Exit(DockerContainer container, int code, bool restart = false)
    {
        container.RestartCount += restart ? 1 : 0;
        (container.State, container.ExitCode, container.Changed) = (restart ? "restarting" : "exited", code, Now);
        Log(container, "die", code);
    }

    public void Stop(DockerContainer container, int code)
    {
        Log(container, "kill");
        Exit(container, code);
        Log(container, "stop");
    }

    public void Remove(DockerContainer container)
    {
        _containers.Remove(container);
        Log(container, "destroy");
    }

    public void Log(DockerContainer container, string action, int? exitCode = null)
    {
        var attributes = new Dictionary<string, string> { ["name"] = container.Name };
        if (exitCode is not null)
        {
            attributes["exitCode"] = $"{exitCode}";
        }

        var message = new { Type = "container", Action = action, Actor = new { ID = container.Id, Attributes = attributes }, time = Now };
        _events.Add((Now, JsonSerializer.Serialize(message)));
    }

    public void Dispose() => _server.Dispose();

    private string? Respond(string target)
    {
        var url = new Uri($"http://engine{target}");
        var query = HttpUtility.ParseQueryString(url.Query);
        Requests.Add(url.AbsolutePath);
        return IsBroken ? null : url.AbsolutePath switch
        {
            "/_ping" => "OK",
            $"{Prefix}containers/json" => JsonSerializer.Serialize(
                _containers.Select(c => new { c.Id, Names = new[] { $"/{c.Name}" }, Image = "app:1", c.State, Status = StatusOf(c) })),
            $"{Prefix}events" => string.Join('\n', _events.TakeLast(EventBuffer)
                .Where(e => e.Time >= Seconds(query["since"]) && e.Time <= Seconds(query["until"]))
                .Select(e => e.Json)),
            var path => _containers.Where(c => path == $"{Prefix}containers/{c.Id}/json")
                .Select(c => JsonSerializer.Serialize(new { c.Id, c.RestartCount }))
                .FirstOrDefault(),
        };

        static long Seconds(string? text) => long.Parse(text!, System.Globalization.CultureInfo.InvariantCulture);
    }

    private string StatusOf(DockerContainer container)
    {
        var age = (Now - container.Changed) switch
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
    public int RestartCount { get; set; }
    public int ExitCode { get; set; }

    /// <summary>Unix seconds of its last start or exit.</summary>
    public long Changed { get; set; }
}
