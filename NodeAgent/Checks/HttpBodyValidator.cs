using System.Buffers;
using System.Net.Http.Headers;
using System.Text.Json;
using System.Text.RegularExpressions;

namespace ClusterMonitor.NodeAgent.Checks;

/// <summary>Validates a response body as it is streamed, so memory usage does not depend on the body size.</summary>
internal sealed partial class HttpBodyValidator(HttpExpected expected, HttpContentHeaders headers, bool captureBody)
{
    /// <summary>Content beyond this limit is not read.</summary>
    public const int MaxBodyBytes = 4 * 1024 * 1024;

    /// <summary>The maximum number of bytes buffered for version detection.</summary>
    private const int MaxCapturedBytes = 512 * 1024;

    private const int BufferBytes = 16 * 1024;

    /// <summary>How long to keep reading a potentially unbounded response after all expectations are met.</summary>
    private static readonly TimeSpan UnboundedBodyGracePeriod = TimeSpan.FromSeconds(1);

    private readonly StreamingTextMatcher _textMatcher = new(expected.Text, GetCharset(headers));
    private readonly JsonValueExtractor? _jsonExtractor = expected.JsonPath.Length > 0
        ? new JsonValueExtractor(expected.JsonPath, GetCharset(headers))
        : null;
    private readonly MemoryStream? _capturedBody = captureBody ? new MemoryStream() : null;
    private string? _jsonError;
    private long _bytesReceived;
    private bool _isTruncated;

    /// <summary>Gets the value at the configured JSON path, or null if it was not found.</summary>
    public string? JsonValue => _jsonExtractor?.Value;

    /// <summary>Gets the first <see cref="MaxCapturedBytes"/> bytes of the body as text.</summary>
    public string CapturedText
    {
        get
        {
            var bytes = _capturedBody is null ? [] : _capturedBody.GetBuffer().AsSpan(0, (int)_capturedBody.Length);
            var (encoding, bomLength) = CharsetDetector.Detect(GetCharset(headers), bytes, isComplete: true)!.Value;
            return encoding.GetString(bytes[bomLength..]);
        }
    }

    /// <summary>Gets a value indicating whether further content can no longer change the result.</summary>
    private bool IsResultFinal => _textMatcher.IsFound && (_jsonExtractor is null || _jsonExtractor.IsDone || _jsonError is not null)
        && _bytesReceived >= expected.MinBytes && (expected.MaxBytes == 0 || _bytesReceived > expected.MaxBytes) && _capturedBody is null;

    /// <summary>
    /// Gets a value indicating whether the body may be an endless stream, such as audio, video or server-sent events. HTML and JSON
    /// responses are assumed to be finite unless the check has content expectations.
    /// </summary>
    private bool MayBeUnbounded => !(headers.ContentLength <= MaxBodyBytes)
        && (expected.Text.Length > 0 || _jsonExtractor is not null || expected.MinBytes > 0
            || headers.ContentType?.MediaType is not ("text/html" or "application/xhtml+xml" or "application/json"));

    /// <summary>Reads until the body ends, the size limit is reached, or an unbounded body has met all expectations.</summary>
    public async Task ReadAsync(Stream stream, ProbeContext context)
    {
        var body = new DecompressingBodyReader(stream, headers.ContentEncoding, MaxBodyBytes);
        var buffer = ArrayPool<byte>.Shared.Rent(BufferBytes);
        using var timeoutSource = CancellationTokenSource.CreateLinkedTokenSource(context.TimeoutToken);
        var resultFinalUs = 0L;
        try
        {
            int bytesRead;
            do
            {
                if (resultFinalUs == 0 && MayBeUnbounded && IsResultFinal)
                {
                    resultFinalUs = context.ElapsedUs;
                    timeoutSource.CancelAfter(UnboundedBodyGracePeriod);
                }

                bytesRead = await body.ReadAsync(buffer, timeoutSource.Token).ConfigureAwait(false);
                _bytesReceived = body.BytesReceived;
                _isTruncated = body.IsTruncated;
                ProcessChunk(buffer.AsSpan(0, bytesRead), isFinal: bytesRead == 0 && !_isTruncated);
            }
            while (bytesRead > 0);
        }
        catch (OperationCanceledException) when (resultFinalUs > 0 && timeoutSource.IsCancellationRequested)
        {
            context.Result.Phases.AllUs = resultFinalUs;
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    public void Validate()
    {
        // If the body was truncated, Content-Length may still provide its full size.
        var size = _isTruncated ? Math.Max(_bytesReceived, headers.ContentLength ?? 0) : _bytesReceived;
        var qualifier = _isTruncated && headers.ContentLength is null ? "at least " : "";
        if (size < expected.MinBytes)
        {
            throw CheckException.Failed($"response body is {qualifier}{size} bytes; expected at least {expected.MinBytes}");
        }

        if (expected.MaxBytes > 0 && size > expected.MaxBytes)
        {
            throw CheckException.Failed($"response body is {qualifier}{size} bytes; expected at most {expected.MaxBytes}");
        }

        if (!_textMatcher.IsFound)
        {
            throw CheckException.Failed(
                $"{CheckReasonFormatter.Quote(expected.Text)} not found in the {(_isTruncated ? "first 4 MiB of the " : "")}response "
                    + $"body{FormatUnsupportedEncodings()}");
        }

        ValidateJson();
    }

    /// <summary>Returns a message suffix that lists unsupported content encodings, or an empty string if there are none.</summary>
    private string FormatUnsupportedEncodings() =>
        headers.ContentEncoding.Where(c => !DecompressingBodyReader.IsSupportedEncoding(c)).ToList() is { Count: > 0 } unsupported
            ? $" (unsupported Content-Encoding {CheckReasonFormatter.Quote(string.Join(", ", unsupported))})"
            : "";

    private void ValidateJson()
    {
        if (_jsonExtractor is null)
        {
            return;
        }

        if (_jsonExtractor.Value is not { } value)
        {
            throw CheckException.Failed(_jsonError ?? $"JSON path {expected.JsonPath} not found in the response body");
        }

        if (expected.JsonValue.Length > 0 && value != expected.JsonValue)
        {
            throw CheckException.Failed(
                $"{expected.JsonPath} is {CheckReasonFormatter.Quote(value)}; expected {CheckReasonFormatter.Quote(expected.JsonValue)}");
        }
    }

    private void ProcessChunk(ReadOnlySpan<byte> chunk, bool isFinal)
    {
        _textMatcher.ProcessChunk(chunk, isFinal);
        if (_capturedBody is not null)
        {
            _capturedBody.Write(chunk[..Math.Min(chunk.Length, MaxCapturedBytes - (int)_capturedBody.Length)]);
        }

        try
        {
            if (_jsonError is null)
            {
                _jsonExtractor?.ProcessChunk(chunk, isFinal);
            }
        }
        catch (JsonException e)
        {
            _jsonError = chunk.TrimStart(" \t\r\n"u8).StartsWith("<"u8)
                ? $"response body is not JSON; "
                    + $"it starts with {CheckReasonFormatter.Quote(Encoding.UTF8.GetString(chunk).Trim().Split('\n')[0].Trim())}"
                : $"invalid JSON in response body: {e.Message}";
        }
    }

    // Use the raw header. .NET returns no content type if any part of the header is invalid, for example if the charset is duplicated.
    private static string? GetCharset(HttpContentHeaders headers) =>
        headers.NonValidated.TryGetValues("Content-Type", out var contentTypes)
            && CharsetRegex().Match(contentTypes.ToString()) is { Success: true } match
            ? match.Groups[1].Value
            : null;

    [GeneratedRegex(@"[;,\s]charset\s*=\s*[""']?([^\s""',;]+)", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex CharsetRegex();
}
