using System.Buffers;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace ClusterMonitor.Client;

/// <summary>JSON for scripts and pages. Scripts read the fields of a report, so none is ever removed or changed.</summary>
internal static class Json
{
    private static readonly JsonWriterOptions s_readable = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    public static JsonTypeInfo<T> Type<T>() => (JsonTypeInfo<T>)JsonTypes.Default.GetTypeInfo(typeof(T))!;

    public static string Text<T>(T report)
    {
        var buffer = new ArrayBufferWriter<byte>();
        using var json = new Utf8JsonWriter(buffer, s_readable);
        JsonSerializer.Serialize(json, report, Type<T>());
        return Encoding.UTF8.GetString(buffer.WrittenSpan);
    }

    public static void Write<T>(Utf8JsonWriter json, string name, T report)
    {
        json.WritePropertyName(name);
        JsonSerializer.Serialize(json, report, Type<T>());
    }

    /// <summary>A time that is not known, or did not come, is null.</summary>
    /// <param name="ms">Unix milliseconds; 0: none.</param>
    public static DateTimeOffset? Time(long ms) => ms > 0 ? DateTimeOffset.FromUnixTimeMilliseconds(ms) : null;

    /// <summary>JSON has no NaN: it is null.</summary>
    public static double? Number(double value) => double.IsFinite(value) ? value : null;

    /// <summary>Milliseconds of a phase or way.</summary>
    /// <param name="us">Microseconds; 0: it did not happen.</param>
    public static double? Milliseconds(long us) => us > 0 ? us / 1000.0 : null;

    public static string? Known(string text) => text.Length > 0 ? text : null;

    /// <summary>Labels or attributes, always in the same order.</summary>
    public static SortedList<string, string> Map(IDictionary<string, string>? map) =>
        new(map ?? new Dictionary<string, string>(), StringComparer.Ordinal);

    /// <summary>The part of an actor system's address that people know: host and port.</summary>
    public static string HostPort(string address) => address[(address.LastIndexOf('@') + 1)..];
}

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower, Converters = [typeof(TimeConverter)])]
[JsonSerializable(typeof(FleetDto))]
[JsonSerializable(typeof(NodeDetailDto))]
[JsonSerializable(typeof(IEnumerable<SeriesDto>))]
[JsonSerializable(typeof(TopDto))]
[JsonSerializable(typeof(WorkloadsDto))]
[JsonSerializable(typeof(IEnumerable<EventDto>))]
[JsonSerializable(typeof(IEnumerable<AuditEntryDto>))]
[JsonSerializable(typeof(AlertsDto))]
[JsonSerializable(typeof(ServicesDto))]
[JsonSerializable(typeof(DistanceDto))]
[JsonSerializable(typeof(IEnumerable<IncidentDto>))]
[JsonSerializable(typeof(PublicDto))]
[JsonSerializable(typeof(CurrentUserDto))]
[JsonSerializable(typeof(CommandResultDto))]
[JsonSerializable(typeof(ErrorDto))]
[JsonSerializable(typeof(EmptyRequest))]
[JsonSerializable(typeof(ReasonRequest))]
[JsonSerializable(typeof(DurationRequest))]
[JsonSerializable(typeof(MaintenanceRequest))]
[JsonSerializable(typeof(IEnumerable<MaintenanceDto>))]
[JsonSerializable(typeof(JobRequest))]
[JsonSerializable(typeof(ActionsDto))]
[JsonSerializable(typeof(OutputDto))]
[JsonSerializable(typeof(RunActionRequest))]
[JsonSerializable(typeof(TextRequest))]
[JsonSerializable(typeof(IncidentRequest))]
internal sealed partial class JsonTypes : JsonSerializerContext;

/// <summary>ISO 8601 in UTC, always with milliseconds.</summary>
internal sealed class TimeConverter : JsonConverter<DateTimeOffset>
{
    public override DateTimeOffset Read(ref Utf8JsonReader reader, Type type, JsonSerializerOptions options) => reader.GetDateTimeOffset();

    public override void Write(Utf8JsonWriter writer, DateTimeOffset value, JsonSerializerOptions options)
    {
        Span<byte> text = stackalloc byte[24];
        value.UtcDateTime.TryFormat(text, out var length, "yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture);
        writer.WriteStringValue(text[..length]);
    }
}
