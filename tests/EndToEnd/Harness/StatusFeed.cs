using System.Text.Json;

namespace ClusterMonitor.EndToEnd.Harness;

/// <summary>Streams the fleet status from one long-running <c>fleet</c> command to avoid connecting for each poll.</summary>
internal sealed class StatusFeed(ProgramRun program) : IAsyncDisposable
{
    public static readonly string[] Arguments = ["fleet", "--follow"];

    /// <summary>Waits for a status that was produced after this call and satisfies the predicate.</summary>
    public async Task<FleetStatus> WaitForAsync(string description, Func<FleetStatus, bool> predicate, Func<string> transcript)
    {
        var startTime = DateTimeOffset.UtcNow;
        var status = await Wait.ForAsync(
            description,
            () => program.LastLine is { } line ? new FleetStatus(line) : null,
            s => s?.Time >= startTime && predicate(s),
            transcript);
        return status!;
    }

    public ValueTask DisposeAsync() => program.DisposeAsync();
}

/// <summary>The parsed output of the <c>fleet</c> command of the <see cref="SharedProcess"/>.</summary>
internal sealed class FleetStatus(string json)
{
    public JsonElement Root { get; } = JsonDocument.Parse(json).RootElement;

    public string? Seed => Root.GetProperty("seed").GetProperty("name").GetString();

    /// <summary>The time of the status according to the seed's clock.</summary>
    public DateTimeOffset Time => Root.GetProperty("time").GetDateTimeOffset();

    public IEnumerable<JsonElement> Nodes => Root.GetProperty("nodes").EnumerateArray();

    public JsonElement? Find(string node) =>
        Nodes.Where(n => n.GetProperty("name").GetString() == node).Select(n => (JsonElement?)n).FirstOrDefault();

    public string? GetState(string node) => Find(node)?.GetProperty("state").GetString();

    public double? GetCpu(string node) =>
        Find(node)?.GetProperty("metrics").GetProperty("cpu") is { ValueKind: JsonValueKind.Number } cpu ? cpu.GetDouble() : null;

    public override string ToString() => json;
}
