using System.Buffers.Binary;

namespace ClusterMonitor.Messages;

/// <summary>
/// A zero-copy view of the <see cref="BlockStored"/> fields that history queries need. Each hour of a node's unarchived data contains
/// hundreds of these events.
/// </summary>
/// <param name="Incarnation">The incarnation of the agent that collected the samples.</param>
/// <param name="Sequence">The sequence number of the block within the incarnation.</param>
/// <param name="FirstMs">The time of the first sample, in Unix milliseconds.</param>
/// <param name="LastMs">The time of the last sample, in Unix milliseconds.</param>
/// <param name="SchemaHash">The hash of the block's schema.</param>
/// <param name="SealedBySeed">True if the seed sealed the block from the last samples of a terminated agent.</param>
/// <param name="Block">The encoded <see cref="Metrics.SampleBlock"/>, as a slice of the parsed row.</param>
public readonly record struct StoredBlock(
    ulong Incarnation, long Sequence, long FirstMs, long LastMs, ulong SchemaHash, bool SealedBySeed, ReadOnlyMemory<byte> Block)
{
    /// <summary>Creates a view of an already deserialized event.</summary>
    public static StoredBlock Of(BlockStored stored) => new(
        stored.Offered.Incarnation, stored.Offered.Sequence, stored.Offered.FirstMs, stored.Offered.LastMs, stored.Offered.SchemaHash,
        stored.SealedBySeed, stored.Offered.Block.Memory);

    /// <summary>Parses a serialized <see cref="BlockStored"/> event from the journal.</summary>
    /// <exception cref="InvalidDataException">The row is malformed or does not contain a block.</exception>
    public static StoredBlock Parse(ReadOnlyMemory<byte> row)
    {
        var bytes = row.Span;
        var stored = default(StoredBlock);
        var hasBlock = false;
        for (var offset = 0; offset < bytes.Length;)
        {
            var field = ProtoField.ReadNext(bytes, ref offset);
            if (field.Number == BlockStored.OfferedFieldNumber)
            {
                stored = ParseOffered(row[field.Value]) with { SealedBySeed = stored.SealedBySeed };
                hasBlock = true;
            }
            else if (field.Number == BlockStored.SealedBySeedFieldNumber)
            {
                stored = stored with { SealedBySeed = field.Integer != 0 };
            }
        }

        return hasBlock ? stored : throw new InvalidDataException("the row does not contain a block");
    }

    private static StoredBlock ParseOffered(ReadOnlyMemory<byte> offered)
    {
        var bytes = offered.Span;
        var block = default(StoredBlock);
        for (var offset = 0; offset < bytes.Length;)
        {
            var field = ProtoField.ReadNext(bytes, ref offset);
            block = field.Number switch
            {
                BlockOffered.IncarnationFieldNumber => block with { Incarnation = ReadFixed64(bytes[field.Value]) },
                BlockOffered.SequenceFieldNumber => block with { Sequence = (long)field.Integer },
                BlockOffered.FirstMsFieldNumber => block with { FirstMs = (long)field.Integer },
                BlockOffered.LastMsFieldNumber => block with { LastMs = (long)field.Integer },
                BlockOffered.SchemaHashFieldNumber => block with { SchemaHash = ReadFixed64(bytes[field.Value]) },
                BlockOffered.BlockFieldNumber => block with { Block = offered[field.Value] },
                _ => block,
            };
        }

        return block;
    }

    private static ulong ReadFixed64(ReadOnlySpan<byte> value) =>
        value.Length == sizeof(ulong)
            ? BinaryPrimitives.ReadUInt64LittleEndian(value)
            : throw new InvalidDataException("invalid length for a fixed64 field");
}
