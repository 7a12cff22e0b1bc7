namespace ClusterMonitor.Seed.Tests.Alerts.Notify;

/// <summary>A message that a chat took.</summary>
/// <param name="Answers">The id of the message that it replies to; empty: none.</param>
internal sealed record ChatMessage(string Id, string Answers, JsonElement Body);

/// <summary>One bot and one chat, which behave as core.telegram.org/bots/api says.</summary>
internal sealed class TelegramDouble : IAsyncDisposable
{
    public const string Token = "123:s3cret";
    public const string Chat = "-1001234567890";

    private readonly ConcurrentQueue<ChatMessage> _messages = new();
    private readonly HttpDouble _http;

    public TelegramDouble() => _http = new HttpDouble(Answer);

    public string Url => _http.Url;
    public string Block => $"type = telegram, token = \"env:TOKEN\", chat = \"{Chat}\", url = \"{Url}\"";
    public IReadOnlyList<ChatMessage> Messages => [.. _messages];

    /// <summary>Ids of messages that somebody deleted.</summary>
    public ConcurrentBag<string> Deleted { get; } = [];

    /// <summary>Seconds until it takes messages again.</summary>
    public int Busy { get; set; }

    /// <summary>Updates that were queued before the first request.</summary>
    public string Queued { get; set; } = "[]";

    /// <summary>Updates that arrive while a request waits. It waits only if it has a timeout and nothing is queued.</summary>
    public string Updates { get; set; } = "[]";

    public ValueTask DisposeAsync() => _http.DisposeAsync();

    private static (string Status, string Body) Refuse(int code, string why, string more = "") =>
        ($"{code} No", $$"""{"ok":false,"error_code":{{code}},"description":"{{why}}"{{more}}}""");

    private (string Status, string Body)? Answer(SeenRequest request, int visit) => request.Target.Split('?')[0] switch
    {
        $"/bot{Token}/sendMessage" => Send(JsonDocument.Parse(request.Body).RootElement),
        $"/bot{Token}/getUpdates" => ("200 OK", $$"""{"ok":true,"result":{{GetUpdates(request.Target)}}}"""),
        _ => Refuse(401, "Unauthorized"),
    };

    private string GetUpdates(string target)
    {
        var query = System.Web.HttpUtility.ParseQueryString(new Uri(Url + target).Query);
        var offset = int.Parse(query["offset"] ?? "0", CultureInfo.InvariantCulture);
        var queued = JsonElement.Parse(Queued).EnumerateArray();
        var left = offset < 0 ? queued.TakeLast(-offset) : queued.Where(u => u.GetProperty("update_id").GetInt32() >= offset);
        Queued = $"[{string.Join(",", left)}]";
        return Queued == "[]" && query["timeout"] is not (null or "0") ? Updates : Queued;
    }

    private (string Status, string Body) Send(JsonElement body)
    {
        var text = body.GetProperty("text").GetString()!;
        var (answers, mayBeGone) = body.TryGetProperty("reply_parameters", out var reply)
            ? (reply.GetProperty("message_id").ToString(), reply.GetProperty("allow_sending_without_reply").GetBoolean())
            : ("", true);
        if (Busy > 0)
        {
            return Refuse(429, $"Too Many Requests: retry after {Busy}", $",\"parameters\":{{\"retry_after\":{Busy}}}");
        }

        if (body.GetProperty("chat_id").ToString() != Chat)
        {
            return Refuse(400, "Bad Request: chat not found");
        }

        if (text.Length is 0 or > 4096)
        {
            return Refuse(400, text.Length == 0 ? "Bad Request: message text is empty" : "Bad Request: message is too long");
        }

        if (body.TryGetProperty("reply_markup", out var markup)
            && new Uri(markup.GetProperty("inline_keyboard")[0][0].GetProperty("url").GetString()!).Host is var host
            && !host.Contains('.', StringComparison.Ordinal))
        {
            return Refuse(400, $"Bad Request: inline keyboard button URL 'http://{host}/' is invalid: Wrong HTTP URL");
        }

        if (Deleted.Contains(answers))
        {
            answers = "";
            if (!mayBeGone)
            {
                return Refuse(400, "Bad Request: message to be replied not found");
            }
        }

        var message = new ChatMessage($"{_messages.Count + 41}", answers, body.Clone());
        _messages.Enqueue(message);
        return ("200 OK", $$$"""{"ok":true,"result":{"message_id":{{{message.Id}}},"text":{{{JsonSerializer.Serialize(text)}}}}}""");
    }
}
