namespace ClusterMonitor.NodeAgent.Helper.DiskScans;

/// <summary>A linux_dirent64 record. See getdents(2).</summary>
internal readonly ref struct DirectoryRecord
{
    private const int LengthOffset = 16;
    private const int TypeOffset = 18;
    private const int NameOffset = 19;
    private const byte UnknownType = 0;
    private const byte DirectoryType = 4;

    /// <summary>Gets the null-terminated name.</summary>
    public ReadOnlySpan<byte> Name { get; private init; }

    /// <summary>Gets whether the entry is a directory, or the file system does not report types.</summary>
    public bool MayBeDirectory { get; private init; }

    public bool IsSelfOrParent => Name.SequenceEqual(".\0"u8) || Name.SequenceEqual("..\0"u8);

    /// <summary>Reads the record at the offset, and advances the offset to the next one.</summary>
    public static DirectoryRecord Read(ReadOnlySpan<byte> buffer, scoped ref int offset)
    {
        var record = buffer[offset..];
        var name = record[NameOffset..];
        offset += BitConverter.ToUInt16(record[LengthOffset..]);
        return new DirectoryRecord
        {
            Name = name[..(name.IndexOf((byte)0) + 1)],
            MayBeDirectory = record[TypeOffset] is UnknownType or DirectoryType,
        };
    }
}
