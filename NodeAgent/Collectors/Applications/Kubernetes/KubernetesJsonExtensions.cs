using System.Text.Json;

namespace ClusterMonitor.NodeAgent.Collectors.Applications.Kubernetes;

/// <summary>Reads optional fields. Kubernetes omits most fields that have their zero value.</summary>
internal static class KubernetesJsonExtensions
{
    /// <summary>Returns a property, or an undefined element if it does not exist.</summary>
    public static JsonElement Get(this JsonElement element, string name) =>
        element.ValueKind == JsonValueKind.Object && element.TryGetProperty(name, out var value) ? value : default;

    /// <summary>Returns a string property, or an empty string if it does not exist.</summary>
    public static string GetText(this JsonElement element, string name) =>
        element.Get(name) is { ValueKind: JsonValueKind.String } value ? value.GetString()! : "";

    public static long GetNumber(this JsonElement element, string name) =>
        element.Get(name) is { ValueKind: JsonValueKind.Number } value ? value.GetInt64() : 0;

    public static bool IsTrue(this JsonElement element, string name) => element.Get(name).ValueKind == JsonValueKind.True;

    public static DateTimeOffset? GetTime(this JsonElement element, string name) =>
        element.Get(name) is { ValueKind: JsonValueKind.String } value ? value.GetDateTimeOffset() : null;

    public static IEnumerable<JsonElement> GetItems(this JsonElement element, string name) =>
        element.Get(name) is { ValueKind: JsonValueKind.Array } value ? value.EnumerateArray() : Array.Empty<JsonElement>();

    /// <summary>Returns a status condition of an object, or an undefined element if it does not exist.</summary>
    public static JsonElement GetCondition(this JsonElement item, string type) =>
        item.Get("status").GetItems("conditions").FirstOrDefault(condition => condition.GetText("type") == type);

    /// <summary>Returns the owner reference of an object's controller, or an undefined element if it has none.</summary>
    public static JsonElement GetController(this JsonElement item) =>
        item.Get("metadata").GetItems("ownerReferences").FirstOrDefault(owner => owner.IsTrue("controller"));

    /// <summary>Formats the reason and message of a condition, event or container state.</summary>
    public static string FormatReason(this JsonElement element, int maxLength = 200)
    {
        var reason = element.GetText("reason");
        var message = element.GetText("message").ReplaceLineEndings(" ");
        var text = reason.Length > 0 && message.Length > 0 ? $"{reason}: {message}" : reason + message;
        return NameSanitizer.SanitizeMessage(text, maxLength);
    }
}
