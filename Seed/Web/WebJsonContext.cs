using System.Text.Json;
using System.Text.Json.Serialization;
using ClusterMonitor.Seed.Web.Public;

namespace ClusterMonitor.Seed.Web;

/// <summary>Reading and writing books without reflection.</summary>
[JsonSourceGenerationOptions(
    WriteIndented = true,
    PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower,
    RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(WebUsers))]
[JsonSerializable(typeof(StatusIncidents))]
internal sealed partial class WebJsonContext : JsonSerializerContext;
