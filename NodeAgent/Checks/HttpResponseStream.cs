namespace ClusterMonitor.NodeAgent.Checks;

/// <summary>A connection over which one HTTP answer comes, its head rewritten by <see cref="HttpResponseNormalizer"/>.</summary>
internal sealed class HttpResponseStream(Stream connection) : ReadFilter(connection)
{
    /// <summary>Longer heads are refused.</summary>
    public const int MostHeadKilobytes = 64;

    private const int BufferBytes = 4096;

    // Bytes that were read but not returned yet: a tidy head, then the rest.
    private ReadOnlyMemory<byte> _head;
    private ReadOnlyMemory<byte> _rest;
    private bool _isBody;

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (_head.IsEmpty && !_isBody)
        {
            await ReadHeadAsync(cancellationToken).ConfigureAwait(false);
        }

        return !_head.IsEmpty ? Give(ref _head, buffer)
            : !_rest.IsEmpty ? Give(ref _rest, buffer)
            : await Inner.ReadAsync(buffer, cancellationToken).ConfigureAwait(false);
    }

    private static int Give(ref ReadOnlyMemory<byte> from, Memory<byte> to)
    {
        var length = Math.Min(from.Length, to.Length);
        from[..length].CopyTo(to);
        from = from[length..];
        return length;
    }

    private async Task ReadHeadAsync(CancellationToken stop)
    {
        var seen = new MemoryStream();
        var buffer = new byte[BufferBytes];
        seen.Write(_rest.Span);
        int end;
        while ((end = HttpResponseNormalizer.EndOf(Bytes(seen))) < 0)
        {
            var read = await Inner.ReadAsync(buffer, stop).ConfigureAwait(false);
            if (read == 0)
            {
                // Some close the connection instead of writing an empty line.
                end = seen.Length > 0 ? (int)seen.Length : throw new NoHttpException("the connection was closed without an answer");
                break;
            }

            // Empty lines before the head are ignored: RFC 9112, 2.2.
            seen.Write(seen.Length == 0 ? buffer.AsSpan(0, read).TrimStart("\r\n"u8) : buffer.AsSpan(0, read));
            RefuseOthers(Bytes(seen));
        }

        var all = seen.ToArray();
        _head = HttpResponseNormalizer.Tidy(all.AsSpan(0, end), out var status);
        _rest = all.AsMemory(end);
        if (status == 0)
        {
            throw NoHttp(all);
        }

        // Behind an interim answer comes another one.
        _isBody = status is >= 200 or 101;
    }

    private static ReadOnlySpan<byte> Bytes(MemoryStream stream) => stream.GetBuffer().AsSpan(0, (int)stream.Length);

    private static void RefuseOthers(ReadOnlySpan<byte> head)
    {
        if (head.Length > MostHeadKilobytes * 1024)
        {
            throw new IOException($"its headers are longer than {MostHeadKilobytes} KiB");
        }

        // A server that sends first in another protocol may be waiting for an answer.
        if (!head.IsEmpty && (char)head[0] is not ('H' or 'h' or 'I' or 'i'))
        {
            throw NoHttp(head);
        }
    }

    private static NoHttpException NoHttp(ReadOnlySpan<byte> bytes) =>
        new($"it is no HTTP but {ReasonText.Quote(Encoding.Latin1.GetString(bytes[..Math.Min(bytes.Length, 100)]).Split('\n')[0].Trim())}");
}

internal sealed class NoHttpException(string message) : IOException(message);
