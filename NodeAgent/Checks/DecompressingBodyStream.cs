using System.IO.Compression;

namespace ClusterMonitor.NodeAgent.Checks;

/// <summary>Decompresses a response body as it is received, according to its <c>Content-Encoding</c> header.</summary>
internal sealed class DecompressingBodyStream : ReadFilterStream
{
    /// <summary>The maximum number of stacked content encodings, matching the limit in curl. Real responses use at most two.</summary>
    private const int MaxEncodings = 5;

    /// <summary>RFC 9659 limits the window of a response to 8 MiB, which bounds the memory of the decoder.</summary>
    private const int MaxZstandardWindowLog2 = 23;

    // The raw stream, followed by one stream per decompression step.
    private readonly List<BoundedStream> _layers;
    private readonly List<Stream> _decompressors = [];
    private readonly ICollection<string> _encodings;

    /// <param name="encodings">The content encodings in the order that the server applied them. Unknown encodings are ignored.</param>
    /// <param name="maxBytes">
    /// The size limit for the raw body and for each decompression step, which guards against decompression bombs.
    /// </param>
    public DecompressingBodyStream(Stream source, ICollection<string> encodings, long maxBytes, bool isKumaCompatible)
        : base(source)
    {
        if (encodings.Count > MaxEncodings)
        {
            throw CheckException.Failed($"too many content encodings: {encodings.Count}");
        }

        _encodings = encodings;
        _layers = [new BoundedStream(source, maxBytes)];
        foreach (var encoding in encodings.Reverse())
        {
            if (FindDecompressor(encoding, encodings, isKumaCompatible) is { } open)
            {
                _decompressors.Add(open(_layers[^1]));
                _layers.Add(new BoundedStream(_decompressors[^1], maxBytes));
            }
        }
    }

    public long BytesReceived => _layers[0].BytesRead;

    public bool IsTruncated => _layers.Exists(l => l.IsTruncated);

    /// <summary>Returns the content encodings that are not decoded, except <c>identity</c>.</summary>
    public static IEnumerable<string> GetUnsupported(ICollection<string> encodings, bool isKumaCompatible) => encodings.Where(encoding =>
        !encoding.Equals("identity", StringComparison.OrdinalIgnoreCase)
            && FindDecompressor(encoding, encodings, isKumaCompatible) is null);

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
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

    /// <summary>Releases the native memory of the decoders. The source stays open.</summary>
    protected override void Dispose(bool disposing)
    {
        foreach (var decompressor in _decompressors)
        {
            decompressor.Dispose();
        }
    }

    private static Func<Stream, Stream>? FindDecompressor(string encoding, ICollection<string> encodings, bool isKumaCompatible)
    {
        // The HTTP client of Uptime Kuma, axios 0.32, compares the whole header with these values.
        if (isKumaCompatible && encodings.ToArray() is not ["gzip" or "deflate"])
        {
            return null;
        }

        return encoding.ToLowerInvariant() switch
        {
            "gzip" or "x-gzip" => input => new GZipStream(input, CompressionMode.Decompress, leaveOpen: true),

            // RFC 9110, section 8.4.1.2 defines "deflate" as the zlib format.
            "deflate" => input => new ZLibStream(input, CompressionMode.Decompress, leaveOpen: true),
            "br" => input => new BrotliStream(input, CompressionMode.Decompress, leaveOpen: true),
            "zstd" => input =>
                new ZstandardStream(input, new ZstandardDecompressionOptions { MaxWindowLog2 = MaxZstandardWindowLog2 }, leaveOpen: true),
            _ => null,
        };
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
