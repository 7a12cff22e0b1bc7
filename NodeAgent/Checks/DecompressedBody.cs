using System.IO.Compression;

namespace ClusterMonitor.NodeAgent.Checks;

/// <summary>The body of an answer, unpacked while it arrives, by its <c>Content-Encoding</c>.</summary>
internal sealed class DecompressedBody
{
    /// <summary>Nobody packs more than twice; curl takes five too.</summary>
    private const int MostLayers = 5;

    // The received bytes, and the result of each step of unpacking.
    private readonly List<BoundedStream> _layers;
    private readonly ICollection<string> _codings;

    /// <param name="codings">In the order in which the server used them. Unknown ones are ignored.</param>
    /// <param name="most">Limit for the received bytes, and for each step of unpacking: a little may unpack to a lot.</param>
    public DecompressedBody(Stream sent, ICollection<string> codings, long most)
    {
        if (codings.Count > MostLayers)
        {
            throw CheckException.Bad($"the body is packed {codings.Count} times");
        }

        _codings = codings;
        _layers = [new BoundedStream(sent, most)];
        foreach (var coding in codings.Reverse())
        {
            Stream? plain = coding.Trim().ToLowerInvariant() switch
            {
                "gzip" or "x-gzip" => new GZipStream(_layers[^1], CompressionMode.Decompress),
                "deflate" => new InflateStream(_layers[^1]),
                "br" => new BrotliStream(_layers[^1], CompressionMode.Decompress),
                _ => null,
            };
            if (plain is not null)
            {
                _layers.Add(new BoundedStream(plain, most));
            }
        }
    }

    /// <summary>Whether it is a way of packing that is undone here, or none at all.</summary>
    public static bool Knows(string coding) => coding.ToLowerInvariant() is "gzip" or "x-gzip" or "deflate" or "br" or "identity";

    public long Sent => _layers[0].Count;

    public bool IsCut => _layers.Exists(l => l.IsCut);

    /// <summary>Reads the next part; 0: that was all.</summary>
    public async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken stop)
    {
        try
        {
            return await _layers[^1].ReadAsync(buffer, stop).ConfigureAwait(false);
        }
        catch (Exception e) when (e is InvalidDataException or InvalidOperationException)
        {
            return IsCut ? 0 : throw CheckException.Bad($"the body is not {string.Join(", ", _codings)}, though its header says so");
        }
    }

    /// <summary>RFC 9110, 8.4.1.2: "deflate" has a frame of zlib. Some servers leave it out, which its first byte shows.</summary>
    private sealed class InflateStream(Stream packed) : ReadFilter(packed)
    {
        private Stream? _plain;

        public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
        {
            if (_plain is null)
            {
                var first = new byte[1];
                var read = await Inner.ReadAsync(first, cancellationToken).ConfigureAwait(false);
                var all = new PrefixedStream(first.AsMemory(0, read), Inner);

                // RFC 1950, 2.2: the low half of the first byte is 8, the method. A raw block with this start is stored, and hardly used.
                _plain = (first[0] & 0x0F) == 8
                    ? new ZLibStream(all, CompressionMode.Decompress)
                    : new DeflateStream(all, CompressionMode.Decompress);
            }

            return await _plain.ReadAsync(buffer, cancellationToken).ConfigureAwait(false);
        }
    }

    private sealed class PrefixedStream(ReadOnlyMemory<byte> prefix, Stream rest) : ReadFilter(rest)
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

/// <summary>Counts what is read, and ends after a number of bytes.</summary>
internal sealed class BoundedStream(Stream inner, long most) : ReadFilter(inner)
{
    public long Count { get; private set; }

    public bool IsCut => Count >= most;

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        var read = await Inner.ReadAsync(buffer[..(int)Math.Min(buffer.Length, most - Count)], cancellationToken).ConfigureAwait(false);
        Count += read;
        return read;
    }
}
