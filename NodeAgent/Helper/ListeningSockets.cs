namespace ClusterMonitor.NodeAgent.Helper;

/// <summary>A listening socket, which has either a TCP endpoint or a Unix socket path.</summary>
/// <param name="Inode">The inode number, which is unique across network namespaces.</param>
internal sealed record ListeningSocket(long Inode, IPEndPoint? EndPoint, string? Path)
{
    /// <summary>Gets the user who created a TCP socket, or null for a Unix socket.</summary>
    public long? UserId { get; init; }

    /// <summary>Gets the number of TCP connections that are waiting to be accepted.</summary>
    public long QueueLength { get; init; }
}

/// <summary>Reads listening sockets from /proc. See proc_pid_net(5).</summary>
internal static class ListeningSockets
{
    private const string TcpListenState = "0A";

    // __SO_ACCEPTCON
    private const string UnixListenFlags = "00010000";

    /// <summary>Returns the sockets in the network namespace of a process. Any user can read them.</summary>
    public static List<ListeningSocket> ReadNamespace(string processDirectory) =>
    [
        .. ReadTcp(processDirectory),
        .. ReadRows($"{processDirectory}/net/unix")
            .Where(row => row is [_, _, _, UnixListenFlags, _, _, _, ['/', ..]])
            .Select(row => new ListeningSocket(long.Parse(row[6], CultureInfo.InvariantCulture), null, row[7])),
    ];

    public static List<ListeningSocket> ReadTcp(string processDirectory) =>
        [.. ReadTcpTable($"{processDirectory}/net/tcp"), .. ReadTcpTable($"{processDirectory}/net/tcp6")];

    /// <summary>Returns the inodes of the sockets that a process has open, or an empty set if it has exited.</summary>
    /// <exception cref="UnauthorizedAccessException">The process belongs to another user.</exception>
    public static HashSet<long> ReadOpenInodes(string processDirectory)
    {
        const string Prefix = "socket:[";
        var inodes = new HashSet<long>();
        var directory = $"{processDirectory}/fd";
        try
        {
            foreach (var descriptor in Directory.EnumerateFileSystemEntries(directory))
            {
                if (new FileInfo(descriptor).LinkTarget is { } target && target.StartsWith(Prefix, StringComparison.Ordinal))
                {
                    inodes.Add(long.Parse(target.AsSpan(Prefix.Length).TrimEnd(']'), CultureInfo.InvariantCulture));
                }
            }
        }
        catch (IOException) when (!Directory.Exists(directory))
        {
            return [];
        }

        return inodes;
    }

    /// <summary>Returns the fields of each line, or no rows if the process has exited or the file does not exist.</summary>
    public static IEnumerable<string[]> ReadRows(string path)
    {
        using var reader = OpenOrNull(path);
        while (reader?.ReadLine() is { } line)
        {
            yield return line.Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries);
        }
    }

    private static StreamReader? OpenOrNull(string path)
    {
        try
        {
            return File.Exists(path) ? new StreamReader(path) : null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    // The kernel lists listening sockets first, so stop early to avoid reading every connection on a busy server.
    private static IEnumerable<ListeningSocket> ReadTcpTable(string path) => ReadRows(path)
        .Skip(1)
        .TakeWhile(row => row is [_, _, _, TcpListenState, _, _, _, _, _, _, ..])
        .Select(row => new ListeningSocket(long.Parse(row[9], CultureInfo.InvariantCulture), ParseEndPoint(row[1]), null)
        {
            UserId = long.Parse(row[7], CultureInfo.InvariantCulture),
            QueueLength = Convert.ToInt64(row[4].Split(':')[1], 16),
        });

    /// <summary>Parses a value such as 0100007F:18EB, whose address consists of 32-bit words in host byte order.</summary>
    private static IPEndPoint ParseEndPoint(string text)
    {
        var separator = text.IndexOf(':', StringComparison.Ordinal);
        var bytes = text[..separator].Chunk(8)
            .SelectMany(word => BitConverter.GetBytes(uint.Parse(word, NumberStyles.HexNumber, CultureInfo.InvariantCulture)));
        var address = new IPAddress([.. bytes]);
        return new IPEndPoint(
            address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address,
            int.Parse(text.AsSpan(separator + 1), NumberStyles.HexNumber, CultureInfo.InvariantCulture));
    }
}
