using System.IO.Compression;
using Google.Protobuf;

namespace ClusterMonitor.Messages.Metrics;

/// <summary>Encodes and decodes <see cref="DeviceReading.Schema"/> and <see cref="SchemaAnnounced.Deflated"/>.</summary>
public static class CompressedSchema
{
    /// <summary>The maximum decompressed size, at 400 bytes per column. Schemas from agents are untrusted input.</summary>
    private const int MaxBytes = MetricSchema.MaxColumns * 400;

    public static ByteString Encode(MetricSchema schema) => Compress(schema.ToProto().ToByteArray());

    /// <summary>Returns the deflated form of a message.</summary>
    public static SchemaAnnounced Deflate(SchemaAnnounced schema) => new() { Deflated = Compress(schema.ToByteArray()) };

    /// <summary>Returns the original of a message that may be deflated. The size is not limited, so the source must be trusted.</summary>
    /// <exception cref="InvalidDataException">The data is malformed.</exception>
    public static SchemaAnnounced Inflate(SchemaAnnounced schema)
    {
        if (schema.Deflated.IsEmpty)
        {
            return schema;
        }

        using var deflate = new DeflateStream(new MemoryStream(schema.Deflated.ToByteArray()), CompressionMode.Decompress);
        try
        {
            return SchemaAnnounced.Parser.ParseFrom(deflate);
        }
        catch (InvalidProtocolBufferException e)
        {
            throw new InvalidDataException("malformed schema: " + e.Message, e);
        }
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

    /// <summary>Deflates the schemas in a serialized <see cref="SchemaStored"/> or <see cref="NodeSnapshot"/>.</summary>
    /// <exception cref="InvalidDataException">The message is malformed.</exception>
    internal static byte[] DeflateSchemaFields(ReadOnlySpan<byte> message)
    {
        const int MinFieldBytes = 4096;
        using var output = new MemoryStream();
        for (var offset = 0; offset < message.Length;)
        {
            var start = offset;
            var field = ProtoField.ReadNext(message, ref offset);

            // Both messages use the same field number.
            if (field.Number == SchemaStored.SchemaFieldNumber && offset - start >= MinFieldBytes)
            {
                new SchemaStored { Schema = new SchemaAnnounced { Deflated = Compress(message[field.Value]) } }.WriteTo(output);
            }
            else
            {
                output.Write(message[start..offset]);
            }
        }

        return output.ToArray();
    }

    private static ByteString Compress(ReadOnlySpan<byte> data)
    {
        using var output = new MemoryStream();
        using (var deflate = new DeflateStream(output, CompressionLevel.Optimal, leaveOpen: true))
        {
            deflate.Write(data);
        }

        return ByteString.CopyFrom(output.GetBuffer(), 0, (int)output.Length);
    }
}
