using System.Net.Http.Headers;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.RegularExpressions;

namespace ClusterMonitor.Seed.Alerting.Notifications.Formatting;

/// <summary>
/// Renders the body of a webhook request. Placeholders are replaced in a single pass and their values are encoded for the content type, so
/// text from nodes can neither change the structure of the body nor introduce another placeholder.
/// </summary>
internal static partial class BodyTemplate
{
    public const string DefaultContentType = "application/json";

    private const int MaxMessageLength = 3_500;

    private static readonly Dictionary<string, Func<Notification, string>> Values = new(StringComparer.Ordinal)
    {
        ["message"] = notification => ChatMessageFormatter.Format(notification, MaxMessageLength),
        ["subject"] = NotificationTextFormatter.FormatSubject,
        ["details"] = notification => ChatMessageFormatter.FormatWithoutSubject(notification, MaxMessageLength),
        ["kind"] = notification => NotificationJsonSerializer.FormatKind(notification.Kind),
        ["resolved"] = notification => notification.Kind == NotificationKind.Resolved ? "1" : "0",
        ["severity"] = notification => notification.Severity.ToName(),
        ["node"] = notification => string.Join(", ", notification.Alerts.Select(NotificationTextFormatter.FormatNodeName).Distinct()),
        ["name"] = notification => string.Join(", ", notification.Alerts.Select(NotificationTextFormatter.FormatDisplayName).Distinct()),
        ["rule"] = notification => string.Join(", ", notification.Alerts.Select(alert => alert.Rule).Distinct()),
        ["id"] = notification => notification.Id,
        ["key"] = notification => notification.Key,
        ["link"] = notification => notification.Link,
        ["time"] = notification => NotificationJsonSerializer.FormatTime(notification.Timestamp),
    };

    private static readonly Dictionary<string, Func<string, string>> Filters = new(StringComparer.Ordinal)
    {
        ["html"] = text => WebUtility.HtmlEncode(text),
        ["markdown"] = text => MarkdownEscaper.Escape(text),
        ["slack"] = text => SlackTextEscaper.Escape(text),
    };

    /// <returns>An error fragment such as "must be ...", or null if the content type is supported.</returns>
    public static string? ValidateContentType(string contentType) => GetEncoder(contentType) is null
        ? "must be a JSON or XML type, application/x-www-form-urlencoded, text/html or text/plain"
        : MediaTypeHeaderValue.Parse(contentType).CharSet?.Trim('"').ToLowerInvariant() is null or "utf-8" ? null
        : "must specify the charset utf-8 or omit it";

    /// <returns>An error fragment such as "must be ...", or null if the template is valid.</returns>
    public static string? Validate(string template, string contentType)
    {
        foreach (Match match in PlaceholderRegex().Matches(template))
        {
            var (name, filter) = Split(match);
            if (!Values.ContainsKey(name) || (filter is not null && !Filters.ContainsKey(filter)))
            {
                return $"has the unknown placeholder {FreeTextTruncator.Truncate(match.Value)}; the placeholders are "
                    + $"{string.Join(", ", Values.Keys)}, and the filters are {string.Join(", ", Filters.Keys)}";
            }
        }

        var unclosed = PlaceholderStartRegex().Matches(PlaceholderRegex().Replace(template, " "))
            .Select(match => match.Groups[1].Value)
            .FirstOrDefault(Values.ContainsKey);
        if (unclosed is not null)
        {
            return $"has the placeholder {{{{{unclosed} without a closing }}}}";
        }

        if (!IsJson(GetMediaType(contentType)))
        {
            return null;
        }

        try
        {
            // Substituting a letter makes parsing fail if a text placeholder is outside a string or inside an escape sequence.
            JsonDocument.Parse(PlaceholderRegex().Replace(template, match => Split(match).Name == "resolved" ? "0" : "x")).Dispose();
            return null;
        }
        catch (JsonException e)
        {
            return $"must be valid JSON with each placeholder inside a string (error in line {e.LineNumber + 1})";
        }
    }

    /// <param name="template">A template that <see cref="Validate"/> has accepted.</param>
    public static string Render(string template, string contentType, Notification notification)
    {
        var encode = GetEncoder(contentType)!;
        var isHtml = GetMediaType(contentType) == "text/html";
        return PlaceholderRegex().Replace(template, match =>
        {
            var (name, filter) = Split(match);

            // The round trip replaces unpaired surrogates, which the encoders reject.
            var value = Encoding.UTF8.GetString(Encoding.UTF8.GetBytes(Values[name](notification)));
            var isEscapedByEncoder = isHtml && filter == "html";
            return encode(filter is null || isEscapedByEncoder ? value : Filters[filter](value));
        });
    }

    private static (string Name, string? Filter) Split(Match match)
    {
        var parts = match.Groups[1].Value.Split('|', 2, StringSplitOptions.TrimEntries);
        return (parts[0], parts.ElementAtOrDefault(1));
    }

    private static string GetMediaType(string contentType) =>
        MediaTypeHeaderValue.TryParse(contentType, out var header) ? header.MediaType!.ToLowerInvariant() : "";

    private static bool IsJson(string mediaType) =>
        mediaType == DefaultContentType || mediaType.EndsWith("+json", StringComparison.Ordinal);

    private static Func<string, string>? GetEncoder(string contentType) => GetMediaType(contentType) switch
    {
        var type when IsJson(type) => JavaScriptEncoder.Default.Encode,
        "application/x-www-form-urlencoded" => Uri.EscapeDataString,
        "text/plain" => text => text,
        var type when type is "text/html" or "text/xml" or "application/xml" || type.EndsWith("+xml", StringComparison.Ordinal) =>
            text => WebUtility.HtmlEncode(string.Concat(text.Where(c => c == '\n' || !char.IsControl(c)))),
        _ => null,
    };

    [GeneratedRegex(@"\{\{([^{}]*)\}\}")]
    private static partial Regex PlaceholderRegex();

    [GeneratedRegex(@"\{\{\s*([a-z]+)")]
    private static partial Regex PlaceholderStartRegex();
}
