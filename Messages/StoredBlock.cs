using System.Buffers.Binary;

namespace ClusterMonitor.Messages;

/// <summary>
/// The parts of a <see cref="BlockStored"/> that readers of the history need, read in place: an hour of a node that is not archived yet has
/// hundreds of them.
/// </summary>
/// <param name="Incarnation">The run of the agent that took the samples.</param>
/// <param name="Sequence">Its number among the blocks of that incarnation.</param>
/// <param name="FirstMs">The first sample, Unix milliseconds.</param>
/// <param name="LastMs">The last sample, Unix milliseconds.</param>
/// <param name="SchemaHash">Hash of the columns' schema.</param>
/// <param name="SealedBySeed">True for the last samples of an agent that died, sealed by the seed.</param>
/// <param name="Block">For <see cref="Metrics.SampleBlock"/>; a part of the parsed row.</param>
public readonly record struct StoredBlock(
    ulong Incarnation, long Sequence, long FirstMs, long LastMs, ulong SchemaHash, bool SealedBySeed, ReadOnlyMemory<byte> Block)
{
    /// <summary>The same of an event that is there as a whole.</summary>
    public static StoredBlock Of(BlockStored stored) => new(
        stored.Offered.Incarnation, stored.Offered.Sequence, stored.Offered.FirstMs, stored.Offered.LastMs, stored.Offered.SchemaHash,
        stored.SealedBySeed, stored.Offered.Block.Memory);

    /// <summary>Reads a <see cref="BlockStored"/> as the journal has it.</summary>
    /// <exception cref="InvalidDataException">It is malformed, or there is no block in it.</exception>
    public static StoredBlock Parse(ReadOnlyMemory<byte> row)
    {
        var bytes = row.Span;
        var stored = default(StoredBlock);
        var isThere = false;
        for (var at = 0; at < bytes.Length;)
        {
            var field = ProtoField.Next(bytes, ref at);
            if (field.Number == BlockStored.OfferedFieldNumber)
            {
                stored = ParseOffered(row[field.Value]) with { SealedBySeed = stored.SealedBySeed };
                isThere = true;
            }
            else if (field.Number == BlockStored.SealedBySeedFieldNumber)
            {
                stored = stored with { SealedBySeed = field.Integer != 0 };
            }
        }

        return isThere ? stored : throw new InvalidDataException("there is no block in it");
    }

    private static StoredBlock ParseOffered(ReadOnlyMemory<byte> offered)
    {
        var bytes = offered.Span;
        var block = default(StoredBlock);
        for (var at = 0; at < bytes.Length;)
        {
            var field = ProtoField.Next(bytes, ref at);
            block = field.Number switch
            {
                BlockOffered.IncarnationFieldNumber => block with { Incarnation = Fixed(bytes[field.Value]) },
                BlockOffered.SequenceFieldNumber => block with { Sequence = (long)field.Integer },
                BlockOffered.FirstMsFieldNumber => block with { FirstMs = (long)field.Integer },
                BlockOffered.LastMsFieldNumber => block with { LastMs = (long)field.Integer },
                BlockOffered.SchemaHashFieldNumber => block with { SchemaHash = Fixed(bytes[field.Value]) },
                BlockOffered.BlockFieldNumber => block with { Block = offered[field.Value] },
                _ => block,
            };
        }

        return block;
    }

    private static ulong Fixed(ReadOnlySpan<byte> value) =>
        value.Length == sizeof(ulong)
            ? BinaryPrimitives.ReadUInt64LittleEndian(value)
            : throw new InvalidDataException("a number of 64 bits has others");
}
