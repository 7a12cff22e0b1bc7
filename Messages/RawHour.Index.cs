using ClusterMonitor.Messages.Metrics.Dense;
using Google.Protobuf;

namespace ClusterMonitor.Messages;

/// <summary>
/// One hour of raw samples. A row with a single run starts with an index of per-minute sizes, so that the database server can return a
/// subset of the minutes.
/// </summary>
public sealed partial class RawHour
{
    /// <summary>Serializes a row that has one chunk per minute, with the index before the data.</summary>
    public byte[] ToIndexedRow()
    {
        var index = new RawHour();
        if (Runs is [var run])
        {
            foreach (var chunk in run.Chunks)
            {
                index.MinuteBytes.Add(new uint[GetMinuteIndex(run, chunk.FirstMs) - index.MinuteBytes.Count]);
                index.MinuteBytes.Add((uint)(CodedOutputStream.ComputeTagSize(RawRun.ChunksFieldNumber)
                    + CodedOutputStream.ComputeMessageSize(chunk)));
            }
        }

        return [.. index.ToByteArray(), .. this.ToByteArray()];
    }

    /// <summary>Locates the chunks for the minutes that overlap [<paramref name="fromMs"/>, <paramref name="toMs"/>).</summary>
    /// <param name="start">The leading bytes of the row.</param>
    /// <returns>
    /// The run without its chunks, and the byte range to merge into the run. Null if the row has no index or the leading bytes end before
    /// the first chunk. In that case, the caller must read the entire row. A full read also detects corruption.
    /// </returns>
    public static (RawRun Head, int Offset, int Length)? Locate(ReadOnlySpan<byte> start, long fromMs, long toMs)
    {
        try
        {
            var position = 0;
            if (ProtoField.ReadNext(start, ref position).Number != MinuteBytesFieldNumber)
            {
                return null;
            }

            var sizes = Parser.ParseFrom(start[..position]).MinuteBytes;
            VarInt.ReadUnsigned(start, ref position); // Skip the run's tag.
            VarInt.ReadUnsigned(start, ref position); // Skip the run's length.
            var headerStart = position;
            while (position < start.Length && start[position] >> 3 != RawRun.ChunksFieldNumber)
            {
                ProtoField.ReadNext(start, ref position);
            }

            var run = RawRun.Parser.ParseFrom(start[headerStart..position]);
            var first = GetMinuteIndex(run, fromMs);
            var last = GetMinuteIndex(run, toMs - 1);
            var offset = position + sizes.Where((_, minute) => minute < first).Sum(size => size);
            var length = sizes.Where((_, minute) => minute >= first && minute <= last).Sum(size => size);
            return position < start.Length && offset + length < int.MaxValue ? (run, (int)offset, (int)length) : null;
        }
        catch (Exception e) when (e is InvalidDataException or InvalidProtocolBufferException)
        {
            return null;
        }
    }

    /// <summary>Returns the minute index relative to the run's first sample.</summary>
    private static long GetMinuteIndex(RawRun run, long timeMs) => FloorToMinutes(timeMs) - FloorToMinutes(run.FirstMs);

    private static long FloorToMinutes(long timeMs) =>
        (timeMs / TimeSpan.MillisecondsPerMinute) - (timeMs % TimeSpan.MillisecondsPerMinute < 0 ? 1 : 0);
}
