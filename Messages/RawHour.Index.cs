using ClusterMonitor.Messages.Metrics.Dense;
using Google.Protobuf;

namespace ClusterMonitor.Messages;

/// <summary>A row with one run starts with the sizes of its minutes, so that a server can send some of them alone.</summary>
public sealed partial class RawHour
{
    private const long MinuteMs = 60_000;

    /// <summary>The bytes of a row whose chunks are minutes: the index first, then the rest.</summary>
    public byte[] ToIndexedRow()
    {
        var index = new RawHour();
        if (Runs is [var run])
        {
            foreach (var chunk in run.Chunks)
            {
                index.MinuteBytes.Add(new uint[MinuteOf(run, chunk.FirstMs) - index.MinuteBytes.Count]);
                index.MinuteBytes.Add((uint)(CodedOutputStream.ComputeTagSize(RawRun.ChunksFieldNumber)
                    + CodedOutputStream.ComputeMessageSize(chunk)));
            }
        }

        return [.. index.ToByteArray(), .. this.ToByteArray()];
    }

    /// <summary>Finds the chunks of the minutes that touch [<paramref name="fromMs"/>, <paramref name="toMs"/>).</summary>
    /// <param name="start">The first bytes of a row.</param>
    /// <returns>
    /// The run without chunks, and the bytes of the row to merge into it. Null: the row has no index, or these bytes don't reach its first
    /// chunk. It has to be read whole then, which also reports damage.
    /// </returns>
    public static (RawRun Head, int Offset, int Length)? Locate(ReadOnlySpan<byte> start, long fromMs, long toMs)
    {
        try
        {
            var at = 0;
            if (ProtoField.Next(start, ref at).Number != MinuteBytesFieldNumber)
            {
                return null;
            }

            var sizes = Parser.ParseFrom(start[..at]).MinuteBytes;
            VarInt.ReadCount(start, ref at); // the run's tag
            VarInt.ReadCount(start, ref at); // and length
            var head = at;
            while (at < start.Length && start[at] >> 3 != RawRun.ChunksFieldNumber)
            {
                ProtoField.Next(start, ref at);
            }

            var run = RawRun.Parser.ParseFrom(start[head..at]);
            var first = MinuteOf(run, fromMs);
            var last = MinuteOf(run, toMs - 1);
            var offset = at + sizes.Where((_, minute) => minute < first).Sum(size => size);
            var length = sizes.Where((_, minute) => minute >= first && minute <= last).Sum(size => size);
            return at < start.Length && offset + length < int.MaxValue ? (run, (int)offset, (int)length) : null;
        }
        catch (Exception e) when (e is InvalidDataException or InvalidProtocolBufferException)
        {
            return null;
        }
    }

    /// <summary>Counted from the minute of the run's first sample.</summary>
    private static long MinuteOf(RawRun run, long ms) => Minutes(ms) - Minutes(run.FirstMs);

    private static long Minutes(long ms) => (ms / MinuteMs) - (ms % MinuteMs < 0 ? 1 : 0);
}
