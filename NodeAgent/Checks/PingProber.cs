using System.Buffers.Binary;

namespace ClusterMonitor.NodeAgent.Checks;

/// <summary>
/// Checks that a host replies to an ICMP echo request (RFC 792, RFC 4443). On Linux, a datagram socket is used if
/// <c>net.ipv4.ping_group_range</c> allows it (see icmp(7)). Otherwise, a raw socket is used, which requires CAP_NET_RAW. If neither is
/// available, the round trip to another agent is measured with a TCP connection.
/// </summary>
/// <param name="systemPing">See <see cref="Collectors.IMachine.Ping"/>.</param>
internal sealed class PingProber(ProbeDialer dialer, Func<IPAddress, TimeSpan, Task<bool>>? systemPing) : IProber
{
    // Retry to tolerate packet loss.
    private const int MaxAttempts = 3;
    private const int PacketBytes = 64;
    private const int HeaderBytes = 8;
    private const int MaxIPv4HeaderBytes = 60;

    /// <summary>The port of the echo service (RFC 862), which is closed on almost all hosts.</summary>
    private const int EchoPort = 7;

    private int _lastIdentifier = Environment.ProcessId;

    public async Task ProbeAsync(ProbeContext context)
    {
        var host = HostPort.IsValidHost(context.Task.Target)
            ? context.Task.Target
            : throw CheckException.Skipped(
                $"invalid target {CheckReasonFormatter.Quote(context.Task.Target)}: must be a host name or an IP address");
        var address = (await dialer.ResolveAsync(host, 0, context).ConfigureAwait(false))[0];
        if (systemPing is not null)
        {
            await PingWithSystemApiAsync(systemPing, address, context).ConfigureAwait(false);
            return;
        }

        using var socket = TryOpenIcmpSocket(address, SocketType.Dgram) ?? TryOpenIcmpSocket(address, SocketType.Raw);
        if (socket is null)
        {
            await MeasureTcpRoundTripAsync(address, context).ConfigureAwait(false);
            return;
        }

        await socket.ConnectAsync(new IPEndPoint(address, 0), context.TimeoutToken).ConfigureAwait(false);
        var identifier = (ushort)Interlocked.Increment(ref _lastIdentifier);
        var sendTimestamps = new long[MaxAttempts];
        for (var i = 0; i < MaxAttempts; i++)
        {
            sendTimestamps[i] = context.BeginStep("ping");
            await socket.SendAsync(CreateEchoRequest(address.AddressFamily, i, identifier), context.TimeoutToken).ConfigureAwait(false);
            if (await ReceiveReplyAsync(socket, identifier, context).ConfigureAwait(false) is { } replySequence)
            {
                context.Result.Phases.TotalUs = context.GetElapsedUs(sendTimestamps[replySequence]);
                return;
            }
        }

        throw CreateNoReplyException();
    }

    public static byte[] CreateEchoRequest(AddressFamily family, int sequence, ushort identifier = 0)
    {
        var packet = new byte[PacketBytes];
        packet[0] = (byte)(family == AddressFamily.InterNetwork ? 8 : 128);
        BinaryPrimitives.WriteUInt16BigEndian(packet.AsSpan(4), identifier);
        BinaryPrimitives.WriteUInt16BigEndian(packet.AsSpan(6), (ushort)sequence);

        // Compute the RFC 1071 checksum. The rest of the packet is zero and does not affect the sum. The kernel overwrites the checksum
        // except on raw IPv4 sockets.
        var sum = (packet[0] << 8) + identifier + sequence;
        BinaryPrimitives.WriteUInt16BigEndian(packet.AsSpan(2), (ushort)~(sum + (sum >> 16)));
        return packet;
    }

    /// <summary>Returns the sequence number of an echo reply, or null if the packet is not a valid reply.</summary>
    public static int? ParseEchoReply(AddressFamily family, ReadOnlySpan<byte> packet) =>
        packet.Length >= HeaderBytes && packet[0] == (family == AddressFamily.InterNetwork ? 0 : 129)
            && BinaryPrimitives.ReadUInt16BigEndian(packet[6..]) is < MaxAttempts and var sequence
            ? sequence
            : null;

    /// <summary>
    /// Parses a packet from a raw socket, which also receives the IPv4 header and replies to other pings. See <see cref="ParseEchoReply"/>.
    /// </summary>
    public static int? ParseRawEchoReply(AddressFamily family, ReadOnlySpan<byte> packet, ushort identifier)
    {
        var icmpOffset = family == AddressFamily.InterNetwork && packet.Length > 0 ? (packet[0] & 0x0f) * 4 : 0;
        return packet.Length >= icmpOffset + HeaderBytes && BinaryPrimitives.ReadUInt16BigEndian(packet[(icmpOffset + 4)..]) == identifier
            ? ParseEchoReply(family, packet[icmpOffset..])
            : null;
    }

    private static async Task PingWithSystemApiAsync(
        Func<IPAddress, TimeSpan, Task<bool>> systemPing, IPAddress address, ProbeContext context)
    {
        for (var i = 0; i < MaxAttempts; i++)
        {
            var startTimestamp = context.BeginStep("ping");
            if (await systemPing(address, TimeSpan.FromMilliseconds(context.Task.TimeoutMs / MaxAttempts)).WaitAsync(context.TimeoutToken)
                .ConfigureAwait(false))
            {
                context.Result.Phases.TotalUs = context.GetElapsedUs(startTimestamp);
                return;
            }
        }

        throw CreateNoReplyException();
    }

    private static CheckException CreateNoReplyException() => CheckException.Failed($"no reply to {MaxAttempts} pings");

    /// <summary>
    /// Measures the round-trip time with a TCP connection attempt. This requires no privileges and works even if the connection is refused.
    /// </summary>
    private static async Task MeasureTcpRoundTripAsync(IPAddress address, ProbeContext context)
    {
        if (context.Task.Peer.Length == 0)
        {
            throw CheckException.Skipped(
                "ICMP not permitted; grant the agent CAP_NET_RAW, or allow ping for all users with "
                    + "sysctl -w net.ipv4.ping_group_range=\"0 2147483647\"");
        }

        using var socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        var startTimestamp = context.BeginStep("connect");
        try
        {
            await socket.ConnectAsync(new IPEndPoint(address, EchoPort), context.TimeoutToken).ConfigureAwait(false);
        }
        catch (SocketException e) when (e.SocketErrorCode == SocketError.ConnectionRefused)
        {
            // A refused connection still completes a round trip.
        }

        context.Result.Phases.TotalUs = context.GetElapsedUs(startTimestamp);
    }

    /// <summary>Opens an ICMP socket, or returns null if the kernel does not permit it.</summary>
    private static Socket? TryOpenIcmpSocket(IPAddress address, SocketType type)
    {
        try
        {
            return new Socket(
                address.AddressFamily,
                type,
                address.AddressFamily == AddressFamily.InterNetwork ? ProtocolType.Icmp : ProtocolType.IcmpV6);
        }
        catch (SocketException e) when (e.SocketErrorCode is SocketError.AccessDenied or SocketError.ProtocolNotSupported)
        {
            return null;
        }
    }

    private static async Task<int?> ReceiveReplyAsync(Socket socket, ushort identifier, ProbeContext context)
    {
        using var timeoutSource = CancellationTokenSource.CreateLinkedTokenSource(context.TimeoutToken);
        timeoutSource.CancelAfter(context.Task.TimeoutMs / MaxAttempts);
        var buffer = new byte[MaxIPv4HeaderBytes + PacketBytes];
        try
        {
            while (true)
            {
                var bytesRead = await socket.ReceiveAsync(buffer, timeoutSource.Token).ConfigureAwait(false);
                var sequence = socket.SocketType == SocketType.Raw
                    ? ParseRawEchoReply(socket.AddressFamily, buffer.AsSpan(0, bytesRead), identifier)
                    : ParseEchoReply(socket.AddressFamily, buffer.AsSpan(0, bytesRead));
                if (sequence is not null)
                {
                    return sequence;
                }
            }
        }
        catch (OperationCanceledException) when (!context.TimeoutToken.IsCancellationRequested)
        {
            return null;
        }
    }
}
