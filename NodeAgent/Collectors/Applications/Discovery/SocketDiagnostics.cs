using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace ClusterMonitor.NodeAgent.Collectors.Applications.Discovery;

/// <summary>
/// Reads attributes of the listening sockets in the agent's network namespace, keyed by inode. No privileges are required. The results are
/// empty if the kernel or a sandbox does not support the query. See sock_diag(7).
/// </summary>
internal static partial class SocketDiagnostics
{
    private const int HeaderSize = 16; // struct nlmsghdr
    private const int AttributeHeaderSize = 4; // struct nlattr
    private const int MaxDatagramSize = 32 * 1024;
    private const ushort MessageType = 20; // SOCK_DIAG_BY_FAMILY

    // struct inet_diag_req_v2, struct inet_diag_msg and INET_DIAG_CGROUP_ID (Linux 5.8)
    private static readonly Query TcpV4 = new(Family: 2, Protocol: 6, RequestSize: 56, ResponseSize: 72, InodeOffset: 68, Attribute: 21);
    private static readonly Query TcpV6 = TcpV4 with { Family = 10 };

    // struct unix_diag_req, struct unix_diag_msg, UNIX_DIAG_UID and UDIAG_SHOW_UID (Linux 5.3)
    private static readonly Query Unix =
        new(Family: 1, Protocol: 0, RequestSize: 24, ResponseSize: 16, InodeOffset: 4, Attribute: 7, ShowFlags: 0x40);

    /// <summary>Returns the ID of the v2 cgroup in which each TCP socket was created.</summary>
    public static Dictionary<long, long> ReadTcpCgroupIds() => Read(TcpV4, TcpV6);

    public static Dictionary<long, long> ReadUnixUserIds() => Read(Unix);

    /// <summary>Returns the ID of a v2 cgroup, which is the inode number of its directory, or null if it does not exist.</summary>
    public static long? GetCgroupId(string directory)
    {
        const int CurrentDirectory = -100; // AT_FDCWD
        const uint InodeMask = 0x100; // STATX_INO
        const int InodeOffset = 32;
        Span<byte> status = stackalloc byte[256];
        return statx(CurrentDirectory, directory, 0, InodeMask, status) == 0 ? BitConverter.ToInt64(status[InodeOffset..]) : null;
    }

    private static Dictionary<long, long> Read(params ReadOnlySpan<Query> queries)
    {
        const int Netlink = 16; // AF_NETLINK
        const int DatagramCloseOnExec = 0x80002; // SOCK_DGRAM | SOCK_CLOEXEC
        const int DiagnosticsProtocol = 4; // NETLINK_SOCK_DIAG
        var values = new Dictionary<long, long>();
        var buffer = new byte[MaxDatagramSize];
        foreach (var query in queries)
        {
            var descriptor = socket(Netlink, DatagramCloseOnExec, DiagnosticsProtocol);
            using var handle = new SafeFileHandle(descriptor, ownsHandle: descriptor >= 0);
            var request = CreateRequest(query);
            var hasMore = descriptor >= 0 && send(descriptor, request, request.Length, 0) == request.Length;
            while (hasMore && (int)recv(descriptor, buffer, buffer.Length, 0) is > 0 and var length)
            {
                hasMore = ParseMessages(buffer.AsSpan(0, length), query, values);
            }
        }

        return values;
    }

    private static byte[] CreateRequest(Query query)
    {
        const ushort DumpRequest = 0x301; // NLM_F_REQUEST | NLM_F_DUMP
        const int ListenState = 1 << 10; // TCPF_LISTEN
        var request = new byte[HeaderSize + query.RequestSize];
        MemoryMarshal.Write(request, request.Length);
        MemoryMarshal.Write(request.AsSpan(4), MessageType);
        MemoryMarshal.Write(request.AsSpan(6), DumpRequest);
        var body = request.AsSpan(HeaderSize);
        body[0] = query.Family;
        body[1] = query.Protocol;
        MemoryMarshal.Write(body[4..], ListenState);
        MemoryMarshal.Write(body[12..], query.ShowFlags);
        return request;
    }

    /// <summary>Returns false if the response has ended with NLMSG_DONE or NLMSG_ERROR.</summary>
    private static bool ParseMessages(ReadOnlySpan<byte> messages, Query query, Dictionary<long, long> values)
    {
        while (!messages.IsEmpty && BitConverter.ToUInt16(messages[4..]) == MessageType)
        {
            var body = Take(ref messages, BitConverter.ToInt32(messages))[HeaderSize..];
            var inode = BitConverter.ToUInt32(body[query.InodeOffset..]);
            var attributes = body[query.ResponseSize..];
            while (!attributes.IsEmpty)
            {
                var type = BitConverter.ToUInt16(attributes[2..]);
                var value = Take(ref attributes, BitConverter.ToUInt16(attributes))[AttributeHeaderSize..];
                if (type == query.Attribute)
                {
                    values[inode] = value.Length == sizeof(long) ? BitConverter.ToInt64(value) : BitConverter.ToUInt32(value);
                }
            }
        }

        return messages.IsEmpty;
    }

    // Messages and attributes are padded to a multiple of four bytes.
    private static ReadOnlySpan<byte> Take(scoped ref ReadOnlySpan<byte> remaining, int length)
    {
        var item = remaining[..length];
        remaining = remaining[Math.Min(remaining.Length, (length + 3) & ~3)..];
        return item;
    }

    [LibraryImport("libc")]
    private static partial int socket(int domain, int type, int protocol);

    [LibraryImport("libc")]
    private static partial nint send(int descriptor, ReadOnlySpan<byte> buffer, nint length, int flags);

    [LibraryImport("libc")]
    private static partial nint recv(int descriptor, Span<byte> buffer, nint length, int flags);

    [LibraryImport("libc", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int statx(int descriptor, string path, int flags, uint mask, Span<byte> status);

    private sealed record Query(
        byte Family, byte Protocol, int RequestSize, int ResponseSize, int InodeOffset, ushort Attribute, int ShowFlags = 0);
}
