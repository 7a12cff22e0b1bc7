namespace ClusterMonitor.NodeAgent.Checks;

/// <summary>A page that answers as it should. Each look makes a connection of its own, as a new visitor would.</summary>
internal sealed class HttpProber : IProber
{
    private const int MostRedirects = 10;

    private static readonly HttpRequestOptionsKey<(ProbeContext Look, Uri Page, HostPort At)> VisitKey = new("visit");
    private static readonly HttpExpected Anything = new();

    private readonly Dialler _dialler;
    private readonly HttpMessageInvoker _http;

    public HttpProber(Dialler dialler)
    {
        _dialler = dialler;
        _http = new HttpMessageInvoker(new SocketsHttpHandler
        {
            ConnectCallback = (context, _) => ConnectAsync(context.InitialRequestMessage),

            // No connection is kept: the next look has to measure all phases again.
            PooledConnectionLifetime = TimeSpan.Zero,
            MaxResponseHeadersLength = 2 * HttpResponseStream.MostHeadKilobytes,
            MaxResponseDrainSize = 0,
            AllowAutoRedirect = false,
            UseCookies = false,
            UseProxy = false,
            ActivityHeadersPropagator = null,

            // A cookie goes back byte by byte as it came.
            RequestHeaderEncodingSelector = (name, _) => name == "Cookie" ? Encoding.Latin1 : Encoding.UTF8,
        });
    }

    public Task LookAsync(ProbeContext look) => VisitAsync(look, isKept: false);

    /// <summary>Looks, and gives what was expected and found in the body.</summary>
    public async Task<HttpBody> VisitAsync(ProbeContext look, bool isKept)
    {
        if (!HostNames.TryUrl(look.Task.Target, out var target))
        {
            throw CheckException.NotDone(
                $"the target is {ReasonText.Quote(look.Task.Target)}; it must be a URL that starts with http:// or https://");
        }

        var expected = look.Task.Http ?? Anything;
        var method = expected.Method.Length == 0 ? HttpMethod.Get : HttpMethod.Parse(expected.Method);
        var first = Named(target, expected);
        var url = Named(target, expected);
        var cookies = new CookieJar();
        for (var redirects = 0; ; redirects++)
        {
            var isFirst = url.Authority == first.Authority && url.Scheme == first.Scheme;
            var at = isFirst ? target : url;
            using var request = Request(method, url, isFirst ? expected : Anything, cookies);
            request.Options.Set(VisitKey, (look, url, new HostPort(at.IdnHost, at.Port)));
            var begun = look.Begin("answer");
            var connected = Connecting(look);
            using var answer = await SendAsync(request, look).ConfigureAwait(false);
            look.Result.Phases.FirstByteUs += Math.Max(1, look.Since(begun) - (Connecting(look) - connected));
            look.Result.Status = (int)answer.StatusCode;
            foreach (var cookie in Values(answer, "Set-Cookie"))
            {
                cookies.Take(url, cookie, look.Now);
            }

            if (Next(answer, url, expected) is not { } next)
            {
                var body = new HttpBody(expected, answer.Content.Headers, isKept);
                await JudgeAsync(answer, request, body, expected, look).ConfigureAwait(false);
                return body;
            }

            if (redirects == MostRedirects)
            {
                throw CheckException.Bad($"more than {MostRedirects} redirects, the last to {ReasonText.Quote(next.ToString())}");
            }

            method = NextMethod(method, look.Result.Status);
            url = next;
        }
    }

    private static long Connecting(ProbeContext look) => look.Result.Phases is var p ? p.DnsUs + p.ConnectUs + p.TlsUs : 0;

    /// <summary>
    /// The address as the server knows it. One machine of several may be asked by its own address, with the site's name in the header Host.
    /// </summary>
    private static Uri Named(Uri target, HttpExpected expected) =>
        expected.Headers.FirstOrDefault(h => h.Key.Equals("Host", StringComparison.OrdinalIgnoreCase)).Value is { } host
            && HostPort.TryParse(host, target.Scheme == Uri.UriSchemeHttps ? 443 : 80, out var site, out _)
            ? new UriBuilder(target) { Host = site.Host, Port = site.Port }.Uri
            : target;

    /// <param name="expected">With the headers to send. They may hold a key, so redirects to other sites get none.</param>
    private static HttpRequestMessage Request(HttpMethod method, Uri url, HttpExpected expected, CookieJar cookies)
    {
        // TLS is begun before .NET's client gets the connection, so that it sees plain HTTP.
        var request = new HttpRequestMessage(method, new UriBuilder(url) { Scheme = Uri.UriSchemeHttp, Port = url.Port }.Uri);
        request.Headers.TryAddWithoutValidation("Host", url.Authority);
        request.Headers.TryAddWithoutValidation("User-Agent", "ClusterMonitor/" + ProgramContext.Version);
        request.Headers.TryAddWithoutValidation("Accept", "*/*");
        foreach (var (name, value) in expected.Headers)
        {
            request.Headers.Remove(name);
            if (!request.Headers.TryAddWithoutValidation(name, value))
            {
                throw CheckException.NotDone($"{ReasonText.Quote(name)} is no header that can be sent");
            }
        }

        if (cookies.For(url) is { Length: > 0 } set)
        {
            var own = request.Headers.TryGetValues("Cookie", out var given) ? string.Join("; ", given) + "; " : "";
            request.Headers.Remove("Cookie");
            request.Headers.TryAddWithoutValidation("Cookie", own + set);
        }

        return request;
    }

    private static IEnumerable<string> Values(HttpResponseMessage answer, string name) =>
        answer.Headers.NonValidated.TryGetValues(name, out var values) || answer.Content.Headers.NonValidated.TryGetValues(name, out values)
            ? values
            : [];

    /// <summary>Where the answer sends its reader; null: nowhere, or the check is about that very status.</summary>
    private static Uri? Next(HttpResponseMessage answer, Uri url, HttpExpected expected) =>
        (int)answer.StatusCode is 301 or 302 or 303 or 307 or 308 && !expected.Statuses.Contains((int)answer.StatusCode)
            && Values(answer, "Location").FirstOrDefault(l => l.Length > 0) is { } location
            ? Uri.TryCreate(url, location, out var next) && HostNames.TryUrl(next.AbsoluteUri, out next)
                ? next
                : throw CheckException.Bad($"redirects to {ReasonText.Quote(location)}, which is no page")
            : null;

    // RFC 9110, 15.4: a form is not sent again, except for 307 and 308.
    private static HttpMethod NextMethod(HttpMethod method, int status) =>
        status == 303 && method != HttpMethod.Head ? HttpMethod.Get
        : status is 301 or 302 && method == HttpMethod.Post ? HttpMethod.Get
        : method;

    private static void JudgeHeader(HttpResponseMessage answer, string name, string value)
    {
        var found = Values(answer, name).ToList();
        if (found.Count == 0)
        {
            throw CheckException.Bad($"the answer has no header {name}");
        }

        if (value.Length > 0 && !found.Contains(value))
        {
            throw CheckException.Bad($"the header {name} is {ReasonText.Quote(string.Join(", ", found))}; expected {ReasonText.Quote(value)}");
        }
    }

    private async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, ProbeContext look)
    {
        try
        {
            return await _http.SendAsync(request, look.Stop).ConfigureAwait(false);
        }
        catch (HttpRequestException e) when (look.Step == "answer" && e.GetBaseException() is NoHttpException or SocketException)
        {
            await RefuseTlsAsync(request, look).ConfigureAwait(false);
            throw;
        }
    }

    private async Task JudgeAsync(HttpResponseMessage answer, HttpRequestMessage request, HttpBody body, HttpExpected expected, ProbeContext look)
    {
        var status = look.Result.Status;
        if (expected.Statuses.Count == 0 ? status is < 200 or > 399 : !expected.Statuses.Contains(status))
        {
            if (status == 400)
            {
                await RefuseTlsAsync(request, look).ConfigureAwait(false);
            }

            var wanted = expected.Statuses.Count == 0 ? "" : $"; expected {string.Join(", ", expected.Statuses)}";
            throw CheckException.Bad(string.Create(CultureInfo.InvariantCulture, $"status {status} {answer.ReasonPhrase}").TrimEnd()
                + wanted);
        }

        foreach (var (name, value) in expected.AnswerHeaders)
        {
            JudgeHeader(answer, name, value);
        }

        look.Begin("body");
        using var stream = await answer.Content.ReadAsStreamAsync(look.Stop).ConfigureAwait(false);
        await body.ReadAsync(stream, look).ConfigureAwait(false);
        body.Judge();
    }

    /// <summary>A port with TLS answers plain HTTP by an error, or not at all. Only another connection shows which it is.</summary>
    /// <exception cref="CheckException">It has TLS.</exception>
    private async Task RefuseTlsAsync(HttpRequestMessage request, ProbeContext look)
    {
        request.Options.TryGetValue(VisitKey, out var visit);
        if (visit.Page.Scheme == Uri.UriSchemeHttp && await _dialler.HasTlsAsync(visit.At, visit.Page.IdnHost, look).ConfigureAwait(false))
        {
            throw CheckException.Bad($"port {visit.At.Port} wants TLS: start the address with https://");
        }
    }

    private async ValueTask<Stream> ConnectAsync(HttpRequestMessage request)
    {
        request.Options.TryGetValue(VisitKey, out var visit);
        var (look, page, at) = visit;
        var socket = await _dialler.ConnectAsync(at.Host, at.Port, look).ConfigureAwait(false);
        Stream stream = new NetworkStream(socket, ownsSocket: true);
        if (page.Scheme == Uri.UriSchemeHttps)
        {
            stream = await _dialler.Handshake.SecureAsync(stream, page.IdnHost, look).ConfigureAwait(false);
        }

        look.Begin("answer");
        return new HttpResponseStream(stream);
    }
}
