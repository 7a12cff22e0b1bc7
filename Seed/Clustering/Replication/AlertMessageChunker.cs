namespace ClusterMonitor.Seed.Clustering.Replication;

/// <summary>Splits and reassembles replicated alert messages. About 8,000 alerts exceed the default frame size.</summary>
internal sealed class AlertMessageChunker(int maxFrameBytes)
{
    /// <summary>The space reserved for the Akka envelope and the chunk fields.</summary>
    private const int EnvelopeBytes = 4096;

    private readonly Dictionary<string, List<ByteString>> _chunksByPeer = new(StringComparer.Ordinal);

    /// <summary>Returns the message itself if it fits in a frame or is not an alert message.</summary>
    public IReadOnlyList<IMessage> Split(IMessage message)
    {
        var maxBytes = maxFrameBytes - EnvelopeBytes;
        if (message is not AlertsUpdate || message.CalculateSize() <= maxBytes)
        {
            return [message];
        }

        var chunks = message.ToByteArray().Chunk(maxBytes).Select(bytes => UnsafeByteOperations.UnsafeWrap(bytes)).ToList();
        return [.. chunks.Select((chunk, index) => new AlertsUpdate { Chunk = chunk, ChunkIndex = index, ChunkCount = chunks.Count })];
    }

    /// <summary>Returns the complete message, or null if chunks are missing.</summary>
    public AlertsUpdate? Reassemble(string peer, AlertsUpdate message)
    {
        // Two actors send these messages, so a complete one can arrive between the chunks of another.
        if (message.ChunkCount == 0)
        {
            return message;
        }

        _chunksByPeer.Remove(peer, out var chunks);
        if (message.ChunkIndex == 0)
        {
            chunks = [];
        }

        // Chunks are lost only with the connection, and the leader sends a new snapshot after it reconnects.
        if (chunks is null || chunks.Count != message.ChunkIndex)
        {
            return null;
        }

        chunks.Add(message.Chunk);
        if (chunks.Count < message.ChunkCount)
        {
            _chunksByPeer[peer] = chunks;
            return null;
        }

        using var stream = new MemoryStream(chunks.Sum(chunk => chunk.Length));
        foreach (var chunk in chunks)
        {
            chunk.WriteTo(stream);
        }

        stream.Position = 0;
        return AlertsUpdate.Parser.ParseFrom(stream);
    }
}
