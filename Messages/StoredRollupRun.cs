using System.Buffers.Binary;

namespace ClusterMonitor.Messages;

/// <summary>A zero-copy view of a <see cref="RollupRun"/>. A query reads a few hundred bytes of a row that has up to 100 KB.</summary>
/// <param name="SchemaHash">The hash of the run's schema.</param>
/// <param name="FormatVersion">See <see cref="RollupRun.Form"/>.</param>
/// <param name="Block">The encoded <see cref="Metrics.SampleBlock"/>, as a slice of the row.</param>
/// <param name="Message">The serialized run, for callers that need its other fields.</param>
public readonly record struct StoredRollupRun(ulong SchemaHash, int FormatVersion, ReadOnlyMemory<byte> Block, ReadOnlyMemory<byte> Message)
{
    /// <summary>Returns the runs of a serialized <see cref="RollupRow"/>.</summary>
    /// <exception cref="InvalidDataException">The row is malformed.</exception>
    public static IEnumerable<StoredRollupRun> ParseRow(ReadOnlyMemory<byte> row)
    {
        for (var offset = 0; offset < row.Length;)
        {
            var field = ProtoField.ReadNext(row.Span, ref offset);
            if (field.Number == RollupRow.RunsFieldNumber)
            {
                yield return Parse(row[field.Value]);
            }
        }
    }

    private static StoredRollupRun Parse(ReadOnlyMemory<byte> message)
    {
        var bytes = message.Span;
        var run = new StoredRollupRun { Message = message };
        for (var offset = 0; offset < bytes.Length;)
        {
            var field = ProtoField.ReadNext(bytes, ref offset);
            if (field is { Number: RollupRun.SchemaHashFieldNumber, WireType: 1 })
            {
                run = run with { SchemaHash = BinaryPrimitives.ReadUInt64LittleEndian(bytes[field.Value]) };
            }
            else if (field.Number == RollupRun.FormFieldNumber)
            {
                run = run with { FormatVersion = (int)field.Integer };
            }
            else if (field.Number == RollupRun.BlockFieldNumber)
            {
                run = run with { Block = message[field.Value] };
            }
        }

        return run;
    }
}
