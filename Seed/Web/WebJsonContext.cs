using System.Text.Json;
using System.Text.Json.Serialization;
using ClusterMonitor.Seed.Auth;
using ClusterMonitor.Seed.Web.StatusPage;

namespace ClusterMonitor.Seed.Web;

/// <summary>Source-generated JSON serialization for the web user and incident files.</summary>
[JsonSourceGenerationOptions(
    WriteIndented = true,
    PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower,
    RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(WebUsers))]
[JsonSerializable(typeof(StatusIncidents))]
internal sealed partial class WebJsonContext : JsonSerializerContext;
