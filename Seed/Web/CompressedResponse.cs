using System.IO.Compression;
using System.Security.Cryptography;
using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Microsoft.Net.Http.Headers;

namespace ClusterMonitor.Seed.Web;

/// <summary>An answer that is made and compressed once, however many ask for it.</summary>
/// <param name="level">A file that is sent for as long as the seed runs is worth more than the fastest.</param>
internal sealed class CompressedResponse(string type, byte[] plain, CompressionLevel level = CompressionLevel.Fastest)
{
    public const string JsonType = "application/json";

    /// <summary>Weak, as it is the same with and without compression (RFC 9110, 8.8.3.3).</summary>
    private readonly EntityTagHeaderValue _tag = new(
        $"\"{Convert.ToHexStringLower(SHA256.HashData(plain).AsSpan(0, 8))}\"", isWeak: true);

    public byte[] Gzip { get; } = Compress(plain, level);

    public static CompressedResponse Of<T>(T report) => new(JsonType, JsonSerializer.SerializeToUtf8Bytes(report, Json.Type<T>()));

    /// <summary>A report for a live page, gzipped.</summary>
    public static byte[] Live<T>(T report) => Live(json => JsonSerializer.Serialize(json, report, Json.Type<T>()));

    /// <summary>Writes one JSON value for a live page, gzipped.</summary>
    public static byte[] Live(Action<Utf8JsonWriter> write)
    {
        using var buffer = new MemoryStream();
        using (var gzip = new GZipStream(buffer, CompressionLevel.Optimal))
        using (var json = new Utf8JsonWriter(gzip))
        {
            write(json);
        }

        return buffer.ToArray();
    }

    /// <summary>Answers a request with it, or that what the asker has is still the same.</summary>
    /// <param name="cache">How long it may be kept: <c>no-cache</c> to ask each time.</param>
    public Task SendChangedAsync(HttpContext http, string cache)
    {
        http.Response.Headers.ETag = _tag.ToString();
        http.Response.Headers.CacheControl = cache;
        var known = http.Request.GetTypedHeaders().IfNoneMatch;
        if (!known.Any(t => t == EntityTagHeaderValue.Any || t.Compare(_tag, useStrongComparison: false)))
        {
            return SendAsync(http);
        }

        http.Response.Headers.Vary = HeaderNames.AcceptEncoding;
        http.Response.StatusCode = StatusCodes.Status304NotModified;
        return Task.CompletedTask;
    }

    public Task SendAsync(HttpContext http)
    {
        var response = http.Response;
        var takesGzip = TakesGzip(http.Request);
        var body = takesGzip ? Gzip : plain;
        response.ContentType = type;
        response.ContentLength = body.Length;
        response.Headers.Vary = HeaderNames.AcceptEncoding;
        if (takesGzip)
        {
            response.Headers.ContentEncoding = "gzip";
        }

        if (response.Headers.CacheControl.Count == 0)
        {
            response.Headers.CacheControl = "no-store";
        }

        return response.Body.WriteAsync(body, http.RequestAborted).AsTask();
    }

    /// <summary><c>gzip;q=0</c> refuses it, and <c>*</c> means every encoding that is not named.</summary>
    private static bool TakesGzip(HttpRequest request)
    {
        var encodings = request.GetTypedHeaders().AcceptEncoding;
        var gzip = encodings.FirstOrDefault(e => e.Value.Equals("gzip", StringComparison.OrdinalIgnoreCase))
            ?? encodings.FirstOrDefault(e => e.Value == "*");
        return gzip is { Quality: null or > 0 };
    }

    private static byte[] Compress(byte[] plain, CompressionLevel level)
    {
        using var buffer = new MemoryStream();
        using (var gzip = new GZipStream(buffer, level))
        {
            gzip.Write(plain);
        }

        return buffer.ToArray();
    }
}
