namespace ClusterMonitor.Seed.Storage.Journal;

/// <summary>Holds one value outside the database, for state that the journal has not accepted yet.</summary>
internal interface IUnwrittenStateFile
{
    /// <summary>Returns the value that was last written completely, or an empty array.</summary>
    byte[] Read();

    /// <summary>Replaces the value, and flushes it to the disk. If the write fails, the previous value is kept.</summary>
    /// <exception cref="IOException">The value cannot be stored. <see cref="UnauthorizedAccessException"/> can also be thrown.</exception>
    void Write(byte[] value);
}
