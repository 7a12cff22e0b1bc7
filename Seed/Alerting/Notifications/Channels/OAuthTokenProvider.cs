using System.Text.RegularExpressions;
using ClusterMonitor.Seed.Alerting.Outbound;

namespace ClusterMonitor.Seed.Alerting.Notifications.Channels;

/// <summary>Requests and caches access tokens with the OAuth 2.0 client credentials grant (RFC 6749, section 4.4).</summary>
internal sealed partial class OAuthTokenProvider(
    Uri tokenUrl, string clientId, Secret clientSecret, string? scope, TlsTrustOptions tls, ChannelDependencies dependencies)
{
    public const string TokenUrlKey = "oauth-token-url";
    private const string ClientIdKey = "oauth-client-id";
    private const string ClientSecretKey = "oauth-client-secret";
    private const string ScopeKey = "oauth-scope";

    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan ExpiryMargin = TimeSpan.FromMinutes(1);

    /// <summary>The token lifetime if the response omits the optional <c>expires_in</c> field.</summary>
    private static readonly TimeSpan DefaultLifetime = TimeSpan.FromMinutes(5);

    private static readonly HttpServiceDescriptor Service = new("the token endpoint", (_, _) => false)
    {
        ErrorMessagePath = "error_description",
    };

    private readonly SemaphoreSlim _semaphore = new(1);
    private CachedToken? _cached;

    /// <summary>Returns null if the receiver has no OAuth setting.</summary>
    public static OAuthTokenProvider? Read(ReceiverConfigReader fields, ChannelDependencies dependencies)
    {
        var scope = fields.GetOptionalString(ScopeKey);
        if (!(fields.Contains(TokenUrlKey) | fields.Contains(ClientIdKey) | fields.Contains(ClientSecretKey)) && scope is null)
        {
            return null;
        }

        if (EndpointUrl.TryParse(fields.GetString(TokenUrlKey)) is not { } url || (url.Scheme != Uri.UriSchemeHttps && !url.IsLoopback))
        {
            throw fields.CreateError(TokenUrlKey, "must be an https:// URL without credentials, such as https://login.example.org/token");
        }

        return new OAuthTokenProvider(
            url,
            fields.GetString(ClientIdKey),
            fields.GetSecret(ClientSecretKey),
            scope,
            fields.ReadTlsTrust(),
            dependencies with { OnDelivered = null });
    }

    /// <summary>Returns either a token or the result of the failed attempt. Concurrent callers share a successful request.</summary>
    public async Task<(string? Token, DeliveryResult? Failure)> GetTokenAsync(SecretRedactor redactor, CancellationToken cancellationToken)
    {
        using var timeout = new CancellationTokenSource(RequestTimeout, dependencies.Clock);
        using var linkedSource = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, timeout.Token);
        try
        {
            await _semaphore.WaitAsync(linkedSource.Token).ConfigureAwait(false);
            try
            {
                return Volatile.Read(ref _cached) is { } cached && dependencies.Clock.GetUtcNow() < cached.RenewAt
                    ? (cached.Value, null)
                    : await RequestTokenAsync(redactor, linkedSource.Token).ConfigureAwait(false);
            }
            finally
            {
                _semaphore.Release();
            }
        }
        catch (OperationCanceledException) when (timeout.IsCancellationRequested)
        {
            return (null, CreateFailure($"timed out after {RequestTimeout.TotalSeconds}s"));
        }
    }

    /// <summary>Discards a token that the server has rejected, unless it has already been replaced.</summary>
    public void Invalidate(string token)
    {
        if (Volatile.Read(ref _cached) is { } cached && cached.Value == token)
        {
            Interlocked.CompareExchange(ref _cached, null, cached);
        }
    }

    private async Task<(string? Token, DeliveryResult? Failure)> RequestTokenAsync(
        SecretRedactor redactor, CancellationToken cancellationToken)
    {
        var form = new Dictionary<string, string>
        {
            ["grant_type"] = "client_credentials",
            ["client_id"] = clientId,
            ["client_secret"] = redactor.Resolve(clientSecret),
        };
        if (scope is not null)
        {
            form["scope"] = scope;
        }

        using var request = new HttpRequestMessage(HttpMethod.Post, tokenUrl) { Content = new FormUrlEncodedContent(form) };
        request.Headers.Accept.ParseAdd("application/json");
        request.Headers.UserAgent.ParseAdd("ClusterMonitor");
        var requestedAt = dependencies.Clock.GetUtcNow();
        var (result, body) = await HttpNotificationSender.ExchangeAsync(request, Service, tls, dependencies, redactor, cancellationToken)
            .ConfigureAwait(false);
        if (result.Outcome != DeliveryOutcome.Delivered)
        {
            var code = HttpServiceDescriptor.GetJsonValue(body, "error") is { } text && ErrorCodeRegex().IsMatch(text) ? $" ({text})" : "";
            return (null, CreateFailure(result.Reason) with
            {
                RedactedReason = result.RedactedReason is null ? null : FormatReason(result.RedactedReason + code),
                RetryAfter = result.RetryAfter,
            });
        }

        if (HttpServiceDescriptor.GetJsonValue(body, "access_token") is not { } token || !TokenRegex().IsMatch(token))
        {
            return (null, CreateFailure($"the response has no valid access_token; check {TokenUrlKey}"));
        }

        var lifetime = int.TryParse(HttpServiceDescriptor.GetJsonValue(body, "expires_in"), CultureInfo.InvariantCulture, out var seconds)
            ? TimeSpan.FromSeconds(seconds)
            : DefaultLifetime;
        Volatile.Write(ref _cached, new CachedToken(token, requestedAt + lifetime - ExpiryMargin));
        return (token, null);
    }

    private DeliveryResult CreateFailure(string reason) => DeliveryResult.Retry(FormatReason(reason));

    private string FormatReason(string reason) => $"failed to get an OAuth token from {tokenUrl.Authority}: {reason}";

    /// <summary>Matches the error codes of RFC 6749, section 5.2, which are safe to show for a restricted receiver.</summary>
    [GeneratedRegex(@"^(invalid|unauthorized|unsupported)_[a-z_]{1,20}\z")]
    private static partial Regex ErrorCodeRegex();

    /// <summary>Matches printable ASCII (RFC 6749, appendix A.12), which excludes the field separator of the SASL mechanisms.</summary>
    [GeneratedRegex(@"^[ -~]+\z")]
    private static partial Regex TokenRegex();

    private sealed record CachedToken(string Value, DateTimeOffset RenewAt);
}
