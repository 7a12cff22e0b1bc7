using System.Text.Json;

namespace ClusterMonitor.Seed.Configuration.Import;

/// <summary>Reads JSON whose structure is not guaranteed. A value that is missing or has another type is treated as empty.</summary>
internal static class JsonElementExtensions
{
    public static JsonElement At(this JsonElement json, params ReadOnlySpan<string> path)
    {
        foreach (var key in path)
        {
            json = json.ValueKind == JsonValueKind.Object && json.TryGetProperty(key, out var child) ? child : default;
        }

        return json;
    }

    public static string Text(this JsonElement json) => json.ValueKind == JsonValueKind.String ? json.GetString()! : "";

    public static bool IsTrue(this JsonElement json) => json.ValueKind == JsonValueKind.True;

    public static double? Number(this JsonElement json) => json.ValueKind is JsonValueKind.Number or JsonValueKind.String
        && double.TryParse(json.ToString(), CultureInfo.InvariantCulture, out var number) && double.IsFinite(number)
        ? number
        : null;

    public static List<JsonProperty> Properties(this JsonElement json) =>
        json.ValueKind == JsonValueKind.Object ? [.. json.EnumerateObject()] : [];

    public static List<JsonElement> Items(this JsonElement json) => json.ValueKind == JsonValueKind.Array ? [.. json.EnumerateArray()] : [];
}
