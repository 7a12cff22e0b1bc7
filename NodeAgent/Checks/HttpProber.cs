using System.Net.Http.Headers;
using Hocon;

namespace ClusterMonitor.NodeAgent.Checks;

/// <summary>Checks that a URL returns the expected response. Each probe opens a new connection, as a first-time client would.</summary>
internal sealed class HttpProber : IProber
{
    private const int MaxRedirects = 10;

    private static readonly HttpRequestOptionsKey<ConnectionInfo> ConnectionInfoKey = new("visit");
    private static readonly HttpOptions DefaultExpectations = new();

    private readonly ProbeDialer _dialer;
    private readonly HttpMessageInvoker _invoker;

    public HttpProber(ProbeDialer dialer)
    {
        _dialer = dialer;
        _invoker = new HttpMessageInvoker(new SocketsHttpHandler
        {
            ConnectCallback = (context, _) => ConnectAsync(context.InitialRequestMessage),

            // Disable connection pooling so that every probe measures all phases.
            PooledConnectionLifetime = TimeSpan.Zero,
            MaxResponseHeadersLength = 2 * HttpResponseStream.MaxHeadersKilobytes,
            MaxResponseDrainSize = 0,
            AllowAutoRedirect = false,
            UseCookies = false,
            UseProxy = false,
            ActivityHeadersPropagator = null,

            // Latin-1 preserves the exact bytes of received cookies.
            RequestHeaderEncodingSelector = (name, _) => name == "Cookie" ? Encoding.Latin1 : Encoding.UTF8,
        });
    }

    public Task ProbeAsync(ProbeContext context) => FetchAsync(context, captureBody: false);

    /// <summary>Sends the request, follows redirects, validates the response and returns the body validator.</summary>
    public async Task<HttpBodyValidator> FetchAsync(ProbeContext context, bool captureBody)
    {
        if (!HostNames.TryParseUrl(context.Task.Target, out var target))
        {
            throw CheckException.Skipped(
                $"invalid target {CheckReasonFormatter.Quote(RedactUrl(context.Task.Target))}: must be an http:// or https:// URL");
        }

        var expected = context.Task.Http ?? DefaultExpectations;
        using var response = await GetResponseAsync(target, expected, context).ConfigureAwait(false);
        await ValidateHeadersAsync(response, expected, context).ConfigureAwait(false);
        context.BeginStep("reading the response body");
        using var stream = await response.Content.ReadAsStreamAsync(context.TimeoutToken).ConfigureAwait(false);
        var body = new HttpBodyValidator(expected, response.Content.Headers, captureBody);
        var source = expected.KumaCompatible ? KumaCompatibility.WithIdleTimeout(stream, context) : stream;
        await body.ReadAsync(source, context).ConfigureAwait(false);
        body.Validate();
        return body;
    }

    /// <summary>Sends the request, follows redirects, and returns the final response with its body unread.</summary>
    public async Task<HttpResponseMessage> GetResponseAsync(Uri target, HttpOptions expected, ProbeContext context)
    {
        var hasBody = expected.Body.Length > 0;
        var method = expected.Method.Length == 0 ? HttpMethod.Get : HttpMethod.Parse(expected.Method);
        var originalUrl = ApplyHostHeader(target, expected);
        var url = originalUrl;
        var cookieJar = new CookieJar();
        for (var redirects = 0; ; redirects++)
        {
            var isSameOrigin = url.Authority == originalUrl.Authority && url.Scheme == originalUrl.Scheme;
            var endpoint = isSameOrigin ? target : url;
            if (hasBody && !isSameOrigin)
            {
                throw CheckException.Failed(
                    $"redirect to {CheckReasonFormatter.Quote(RedactUrl(url.ToString()))} was not followed because it would send the "
                        + "request body to another origin; check that URL instead");
            }

            // Uptime Kuma stores and sends cookies only over HTTPS.
            var cookies = expected.KumaCompatible && url.Scheme == Uri.UriSchemeHttp ? new CookieJar() : cookieJar;
            using var request = CreateRequest(method, url, isSameOrigin ? expected : GetCrossOriginOptions(expected), hasBody, cookies);
            request.Options.Set(ConnectionInfoKey, new(context, url, new HostPort(endpoint.IdnHost, endpoint.Port), isSameOrigin));
            var startTimestamp = context.BeginStep(ProbeContext.HttpRequestStep);
            var connectionSetupUs = GetConnectionSetupUs(context);
            var response = await SendAsync(request, context).ConfigureAwait(false);
            context.Result.Phases.FirstByteUs += Math.Max(
                1, context.GetElapsedUs(startTimestamp) - (GetConnectionSetupUs(context) - connectionSetupUs));
            context.Result.Status = (int)response.StatusCode;
            if (expected.KumaCompatible)
            {
                KumaCompatibility.ValidateHeaderSize(response);
            }

            foreach (var cookie in GetHeaderValues(response, "Set-Cookie"))
            {
                cookies.SetCookie(url, cookie, context.Now);
            }

            if (GetRedirectLocation(response, expected) is not { } location)
            {
                return response;
            }

            response.Dispose();
            if (!Uri.TryCreate(url, location, out var redirectUrl) || !HostNames.TryParseUrl(redirectUrl.AbsoluteUri, out redirectUrl))
            {
                throw CheckException.Failed($"invalid redirect location {CheckReasonFormatter.Quote(RedactUrl(location))}");
            }

            if (redirects == MaxRedirects)
            {
                throw CheckException.Failed(
                    $"stopped after {MaxRedirects} redirects; "
                        + $"last location was {CheckReasonFormatter.Quote(RedactUrl(redirectUrl.ToString()))}");
            }

            var redirectMethod = GetRedirectMethod(method, context.Result.Status);
            hasBody &= redirectMethod == method && context.Result.Status != 303;
            method = redirectMethod;
            url = redirectUrl;
        }
    }

    /// <summary>Validates the status code and the headers of a response from <see cref="GetResponseAsync"/>.</summary>
    public async Task ValidateHeadersAsync(HttpResponseMessage response, HttpOptions expected, ProbeContext context)
    {
        var status = (int)response.StatusCode;
        var isDefault = expected.Statuses.Count + expected.StatusRanges.Count == 0;
        if (isDefault
            ? status is < 200 or > 399
            : !expected.Statuses.Contains(status) && !expected.StatusRanges.Any(range => status >= range.Min && status <= range.Max))
        {
            if (status == 400)
            {
                await ThrowIfTlsRequiredAsync(response.RequestMessage!, context).ConfigureAwait(false);
            }

            var accepted = expected.StatusRanges.Select(range => $"{range.Min}-{range.Max}").Concat(expected.Statuses.Select(s => $"{s}"));
            throw CheckException.Failed(FormatStatus(response) + (isDefault ? "" : $"; expected {string.Join(", ", accepted)}"));
        }

        foreach (var (name, value) in expected.ResponseHeaders)
        {
            ValidateHeader(response, name, value);
        }
    }

    public static string FormatStatus(HttpResponseMessage response) =>
        string.Create(CultureInfo.InvariantCulture, $"status {(int)response.StatusCode} {response.ReasonPhrase}").TrimEnd();

    /// <summary>Returns the credentials of RFC 7617, section 2, or an empty string if the check has none.</summary>
    public static string GetBasicCredentials(HttpOptions expected) => expected.User.Length + expected.Password.Length == 0
        ? ""
        : Convert.ToBase64String(Encoding.UTF8.GetBytes($"{expected.User}:{expected.Password}"));

    private static long GetConnectionSetupUs(ProbeContext context) => context.Result.Phases is var p ? p.DnsUs + p.ConnectUs + p.TlsUs : 0;

    /// <summary>
    /// Returns the URL with its authority replaced by the configured Host header, if any. This allows probing one backend of a site by its
    /// address.
    /// </summary>
    private static Uri ApplyHostHeader(Uri target, HttpOptions expected) =>
        expected.Headers.FirstOrDefault(h => h.Key.Equals("Host", StringComparison.OrdinalIgnoreCase)).Value is { } host
            && HostPort.TryParse(host, target.Scheme == Uri.UriSchemeHttps ? 443 : 80, out var virtualHost, out _)
            ? new UriBuilder(target) { Host = virtualHost.Host, Port = virtualHost.Port }.Uri
            : target;

    /// <summary>Keeps only the Accept header, which selects the response and contains no credentials.</summary>
    private static HttpOptions GetCrossOriginOptions(HttpOptions expected) => new()
    {
        Headers = { expected.Headers.Where(header => header.Key.Equals("Accept", StringComparison.OrdinalIgnoreCase)).ToDictionary() },
    };

    /// <param name="expected">
    /// Provides the custom headers, the credentials and the body, all of which are omitted on cross-origin redirects.
    /// </param>
    private static HttpRequestMessage CreateRequest(HttpMethod method, Uri url, HttpOptions expected, bool hasBody, CookieJar cookies)
    {
        // The connect callback establishes TLS, so the handler must treat the request as plain HTTP.
        var request = new HttpRequestMessage(method, new UriBuilder(url) { Scheme = Uri.UriSchemeHttp, Port = url.Port }.Uri);
        request.Headers.TryAddWithoutValidation("Host", url.Authority);
        request.Headers.TryAddWithoutValidation("User-Agent", "ClusterMonitor/" + ProgramContext.Version);
        request.Headers.TryAddWithoutValidation("Accept", "*/*");
        if (GetBasicCredentials(expected) is { Length: > 0 } credentials)
        {
            request.Headers.TryAddWithoutValidation("Authorization", "Basic " + credentials);
        }

        if (hasBody)
        {
            request.Content = new ByteArrayContent(Encoding.UTF8.GetBytes(expected.Body));
            request.Content.Headers.TryAddWithoutValidation("Content-Type", "application/json");
        }

        foreach (var (name, value) in expected.Headers)
        {
            SetHeader(request, name, value);
        }

        if (expected.ContentType.Length > 0 && (hasBody || expected.Body.Length == 0))
        {
            SetHeader(request, "Content-Type", expected.ContentType);
        }

        if (cookies.GetCookieHeader(url) is { Length: > 0 } storedCookies)
        {
            var configuredCookies = request.Headers.TryGetValues("Cookie", out var cookieValues)
                ? string.Join("; ", cookieValues) + "; "
                : "";
            request.Headers.Remove("Cookie");
            request.Headers.TryAddWithoutValidation("Cookie", configuredCookies + storedCookies);
        }

        return request;
    }

    private static void SetHeader(HttpRequestMessage request, string name, string value)
    {
        // .NET accepts content headers, such as Content-Type, only on the content.
        HttpHeaders headers = request.Headers.TryAddWithoutValidation(name, value)
            ? request.Headers
            : (request.Content ??= new ByteArrayContent([])).Headers;
        if (!headers.TryAddWithoutValidation(name, value))
        {
            throw CheckException.Skipped($"invalid request header {CheckReasonFormatter.Quote(name)}");
        }

        // Replace any default value.
        headers.Remove(name);
        headers.TryAddWithoutValidation(name, value);
    }

    private static IEnumerable<string> GetHeaderValues(HttpResponseMessage response, string name) =>
        response.Headers.NonValidated.TryGetValues(name, out var values)
            || response.Content.Headers.NonValidated.TryGetValues(name, out values)
            ? values
            : [];

    /// <summary>Returns the location to follow, or null if the response is not a redirect or the check expects this status code.</summary>
    private static string? GetRedirectLocation(HttpResponseMessage response, HttpOptions expected)
    {
        var status = (int)response.StatusCode;
        var isRedirect = expected.KumaCompatible
            ? status is >= 300 and <= 399
            : status is 301 or 302 or 303 or 307 or 308 && !expected.Statuses.Contains(status);
        return isRedirect && !expected.DisableRedirects ? GetHeaderValues(response, "Location").FirstOrDefault(l => l.Length > 0) : null;
    }

    /// <summary>
    /// Redacts a URL for use in a check's reason, which is visible to viewers. Any query parameter or the fragment can contain a token.
    /// </summary>
    private static string RedactUrl(string url) =>
        HiddenLogin.In(url.AsSpan().IndexOfAny('?', '#') is >= 0 and var end ? $"{url[..(end + 1)]}***" : url);

    // Only 307 and 308 redirects repeat a POST (RFC 9110, section 15.4).
    private static HttpMethod GetRedirectMethod(HttpMethod method, int status) =>
        status == 303 && method != HttpMethod.Head ? HttpMethod.Get
        : status is 301 or 302 && method == HttpMethod.Post ? HttpMethod.Get
        : method;

    private static void ValidateHeader(HttpResponseMessage response, string name, string value)
    {
        var actualValues = GetHeaderValues(response, name).ToList();
        if (actualValues.Count == 0)
        {
            throw CheckException.Failed($"missing response header {name}");
        }

        if (value.Length > 0 && !actualValues.Contains(value))
        {
            var shownValues = name.Equals("Location", StringComparison.OrdinalIgnoreCase) ? actualValues.Select(RedactUrl) : actualValues;
            throw CheckException.Failed(
                $"response header {name} is {CheckReasonFormatter.Quote(string.Join(", ", shownValues))}; "
                    + $"expected {CheckReasonFormatter.Quote(value)}");
        }
    }

    private async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, ProbeContext context)
    {
        try
        {
            return await _invoker.SendAsync(request, context.TimeoutToken).ConfigureAwait(false);
        }
        catch (HttpRequestException e)
            when (context.CurrentStep == ProbeContext.HttpRequestStep
                && e.GetBaseException() is InvalidHttpResponseException or SocketException)
        {
            await ThrowIfTlsRequiredAsync(request, context).ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>
    /// Opens a second connection to test whether the port uses TLS. A TLS port either returns an error for a plain HTTP request or does not
    /// respond.
    /// </summary>
    /// <exception cref="CheckException">The port requires TLS.</exception>
    private async Task ThrowIfTlsRequiredAsync(HttpRequestMessage request, ProbeContext context)
    {
        request.Options.TryGetValue(ConnectionInfoKey, out var connectionInfo);
        if (connectionInfo.Url.Scheme == Uri.UriSchemeHttp
            && await _dialer.DetectTlsAsync(connectionInfo.Endpoint, connectionInfo.Url.IdnHost, context).ConfigureAwait(false))
        {
            var scheme = context.Task.Kind == CheckKind.Websocket ? "a wss" : "an https";
            throw CheckException.Failed($"port {connectionInfo.Endpoint.Port} requires TLS; use {scheme}:// URL");
        }
    }

    private async ValueTask<Stream> ConnectAsync(HttpRequestMessage request)
    {
        request.Options.TryGetValue(ConnectionInfoKey, out var connectionInfo);
        var (context, url, endpoint, isSameOrigin) = connectionInfo;
        var socket = await _dialer.ConnectAsync(endpoint.Host, endpoint.Port, context).ConfigureAwait(false);
        Stream stream = new NetworkStream(socket, ownsSocket: true);
        if (url.Scheme == Uri.UriSchemeHttps)
        {
            stream = await _dialer.TlsClient.AuthenticateAsync(stream, url.IdnHost, context, isSameOrigin).ConfigureAwait(false);
        }

        // Without redirects, axios uses the socket timeout of Node.js, which is an idle timeout for the headers too.
        if (context.Task.Http is { KumaCompatible: true, DisableRedirects: true })
        {
            stream = KumaCompatibility.WithIdleTimeout(stream, context);
        }

        context.BeginStep(ProbeContext.HttpRequestStep);
        return new HttpResponseStream(stream);
    }

    private readonly record struct ConnectionInfo(ProbeContext Context, Uri Url, HostPort Endpoint, bool IsSameOrigin);
}
