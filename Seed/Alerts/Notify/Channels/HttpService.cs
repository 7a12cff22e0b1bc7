using System.Text.Json;

namespace ClusterMonitor.Seed.Alerts.Notify.Channels;

/// <summary>Interprets a service's refusals. Each service has its own error codes.</summary>
/// <param name="Rejects">Whether the answer means that the message itself is wrong, so that correcting a setting would not help.</param>
internal sealed record HttpService(string Name, Func<HttpStatusCode, string, bool> Rejects)
{
    /// <summary>Where its answer has the id of a message that it has taken, such as <c>result.message_id</c>; empty: nowhere.</summary>
    public string MessageId { get; init; } = "";

    /// <summary>Where its answer has the reason of a refusal, for people; empty: the whole answer is shown.</summary>
    public string Reason { get; init; } = "";

    /// <summary>Whether it may answer with a web page when it has taken a message.</summary>
    public bool AnswersPages { get; init; }

    /// <summary>The service blocks clients that keep calling a URL after it has answered 404.</summary>
    public bool PausesAfterNotFound { get; init; }

    /// <summary>A program of the operator's own, which goes by the meaning of HTTP's statuses.</summary>
    public static HttpService Any { get; } = new("the server", (status, said) =>
        status is HttpStatusCode.BadRequest or HttpStatusCode.RequestEntityTooLarge or HttpStatusCode.UnsupportedMediaType
            or HttpStatusCode.UnprocessableEntity
        && !WantsTls(said))
    {
        AnswersPages = true,
    };

    /// <summary>Whether the message itself is wrong by a number or word in a JSON answer.</summary>
    public static bool Says(string said, string path, Func<string, bool> isWrong) => Find(said, path) is { } value && isWrong(value);

    /// <summary>A value in a JSON answer; null: it is not there, or the answer is not the service's own.</summary>
    /// <param name="path">Its keys, with dots in between.</param>
    public static string? Find(string said, string path)
    {
        try
        {
            using var json = JsonDocument.Parse(said);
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

    /// <summary>Web servers answer 400 to http at a port for https: the address is wrong, not the message.</summary>
    private static bool WantsTls(string said) =>
        said.Contains("HTTP request", StringComparison.OrdinalIgnoreCase) && said.Contains("HTTPS", StringComparison.OrdinalIgnoreCase);
}
