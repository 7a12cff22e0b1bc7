using System.Text.Json;
using System.Text.Json.Serialization;

namespace ClusterMonitor.Seed.Common.Time;

/// <summary>Persists the state of the <see cref="ClockMonitor"/> in <c>DATA/seed/clock.json</c>.</summary>
internal static class ClockFile
{
    /// <summary>Creates a monitor that continues from the seed's previous run. Must be called before the databases are written.</summary>
    public static ClockMonitor Load(DataFolder folder, TimeProvider time, ReferenceClocks? references = null)
    {
        try
        {
            var saved = JsonSerializer.Deserialize(File.ReadAllBytes(GetPath(folder)), ClockJson.Default.ClockState);
            return new ClockMonitor(time, saved, references);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or JsonException or ArgumentOutOfRangeException)
        {
            // Releases before 0.3.0 did not write the file. If it is missing or corrupt, use the journal's modification time.
            var journal = new FileInfo(folder.SeedDatabaseFile);
            if (!PathProbe.FileExists(journal.FullName) || journal.LastWriteTimeUtc > time.GetUtcNow())
            {
                return new ClockMonitor(time, saved: null, references);
            }

            var modifiedMs = new DateTimeOffset(journal.LastWriteTimeUtc).ToUnixTimeMilliseconds();
            return new ClockMonitor(time, new ClockState(modifiedMs, 0, 0, 0, []), references);
        }
    }

    /// <exception cref="IOException">The file cannot be written.</exception>
    public static void Save(DataFolder folder, ClockMonitor clock) => FileModes.WriteAtomically(
        GetPath(folder), JsonSerializer.SerializeToUtf8Bytes(clock.GetState(), ClockJson.Default.ClockState), FileModes.OwnerFile);

    private static string GetPath(DataFolder folder) => Path.Combine(folder.SeedDirectory, "clock.json");
}

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower,
    RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(ClockState))]
internal sealed partial class ClockJson : JsonSerializerContext;
