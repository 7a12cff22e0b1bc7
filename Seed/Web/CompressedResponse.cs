using System.Buffers;
using System.IO.Compression;
using System.IO.Pipelines;
using System.Security.Cryptography;
using System.Text.Encodings.Web;
using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Microsoft.Net.Http.Headers;

namespace ClusterMonitor.Seed.Web;

/// <summary>A response body that is compressed once and can be sent to any number of clients.</summary>
/// <param name="level">The compression level. Use a higher level for content that is reused for the lifetime of the process.</param>
internal sealed class CompressedResponse(string contentType, byte[] content, CompressionLevel level = CompressionLevel.Fastest)
{
    public const string JsonContentType = "application/json";

    /// <summary>HTML characters need no escaping, because <c>nosniff</c> prevents browsers from treating the response as HTML.</summary>
    private static readonly JsonWriterOptions WriterOptions = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    /// <summary>Sized to fit one hour of a metric at 1 s resolution in a single segment, so that it is sent in a single write.</summary>
    private static readonly PipeOptions BufferOptions = new(minimumSegmentSize: 256 << 10, useSynchronizationContext: false);

    /// <summary>The ETag is weak because the compressed and uncompressed representations share it (RFC 9110, section 8.8.3.3).</summary>
    private readonly EntityTagHeaderValue _etag = new(
        $"\"{Convert.ToHexStringLower(SHA256.HashData(content).AsSpan(0, 8))}\"", isWeak: true);

    private readonly byte[] _gzipContent = Compress(new(content), level);

    public static CompressedResponse FromJson<T>(T value) =>
        WriteJson(writer => JsonSerializer.Serialize(writer, value, Json.GetTypeInfo<T>()));

    /// <summary>Sends an uncached JSON response. The value is serialized into pooled memory and compressed only if necessary.</summary>
    public static async Task SendJsonAsync<T>(HttpContext context, T value)
    {
        var buffer = new Pipe(BufferOptions);
        try
        {
            using (var writer = new Utf8JsonWriter(buffer.Writer, WriterOptions))
            {
                JsonSerializer.Serialize(writer, value, Json.GetTypeInfo<T>());
            }

            await buffer.Writer.CompleteAsync().ConfigureAwait(false);
            var json = (await buffer.Reader.ReadAsync(CancellationToken.None).ConfigureAwait(false)).Buffer;
            var acceptsGzip = AcceptsGzip(context.Request);
            var body = acceptsGzip ? new(Compress(json, CompressionLevel.Fastest)) : json;
            await SendAsync(context, JsonContentType, body, acceptsGzip).ConfigureAwait(false);
        }
        finally
        {
            await buffer.Reader.CompleteAsync().ConfigureAwait(false);
        }
    }

    public static CompressedResponse WriteJson(Action<Utf8JsonWriter> write)
    {
        var buffer = new ArrayBufferWriter<byte>();
        using (var writer = new Utf8JsonWriter(buffer, WriterOptions))
        {
            write(writer);
        }

        return new CompressedResponse(JsonContentType, buffer.WrittenSpan.ToArray());
    }

    /// <summary>Serializes a value as gzip-compressed JSON for a WebSocket client.</summary>
    public static byte[] CreateLiveMessage<T>(T value) =>
        CreateLiveMessage(writer => JsonSerializer.Serialize(writer, value, Json.GetTypeInfo<T>()));

    /// <summary>Writes a single JSON value as a gzip-compressed message for a WebSocket client.</summary>
    public static byte[] CreateLiveMessage(Action<Utf8JsonWriter> write)
    {
        using var buffer = new MemoryStream();
        using (var gzip = new GZipStream(buffer, CompressionLevel.Optimal))
        using (var writer = new Utf8JsonWriter(gzip))
        {
            write(writer);
        }

        return buffer.ToArray();
    }

    /// <summary>Sends the content, or 304 Not Modified if the client's ETag matches.</summary>
    /// <param name="cacheControl">The Cache-Control header value. Use <c>no-cache</c> to require revalidation on every request.</param>
    public Task SendIfModifiedAsync(HttpContext context, string cacheControl)
    {
        context.Response.Headers.ETag = _etag.ToString();
        context.Response.Headers.CacheControl = cacheControl;
        var ifNoneMatch = context.Request.GetTypedHeaders().IfNoneMatch;
        if (!ifNoneMatch.Any(t => t == EntityTagHeaderValue.Any || t.Compare(_etag, useStrongComparison: false)))
        {
            return SendAsync(context);
        }

        context.Response.Headers.Vary = HeaderNames.AcceptEncoding;
        context.Response.StatusCode = StatusCodes.Status304NotModified;
        return Task.CompletedTask;
    }

    public Task SendAsync(HttpContext context)
    {
        var acceptsGzip = AcceptsGzip(context.Request);
        return SendAsync(context, contentType, new(acceptsGzip ? _gzipContent : content), acceptsGzip);
    }

    private static async Task SendAsync(HttpContext context, string contentType, ReadOnlySequence<byte> body, bool isCompressed)
    {
        var response = context.Response;
        response.ContentType = contentType;
        response.ContentLength = body.Length;
        response.Headers.Vary = HeaderNames.AcceptEncoding;
        if (isCompressed)
        {
            response.Headers.ContentEncoding = "gzip";
        }

        if (response.Headers.CacheControl.Count == 0)
        {
            response.Headers.CacheControl = "no-store";
        }

        foreach (var segment in body)
        {
            await response.Body.WriteAsync(segment, context.RequestAborted).ConfigureAwait(false);
        }
    }

    /// <summary>In Accept-Encoding, <c>gzip;q=0</c> disallows gzip, and <c>*</c> matches any encoding that is not listed.</summary>
    public static bool AcceptsGzip(HttpRequest request)
    {
        var encodings = request.GetTypedHeaders().AcceptEncoding;
        var gzip = encodings.FirstOrDefault(e => e.Value.Equals("gzip", StringComparison.OrdinalIgnoreCase))
            ?? encodings.FirstOrDefault(e => e.Value == "*");
        return gzip is { Quality: null or > 0 };
    }

    private static byte[] Compress(ReadOnlySequence<byte> content, CompressionLevel level)
    {
        using var buffer = new MemoryStream();
        using (var gzip = new GZipStream(buffer, level))
        {
            foreach (var segment in content)
            {
                gzip.Write(segment.Span);
            }
        }

        return buffer.ToArray();
    }
}
