using System.Net.Http.Headers;
using System.Net.Sockets;
using System.Text.Json.Nodes;
using ClusterMonitor.Seed.Alerting.Notifications.Formatting;
using ClusterMonitor.Seed.Alerting.Outbound;

namespace ClusterMonitor.Seed.Alerting.Notifications.Channels;

/// <summary>
/// Sends an HTTP request and maps the response to a delivery result. Redirects are not followed because they could leak secrets to another
/// host.
/// </summary>
internal static class HttpNotificationSender
{
    /// <summary>
    /// The header that carries the notification key, as defined by the IETF draft "The Idempotency-Key HTTP Header Field".
    /// </summary>
    public const string IdempotencyKeyHeader = "Idempotency-Key";

    /// <summary>Chat services echo the message in the response, using up to 6 bytes per character.</summary>
    private const int MaxResponseBytes = 65_536;
    private const int MaxMessageIdLength = 255;
    private static readonly TimeSpan MaxRetryDelay = TimeSpan.FromHours(1);

    /// <summary>
    /// Creates a POST request with the notification key as a quoted RFC 8941 string, as the Idempotency-Key draft requires.
    /// </summary>
    public static HttpRequestMessage CreateRequest(Uri uri, Notification notification, HttpContent content)
    {
        var request = new HttpRequestMessage(HttpMethod.Post, uri) { Content = content };
        request.Headers.TryAddWithoutValidation(IdempotencyKeyHeader, ToStructuredString(notification.Key));
        request.Headers.UserAgent.ParseAdd("ClusterMonitor");
        return request;
    }

    public static HttpContent CreateJsonContent(byte[] json) =>
        new ByteArrayContent(json) { Headers = { ContentType = new("application/json") { CharSet = "utf-8" } } };

    public static HttpContent CreateJsonContent(JsonObject json) => CreateJsonContent(NotificationJsonSerializer.SerializeCompact(json));

    /// <summary>Sets a request header to the value of a secret, if there is one.</summary>
    /// <exception cref="SecretException">The secret is missing or has more than one line.</exception>
    public static void SetHeader(HttpRequestMessage request, string name, Secret? secret, SecretRedactor redactor)
    {
        if (secret is not null)
        {
            var value = redactor.Resolve(secret);
            request.Headers.Remove(name);
            if (value.AsSpan().ContainsAny('\r', '\n') || !request.Headers.TryAddWithoutValidation(name, value))
            {
                throw new SecretException($"{secret.Reference} does not contain a valid {name} header value");
            }
        }
    }

    /// <summary>Returns a Basic <c>Authorization</c> header value and registers the encoded credentials for redaction.</summary>
    public static string CreateBasicAuthHeader(string user, string password, SecretRedactor redactor)
    {
        var encoded = Convert.ToBase64String(Encoding.UTF8.GetBytes($"{user}:{password}"));
        redactor.Register(encoded);
        return $"Basic {encoded}";
    }

    /// <summary>Like <see cref="ExchangeAsync"/>, for callers that do not need the response body.</summary>
    public static async Task<DeliveryResult> SendAsync(
        HttpRequestMessage request,
        HttpServiceDescriptor service,
        TlsTrustOptions tls,
        ChannelDependencies dependencies,
        SecretRedactor redactor,
        CancellationToken cancellationToken) =>
        (await ExchangeAsync(request, service, tls, dependencies, redactor, cancellationToken).ConfigureAwait(false)).Delivery;

    /// <summary>
    /// Sends the request on a new connection. Notifications are infrequent, so pooled connections would usually be stale.
    /// </summary>
    /// <param name="redactor">Redacts secrets from error messages, which may contain the URL.</param>
    /// <exception cref="OperationCanceledException">The request may have been sent, but there was no response in time.</exception>
    public static async Task<(DeliveryResult Delivery, string Body)> ExchangeAsync(
        HttpRequestMessage request,
        HttpServiceDescriptor service,
        TlsTrustOptions tls,
        ChannelDependencies dependencies,
        SecretRedactor redactor,
        CancellationToken cancellationToken)
    {
        var isConnected = false;
        var proxies = new EnvironmentWebProxy(dependencies.GetEnvironmentVariable);
        using var handler = new SocketsHttpHandler
        {
            AllowAutoRedirect = false,
            UseCookies = false,
            SslOptions = tls.CreateClientOptions(request.RequestUri!.Host),
            Proxy = proxies,

            // Called after the TLS handshake, and also for the connection that carries a CONNECT request to a proxy.
            PlaintextStreamFilter = (context, _) =>
            {
                isConnected |= context.InitialRequestMessage.Method != HttpMethod.Connect;
                return ValueTask.FromResult(context.PlaintextStream);
            },
        };
        try
        {
            if (dependencies.ActiveEgressPolicy is { } egressPolicy)
            {
                await ApplyEgressPolicyAsync(handler, request.RequestUri, proxies, egressPolicy, cancellationToken).ConfigureAwait(false);
            }

            using var client = new HttpClient(handler) { Timeout = Timeout.InfiniteTimeSpan };
            using var response = await client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, cancellationToken)
                .ConfigureAwait(false);
            var body = response.IsSuccessStatusCode && service.AllowsHtmlResponse
                ? ""
                : await TryReadBodyAsync(response, cancellationToken).ConfigureAwait(false);
            return (ClassifyResponse(request.RequestUri, response, body, service, dependencies, redactor), body);
        }
        catch (OperationCanceledException) when (!isConnected)
        {
            return (DeliveryResult.ConnectTimeout, "");
        }
        catch (HttpRequestException e)
        {
            var mayHaveArrived = isConnected && e.HttpRequestError != HttpRequestError.InvalidResponse;
            return (DeliveryResult.Retry(Receiver.GetErrorMessage(e)) with { Exception = e, MayHaveArrived = mayHaveArrived }, "");
        }
    }

    private static DeliveryResult ClassifyResponse(
        Uri uri,
        HttpResponseMessage response,
        string body,
        HttpServiceDescriptor service,
        ChannelDependencies dependencies,
        SecretRedactor redactor)
    {
        if (response.StatusCode == HttpStatusCode.NoContent && service.NoContentError is { } noContentError)
        {
            return DeliveryResult.Retry(noContentError);
        }

        if (response.IsSuccessStatusCode)
        {
            dependencies.OnDelivered?.Invoke(uri.IdnHost);
            return body.StartsWith('<')
                ? DeliveryResult.Retry(
                    $"unexpected HTML response from {service.Name}; check the url setting, "
                        + $"and whether a proxy or login page is intercepting requests")
                : DeliveryResult.Delivered() with
                {
                    MessageId = HttpServiceDescriptor.GetJsonValue(body, service.MessageIdPath) is { Length: <= MaxMessageIdLength } id
                        ? id
                        : "",
                };
        }

        var responseBody = body.Length == 0 ? response.ReasonPhrase ?? "" : body;

        // Discord API v6, the default for webhook URLs without a version, returns Retry-After in milliseconds.
        TimeSpan?[] retryDelays = [GetRetryAfter(response.Headers, dependencies.Clock), GetRetryAfter(responseBody)];
        var delivery = (int)response.StatusCode is >= 300 and < 400
            ? DeliveryResult.Retry(FormatRedirectError(response, uri))
            : ClassifyError(response.StatusCode, retryDelays.Min(), responseBody, service);
        return delivery with
        {
            Reason = redactor.Scrub(delivery.Reason),
            RedactedReason = $"server returned HTTP {(int)response.StatusCode}",
        };
    }

    /// <summary>
    /// Enforces the egress policy when the connection is opened. If a proxy is used, the host is checked before the request instead. That
    /// check is skipped if the host name cannot be resolved locally.
    /// </summary>
    public static async Task ApplyEgressPolicyAsync(
        SocketsHttpHandler handler, Uri uri, EnvironmentWebProxy proxies, EgressPolicy egressPolicy, CancellationToken cancellationToken)
    {
        if (proxies.GetProxy(uri) is null)
        {
            handler.ConnectCallback = async (context, connectToken) => new NetworkStream(
                await RestrictedConnector.ConnectAsync(context.DnsEndPoint.Host, context.DnsEndPoint.Port, egressPolicy, connectToken)
                    .ConfigureAwait(false),
                ownsSocket: true);
            return;
        }

        try
        {
            await RestrictedConnector.ResolveAllowedAddressesAsync(uri.IdnHost, uri.Port, egressPolicy, cancellationToken)
                .ConfigureAwait(false);
        }
        catch (SocketException)
        {
            // The host name may only be resolvable by the proxy.
        }
    }

    /// <summary>
    /// Classifies an error response. Only errors caused by the message itself are rejections. Server errors and configuration errors (401,
    /// 403, 404) affect all messages.
    /// </summary>
    public static DeliveryResult ClassifyError(
        HttpStatusCode status, TimeSpan? retryAfter, string responseBody, HttpServiceDescriptor? service = null)
    {
        service ??= HttpServiceDescriptor.Generic;
        var reason =
            $"server returned HTTP {(int)status}: "
                + $"{HttpServiceDescriptor.GetJsonValue(responseBody, service.ErrorMessagePath) ?? responseBody}";

        if (status == HttpStatusCode.NotFound && service.BacksOffOnNotFound)
        {
            return DeliveryResult.Retry(reason, MaxRetryDelay) with { IsConfigError = true };
        }

        // A Retry-After header marks the error as temporary, even for status 413 (RFC 9110, section 15.5.14).
        return retryAfter is null && service.IsRejection(status, responseBody)
            ? DeliveryResult.Rejected(reason)
            : DeliveryResult.Retry(reason, retryAfter is { } wait ? wait < MaxRetryDelay ? wait : MaxRetryDelay : null);
    }

    /// <summary>Formats an RFC 8941 string (section 3.3.3). Characters outside printable ASCII are percent-encoded.</summary>
    private static string ToStructuredString(string key)
    {
        var builder = new StringBuilder("\"");
        foreach (var rune in key.EnumerateRunes())
        {
            builder.Append(rune.Value switch
            {
                '"' or '\\' => $"\\{rune}",
                >= ' ' and <= '~' => rune.ToString(),
                _ => Uri.EscapeDataString(rune.ToString()),
            });
        }

        return builder.Append('"').ToString();
    }

    private static string FormatRedirectError(HttpResponseMessage response, Uri requestUri)
    {
        var target = response.Headers.Location is { } location
            ? $" to {new Uri(requestUri, location).GetLeftPart(UriPartial.Path)}"
            : "";
        return $"server returned HTTP {(int)response.StatusCode} (redirect{target}); redirects are not followed, "
            + "so set url to the new address";
    }

    /// <summary>
    /// Parses both forms of Retry-After (RFC 9110, section 10.2.3). Dates are compared with the response's Date header to avoid clock skew.
    /// </summary>
    public static TimeSpan? GetRetryAfter(HttpResponseHeaders headers, TimeProvider clock) => headers.RetryAfter switch
    {
        null => null,
        { Date: { } date } => date - (headers.Date ?? clock.GetUtcNow()),
        var retryAfter => retryAfter.Delta,
    };

    /// <summary>Reads the retry delay from the response body. Telegram and Discord use seconds, and Matrix uses milliseconds.</summary>
    private static TimeSpan? GetRetryAfter(string responseBody)
    {
        return ReadSeconds("parameters.retry_after") ?? ReadSeconds("retry_after") ?? ReadSeconds("retry_after_ms") / 1000;

        TimeSpan? ReadSeconds(string path) =>
            double.TryParse(HttpServiceDescriptor.GetJsonValue(responseBody, path), CultureInfo.InvariantCulture, out var number)
                && number is >= 0 and < int.MaxValue
                ? TimeSpan.FromSeconds(number)
                : null;
    }

    /// <summary>Returns an empty string if the body cannot be read, because the status already determines the outcome.</summary>
    private static async Task<string> TryReadBodyAsync(HttpResponseMessage response, CancellationToken cancellationToken)
    {
        try
        {
            var buffer = new byte[MaxResponseBytes];
            using var stream = await response.Content.ReadAsStreamAsync(cancellationToken).ConfigureAwait(false);
            var length = await stream.ReadAtLeastAsync(buffer, buffer.Length, throwOnEndOfStream: false, cancellationToken)
                .ConfigureAwait(false);
            return Encoding.UTF8.GetString(buffer, 0, length).Trim('\ufeff', ' ', '\t', '\r', '\n');
        }
        catch (Exception e) when (e is IOException or HttpRequestException or OperationCanceledException)
        {
            return "";
        }
    }
}
