using System.Text.Json.Serialization;

namespace ClusterMonitor.Seed.Web.StatusPage;

/// <summary>Defines the JSON format of <c>incidents.json</c>.</summary>
[JsonSourceGenerationOptions(
    WriteIndented = true,
    PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower,
    RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(IncidentsDocument))]
internal sealed partial class IncidentsJsonContext : JsonSerializerContext;
