using System.IO.Compression;
using ClusterMonitor.Seed.Alerts.Notify.Channels;
using ClusterMonitor.Seed.Alerts.Notify;
using ClusterMonitor.Seed.Outputs.Kinds.Otlp;

namespace ClusterMonitor.Seed.Outputs.Kinds;

/// <summary>Sends samples to a collector of OpenTelemetry, by its protocol over HTTP.</summary>
/// <param name="Headers">Additional ones, with their values or the places that hold them.</param>
internal sealed record OtlpOutput(
    WebAddress Address,
    ImmutableSortedDictionary<string, string> Headers,
    TlsTrust Tls,
    TimeSpan? SampleEvery,
    ChannelDependencies Needs) : IOutput
{
    private const string Path = "v1/metrics";

    /// <summary>Header values in the config may be credentials. Shorter ones, such as a tenant's number, are not redacted.</summary>
    private const int MinSecretLength = 8;

    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan s_longestPause = TimeSpan.FromMinutes(10);

    private enum GzipSupport
    {
        Unknown,
        Supported,
        Unsupported,
    }

    public string Where => $"OTLP to {Address.Shown}";

    public static IOutput Read(ReceiverFields fields, ChannelDependencies needs)
    {
        var headers = fields.Map("headers");
        if (headers.Keys.FirstOrDefault(name => !IsHeader(name)) is { } wrong)
        {
            throw fields.Problem("headers", $"has \"{wrong}\", which can't name a header of HTTP");
        }

        return new OtlpOutput(
            fields.Address("url"),
            headers,
            TlsTrust.Read(fields),
            Samples.Every(fields) ?? throw fields.Wrong("samples", "an interval such as 10s: nothing else is sent there"),
            needs);
    }

    public async Task RunAsync(OutputRun run, CancellationToken token)
    {
        using var http = Client(run.Vault);
        var gzip = GzipSupport.Unknown;
        while (true)
        {
            var round = await run.Samples.NextAsync(token).ConfigureAwait(false);
            var doubts = new List<string>();
            foreach (var request in OtlpMetrics.Requests(round))
            {
                (var doubt, gzip) = await SendAsync(http, request, gzip, run, token).ConfigureAwait(false);
                doubts.Add(doubt);
            }

            run.Samples.Done(isSent: doubts.Any(d => d.Length == 0));
            if (doubts.Find(d => d.Length > 0) is { } trouble)
            {
                run.Warn(trouble);
            }
            else
            {
                run.Works();
            }
        }
    }

    /// <summary>Sends a request without samples, which receivers must accept.</summary>
    public async Task TryAsync(SecretRedactor vault, CancellationToken token)
    {
        using var http = Client(vault);
        using var answer = await PostAsync(http, [], compress: false, vault, token).ConfigureAwait(false);
        if (!answer.IsSuccessStatusCode)
        {
            throw new OutputException(await RefusalAsync(answer, token).ConfigureAwait(false));
        }
    }

    /// <returns>The reason why some or all of it was refused for good, or empty; and whether the receiver can decompress.</returns>
    /// <exception cref="OutputException">A temporary failure.</exception>
    private async Task<(string Doubt, GzipSupport Gzip)> SendAsync(
        HttpClient http, ExportMetricsServiceRequest request, GzipSupport gzip, OutputRun run, CancellationToken token)
    {
        var compress = gzip != GzipSupport.Unsupported;
        var body = request.ToByteArray();
        using var answer = await PostAsync(http, body, compress, run.Vault, token).ConfigureAwait(false);
        if (answer.IsSuccessStatusCode)
        {
            return (await PartOfAsync(answer, token).ConfigureAwait(false), compress ? GzipSupport.Supported : gzip);
        }

        var refusal = await RefusalAsync(answer, token).ConfigureAwait(false);
        if (answer.StatusCode is HttpStatusCode.TooManyRequests or HttpStatusCode.BadGateway or HttpStatusCode.ServiceUnavailable
            or HttpStatusCode.GatewayTimeout)
        {
            if (HttpPost.Pause(answer.Headers, run.Time) is { } pause)
            {
                run.Warn($"{Where}: {refusal}; it asks for a pause of {pause.TotalSeconds:0} s");
                await Task.Delay(pause < s_longestPause ? pause : s_longestPause, run.Time, token).ConfigureAwait(false);
            }

            throw new OutputException(refusal);
        }

        if (gzip == GzipSupport.Unknown)
        {
            // Some receivers can't decompress, and answer with various errors. Otherwise OTLP forbids retrying after these.
            using var plain = await PostAsync(http, body, compress: false, run.Vault, token).ConfigureAwait(false);
            if (plain.IsSuccessStatusCode)
            {
                return (await PartOfAsync(plain, token).ConfigureAwait(false), GzipSupport.Unsupported);
            }
        }

        return ($"{Where}: {refusal}", gzip);
    }

    private async Task<HttpResponseMessage> PostAsync(HttpClient http, byte[] body, bool compress, SecretRedactor vault, CancellationToken token)
    {
        var uri = Address.Reveal(vault);
        using var content = new ByteArrayContent(compress ? Compressed(body) : body);
        content.Headers.ContentType = new("application/x-protobuf");
        if (compress)
        {
            content.Headers.ContentEncoding.Add("gzip");
        }

        if (!uri.AbsolutePath.EndsWith(Path, StringComparison.Ordinal))
        {
            uri = new UriBuilder(uri) { Path = $"{uri.AbsolutePath.TrimEnd('/')}/{Path}" }.Uri;
        }

        using var request = new HttpRequestMessage(HttpMethod.Post, uri) { Content = content };
        foreach (var (name, value) in Headers)
        {
            var text = Secret.TryParse(value) is { } secret ? vault.Reveal(secret) : value;
            if (text.Length >= MinSecretLength || name.Equals("Authorization", StringComparison.OrdinalIgnoreCase))
            {
                vault.Hide(text);
            }

            if (!request.Headers.TryAddWithoutValidation(name, text))
            {
                throw new OutputException($"headers.{name} can't be sent");
            }
        }

        try
        {
            return await http.SendAsync(request, token).ConfigureAwait(false);
        }
        catch (OperationCanceledException e) when (!token.IsCancellationRequested)
        {
            throw new OutputException($"no answer within {s_patience.TotalSeconds} s", e);
        }
    }

    private HttpClient Client(SecretRedactor vault) => new(new SocketsHttpHandler
    {
        AllowAutoRedirect = false,
        UseCookies = false,
        SslOptions = Tls.Client(Address.Reveal(vault).Host),
        Proxy = new WebProxies(Needs.Environment),
    })
    {
        Timeout = s_patience,
        MaxResponseContentBufferSize = 1 << 20,
    };

    /// <summary>Describes refused values; empty: there are none.</summary>
    private async Task<string> PartOfAsync(HttpResponseMessage answer, CancellationToken token)
    {
        var part = Parse(ExportMetricsServiceResponse.Parser, await answer.Content.ReadAsByteArrayAsync(token).ConfigureAwait(false))
            ?.PartialSuccess;
        return part is { RejectedDataPoints: > 0 } ? $"{Where}: it refused {part.RejectedDataPoints} values: {part.ErrorMessage}" : "";
    }

    private static async Task<string> RefusalAsync(HttpResponseMessage answer, CancellationToken token)
    {
        var body = await answer.Content.ReadAsByteArrayAsync(token).ConfigureAwait(false);
        var said = Parse(Otlp.Status.Parser, body)?.Message is { Length: > 0 } message ? message : Encoding.UTF8.GetString(body);
        return answer.Headers.Location is { } location
            ? $"the server answered {(int)answer.StatusCode}, a redirect to {location.OriginalString.Split('?')[0]}: "
                + "write the new address into url"
            : $"the server answered {(int)answer.StatusCode}: {(said.Length > 0 ? said : answer.ReasonPhrase)}";
    }

    /// <summary>Null: the body is something else, such as the page of a proxy.</summary>
    private static T? Parse<T>(MessageParser<T> parser, byte[] body)
        where T : class, IMessage<T>
    {
        try
        {
            return parser.ParseFrom(body);
        }
        catch (InvalidProtocolBufferException)
        {
            return null;
        }
    }

    private static byte[] Compressed(byte[] body)
    {
        using var buffer = new MemoryStream();
        using (var gzip = new GZipStream(buffer, CompressionLevel.Fastest))
        {
            gzip.Write(body);
        }

        return buffer.ToArray();
    }

    /// <summary>A token of RFC 9110, 5.6.2.</summary>
    private static bool IsHeader(string name) =>
        name.Length > 0 && name.All(c => char.IsAsciiLetterOrDigit(c) || "!#$%&'*+-.^_`|~".Contains(c, StringComparison.Ordinal));
}
