using ClusterMonitor.Seed.History.Archive;

namespace ClusterMonitor.Seed.Fleet.Nodes;

/// <summary>Validates blocks before they are stored.</summary>
internal static class BlockValidator
{
    private const int MaxBlockBytes = 4 << 20;

    /// <summary>
    /// Limits the decompressed size, because a few compressed bytes can encode a huge number of values. The largest valid block has 36
    /// averages for each of 20,000 series.
    /// </summary>
    private const int MaxValuesPerBlock = 1 << 20;

    // A block in an outbox of version 0.1 has the start of the averaging interval instead of the timestamp of the average.
    private const long AveragingIntervalMs = 10_000;

    /// <summary>Returns an error message if the block is invalid; otherwise, null.</summary>
    public static string? Validate(BlockOffered block, MetricSchema schema)
    {
        if (block.Block.Length > MaxBlockBytes)
        {
            return $"block is too large ({block.Block.Length} bytes)";
        }

        try
        {
            return Validate(block, schema, SampleBlock.Open(block.Block.Memory));
        }
        catch (InvalidDataException e)
        {
            return e.Message;
        }
    }

    private static string? Validate(BlockOffered block, MetricSchema schema, SampleBlockReader reader)
    {
        if (reader.SchemaHash != schema.Hash || reader.Columns != schema.Count || reader.Count != block.Samples
            || reader.Times[0] - block.FirstMs is < 0 or >= AveragingIntervalMs || reader.Times[^1] != block.LastMs)
        {
            return "block content does not match its metadata";
        }

        if ((long)reader.Count * reader.Columns > MaxValuesPerBlock)
        {
            return $"block has too many values ({reader.Count} samples, {reader.Columns} series)";
        }

        return ArchiveIntervals.IsValidTimestamp(block.FirstMs) && ArchiveIntervals.IsValidTimestamp(block.LastMs)
            ? null
            : "block timestamps are out of range";
    }
}
