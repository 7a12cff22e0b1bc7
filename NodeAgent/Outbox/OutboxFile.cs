using System.Security.Cryptography;

namespace ClusterMonitor.NodeAgent;

/// <summary>An outbox that a process left behind, and the incarnation that its blocks are numbered for.</summary>
internal sealed record SavedOutbox(ulong Incarnation, OutboxState State);

/// <summary>
/// Stores the outbox of an agent that is stopped while it has no seed, in its own folder. The next process loads it and continues
/// as the same incarnation, so that every block keeps its number and is committed once, whatever was under way when the first one ended.
/// </summary>
/// <remarks>
/// The file: <c>CMOUTBOX</c>, a version, the content, and its SHA-256. It is loaded at most once: a second process that continued from it
/// would give the same numbers to other samples. So it is invalidated on disk before it is used. A damaged file is renamed.
/// </remarks>
internal sealed class OutboxFile(string folder, string nodeId, Action<string> warn)
{
    public const string Name = "outbox";
    public const string DamagedName = "outbox.damaged";

    private const byte Version = 2;
    private const int HashBytes = 32;

    // Four times what an outbox holds by default.
    private const long Largest = 64L << 20;

    private static readonly byte[] _magic = Encoding.ASCII.GetBytes("CMOUTBOX");
    private static readonly byte[] _taken = Encoding.ASCII.GetBytes("--taken-");

    private string FilePath => Path.Combine(folder, Name);

    public void Keep(ulong incarnation, OutboxState state)
    {
        if (state.Blocks.Count == 0)
        {
            return;
        }

        try
        {
            FileModes.WriteAtomically(FilePath, Encode(incarnation, state), FileModes.OwnerFile);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            warn(
                $"{state.Blocks.Sum(b => b.Samples)} samples that no seed has are lost: "
                    + $"{DataFolder.Unusable(FilePath, "write", e).Message}");
        }
    }

    /// <summary>Takes up what is there; null when there is nothing that can be used.</summary>
    public SavedOutbox? TakeUp()
    {
        try
        {
            if (!File.Exists(FilePath))
            {
                return null;
            }

            SavedOutbox kept;
            using (var file = new FileStream(FilePath, FileMode.Open, FileAccess.ReadWrite, FileShare.None))
            {
                kept = Decode(Read(file));
                file.Position = 0;
                file.Write(_taken);
                file.Flush(flushToDisk: true);
            }

            File.Delete(FilePath);
            return kept;
        }
        catch (Exception e) when (e is InvalidDataException or EndOfStreamException or Google.Protobuf.InvalidProtocolBufferException)
        {
            SetAside(e.Message);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            warn($"what an earlier process left for the seed is not sent: {DataFolder.Unusable(FilePath, "use", e).Message}");
        }

        return null;
    }

    private static byte[] Read(FileStream file)
    {
        if (file.Length is < HashBytes or > Largest)
        {
            throw new InvalidDataException($"it has {file.Length} bytes");
        }

        var content = new byte[file.Length];
        file.ReadExactly(content);
        return content;
    }

    private byte[] Encode(ulong incarnation, OutboxState state)
    {
        using var content = new MemoryStream();
        using var writer = new BinaryWriter(content, Encoding.UTF8);
        writer.Write(_magic);
        writer.Write(Version);
        writer.Write(nodeId);
        writer.Write(incarnation);
        writer.Write(state.LastSequence);
        writer.Write(state.Lanes.Count);
        foreach (var lane in state.Lanes)
        {
            writer.Write(lane.Seed);
            writer.Write(lane.Acked);
            writer.Write(lane.EverSent);
        }

        writer.Write(state.ThinnedSamples);
        writer.Write(state.ShedSamples);
        var schemas = state.Blocks.Select(b => b.Schema).DistinctBy(s => s.Hash).ToList();
        writer.Write(schemas.Count);
        foreach (var schema in schemas)
        {
            WriteBytes(writer, Google.Protobuf.MessageExtensions.ToByteArray(schema.ToProto()));
        }

        writer.Write(state.Blocks.Count);
        foreach (var block in state.Blocks)
        {
            writer.Write(block.Sequence);
            writer.Write(block.FirstMs);
            writer.Write(block.LastMs);
            writer.Write(block.Samples);
            writer.Write(schemas.FindIndex(s => s.Hash == block.Schema.Hash));
            writer.Write(block.Thinned);
            writer.Write(block.ShedBefore);
            WriteBytes(writer, block.Bytes);
        }

        writer.Flush();
        content.Write(SHA256.HashData(content.GetBuffer().AsSpan(0, (int)content.Length)));
        return content.ToArray();
    }

    private SavedOutbox Decode(byte[] file)
    {
        var content = file.AsSpan(0, file.Length - HashBytes);
        if (content.StartsWith(_taken))
        {
            throw new InvalidDataException("it was taken up before");
        }

        if (!content.StartsWith(_magic) || !SHA256.HashData(content).AsSpan().SequenceEqual(file.AsSpan(content.Length)))
        {
            throw new InvalidDataException("its checksum does not fit");
        }

        using var reader = new BinaryReader(new MemoryStream(file, _magic.Length, content.Length - _magic.Length), Encoding.UTF8);
        if (reader.ReadByte() is var version and not Version)
        {
            throw new InvalidDataException($"it is of version {version}");
        }

        if (reader.ReadString() != nodeId)
        {
            throw new InvalidDataException("it is of another node");
        }

        var incarnation = reader.ReadUInt64();
        var last = reader.ReadInt64();
        var lanes = Enumerable
            .Range(0, reader.ReadInt32())
            .Select(_ => new OutboxCursorState(reader.ReadString(), reader.ReadInt64(), reader.ReadInt64()))
            .ToList();
        var thinned = reader.ReadInt64();
        var shed = reader.ReadInt64();
        var schemas = Enumerable.Range(0, reader.ReadInt32())
            .Select(_ => MetricSchema.FromProto(SchemaAnnounced.Parser.ParseFrom(ReadBytes(reader)))).ToList();
        var blocks = Enumerable.Range(0, reader.ReadInt32()).Select(_ => ReadBlock(reader, schemas)).ToList();
        return new SavedOutbox(incarnation, new OutboxState(last, lanes, thinned, shed, blocks));
    }

    private static OutboxBlock ReadBlock(BinaryReader reader, List<MetricSchema> schemas)
    {
        var sequence = reader.ReadInt64();
        var first = reader.ReadInt64();
        var last = reader.ReadInt64();
        var samples = reader.ReadInt32();
        var schema = schemas[reader.ReadInt32()];
        var thinned = reader.ReadBoolean();
        var shedBefore = reader.ReadInt64();
        return new OutboxBlock(sequence, first, last, samples, schema, ReadBytes(reader), thinned, shedBefore);
    }

    private static void WriteBytes(BinaryWriter writer, byte[] bytes)
    {
        writer.Write(bytes.Length);
        writer.Write(bytes);
    }

    private static byte[] ReadBytes(BinaryReader reader) => reader.ReadBytes(reader.ReadInt32());

    private void SetAside(string why)
    {
        var aside = Path.Combine(folder, DamagedName);
        warn($"what an earlier process left for the seed can't be used, and is set aside as {aside}: {why}");
        try
        {
            File.Move(FilePath, aside, overwrite: true);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            warn(DataFolder.Unusable(FilePath, "rename", e).Message);
        }
    }
}
