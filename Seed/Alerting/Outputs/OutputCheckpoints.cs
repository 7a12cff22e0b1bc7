using System.Data.Common;
using System.Text.Json.Serialization;
using ClusterMonitor.Seed.Storage;

namespace ClusterMonitor.Seed.Alerting.Outputs;

/// <summary>The delivery progress and health of an output.</summary>
/// <param name="SinceMs">The Unix time in milliseconds at which the output first started. Older events are not sent.</param>
/// <param name="AlertsMs">The time before which all resolved alerts have been confirmed.</param>
/// <param name="Changes">The last confirmed state change, keyed by <c>node:ID</c> or <c>service:NAME</c>.</param>
/// <param name="Alerts">The last confirmed alert state, keyed by alert ID.</param>
internal sealed record OutputProgress(
    long SinceMs, long AlertsMs, ImmutableDictionary<string, ChangeCheckpoint> Changes, ImmutableDictionary<string, AlertCheckpoint> Alerts)
{
    /// <summary>The current error, or an empty string if the output is healthy.</summary>
    [JsonPropertyName("trouble")]
    public string Error { get; init; } = "";

    /// <summary>The Unix time in milliseconds at which <see cref="Error"/> last changed.</summary>
    [JsonPropertyName("trouble_ms")]
    public long ErrorChangedMs { get; init; }

    /// <summary>The number of samples dropped since the seed started.</summary>
    public long Dropped { get; init; }

    /// <summary>Whether another seed delivered the events before <see cref="SinceMs"/>, including alerts that are still firing.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsTakeover { get; init; }

    public static OutputProgress StartingAt(long nowMs) =>
        new(nowMs, nowMs, ImmutableDictionary<string, ChangeCheckpoint>.Empty, ImmutableDictionary<string, AlertCheckpoint>.Empty);

    /// <summary>Returns the last delivered state of an alert, or null if none has been delivered.</summary>
    public AlertCheckpoint? FindCheckpoint(AlertInfo alert) => Alerts.GetValueOrDefault(alert.Id)
        ?? (alert.FiredMs < SinceMs ? new AlertCheckpoint(alert.FiredMs, AlertState.Firing.ToName(), 1) : null);

    public ChangeCheckpoint GetCheckpoint(string subject) => Changes.GetValueOrDefault(subject) ?? new ChangeCheckpoint(SinceMs, 0);
}

/// <summary>The progress of all outputs, keyed by name. Stored in <c>DATA/seed/outputs.json</c> or in the shared database.</summary>
internal sealed record OutputCheckpoints(ImmutableSortedDictionary<string, OutputProgress> Outputs) : IVersionedDocument
{
    public int Version { get; init; } = 1;

    private static OutputCheckpoints Empty => new(ImmutableSortedDictionary<string, OutputProgress>.Empty);

    public static JsonFileStore<OutputCheckpoints> CreateStore(DataFolder folder) => new(
        Path.Combine(folder.SeedDirectory, "outputs.json"),
        OutputJsonContext.Default.OutputCheckpoints,
        Empty,
        "move the file aside and restart the seed; outputs will then send only new events");

    public static SqlDocumentStore<OutputCheckpoints> CreateStore(Func<DbConnection> openConnection) =>
        new(openConnection, "outputs", OutputJsonContext.Default.OutputCheckpoints, Empty);
}

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower,
    RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(OutputCheckpoints))]
internal sealed partial class OutputJsonContext : JsonSerializerContext;
