using System.Text.Json;
using System.Text.Json.Serialization;
using ClusterMonitor.NodeAgent.Sampling;
using Hocon;

namespace ClusterMonitor.NodeAgent.Host;

/// <summary>The samples that at least one seed has not stored yet.</summary>
/// <param name="Since">The time of the oldest sample in UTC, or null if there is none.</param>
/// <param name="DroppedSamples">The number of samples that were lost because the buffer was full.</param>
internal sealed record AgentBufferStatus(long Samples, DateTime? Since, long DroppedSamples);

/// <summary>The output of <c>agent status</c>. An agent that does not respond has only a name and a state.</summary>
internal sealed record AgentStatusReport(string Name, string State)
{
    public const string Connected = "connected";
    public const string Disconnected = "disconnected";
    public const string Stalled = "stalled";
    public const string Unresponsive = "unresponsive";
    public const string Stopped = "stopped";

    /// <summary>The time without a sample after which the agent counts as stalled.</summary>
    public static readonly TimeSpan SamplerStallTimeout = TimeSpan.FromSeconds(30);

    public string? Version { get; init; }

    public int? Pid { get; init; }

    public DateTime? Started { get; init; }

    public IReadOnlyList<SeedConnectionStatus> Seeds { get; init; } = [];

    public AgentBufferStatus? Buffer { get; init; }

    public IReadOnlyList<string> CollectorErrors { get; init; } = [];

    /// <summary>Serves the status until the result is disposed. Returns null if that is not possible on this host.</summary>
    public static IDisposable? Serve(AgentState state, DataFolder data, TimeProvider time, Action<string> logWarning)
    {
        if (!OperatingSystem.IsLinux())
        {
            return null;
        }

        try
        {
            var directory = data.GetAgentDirectory(state.Profile.Name);
            return StatusSocket.Listen(directory, state.Profile.NodeId, GetStatus, time);
        }
        catch (SocketException e)
        {
            logWarning($"Failed to listen for `clustermonitor agent status`: {e.Message}");
            return null;
        }

        byte[] GetStatus()
        {
            try
            {
                return Encoding.UTF8.GetBytes(Create(state, time).ToJson());
            }
            catch (Exception e)
            {
                // The command only sees that the connection is closed.
                logWarning($"Failed to answer `clustermonitor agent status`: {e}");
                throw;
            }
        }
    }

    public static AgentStatusReport Create(AgentState state, TimeProvider time)
    {
        var seeds = state.Connections.GetAll();
        var connectionState = seeds.Any(seed => seed.Connected) ? Connected : Disconnected;
        var isStalled = time.GetElapsedTime(state.LastSampleTimestamp) >= SamplerStallTimeout;
        var (samples, firstMs) = state.Outbox.GetBacklog();
        return new AgentStatusReport(state.Profile.Name, isStalled ? Stalled : connectionState)
        {
            Version = state.Profile.Version,
            Pid = Environment.ProcessId,
            Started = ToUtc(state.Profile.StartedMs),
            Seeds = [.. seeds.Select(seed => seed with { Error = seed.Error is null ? null : HiddenLogin.In(seed.Error) })],
            Buffer = new AgentBufferStatus(samples, samples > 0 ? ToUtc(firstMs) : null, state.Outbox.Counters.DroppedSamples),
            CollectorErrors = [.. state.Source.Failures.Select(error => error.Text)],
        };
    }

    public static AgentStatusReport Parse(byte[] json) =>
        JsonSerializer.Deserialize(json, AgentStatusJsonContext.Default.AgentStatusReport)!;

    public string ToJson() => JsonSerializer.Serialize(this, AgentStatusJsonContext.Default.AgentStatusReport);

    private static DateTime ToUtc(long unixMs) => DateTimeOffset.FromUnixTimeMilliseconds(unixMs).UtcDateTime;
}

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower)]
[JsonSerializable(typeof(AgentStatusReport))]
internal sealed partial class AgentStatusJsonContext : JsonSerializerContext;
