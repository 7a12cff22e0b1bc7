using System.Security.Cryptography;
using ClusterMonitor.Seed.History;

namespace ClusterMonitor.Seed.Fleet.Nodes;

/// <summary>A live sample message with its decoded schema hash and values.</summary>
internal sealed record DecodedSample(LiveSample Message, ulong SchemaHash, long[] Values);

/// <summary>Decodes delta-encoded samples and block references. Decoding is lossless, and methods return null on failure.</summary>
internal sealed class DeltaDecoder
{
    // Limits the CPU cost of a single block reference. Agents send references only for blocks of 10 samples.
    private const int MaxReferencedSamples = 30;

    // Keeping the message would make every garbage collection copy about twenty objects per node.
    private (ulong Sequence, ulong SchemaHash, long[] Values)? _previous;

    /// <summary>Returns null if the message is a delta that is malformed or does not directly follow the last decoded message.</summary>
    public DecodedSample? Decode(LiveSample live)
    {
        if (!live.HasDelta)
        {
            return Remember(live, live.SchemaHash, [.. live.Values]);
        }

        if (_previous is not { } previous || live.Sequence != unchecked(previous.Sequence + 1))
        {
            return null;
        }

        try
        {
            return Remember(live, previous.SchemaHash, SampleDifferences.ReadSparse(live.Delta.Span, previous.Values));
        }
        catch (InvalidDataException)
        {
            return null;
        }
    }

    /// <summary>Rebuilds the referenced block from live samples. Returns null if that fails or the hash does not match.</summary>
    public static BlockOffered? RebuildBlock(BlockOffered reference, LiveSampleTail tail)
    {
        var entries = tail.ToArray().Where(
            e => e.Incarnation == reference.Incarnation && e.TimeMs >= reference.FirstMs && e.TimeMs <= reference.LastMs);
        if (LiveSampleTail.SplitIntoRuns(entries) is not [(_, var schema, { Count: <= MaxReferencedSamples } run)])
        {
            return null;
        }

        var samples = run.ConvertAll(entry => entry.ToSample());
        var bytes = SampleBlock.Encode(schema, samples);
        return reference.BlockHash.Span.SequenceEqual(SHA256.HashData(bytes))
            ? new BlockOffered(reference)
            {
                SchemaHash = schema.Hash,
                Block = Google.Protobuf.UnsafeByteOperations.UnsafeWrap(bytes),
                BlockHash = Google.Protobuf.ByteString.Empty,
            }
            : null;
    }

    private DecodedSample Remember(LiveSample live, ulong schemaHash, long[] values)
    {
        _previous = (live.Sequence, schemaHash, values);
        return new DecodedSample(live, schemaHash, values);
    }
}
