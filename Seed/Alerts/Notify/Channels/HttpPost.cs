using System.Net.Http.Headers;
using System.Net.Sockets;
using System.Text.Json.Nodes;
using ClusterMonitor.NodeAgent.Checks;
using ClusterMonitor.Seed.Alerts.Notify.Words;

namespace ClusterMonitor.Seed.Alerts.Notify.Channels;

/// <summary>One HTTP request and what its answer means. No redirects are followed: they would carry secrets to another host.</summary>
internal static class HttpPost
{
    /// <summary>Names the notification, as the IETF's draft "The Idempotency-Key HTTP Header Field" has it.</summary>
    public const string KeyHeader = "Idempotency-Key";

    /// <summary>Chats repeat the message in their answer, with each letter in up to 6 bytes.</summary>
    private const int LongestAnswer = 65_536;
    private const int LongestId = 255;
    private static readonly TimeSpan LongestWait = TimeSpan.FromHours(1);

    /// <summary>A request with the notification's key, which the draft wants as a string of RFC 8941: in quotes.</summary>
    public static HttpRequestMessage Request(Uri to, Notification notification, HttpContent content)
    {
        var request = new HttpRequestMessage(HttpMethod.Post, to) { Content = content };
        request.Headers.TryAddWithoutValidation(KeyHeader, Quoted(notification.Key));
        request.Headers.UserAgent.ParseAdd("ClusterMonitor");
        return request;
    }

    public static HttpContent Json(byte[] json) =>
        new ByteArrayContent(json) { Headers = { ContentType = new("application/json") { CharSet = "utf-8" } } };

    public static HttpContent Json(JsonObject json) => Json(NotificationJson.Short(json));

    /// <summary>The value of <c>Authorization</c> for a user with a password; the vault learns this form of it too.</summary>
    public static string Basic(string user, string password, SecretRedactor vault)
    {
        var encoded = Convert.ToBase64String(Encoding.UTF8.GetBytes($"{user}:{password}"));
        vault.Hide(encoded);
        return $"Basic {encoded}";
    }

    /// <summary>Sends it. Each request gets a new connection: notifications are rare, and an old connection is a dead one.</summary>
    /// <param name="vault">Removes secrets from errors, which may contain the address.</param>
    public static async Task<Delivery> SendAsync(
        HttpRequestMessage request, HttpService service, TlsTrust tls, ChannelDependencies needs, SecretRedactor vault, CancellationToken token)
    {
        var proxies = new WebProxies(needs.Environment);
        using var handler = new SocketsHttpHandler
        {
            AllowAutoRedirect = false,
            UseCookies = false,
            SslOptions = tls.Client(request.RequestUri!.Host),
            Proxy = proxies,
        };
        if (needs.Limit is { } limit)
        {
            await LimitAsync(handler, request.RequestUri, proxies, limit, token).ConfigureAwait(false);
        }

        using var client = new HttpClient(handler) { Timeout = Timeout.InfiniteTimeSpan };
        using var response = await client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, token).ConfigureAwait(false);
        if (response.IsSuccessStatusCode)
        {
            var answer = service.AnswersPages ? "" : await ReadTakenAsync(response, token).ConfigureAwait(false);
            return answer.StartsWith('<')
                ? Delivery.Retry(
                    $"a web page came instead of {service.Name}'s answer: a proxy or a login page is in between, or url is wrong")
                : Delivery.Delivered() with
                {
                    MessageId = HttpService.Find(answer, service.MessageId) is { Length: <= LongestId } id ? id : "",
                };
        }

        var body = await ReadSomeAsync(response, token).ConfigureAwait(false);
        var said = body.Length == 0 ? response.ReasonPhrase ?? "" : body;
        var delivery = (int)response.StatusCode is >= 300 and < 400
            ? Delivery.Retry(Redirect(response, request.RequestUri))
            : Meaning(response.StatusCode, Pause(response.Headers, needs.Clock) ?? Pause(said), said, service);
        return delivery with { Why = vault.Scrub(delivery.Why), Status = $"the server answered {(int)response.StatusCode}" };
    }

    /// <summary>
    /// Each address is judged as it is dialled. A proxy dials by itself, so the host is judged before, if its name is known here.
    /// </summary>
    private static async Task LimitAsync(SocketsHttpHandler handler, Uri to, WebProxies proxies, EgressPolicy limit, CancellationToken token)
    {
        if (proxies.GetProxy(to) is null)
        {
            handler.ConnectCallback = async (context, stop) => new NetworkStream(
                await LimitedConnection.ConnectAsync(context.DnsEndPoint.Host, context.DnsEndPoint.Port, limit, stop).ConfigureAwait(false),
                ownsSocket: true);
            return;
        }

        try
        {
            await LimitedConnection.FindAsync(to.IdnHost, to.Port, limit, token).ConfigureAwait(false);
        }
        catch (SocketException)
        {
            // Only the proxy knows this name.
        }
    }

    /// <summary>
    /// Interprets an answer that is no success. Only a fault of this very message rejects it; wrong
    /// settings (401, 403, 404) or a fault of the server are tried again, as somebody will correct them.
    /// </summary>
    public static Delivery Meaning(HttpStatusCode status, TimeSpan? retryAfter, string said, HttpService? service = null)
    {
        service ??= HttpService.Any;
        var why = $"the server answered {(int)status}: {HttpService.Find(said, service.Reason) ?? said}";

        if (status == HttpStatusCode.NotFound && service.PausesAfterNotFound)
        {
            return Delivery.Retry(why, LongestWait) with { IsConfigError = true };
        }

        // With a Retry-After the trouble is temporary, also with 413 (RFC 9110, 15.5.14).
        return retryAfter is null && service.Rejects(status, said)
            ? Delivery.Rejected(why)
            : Delivery.Retry(why, retryAfter is { } wait ? wait < LongestWait ? wait : LongestWait : null);
    }

    /// <summary>A string of RFC 8941 (3.3.3) holds printable ASCII; the rest is percent-encoded.</summary>
    private static string Quoted(string key)
    {
        var to = new StringBuilder("\"");
        foreach (var rune in key.EnumerateRunes())
        {
            to.Append(rune.Value switch
            {
                '"' or '\\' => $"\\{rune}",
                >= ' ' and <= '~' => rune.ToString(),
                _ => Uri.EscapeDataString(rune.ToString()),
            });
        }

        return to.Append('"').ToString();
    }

    private static string Redirect(HttpResponseMessage response, Uri from)
    {
        var to = response.Headers.Location is { } location
            ? $" to {new Uri(from, location).GetLeftPart(UriPartial.Path)}"
            : "";
        return $"the server answered {(int)response.StatusCode}, a redirect{to}; redirects are not followed: "
            + "write the new address into url";
    }

    /// <summary>
    /// Retry-After in both of its forms (RFC 9110, 10.2.3). A date is by the server's clock, which is in the same answer.
    /// </summary>
    public static TimeSpan? Pause(HttpResponseHeaders headers, TimeProvider clock) => headers.RetryAfter switch
    {
        null => null,
        { Date: { } date } => date - (headers.Date ?? clock.GetUtcNow()),
        var pause => pause.Delta,
    };

    /// <summary>The delay in the body of an answer: seconds for Telegram and Discord, milliseconds for Matrix.</summary>
    private static TimeSpan? Pause(string said)
    {
        return Seconds("parameters.retry_after") ?? Seconds("retry_after") ?? Seconds("retry_after_ms") / 1000;

        TimeSpan? Seconds(string path) =>
            double.TryParse(HttpService.Find(said, path), CultureInfo.InvariantCulture, out var number) && number is >= 0 and < int.MaxValue
                ? TimeSpan.FromSeconds(number)
                : null;
    }

    /// <summary>The server has taken the message: an answer that breaks off is no reason to send it twice.</summary>
    private static async Task<string> ReadTakenAsync(HttpResponseMessage response, CancellationToken token)
    {
        try
        {
            return await ReadSomeAsync(response, token).ConfigureAwait(false);
        }
        catch (Exception e) when (e is IOException or HttpRequestException or OperationCanceledException)
        {
            return "";
        }
    }

    private static async Task<string> ReadSomeAsync(HttpResponseMessage response, CancellationToken token)
    {
        var buffer = new byte[LongestAnswer];
        using var stream = await response.Content.ReadAsStreamAsync(token).ConfigureAwait(false);
        var length = await stream.ReadAtLeastAsync(buffer, buffer.Length, throwOnEndOfStream: false, token).ConfigureAwait(false);
        return Encoding.UTF8.GetString(buffer, 0, length).Trim('\ufeff', ' ', '\t', '\r', '\n');
    }
}
