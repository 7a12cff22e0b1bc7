using System.Buffers.Binary;
using System.Text;

namespace ClusterMonitor.Client.Configuration;

/// <summary>
/// Reads the tables of an SQLite database (sqlite.org/fileformat2.html), including the committed transactions in its write-ahead log.
/// Unlike the SQLite library, it takes no database locks, creates no files and runs no SQL from the file.
/// The browser uses <c>js/checks/sqlite.js</c>, and <c>KumaImportTests</c> compares both readers.
/// </summary>
internal sealed class SqliteFileReader
{
    private const long MaxWalBytes = 1 << 30;
    private const int MaxReadBytes = 32 << 20;
    private const int MaxDepth = 20;
    private const int WalHeaderSize = 32;
    private const int FrameHeaderSize = 24;
    private const byte InteriorPage = 5;
    private const byte LeafPage = 13;

    private readonly Stream _database;
    private readonly Stream? _wal;
    private readonly int _pageSize;
    private readonly int _usableSize;
    private readonly Dictionary<uint, long> _walOffsets = [];
    private readonly HashSet<uint> _visitedPages = [];
    private long _payloadBytes;

    /// <exception cref="InvalidDataException">The file is damaged.</exception>
    public SqliteFileReader(Stream database, Stream? wal)
    {
        _database = database;
        _wal = wal;
        var header = Read(database, 0, 100);
        _pageSize = ReadUInt16(header, 16) is var size and not 1 ? size : 65_536;
        _usableSize = _pageSize - header[20];
        Require(int.IsPow2(_pageSize) && _usableSize >= 480, "invalid page size");
        UsesWal = header[18] == 2;
        if (UsesWal && wal is { Length: > WalHeaderSize })
        {
            IndexWal(wal);
        }

        // The page count is valid if both change counters are equal. During a checkpoint, the last pages may be only in the log.
        var hasPageCount = _walOffsets.Count == 0 && ReadUInt32(header, 24) == ReadUInt32(header, 92);
        Require(!hasPageCount || database.Length >= (long)ReadUInt32(header, 28) * _pageSize, "the file is truncated");
    }

    public static ReadOnlySpan<byte> Magic => "SQLite format 3\0"u8;

    public bool UsesWal { get; }

    /// <summary>Returns each row as its row ID followed by its values. NULL and BLOB values are returned as empty strings.</summary>
    /// <exception cref="InvalidDataException">The file is damaged.</exception>
    public List<List<object>> ReadTable(uint rootPage)
    {
        List<List<object>> rows = [];
        ReadTree(rootPage, rows, depth: 0);
        return rows;
    }

    private static void Require(bool condition, string problem)
    {
        if (!condition)
        {
            throw new InvalidDataException(problem);
        }
    }

    private static byte[] Read(Stream stream, long offset, int length)
    {
        var bytes = new byte[length];
        stream.Position = offset;
        Require(stream.ReadAtLeast(bytes, length, throwOnEndOfStream: false) == length, "the file is truncated");
        return bytes;
    }

    private static ReadOnlySpan<byte> Slice(byte[] bytes, long offset, long length) =>
        offset >= 0 && length >= 0 && length <= bytes.Length - offset
            ? bytes.AsSpan((int)offset, (int)length)
            : throw new InvalidDataException("a record is out of bounds");

    private static int ReadUInt16(byte[] bytes, int offset) => BinaryPrimitives.ReadUInt16BigEndian(Slice(bytes, offset, 2));

    private static uint ReadUInt32(byte[] bytes, int offset) => BinaryPrimitives.ReadUInt32BigEndian(Slice(bytes, offset, 4));

    private static long ReadVarint(byte[] bytes, ref int offset)
    {
        long value = 0;
        for (var i = 0; i < 8; i++)
        {
            var next = Slice(bytes, offset++, 1)[0];
            value = (value << 7) | (next & 0x7FL);
            if (next < 0x80)
            {
                return value;
            }
        }

        return (value << 8) | Slice(bytes, offset++, 1)[0];
    }

    private static List<object> ReadRecord(long rowId, byte[] payload)
    {
        List<object> row = [rowId];
        var offset = 0;
        var headerSize = ReadVarint(payload, ref offset);
        for (var position = headerSize; offset < headerSize;)
        {
            var type = ReadVarint(payload, ref offset);
            var bytes = Slice(payload, position, type switch { <= 4 => type, 5 => 6, 6 or 7 => 8, < 12 => 0, _ => (type - 12) / 2 });
            position += bytes.Length;
            row.Add(type switch
            {
                >= 1 and <= 6 => bytes[1..].ToArray().Aggregate((long)(sbyte)bytes[0], (value, next) => (value << 8) | next),
                7 when BinaryPrimitives.ReadDoubleBigEndian(bytes) is var number && double.IsFinite(number) => (object)number,
                8 or 9 => type - 8,
                >= 13 when type % 2 == 1 => Encoding.UTF8.GetString(bytes),
                _ => "",
            });
        }

        return row;
    }

    /// <summary>The log ends at the first frame whose salt or checksum is wrong, because SQLite reuses the file.</summary>
    private void IndexWal(Stream wal)
    {
        Require(wal.Length <= MaxWalBytes, "the write-ahead log exceeds 1 GiB");
        var header = Read(wal, 0, WalHeaderSize);
        uint first = 0, second = 0;
        AddToChecksum(header.AsSpan(0, 24));
        Require(
            (ReadUInt32(header, 0) | 1) == 0x377F0683 && ReadUInt32(header, 8) == _pageSize && HasChecksum(header, 24),
            "the write-ahead log has an invalid header");
        List<(uint Page, long Offset)> uncommitted = [];
        var frameSize = FrameHeaderSize + _pageSize;
        for (long offset = WalHeaderSize, end = wal.Length; offset + frameSize <= end; offset += frameSize)
        {
            var frame = Read(wal, offset, frameSize);
            AddToChecksum(frame.AsSpan(0, 8));
            AddToChecksum(frame.AsSpan(FrameHeaderSize));
            if (!frame.AsSpan(8, 8).SequenceEqual(header.AsSpan(16, 8)) || !HasChecksum(frame, 16))
            {
                return;
            }

            uncommitted.Add((ReadUInt32(frame, 0), offset + FrameHeaderSize));
            if (ReadUInt32(frame, 4) != 0)
            {
                foreach (var entry in uncommitted)
                {
                    _walOffsets[entry.Page] = entry.Offset;
                }

                uncommitted.Clear();
            }
        }

        bool HasChecksum(byte[] bytes, int offset) => (first, second) == (ReadUInt32(bytes, offset), ReadUInt32(bytes, offset + 4));

        uint ReadWord(ReadOnlySpan<byte> bytes) =>
            header[3] % 2 == 1 ? BinaryPrimitives.ReadUInt32BigEndian(bytes) : BinaryPrimitives.ReadUInt32LittleEndian(bytes);

        void AddToChecksum(ReadOnlySpan<byte> bytes)
        {
            for (; !bytes.IsEmpty; bytes = bytes[8..])
            {
                first = unchecked(first + ReadWord(bytes) + second);
                second = unchecked(second + ReadWord(bytes[4..]) + first);
            }
        }
    }

    private byte[] ReadPage(uint number)
    {
        Require(number > 0 && _visitedPages.Add(number), "invalid page reference");
        Require((long)_visitedPages.Count * _pageSize <= MaxReadBytes, "the tables are too large");
        return _walOffsets.TryGetValue(number, out var offset)
            ? Read(_wal!, offset, _pageSize)
            : Read(_database, (number - 1L) * _pageSize, _pageSize);
    }

    private void ReadTree(uint number, List<List<object>> rows, int depth)
    {
        var page = ReadPage(number);
        var start = number == 1 ? 100 : 0;
        Require(page[start] is InteriorPage or LeafPage && depth < MaxDepth, "invalid table page");
        var isLeaf = page[start] == LeafPage;
        for (var i = 0; i < ReadUInt16(page, start + 3); i++)
        {
            var offset = ReadUInt16(page, start + (isLeaf ? 8 : 12) + (2 * i));
            if (isLeaf)
            {
                rows.Add(ReadCell(page, offset));
            }
            else
            {
                ReadTree(ReadUInt32(page, offset), rows, depth + 1);
            }
        }

        if (!isLeaf)
        {
            ReadTree(ReadUInt32(page, start + 8), rows, depth + 1);
        }
    }

    private List<object> ReadCell(byte[] page, int offset)
    {
        var size = ReadVarint(page, ref offset);
        var rowId = ReadVarint(page, ref offset);

        // Cells can overlap in a damaged file, so the number of pages does not limit their size. The factor accounts for decoded values.
        Require(size is > 0 and <= MaxReadBytes && (_payloadBytes += (4 * size) + 64) <= MaxReadBytes, "the tables are too large");
        var maxLocal = _usableSize - 35;
        var minLocal = ((_usableSize - 12) * 32 / 255) - 23;
        var spilled = minLocal + ((size - minLocal) % (_usableSize - 4));
        var length = (int)(size <= maxLocal ? size : spilled <= maxLocal ? spilled : minLocal);
        var payload = new byte[size];
        Slice(page, offset, length).CopyTo(payload);
        for (var next = length < size ? ReadUInt32(page, offset + length) : 0; length < size; length += _usableSize - 4)
        {
            var overflow = ReadPage(next);
            next = ReadUInt32(overflow, 0);
            Slice(overflow, 4, Math.Min(size - length, _usableSize - 4)).CopyTo(payload.AsSpan(length));
        }

        return ReadRecord(rowId, payload);
    }
}
