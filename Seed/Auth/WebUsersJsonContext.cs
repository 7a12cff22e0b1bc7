using System.Text.Json.Serialization;

namespace ClusterMonitor.Seed.Auth;

/// <summary>Defines the JSON format of <c>web.json</c>.</summary>
[JsonSourceGenerationOptions(
    WriteIndented = true,
    PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower,
    RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(WebUsers))]
internal sealed partial class WebUsersJsonContext : JsonSerializerContext;
