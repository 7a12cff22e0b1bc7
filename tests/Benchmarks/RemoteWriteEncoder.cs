using Google.Protobuf;

namespace ClusterMonitor.Benchmarks;

/// <summary>Encodes requests of the Prometheus remote write protocol, version 1.</summary>
internal static class RemoteWriteEncoder
{
    /// <summary>Encodes a TimeSeries message.</summary>
    public static byte[] EncodeSeries(string metric, string node, IEnumerable<(long TimeMs, double Value)> samples) =>
        EncodeSeries([("__name__", metric), ("node", node)], samples);

    /// <param name="labels">The labels, sorted by name.</param>
    public static byte[] EncodeSeries(
        IEnumerable<(string Name, string Value)> labels, IEnumerable<(long TimeMs, double Value)> samples) => Encode(output =>
    {
        foreach (var (name, value) in labels)
        {
            WriteField(output, 1, Encode(label =>
            {
                WriteField(label, 1, System.Text.Encoding.UTF8.GetBytes(name));
                WriteField(label, 2, System.Text.Encoding.UTF8.GetBytes(value));
            }));
        }

        foreach (var (timeMs, value) in samples)
        {
            output.WriteTag(2, WireFormat.WireType.LengthDelimited);
            output.WriteLength(2 + sizeof(double) + CodedOutputStream.ComputeInt64Size(timeMs));
            output.WriteTag(1, WireFormat.WireType.Fixed64);
            output.WriteDouble(value);
            output.WriteTag(2, WireFormat.WireType.Varint);
            output.WriteInt64(timeMs);
        }
    });

    /// <summary>Returns a Snappy block with a single literal. The tag 63 means that four bytes with the length minus one follow.</summary>
    public static byte[] EncodeRequest(byte[][] series)
    {
        var data = Encode(output =>
        {
            foreach (var bytes in series)
            {
                WriteField(output, 1, bytes);
            }
        });
        return [.. Encode(output => output.WriteLength(data.Length)), 63 << 2, .. BitConverter.GetBytes(data.Length - 1), .. data];
    }

    private static byte[] Encode(Action<CodedOutputStream> write)
    {
        using var buffer = new MemoryStream();
        using (var output = new CodedOutputStream(buffer, bufferSize: 256, leaveOpen: true))
        {
            write(output);
        }

        return buffer.ToArray();
    }

    private static void WriteField(CodedOutputStream output, int number, byte[] value)
    {
        output.WriteTag(number, WireFormat.WireType.LengthDelimited);
        output.WriteBytes(UnsafeByteOperations.UnsafeWrap(value));
    }
}
