using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using ClusterMonitor.Seed.Tests.Alerts.Notify;

namespace ClusterMonitor.Seed.Tests.Sharding;

/// <summary>A webhook receiver that records the kind of each notification.</summary>
internal sealed class WebhookRecorder : IAsyncDisposable
{
    private readonly ConcurrentQueue<string> _kinds = new();
    private readonly ScriptedServer _server;

    public WebhookRecorder() => _server = new ScriptedServer(async talk =>
    {
        var length = 0;
        while (await talk.HearAsync() is { Length: > 0 } header)
        {
            length = header.Split(':') is ["Content-Length", var value] ? int.Parse(value, CultureInfo.InvariantCulture) : length;
        }

        _kinds.Enqueue((string)JsonNode.Parse(await talk.HearAsync(length))!["kind"]!);
        await talk.SayAsync($"HTTP/1.1 {Status} Status\r\nContent-Length: 0\r\nConnection: close\r\n\r\n");
    });

    public int Status { get; set; } = 200;

    /// <summary>For <c>rules.conf</c>.</summary>
    public string Receiver => $"receivers.ops {{ type = webhook, url = \"http://127.0.0.1:{_server.Port}/\" }}\n";

    public IReadOnlyList<string> Kinds => [.. _kinds];

    public ValueTask DisposeAsync() => _server.DisposeAsync();
}
