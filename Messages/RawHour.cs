using Google.Protobuf;

namespace ClusterMonitor.Messages;

/// <summary>A row has a chunk for each minute, and whoever looks at an instant needs two of them.</summary>
public sealed partial class RawHour
{
    /// <summary>
    /// Reads a row without the chunks outside [<paramref name="fromMs"/>, <paramref name="toMs"/>), which are skipped without decoding.
    /// </summary>
    /// <param name="row">The bytes of the stored row.</param>
    /// <param name="fromMs">A chunk that ends before this is left out.</param>
    /// <param name="toMs">A chunk that starts at or after this too.</param>
    /// <exception cref="InvalidDataException">It is malformed.</exception>
    /// <exception cref="InvalidProtocolBufferException">A field is malformed.</exception>
    public static RawHour ParsePart(ReadOnlySpan<byte> row, long fromMs, long toMs) => ParseInPlace(row.ToArray(), fromMs, toMs);

    /// <summary>The same without a copy: the blocks are parts of <paramref name="row"/>.</summary>
    /// <exception cref="InvalidDataException">It is malformed.</exception>
    /// <exception cref="InvalidProtocolBufferException">A field is malformed.</exception>
    public static RawHour ParseInPlace(ReadOnlyMemory<byte> row, long fromMs, long toMs)
    {
        var hour = new RawHour();
        for (var at = 0; at < row.Length;)
        {
            var begin = at;
            var field = ProtoField.Next(row.Span, ref at);
            if (field.Number == RunsFieldNumber)
            {
                hour.Runs.Add(ParseRun(row[field.Value], fromMs, toMs));
            }
            else
            {
                hour.MergeFrom(row.Span[begin..at]);
            }
        }

        return hour;
    }

    private static RawRun ParseRun(ReadOnlyMemory<byte> bytes, long fromMs, long toMs)
    {
        var run = new RawRun();
        var rest = 0;
        for (var at = 0; at < bytes.Length;)
        {
            var begin = at;
            var field = ProtoField.Next(bytes.Span, ref at);
            if (field.Number != RawRun.ChunksFieldNumber)
            {
                continue;
            }

            run.MergeFrom(bytes.Span[rest..begin]);
            rest = at;
            var chunk = ParseChunk(bytes[field.Value]);
            if (chunk.FirstMs <= fromMs)
            {
                // A chunk ends where the next one starts.
                run.Chunks.Clear();
            }

            if (chunk.FirstMs < toMs)
            {
                run.Chunks.Add(chunk);
            }
        }

        run.MergeFrom(bytes.Span[rest..]);
        return run;
    }

    private static RawChunk ParseChunk(ReadOnlyMemory<byte> bytes)
    {
        var chunk = new RawChunk();
        for (var at = 0; at < bytes.Length;)
        {
            var field = ProtoField.Next(bytes.Span, ref at);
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
