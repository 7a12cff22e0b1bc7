using System.Text;
using ClusterMonitor.Messages;
using Google.Protobuf;
using Google.Protobuf.Reflection;

namespace ClusterMonitor.Fuzz.Tests.Readers;

/// <summary>Fuzzes deserialization of journal rows and messages. An input consists of a manifest, a zero byte, and a payload.</summary>
internal sealed class JournalRowFuzzTarget : IFuzzTarget
{
    private readonly MonitorSerializer _serializer = new(null!);

    public string Name => "row";

    /// <summary>Returns one message of each registered type, with every field populated.</summary>
    public static IEnumerable<(string Manifest, byte[] Payload)> CreateSampleMessages() =>
        MonitorSerializer.Types.Select(
            t => (MonitorSerializer.ManifestOf(t), CreatePopulatedMessage(((IMessage)Activator.CreateInstance(t)!).Descriptor, 3)
                .ToByteArray()));

    /// <summary>
    /// Writes a wire-format fixture for each message type that lacks one. The fixtures are used to test backward compatibility.
    /// </summary>
    public static int WriteMissingFixtures(string directory)
    {
        foreach (var (manifest, payload) in CreateSampleMessages())
        {
            var path = Path.Combine(directory, $"{manifest}.bin");
            if (!File.Exists(path))
            {
                File.WriteAllBytes(path, payload);
                Console.WriteLine(path);
            }
        }

        return 0;
    }

    public static (string Manifest, byte[] Payload) Split(byte[] bytes)
    {
        var separatorIndex = bytes.AsSpan().IndexOf((byte)0);
        return separatorIndex < 0 ? ("", bytes) : (Encoding.Latin1.GetString(bytes, 0, separatorIndex), bytes[(separatorIndex + 1)..]);
    }

    public static byte[] Join(string manifest, byte[] payload) => [.. Encoding.Latin1.GetBytes(manifest), 0, .. payload];

    public IEnumerable<byte[]> GetValidInputs() => CreateSampleMessages().Select(m => Join(m.Manifest, m.Payload));

    public void Read(byte[] bytes)
    {
        var (manifest, payload) = Split(bytes);
        _serializer.FromBinary(payload, manifest);
    }

    public bool IsExpectedException(Exception e) => e is System.Runtime.Serialization.SerializationException;

    private static IMessage CreatePopulatedMessage(MessageDescriptor type, int depth)
    {
        var message = (IMessage)Activator.CreateInstance(type.ClrType)!;
        foreach (var field in type.Fields.InDeclarationOrder())
        {
            if (field.IsMap)
            {
                var key = field.MessageType.Fields[1] is { FieldType: not FieldType.String } keyField
                    ? CreateFieldValue(keyField, depth)!
                    : "key";
                ((System.Collections.IDictionary)field.Accessor.GetValue(message)).Add(
                    key, CreateFieldValue(field.MessageType.Fields[2], depth));
            }
            else if (CreateFieldValue(field, depth) is { } value)
            {
                if (field.IsRepeated)
                {
                    ((System.Collections.IList)field.Accessor.GetValue(message)).Add(value);
                }
                else
                {
                    field.Accessor.SetValue(message, value);
                }
            }
        }

        return message;
    }

    private static object? CreateFieldValue(FieldDescriptor field, int depth) => field.FieldType switch
    {
        FieldType.Message => depth > 0 ? CreatePopulatedMessage(field.MessageType, depth - 1) : null,
        FieldType.String => $"text {field.FieldNumber}",
        FieldType.Bytes => ByteString.CopyFrom(1, 2, (byte)field.FieldNumber),
        FieldType.Bool => true,
        FieldType.Double => 0.5 + field.FieldNumber,
        FieldType.Float => 0.5f + field.FieldNumber,
        FieldType.Int32 or FieldType.SInt32 or FieldType.SFixed32 => 10 + field.FieldNumber,
        FieldType.UInt32 or FieldType.Fixed32 => 10u + (uint)field.FieldNumber,
        FieldType.Int64 or FieldType.SInt64 or FieldType.SFixed64 => 1_000_000_007L + field.FieldNumber,
        FieldType.UInt64 or FieldType.Fixed64 => 1_000_000_007UL + (ulong)field.FieldNumber,
        FieldType.Enum => field.EnumType.Values[^1].Number,
        _ => null,
    };
}
