namespace ClusterMonitor.NodeAgent.Checks;

/// <summary>Wraps a connection that carries one HTTP response and rewrites its headers with <see cref="HttpResponseNormalizer"/>.</summary>
internal sealed class HttpResponseStream(Stream connection) : ReadFilterStream(connection)
{
    /// <summary>Responses with a larger header section are rejected.</summary>
    public const int MaxHeadersKilobytes = 64;

    private const int BufferBytes = 4096;

    // Buffered bytes that have not been returned yet. The normalized headers are returned first.
    private ReadOnlyMemory<byte> _pendingHeaders;
    private ReadOnlyMemory<byte> _pendingData;
    private bool _isReadingBody;

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (_pendingHeaders.IsEmpty && !_isReadingBody)
        {
            await ReadHeadersAsync(cancellationToken).ConfigureAwait(false);
        }

        return !_pendingHeaders.IsEmpty ? CopyAndAdvance(ref _pendingHeaders, buffer)
            : !_pendingData.IsEmpty ? CopyAndAdvance(ref _pendingData, buffer)
            : await Inner.ReadAsync(buffer, cancellationToken).ConfigureAwait(false);
    }

    private static int CopyAndAdvance(ref ReadOnlyMemory<byte> source, Memory<byte> destination)
    {
        var length = Math.Min(source.Length, destination.Length);
        source[..length].CopyTo(destination);
        source = source[length..];
        return length;
    }

    private async Task ReadHeadersAsync(CancellationToken cancellationToken)
    {
        var received = new MemoryStream();
        var buffer = new byte[BufferBytes];
        received.Write(_pendingData.Span);
        int headersEnd;
        while ((headersEnd = HttpResponseNormalizer.FindHeadersEnd(GetWrittenSpan(received))) < 0)
        {
            var bytesRead = await Inner.ReadAsync(buffer, cancellationToken).ConfigureAwait(false);
            if (bytesRead == 0)
            {
                // Some servers close the connection instead of sending the empty line.
                headersEnd = received.Length > 0
                    ? (int)received.Length
                    : throw new InvalidHttpResponseException("connection closed before a response was received");
                break;
            }

            // Ignore empty lines before the status line (RFC 9112, section 2.2).
            received.Write(received.Length == 0 ? buffer.AsSpan(0, bytesRead).TrimStart("\r\n"u8) : buffer.AsSpan(0, bytesRead));
            ValidatePartialHeaders(GetWrittenSpan(received));
        }

        var bytes = received.ToArray();
        _pendingHeaders = HttpResponseNormalizer.Normalize(bytes.AsSpan(0, headersEnd), out var status);
        _pendingData = bytes.AsMemory(headersEnd);
        if (status == 0)
        {
            throw CreateInvalidResponseException(bytes);
        }

        // An interim (1xx) response is followed by another header section.
        _isReadingBody = status is >= 200 or 101;
    }

    private static ReadOnlySpan<byte> GetWrittenSpan(MemoryStream stream) => stream.GetBuffer().AsSpan(0, (int)stream.Length);

    private static void ValidatePartialHeaders(ReadOnlySpan<byte> headerBytes)
    {
        if (headerBytes.Length > MaxHeadersKilobytes * 1024)
        {
            throw new IOException($"response headers exceed {MaxHeadersKilobytes} KiB");
        }

        // Fail early, because a server that uses another protocol may be waiting for a reply to its greeting.
        if (!headerBytes.IsEmpty && (char)headerBytes[0] is not ('H' or 'h' or 'I' or 'i'))
        {
            throw CreateInvalidResponseException(headerBytes);
        }
    }

    private static InvalidHttpResponseException CreateInvalidResponseException(ReadOnlySpan<byte> bytes) =>
        new($"malformed HTTP response "
            + $"{CheckReasonFormatter.Quote(Encoding.Latin1.GetString(bytes[..Math.Min(bytes.Length, 100)]).Split('\n')[0].Trim())}");
}

internal sealed class InvalidHttpResponseException(string message) : IOException(message);
