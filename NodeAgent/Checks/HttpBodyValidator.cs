using System.Buffers;
using System.Net.Http.Headers;
using System.Text.RegularExpressions;

namespace ClusterMonitor.NodeAgent.Checks;

/// <summary>Validates a response body as it is streamed. The body is buffered only for regular expressions and versions.</summary>
internal sealed partial class HttpBodyValidator(HttpOptions expected, HttpContentHeaders headers, bool captureBody)
{
    /// <summary>Content beyond this limit is not read.</summary>
    public const int MaxBodyBytes = 4 * 1024 * 1024;

    /// <summary>The maximum number of characters buffered for version detection.</summary>
    private const int MaxCapturedLength = 512 * 1024;

    private const int ChunkLength = 4096;

    /// <summary>How long to keep reading a potentially unbounded response after all expectations are met.</summary>
    private static readonly TimeSpan UnboundedBodyGracePeriod = TimeSpan.FromSeconds(1);

    /// <summary>Matching takes linear time, but the cost per character can be high for a complex pattern.</summary>
    private static readonly TimeSpan RegexTimeout = TimeSpan.FromSeconds(1);

    private readonly StreamingTextMatcher _textMatcher = new(expected.Text);
    private readonly StreamingTextMatcher? _notTextMatcher = expected.NotText.Length > 0 ? new(expected.NotText) : null;
    private readonly JsonAssertion[] _jsonAssertions = JsonAssertion.CreateAll(expected);
    private readonly StringBuilder? _capturedBody = captureBody || expected.Regex.Length + expected.NotRegex.Length > 0 ? new() : null;
    private long _bytesReceived;
    private bool _isTruncated;

    /// <summary>Gets the value at the configured JSON path, or null if it was not found.</summary>
    public string? JsonValue => _jsonAssertions.FirstOrDefault()?.Value;

    /// <summary>Gets the buffered part of the body.</summary>
    public string CapturedText => _capturedBody?.ToString() ?? "";

    private bool ExaminesText =>
        expected.Text.Length > 0 || _notTextMatcher is not null || _capturedBody is not null || _jsonAssertions.Length > 0;

    /// <summary>Gets a value indicating whether further content can no longer change the result.</summary>
    private bool IsResultFinal => _textMatcher.IsFound && _notTextMatcher?.IsFound != false && _capturedBody is null
        && Array.TrueForAll(_jsonAssertions, assertion => assertion.IsDone)
        && _bytesReceived >= expected.MinBytes && (expected.MaxBytes == 0 || _bytesReceived > expected.MaxBytes);

    /// <summary>
    /// Gets a value indicating whether the body may be an endless stream, such as audio, video or server-sent events. HTML and JSON
    /// responses are assumed to be finite unless the check has content expectations.
    /// </summary>
    private bool MayBeUnbounded => !expected.KumaCompatible && !(headers.ContentLength <= MaxBodyBytes)
        && (expected.Text.Length > 0 || _jsonAssertions.Length > 0 || expected.MinBytes > 0
            || headers.ContentType?.MediaType is not ("text/html" or "application/xhtml+xml" or "application/json"));

    /// <summary>Reads until the body ends, the size limit is reached, or an unbounded body has met all expectations.</summary>
    public async Task ReadAsync(Stream stream, ProbeContext context)
    {
        using var body = new DecompressingBodyStream(stream, headers.ContentEncoding, MaxBodyBytes, expected.KumaCompatible);
        using var reader = ExaminesText ? new StreamReader(body, GetEncoding(), bufferSize: ChunkLength, leaveOpen: true) : null;
        var chars = ArrayPool<char>.Shared.Rent(ChunkLength);
        var bytes = ArrayPool<byte>.Shared.Rent(Encoding.UTF8.GetMaxByteCount(chars.Length));
        var utf8Encoder = Encoding.UTF8.GetEncoder();
        using var timeoutSource = CancellationTokenSource.CreateLinkedTokenSource(context.TimeoutToken);
        var resultFinalUs = 0L;
        try
        {
            int length;
            do
            {
                if (resultFinalUs == 0 && MayBeUnbounded && IsResultFinal)
                {
                    resultFinalUs = context.ElapsedUs;
                    timeoutSource.CancelAfter(UnboundedBodyGracePeriod);
                }

                length = await (reader?.ReadAsync(chars, timeoutSource.Token) ?? body.ReadAsync(bytes, timeoutSource.Token))
                    .ConfigureAwait(false);
                _bytesReceived = body.BytesReceived;
                _isTruncated = body.IsTruncated;
                if (reader is not null)
                {
                    ProcessText(chars.AsSpan(0, length));
                }

                if (_jsonAssertions.Length > 0)
                {
                    var utf8 = bytes.AsSpan(0, utf8Encoder.GetBytes(chars.AsSpan(0, length), bytes, flush: false));
                    ProcessJson(utf8, isFinal: length == 0 && !_isTruncated);
                }
            }
            while (length > 0);
        }
        catch (OperationCanceledException) when (resultFinalUs > 0 && timeoutSource.IsCancellationRequested)
        {
            context.Result.Phases.TotalUs = resultFinalUs;
        }
        finally
        {
            ArrayPool<char>.Shared.Return(chars);
            ArrayPool<byte>.Shared.Return(bytes);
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

        var searched = $"the {(_isTruncated ? "first 4 MiB of the " : "")}response body";
        if (!_textMatcher.IsFound)
        {
            throw CheckException.Failed(
                $"{CheckReasonFormatter.Quote(expected.Text)} not found in {searched}{FormatUnsupportedEncodings()}");
        }

        if (_notTextMatcher is { IsFound: true })
        {
            throw CheckException.Failed($"{CheckReasonFormatter.Quote(expected.NotText)} found in the response body");
        }

        foreach (var assertion in _jsonAssertions.Where(assertion => assertion.IsDone || !_isTruncated))
        {
            assertion.Validate();
        }

        var text = expected.Regex.Length + expected.NotRegex.Length > 0 ? CapturedText : "";
        if (expected.Regex.Length > 0 && !IsMatch(text, expected.Regex))
        {
            throw CheckException.Failed(
                $"{searched} does not match {CheckReasonFormatter.Quote(expected.Regex)}{FormatUnsupportedEncodings()}");
        }

        if (expected.NotRegex.Length > 0 && IsMatch(text, expected.NotRegex))
        {
            throw CheckException.Failed($"the response body matches {CheckReasonFormatter.Quote(expected.NotRegex)}");
        }

        // The unwanted text or a JSON value could be in the part that was not searched.
        var needsWholeBody = expected.NotText.Length + expected.NotRegex.Length > 0 || _jsonAssertions.Any(assertion => !assertion.IsDone);
        if (needsWholeBody && (_isTruncated || (!expected.KumaCompatible && FormatUnsupportedEncodings().Length > 0)))
        {
            throw CheckException.Inconclusive(
                $"cannot search the whole response body{(_isTruncated ? " (larger than 4 MiB)" : FormatUnsupportedEncodings())}");
        }
    }

    private static bool IsMatch(string text, string pattern)
    {
        try
        {
            // The static method caches a limited number of patterns, which bounds the memory used by their automata.
            return Regex.IsMatch(text, pattern, RegexOptions.NonBacktracking | RegexOptions.CultureInvariant, RegexTimeout);
        }
        catch (RegexMatchTimeoutException)
        {
            throw CheckException.Inconclusive(
                $"matching {CheckReasonFormatter.Quote(pattern)} took longer than {RegexTimeout.TotalSeconds}s; simplify the pattern");
        }
    }

    /// <summary>Returns a message suffix that lists unsupported content encodings, or an empty string if there are none.</summary>
    private string FormatUnsupportedEncodings()
    {
        var unsupported = string.Join(", ", DecompressingBodyStream.GetUnsupported(headers.ContentEncoding, expected.KumaCompatible));
        var mode = expected.KumaCompatible ? " with kuma-compatible = on" : "";
        return unsupported.Length > 0 ? $" (unsupported Content-Encoding {CheckReasonFormatter.Quote(unsupported)}{mode})" : "";
    }

    private void ProcessText(ReadOnlySpan<char> chunk)
    {
        _textMatcher.ProcessChunk(chunk);
        _notTextMatcher?.ProcessChunk(chunk);
        _capturedBody?.Append(captureBody ? chunk[..Math.Min(chunk.Length, MaxCapturedLength - _capturedBody.Length)] : chunk);
    }

    private void ProcessJson(ReadOnlySpan<byte> chunk, bool isFinal)
    {
        foreach (var assertion in _jsonAssertions)
        {
            assertion.ProcessChunk(chunk, isFinal);
        }
    }

    /// <summary>Returns the encoding that the response declares, or UTF-8 if it declares none that .NET knows.</summary>
    private Encoding GetEncoding()
    {
        // Use the raw header. .NET returns no content type if any part of the header is invalid, for example if the charset is duplicated.
        var contentType = headers.NonValidated.TryGetValues("Content-Type", out var values) ? values.ToString() : "";
        var charset = CharsetRegex().Match(contentType).Groups[1].Value;
        if (charset.Length == 0 || charset.Equals("utf-8", StringComparison.OrdinalIgnoreCase))
        {
            // The common case does not load the code page tables.
            return Encoding.UTF8;
        }

        try
        {
            return CodePagesEncodingProvider.Instance.GetEncoding(charset) ?? Encoding.GetEncoding(charset);
        }
        catch (Exception e) when (e is ArgumentException or NotSupportedException)
        {
            return Encoding.UTF8;
        }
    }

    [GeneratedRegex(@"[;,\s]charset\s*=\s*[""']?([^\s""',;]+)", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex CharsetRegex();
}
