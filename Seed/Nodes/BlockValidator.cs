using ClusterMonitor.Seed.Nodes.Archive;

namespace ClusterMonitor.Seed.Nodes;

/// <summary>Checks blocks before they are stored. Pure.</summary>
internal static class BlockValidator
{
    private const int MostBytes = 4 << 20;

    /// <summary>
    /// An agent's largest block has 36 means of 20,000 columns. In compressed form a few bytes could hold far more values.
    /// </summary>
    private const int MostValues = 1 << 20;

    // Agents up to 0.1 give the first of the seconds that went into a mean, not the time of the mean.
    private const long MeanMs = 10_000;

    /// <summary>The fault of a block, in words for the log, or null.</summary>
    public static string? Problem(BlockOffered block, MetricSchema schema)
    {
        if (block.Block.Length > MostBytes)
        {
            return $"it has {block.Block.Length} bytes";
        }

        try
        {
            return Problem(block, schema, SampleBlock.Open(block.Block.Memory));
        }
        catch (InvalidDataException e)
        {
            return e.Message;
        }
    }

    private static string? Problem(BlockOffered block, MetricSchema schema, SampleBlockReader opened)
    {
        if (opened.SchemaHash != schema.Hash || opened.Columns != schema.Count || opened.Count != block.Samples
            || opened.Times[0] - block.FirstMs is < 0 or >= MeanMs || opened.Times[^1] != block.LastMs)
        {
            return "its content differs from its description";
        }

        if ((long)opened.Count * opened.Columns > MostValues)
        {
            return $"it has {opened.Count} samples of {opened.Columns} columns";
        }

        return ArchiveTimes.IsDate(block.FirstMs) && ArchiveTimes.IsDate(block.LastMs) ? null : "its times are no dates";
    }
}
