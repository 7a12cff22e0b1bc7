using System.Data.Common;
using System.Text.Json.Serialization;

namespace ClusterMonitor.Seed.Outputs;

/// <summary>Progress and health of an output.</summary>
/// <param name="SinceMs">Its first start, Unix milliseconds. Older events are not sent.</param>
/// <param name="AlertsMs">All alerts that were over before are confirmed.</param>
/// <param name="Changes">The last confirmed change, by <c>node:ID</c> or <c>service:NAME</c>.</param>
/// <param name="Alerts">The last confirmed state, by the alert's id.</param>
internal sealed record OutputProgress(
    long SinceMs, long AlertsMs, ImmutableDictionary<string, ChangeCheckpoint> Changes, ImmutableDictionary<string, AlertCheckpoint> Alerts)
{
    /// <summary>Why nothing is sent now; empty: it works.</summary>
    public string Trouble { get; init; } = "";

    /// <summary>Time of the last change of <see cref="Trouble"/>, Unix milliseconds.</summary>
    public long TroubleMs { get; init; }

    /// <summary>Samples that were dropped since the seed's start.</summary>
    public long Dropped { get; init; }

    public static OutputProgress From(long nowMs) =>
        new(nowMs, nowMs, ImmutableDictionary<string, ChangeCheckpoint>.Empty, ImmutableDictionary<string, AlertCheckpoint>.Empty);

    public ChangeCheckpoint MarkOf(string subject) => Changes.GetValueOrDefault(subject) ?? new ChangeCheckpoint(SinceMs, 0);
}

/// <summary>All outputs by name, in <c>DATA/seed/outputs.json</c> or the database that seeds share.</summary>
internal sealed record OutputCheckpoints(ImmutableSortedDictionary<string, OutputProgress> Outputs) : IVersionedDocument
{
    public int Version { get; init; } = 1;

    private static OutputCheckpoints Empty => new(ImmutableSortedDictionary<string, OutputProgress>.Empty);

    public static JsonFileStore<OutputCheckpoints> In(DataFolder folder) => new(
        Path.Combine(folder.Seed, "outputs.json"),
        OutputJson.Default.OutputCheckpoints,
        Empty,
        "move it away and restart the seed; outputs then send only what happens from that time on");

    /// <param name="open">Opens a connection to the database.</param>
    public static SqlDocumentStore<OutputCheckpoints> In(Func<DbConnection> open) => new(open, "outputs", OutputJson.Default.OutputCheckpoints, Empty);
}

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower,
    RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(OutputCheckpoints))]
internal sealed partial class OutputJson : JsonSerializerContext;
