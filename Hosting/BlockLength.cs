namespace ClusterMonitor.Hosting;

/// <summary>Defines the number of seconds of samples that an agent seals into one block. The seed announces it in the handshake.</summary>
public static class BlockLength
{
    public const int DefaultSeconds = 10;

    public const int MaxSeconds = 60;

    /// <summary>A wider node fills a default block well, and the seed holds the samples of every open block in memory.</summary>
    public const int MaxSeriesForLongBlocks = 500;

    /// <param name="announcedSeconds">The length that the seed announced, or 0 if it announced none.</param>
    public static int GetSeconds(int announcedSeconds, int seriesCount) =>
        seriesCount > MaxSeriesForLongBlocks ? DefaultSeconds : Math.Clamp(announcedSeconds, DefaultSeconds, MaxSeconds);
}
