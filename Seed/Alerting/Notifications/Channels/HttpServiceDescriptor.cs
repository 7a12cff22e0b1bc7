using System.Text.Json;

namespace ClusterMonitor.Seed.Alerting.Notifications.Channels;

/// <summary>Describes how to interpret the responses of a notification service.</summary>
/// <param name="IsRejection">Returns true if the error may be specific to this message, in which case others are not delayed.</param>
internal sealed record HttpServiceDescriptor(string Name, Func<HttpStatusCode, string, bool> IsRejection)
{
    /// <summary>
    /// The JSON path of the message ID in a success response, such as <c>result.message_id</c>. Empty if the service returns no ID.
    /// </summary>
    public string MessageIdPath { get; init; } = "";

    /// <summary>The JSON path of the error message in an error response. If empty, the whole body is shown.</summary>
    public string ErrorMessagePath { get; init; } = "";

    /// <summary>Whether an HTML body is accepted as a success response.</summary>
    public bool AllowsHtmlResponse { get; init; }

    /// <summary>Whether the service blocks clients that keep calling a URL after a 404 response.</summary>
    public bool BacksOffOnNotFound { get; init; }

    /// <summary>The error that a 204 response stands for, or null if that response means success.</summary>
    public string? NoContentError { get; init; }

    /// <summary>A generic endpoint that follows standard HTTP status code semantics.</summary>
    public static HttpServiceDescriptor Generic { get; } = new("the server", (status, responseBody) =>
        status is HttpStatusCode.BadRequest or HttpStatusCode.RequestEntityTooLarge or HttpStatusCode.UnsupportedMediaType
            or HttpStatusCode.UnprocessableEntity
        && !IsHttpsRequiredError(responseBody))
    {
        AllowsHtmlResponse = true,
    };

    /// <summary>Returns true if the JSON response has a value at the given path that satisfies the predicate.</summary>
    public static bool JsonValueMatches(string responseBody, string path, Func<string, bool> predicate) =>
        GetJsonValue(responseBody, path) is { } value && predicate(value);

    /// <summary>Returns a value from a JSON response, or null if the value is missing or the body is not JSON.</summary>
    /// <param name="path">The dot-separated property path.</param>
    public static string? GetJsonValue(string responseBody, string path)
    {
        try
        {
            using var json = JsonDocument.Parse(responseBody);
            var value = json.RootElement;
            return path.Split('.').All(key => value.ValueKind == JsonValueKind.Object && value.TryGetProperty(key, out value))
                ? value.ToString()
                : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    /// <summary>
    /// Detects the 400 response that a server returns when it receives plain HTTP on an HTTPS port. This indicates a configuration error
    /// rather than an invalid message.
    /// </summary>
    private static bool IsHttpsRequiredError(string responseBody) =>
        responseBody.Contains("HTTP request", StringComparison.OrdinalIgnoreCase)
            && responseBody.Contains("HTTPS", StringComparison.OrdinalIgnoreCase);
}
