namespace ClusterMonitor.Fuzz.Tests;

/// <summary>Mutates input using bit flips, boundary values, insertions, deletions, duplication, and splicing from another input.</summary>
internal sealed class Mutator(Random random)
{
    private static readonly byte[] BoundaryValues = [0, 1, 2, 3, 0x7F, 0x80, 0x81, 0xFE, 0xFF];

    /// <summary>The maximum length of a mutated input, in bytes.</summary>
    public const int MaxLength = 4096;

    public byte[] Mutate(byte[] bytes, byte[] other)
    {
        var mutated = new List<byte>(bytes);
        for (var i = random.Next(1, 6); i > 0; i--)
        {
            Mutate(mutated, other);
        }

        if (mutated.Count > MaxLength)
        {
            mutated.RemoveRange(MaxLength, mutated.Count - MaxLength);
        }

        return [.. mutated];
    }

    private void Mutate(List<byte> bytes, byte[] other)
    {
        var offset = random.Next(bytes.Count + 1);
        var length = random.Next(1, 1 + Math.Max(1, Math.Min(16, bytes.Count - offset)));
        switch (random.Next(8))
        {
            case 0 when offset < bytes.Count:
                bytes[offset] ^= (byte)(1 << random.Next(8));
                break;
            case 1 when offset < bytes.Count:
                bytes[offset] = BoundaryValues[random.Next(BoundaryValues.Length)];
                break;
            case 2:
                bytes.Insert(offset, (byte)random.Next(256));
                break;
            case 3 when offset + length <= bytes.Count:
                bytes.RemoveRange(offset, length);
                break;
            case 4 when offset + length <= bytes.Count:
                bytes.InsertRange(offset, bytes.GetRange(offset, length));
                break;
            case 5 when other.Length > 0:
                var sourceOffset = random.Next(other.Length);
                bytes.InsertRange(offset, other[sourceOffset..Math.Min(other.Length, sourceOffset + 32)]);
                break;
            case 6:
                bytes.RemoveRange(offset, bytes.Count - offset);
                break;
            default:
                // Insert a 5-byte or 10-byte varint to produce out-of-range lengths and counts.
                bytes.InsertRange(
                    offset,
                    random.Next(2) == 0 ? [0xFF, 0xFF, 0xFF, 0xFF, 0x07] : [0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0x01]);
                break;
        }
    }
}
