using System.Security.Cryptography;

namespace ClusterMonitor.NodeAgent.Buffering;

/// <summary>An outbox saved by a previous process, with the incarnation that its sequence numbers belong to.</summary>
internal sealed record SavedOutbox(ulong Incarnation, OutboxState State);

/// <summary>
/// Persists the outbox when the agent stops while no seed is reachable. The next process resumes with the same incarnation, so each block
/// keeps its sequence number and is committed exactly once.
/// </summary>
/// <remarks>
/// The file contains the magic string <c>CMOUTBOX</c>, a version, the payload and a SHA-256 checksum. The file is invalidated on disk
/// before use, because loading it twice would assign the same sequence numbers to different samples. A corrupt file is renamed.
/// </remarks>
internal sealed class OutboxFile(string folder, string nodeId, Action<string> logWarning)
{
    public const string FileName = "outbox";
    public const string CorruptFileName = "outbox.damaged";

    // Version 2 has the same layout, but no schema deltas.
    private const byte MinVersion = 2;
    private const byte Version = 3;
    private const int HashBytes = 32;

    // The file size limit is four times the default outbox capacity.
    private const long MaxFileBytes = 64L << 20;

    private static readonly byte[] Magic = Encoding.ASCII.GetBytes("CMOUTBOX");
    private static readonly byte[] ConsumedMarker = Encoding.ASCII.GetBytes("--taken-");

    private string FilePath => Path.Combine(folder, FileName);

    /// <summary>Writes the outbox to disk. Returns false if the outbox is empty or the write fails, which is logged.</summary>
    public bool TrySave(ulong incarnation, OutboxState state)
    {
        if (state.Blocks.Count == 0)
        {
            return false;
        }

        try
        {
            FileModes.WriteAtomically(FilePath, Encode(incarnation, state), FileModes.OwnerFile);
            return true;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            logWarning(
                $"Failed to save the outbox; {Quantity.FormatCount(state.Blocks.Sum(b => b.Samples), "undelivered sample")} lost: "
                    + $"{DataFolder.CreateIOError(FilePath, "write", e).Message}");
            return false;
        }
    }

    /// <summary>Loads and deletes the saved outbox. Returns null if the file is missing or unusable.</summary>
    public SavedOutbox? Restore()
    {
        try
        {
            if (!PathProbe.FileExists(FilePath))
            {
                return null;
            }

            SavedOutbox saved;
            using (var file = new FileStream(FilePath, FileMode.Open, FileAccess.ReadWrite, FileShare.None))
            {
                saved = Decode(Read(file));
                file.Position = 0;
                file.Write(ConsumedMarker);
                file.Flush(flushToDisk: true);
            }

            File.Delete(FilePath);
            return saved;
        }
        catch (Exception e) when (e is InvalidDataException or EndOfStreamException or Google.Protobuf.InvalidProtocolBufferException)
        {
            QuarantineFile(e.Message);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            logWarning($"Failed to restore the saved outbox; its samples will not be sent: "
                + $"{DataFolder.CreateIOError(FilePath, "use", e).Message}");
        }

        return null;
    }

    private static byte[] Read(FileStream file)
    {
        if (file.Length is < HashBytes or > MaxFileBytes)
        {
            throw new InvalidDataException($"invalid file size: {file.Length} bytes");
        }

        var content = new byte[file.Length];
        file.ReadExactly(content);
        return content;
    }

    private byte[] Encode(ulong incarnation, OutboxState state)
    {
        using var content = new MemoryStream();
        using var writer = new BinaryWriter(content, Encoding.UTF8);
        writer.Write(Magic);
        writer.Write(Version);
        writer.Write(nodeId);
        writer.Write(incarnation);
        writer.Write(state.LastSequence);
        writer.Write(state.Cursors.Count);
        foreach (var cursor in state.Cursors)
        {
            writer.Write(cursor.Seed);
            writer.Write(cursor.AckedSequence);
            writer.Write(cursor.MaxSentSequence);
        }

        writer.Write(state.DownsampledSamples);
        writer.Write(state.DroppedSamples);
        var schemas = state.Blocks.Select(b => b.Schema).DistinctBy(s => s.Hash).ToList();
        var schemaIndexes = schemas.Index().ToDictionary(s => s.Item.Hash, s => s.Index);
        WriteSchemas(writer, schemas);
        writer.Write(state.Blocks.Count);
        foreach (var block in state.Blocks)
        {
            writer.Write(block.Sequence);
            writer.Write(block.FirstMs);
            writer.Write(block.LastMs);
            writer.Write(block.Samples);
            writer.Write(schemaIndexes[block.Schema.Hash]);
            writer.Write(block.IsDownsampled);
            writer.Write(block.PrecedingDroppedSamples);
            WriteBytes(writer, block.Bytes);
        }

        writer.Flush();
        content.Write(SHA256.HashData(content.GetBuffer().AsSpan(0, (int)content.Length)));
        return content.ToArray();
    }

    private SavedOutbox Decode(byte[] file)
    {
        var content = file.AsSpan(0, file.Length - HashBytes);
        if (content.StartsWith(ConsumedMarker))
        {
            throw new InvalidDataException("file was already restored");
        }

        if (!content.StartsWith(Magic) || !SHA256.HashData(content).AsSpan().SequenceEqual(file.AsSpan(content.Length)))
        {
            throw new InvalidDataException("checksum mismatch");
        }

        using var reader = new BinaryReader(new MemoryStream(file, Magic.Length, content.Length - Magic.Length), Encoding.UTF8);
        if (reader.ReadByte() is var version and (< MinVersion or > Version))
        {
            throw new InvalidDataException($"unsupported version {version}");
        }

        if (reader.ReadString() != nodeId)
        {
            throw new InvalidDataException("file belongs to a different node");
        }

        var incarnation = reader.ReadUInt64();
        var last = reader.ReadInt64();
        var cursors = Enumerable
            .Range(0, reader.ReadInt32())
            .Select(_ => new OutboxCursorState(reader.ReadString(), reader.ReadInt64(), reader.ReadInt64()))
            .ToList();
        var downsampled = reader.ReadInt64();
        var dropped = reader.ReadInt64();
        var schemas = ReadSchemas(reader);
        var countedSchemas = new HashSet<CompactSchema>();
        var blocks = Enumerable.Range(0, reader.ReadInt32())
            .Select(_ => ReadBlock(reader, schemas))
            .Select(block => countedSchemas.Add(block.Schema) ? block with { SchemaBytes = block.Schema.MemoryBytes } : block)
            .ToList();
        return new SavedOutbox(incarnation, new OutboxState(last, cursors, downsampled, dropped, blocks));
    }

    private static void WriteSchemas(BinaryWriter writer, List<CompactSchema> schemas)
    {
        writer.Write(schemas.Count);
        MetricSchema? previous = null;
        foreach (var schema in schemas.Select(s => s.ToSchema()))
        {
            var message = previous is null ? schema.ToProto() : SchemaDelta.Create(previous, schema).ToProto();
            WriteBytes(writer, Google.Protobuf.MessageExtensions.ToByteArray(message));
            previous = schema;
        }
    }

    private static List<CompactSchema> ReadSchemas(BinaryReader reader)
    {
        var schemas = new List<CompactSchema>();
        for (var count = reader.ReadInt32(); count > 0; count--)
        {
            var previous = schemas.LastOrDefault();
            var schema = SchemaDelta.Resolve(SchemaAnnounced.Parser.ParseFrom(ReadBytes(reader)), _ => previous?.ToSchema())
                ?? throw new InvalidDataException("the first schema is a delta");
            schemas.Add(previous?.Derive(schema) ?? new CompactSchema(schema));
        }

        return schemas;
    }

    private static OutboxBlock ReadBlock(BinaryReader reader, List<CompactSchema> schemas)
    {
        var sequence = reader.ReadInt64();
        var first = reader.ReadInt64();
        var last = reader.ReadInt64();
        var samples = reader.ReadInt32();
        var schema = schemas[reader.ReadInt32()];
        var downsampled = reader.ReadBoolean();
        var precedingDroppedSamples = reader.ReadInt64();
        return new OutboxBlock(sequence, first, last, samples, schema, ReadBytes(reader), downsampled, precedingDroppedSamples);
    }

    private static void WriteBytes(BinaryWriter writer, byte[] bytes)
    {
        writer.Write(bytes.Length);
        writer.Write(bytes);
    }

    private static byte[] ReadBytes(BinaryReader reader) => reader.ReadBytes(reader.ReadInt32());

    private void QuarantineFile(string reason)
    {
        var corruptPath = Path.Combine(folder, CorruptFileName);
        logWarning($"Saved outbox is invalid; moving it to {corruptPath}: {reason}");
        try
        {
            File.Move(FilePath, corruptPath, overwrite: true);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            logWarning($"Failed to move the invalid outbox: {DataFolder.CreateIOError(FilePath, "rename", e).Message}");
        }
    }
}
