using System.Buffers.Binary;
using System.IO.Compression;
using System.Security.Cryptography;

namespace ClusterMonitor.Seed.Alerting.Alerts.Unwritten;

internal static class UnwrittenAlertsCodec
{
    public static UnwrittenAlerts Encode(AlertsSnapshot snapshot, long sequenceNr)
    {
        using var buffer = new MemoryStream();
        using (var compressor = new BrotliStream(buffer, CompressionLevel.Fastest, leaveOpen: true))
        {
            // At this level, each write is compressed separately.
            compressor.Write(snapshot.ToByteArray());
        }

        var bytes = buffer.ToArray();
        return new UnwrittenAlerts
        {
            Id = BinaryPrimitives.ReadUInt64LittleEndian(SHA256.HashData(bytes)),
            SequenceNr = sequenceNr,
            Snapshot = UnsafeByteOperations.UnsafeWrap(bytes),
        };
    }

    public static AlertsSnapshot Decode(UnwrittenAlerts state)
    {
        using var buffer = new MemoryStream(state.Snapshot.ToByteArray());
        using var decompressor = new BrotliStream(buffer, CompressionMode.Decompress);
        return AlertsSnapshot.Parser.ParseFrom(decompressor);
    }
}
