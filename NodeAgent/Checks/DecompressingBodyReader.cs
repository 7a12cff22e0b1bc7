using System.IO.Compression;

namespace ClusterMonitor.NodeAgent.Checks;

/// <summary>Decompresses a response body as it is received, according to its <c>Content-Encoding</c> header.</summary>
internal sealed class DecompressingBodyReader
{
    /// <summary>The maximum number of stacked content encodings, matching the limit in curl. Real responses use at most two.</summary>
    private const int MaxEncodings = 5;

    // The raw stream, followed by one stream per decompression step.
    private readonly List<BoundedStream> _layers;
    private readonly ICollection<string> _encodings;

    /// <param name="encodings">The content encodings in the order that the server applied them. Unknown encodings are ignored.</param>
    /// <param name="maxBytes">
    /// The size limit for the raw body and for each decompression step, which guards against decompression bombs.
    /// </param>
    public DecompressingBodyReader(Stream source, ICollection<string> encodings, long maxBytes, bool isKumaCompatible)
    {
        if (encodings.Count > MaxEncodings)
        {
            throw CheckException.Failed($"too many content encodings: {encodings.Count}");
        }

        _encodings = encodings;
        _layers = [new BoundedStream(source, maxBytes)];
        if (isKumaCompatible)
        {
            if (IsDecodedByKuma(encodings))
            {
                _layers.Add(new BoundedStream(new FormatDetectingStream(_layers[0], OpenGzipOrZLib), maxBytes));
            }

            return;
        }

        foreach (var encoding in encodings.Reverse())
        {
            Stream? decompressor = encoding.Trim().ToLowerInvariant() switch
            {
                "gzip" or "x-gzip" => new GZipStream(_layers[^1], CompressionMode.Decompress),
                "deflate" => new FormatDetectingStream(_layers[^1], OpenZLibOrDeflate),
                "br" => new BrotliStream(_layers[^1], CompressionMode.Decompress),
                _ => null,
            };
            if (decompressor is not null)
            {
                _layers.Add(new BoundedStream(decompressor, maxBytes));
            }
        }
    }

    /// <summary>Returns the content encodings that are not decoded, except <c>identity</c>.</summary>
    public static IEnumerable<string> GetUnsupported(ICollection<string> encodings, bool isKumaCompatible) => isKumaCompatible
        ? encodings.Where(encoding => encoding != "identity" && !IsDecodedByKuma(encodings))
        : encodings.Where(encoding => encoding.ToLowerInvariant() is not ("gzip" or "x-gzip" or "deflate" or "br" or "identity"));

    public long BytesReceived => _layers[0].BytesRead;

    public bool IsTruncated => _layers.Exists(l => l.IsTruncated);

    /// <summary>Reads decompressed bytes and returns the count, or 0 at the end of the body.</summary>
    public async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken)
    {
        try
        {
            return await _layers[^1].ReadAsync(buffer, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception e) when (e is InvalidDataException or InvalidOperationException)
        {
            return IsTruncated
                ? 0
                : throw CheckException.Failed($"failed to decode response body with Content-Encoding {string.Join(", ", _encodings)}");
        }
    }

    /// <summary>For exactly these header values, axios 0.32 calls zlib.createUnzip, which accepts the gzip and zlib formats.</summary>
    private static bool IsDecodedByKuma(ICollection<string> encodings) => encodings.ToArray() is ["gzip" or "compress" or "deflate"];

    /// <summary>A gzip header starts with 0x1F (RFC 1952, section 2.3.1).</summary>
    private static Stream OpenGzipOrZLib(Stream input, byte firstByte) =>
        firstByte == 0x1F ? new GZipStream(input, CompressionMode.Decompress) : new ZLibStream(input, CompressionMode.Decompress);

    /// <summary>
    /// Decodes "deflate", which RFC 9110, section 8.4.1.2 defines with a zlib wrapper. Some servers omit the wrapper, so the format is
    /// detected from the first byte.
    /// </summary>
    private static Stream OpenZLibOrDeflate(Stream input, byte firstByte)
    {
        // In a zlib header, the low nibble of the first byte is 8 (RFC 1950, section 2.2). A raw deflate stream starts this way
        // only with a stored block, which is rare.
        return (firstByte & 0x0F) == 8
            ? new ZLibStream(input, CompressionMode.Decompress)
            : new DeflateStream(input, CompressionMode.Decompress);
    }

    private sealed class FormatDetectingStream(Stream compressed, Func<Stream, byte, Stream> open) : ReadFilterStream(compressed)
    {
        private Stream? _decompressor;

        public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
        {
            if (_decompressor is null)
            {
                var firstByte = new byte[1];
                var bytesRead = await Inner.ReadAsync(firstByte, cancellationToken).ConfigureAwait(false);
                _decompressor = open(new PrefixedStream(firstByte.AsMemory(0, bytesRead), Inner), firstByte[0]);
            }

            return await _decompressor.ReadAsync(buffer, cancellationToken).ConfigureAwait(false);
        }
    }

    private sealed class PrefixedStream(ReadOnlyMemory<byte> prefix, Stream inner) : ReadFilterStream(inner)
    {
        private ReadOnlyMemory<byte> _prefix = prefix;

        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
        {
            if (_prefix.IsEmpty)
            {
                return Inner.ReadAsync(buffer, cancellationToken);
            }

            var length = Math.Min(buffer.Length, _prefix.Length);
            _prefix[..length].CopyTo(buffer);
            _prefix = _prefix[length..];
            return ValueTask.FromResult(length);
        }
    }
}

/// <summary>Counts the bytes read and reports the end of the stream when the limit is reached.</summary>
internal sealed class BoundedStream(Stream inner, long maxBytes) : ReadFilterStream(inner)
{
    public long BytesRead { get; private set; }

    public bool IsTruncated => BytesRead >= maxBytes;

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        var bytesRead = await Inner.ReadAsync(buffer[..(int)Math.Min(buffer.Length, maxBytes - BytesRead)], cancellationToken)
            .ConfigureAwait(false);
        BytesRead += bytesRead;
        return bytesRead;
    }
}
