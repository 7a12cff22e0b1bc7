using Google.Protobuf;

namespace ClusterMonitor.Messages;

/// <summary>
/// One stored hour of raw samples, with one chunk per minute. Supports partial parsing because a point-in-time query needs only two chunks.
/// </summary>
public sealed partial class RawHour
{
    /// <summary>
    /// Parses a stored row, skipping the chunks outside [<paramref name="fromMs"/>, <paramref name="toMs"/>) without decoding them.
    /// </summary>
    /// <param name="row">The serialized row.</param>
    /// <param name="fromMs">Chunks that end before this time are skipped.</param>
    /// <param name="toMs">Chunks that start at or after this time are skipped.</param>
    /// <exception cref="InvalidDataException">The row is malformed.</exception>
    /// <exception cref="InvalidProtocolBufferException">A field is malformed.</exception>
    public static RawHour ParsePart(ReadOnlySpan<byte> row, long fromMs, long toMs) => ParseInPlace(row.ToArray(), fromMs, toMs);

    /// <summary>
    /// Parses a time range of a stored row without copying. The returned blocks reference the memory of <paramref name="row"/>.
    /// </summary>
    /// <exception cref="InvalidDataException">The row is malformed.</exception>
    /// <exception cref="InvalidProtocolBufferException">A field is malformed.</exception>
    public static RawHour ParseInPlace(ReadOnlyMemory<byte> row, long fromMs, long toMs)
    {
        var hour = new RawHour();
        for (var offset = 0; offset < row.Length;)
        {
            var fieldStart = offset;
            var field = ProtoField.ReadNext(row.Span, ref offset);
            if (field.Number == RunsFieldNumber)
            {
                hour.Runs.Add(ParseRun(row[field.Value], fromMs, toMs));
            }
            else
            {
                hour.MergeFrom(row.Span[fieldStart..offset]);
            }
        }

        return hour;
    }

    private static RawRun ParseRun(ReadOnlyMemory<byte> bytes, long fromMs, long toMs)
    {
        var run = new RawRun();
        var unmergedStart = 0;
        for (var offset = 0; offset < bytes.Length;)
        {
            var fieldStart = offset;
            var field = ProtoField.ReadNext(bytes.Span, ref offset);
            if (field.Number != RawRun.ChunksFieldNumber)
            {
                continue;
            }

            run.MergeFrom(bytes.Span[unmergedStart..fieldStart]);
            unmergedStart = offset;
            var chunk = ParseChunk(bytes[field.Value]);
            if (chunk.FirstMs <= fromMs)
            {
                // Each chunk ends where the next one starts, so all earlier chunks are out of range.
                run.Chunks.Clear();
            }

            if (chunk.FirstMs < toMs)
            {
                run.Chunks.Add(chunk);
            }
        }

        run.MergeFrom(bytes.Span[unmergedStart..]);
        return run;
    }

    private static RawChunk ParseChunk(ReadOnlyMemory<byte> bytes)
    {
        var chunk = new RawChunk();
        for (var offset = 0; offset < bytes.Length;)
        {
            var field = ProtoField.ReadNext(bytes.Span, ref offset);
            if (field.Number == RawChunk.FirstMsFieldNumber)
            {
                chunk.FirstMs = (long)field.Integer;
            }
            else if (field.Number == RawChunk.BlockFieldNumber)
            {
                chunk.Block = UnsafeByteOperations.UnsafeWrap(bytes[field.Value]);
            }
        }

        return chunk;
    }
}
