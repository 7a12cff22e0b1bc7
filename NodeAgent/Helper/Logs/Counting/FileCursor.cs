namespace ClusterMonitor.NodeAgent.Helper.Logs.Counting;

/// <summary>A read position in a log file. A fingerprint of the first bytes identifies the file after it is copied or compressed.</summary>
/// <param name="Offset">The position relative to <see cref="LogFile.FindTextStart"/>.</param>
/// <param name="IsLineCounted">Whether the unterminated line at the offset has already matched.</param>
internal readonly record struct FileCursor(ulong Inode, long Offset, ulong Fingerprint, bool IsLineCounted)
{
    public const int FingerprintBytes = 1024;

    public static FileCursor? Parse(string text) => text.Split(':') is [var inodeText, var offsetText, var hashText, var flag]
        && ulong.TryParse(inodeText, CultureInfo.InvariantCulture, out var inode)
        && long.TryParse(offsetText, NumberStyles.None, CultureInfo.InvariantCulture, out var offset)
        && ulong.TryParse(hashText, CultureInfo.InvariantCulture, out var fingerprint)
            ? new FileCursor(inode, offset, fingerprint, flag == "1")
            : null;

    public string Format() => $"{Inode}:{Offset}:{Fingerprint}:{(IsLineCounted ? 1 : 0)}";

    public FileCursor WithFingerprint(ReadOnlySpan<byte> head) => this with { Fingerprint = Hash(head) };

    /// <summary>Returns true if a file starts with the bytes that this cursor has read. Always false at offset 0.</summary>
    public bool MatchesHead(ReadOnlySpan<byte> head) => Offset > 0 && Fingerprint == Hash(head);

    /// <summary>Returns true if a file continues the log that this cursor has read, even if the file was renamed or copied.</summary>
    /// <param name="length">The length of the file after <see cref="LogFile.FindTextStart"/>.</param>
    public bool IsSameLog(ulong inode, long length, ReadOnlySpan<byte> head) => length >= Offset && MatchesHead(head)

        // An editor or `sed -i` replaces the inode but keeps the contents. A short prefix without a timestamp can match by chance.
        && (inode == Inode || Offset >= FingerprintBytes
            || LogTimestamp.Find(head[..(int)Math.Min(Offset, head.Length)], TimeZoneInfo.Utc, DateTimeOffset.UnixEpoch) is not null);

    // 64-bit FNV-1a. The cryptographic hashes would load OpenSSL into each helper process.
    private ulong Hash(ReadOnlySpan<byte> head)
    {
        var hash = 0xcbf29ce484222325;
        foreach (var value in head[..(int)Math.Min(Offset, head.Length)])
        {
            hash = unchecked((hash ^ value) * 0x100000001b3);
        }

        return hash;
    }
}
