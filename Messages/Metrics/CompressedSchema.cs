using System.IO.Compression;
using Google.Protobuf;

namespace ClusterMonitor.Messages.Metrics;

/// <summary>Encodes and decodes <see cref="DeviceReading.Schema"/>.</summary>
public static class CompressedSchema
{
    /// <summary>The maximum decompressed size, at 400 bytes per column. Schemas from agents are untrusted input.</summary>
    private const int MaxBytes = MetricSchema.MaxColumns * 400;

    public static ByteString Encode(MetricSchema schema)
    {
        using var output = new MemoryStream();
        using (var deflate = new DeflateStream(output, CompressionLevel.Optimal, leaveOpen: true))
        {
            schema.ToProto().WriteTo(deflate);
        }

        return ByteString.CopyFrom(output.GetBuffer(), 0, (int)output.Length);
    }

    /// <summary>Decompresses a schema. The descriptors and the hash are not validated.</summary>
    /// <exception cref="InvalidDataException">The data is malformed or too large.</exception>
    public static SchemaAnnounced Decode(ByteString data)
    {
        using var deflate = new DeflateStream(new MemoryStream(data.ToByteArray()), CompressionMode.Decompress);
        using var output = new MemoryStream();
        Span<byte> buffer = stackalloc byte[4096];
        while (deflate.Read(buffer) is > 0 and var count)
        {
            output.Write(buffer[..count]);
            if (output.Length > MaxBytes)
            {
                throw new InvalidDataException($"schema is larger than {MaxBytes} bytes");
            }
        }

        try
        {
            return SchemaAnnounced.Parser.ParseFrom(output.GetBuffer(), 0, (int)output.Length);
        }
        catch (InvalidProtocolBufferException e)
        {
            throw new InvalidDataException("malformed schema: " + e.Message, e);
        }
    }
}
