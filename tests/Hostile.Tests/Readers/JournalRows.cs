using System.Text;
using ClusterMonitor.Messages;
using Google.Protobuf;
using Google.Protobuf.Reflection;

namespace Hostile;

/// <summary>A row of the journal, or a message: its manifest, a zero byte, its bytes.</summary>
internal sealed class JournalRows : IHostileInput
{
    private readonly MonitorSerializer _serializer = new(null!);

    public string Name => "row";

    /// <summary>One of each type, with something in every field.</summary>
    public static IEnumerable<(string Manifest, byte[] Payload)> Messages() =>
        MonitorSerializer.Types.Select(
            t => (MonitorSerializer.ManifestOf(t), Filled(((IMessage)Activator.CreateInstance(t)!).Descriptor, 3).ToByteArray()));

    /// <summary>Writes a file for each type that has none: how it looks on the wire now, to be read for ever.</summary>
    public static int WriteMissing(string folder)
    {
        foreach (var (manifest, payload) in Messages())
        {
            var path = Path.Combine(folder, $"{manifest}.bin");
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
        var end = bytes.AsSpan().IndexOf((byte)0);
        return end < 0 ? ("", bytes) : (Encoding.Latin1.GetString(bytes, 0, end), bytes[(end + 1)..]);
    }

    public static byte[] Joined(string manifest, byte[] payload) => [.. Encoding.Latin1.GetBytes(manifest), 0, .. payload];

    public IEnumerable<byte[]> Proper() => Messages().Select(m => Joined(m.Manifest, m.Payload));

    public void Read(byte[] bytes)
    {
        var (manifest, payload) = Split(bytes);
        _serializer.FromBinary(payload, manifest);
    }

    public bool IsRefusal(Exception e) => e is System.Runtime.Serialization.SerializationException;

    private static IMessage Filled(MessageDescriptor type, int depth)
    {
        var message = (IMessage)Activator.CreateInstance(type.ClrType)!;
        foreach (var field in type.Fields.InDeclarationOrder())
        {
            if (field.IsMap)
            {
                var key = field.MessageType.Fields[1] is { FieldType: not FieldType.String } typed ? ValueOf(typed, depth)! : "key";
                ((System.Collections.IDictionary)field.Accessor.GetValue(message)).Add(key, ValueOf(field.MessageType.Fields[2], depth));
            }
            else if (ValueOf(field, depth) is { } value)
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

    private static object? ValueOf(FieldDescriptor field, int depth) => field.FieldType switch
    {
        FieldType.Message => depth > 0 ? Filled(field.MessageType, depth - 1) : null,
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
