using System.Buffers.Binary;

namespace ClusterMonitor.NodeAgent.Checks;

/// <summary>
/// Checks that a host answers an ICMP echo request (RFC 792, RFC 4443). On Linux it uses a datagram socket if
/// <c>net.ipv4.ping_group_range</c> allows that (icmp(7)), and otherwise a raw socket, which needs CAP_NET_RAW. Without either, the round
/// trip to another agent is measured with a TCP connection.
/// </summary>
/// <param name="ping">See <see cref="Collectors.IMachine.Ping"/>.</param>
internal sealed class PingProber(Dialler dialler, Func<IPAddress, TimeSpan, Task<bool>>? ping) : IProber
{
    // A packet may get lost.
    private const int Tries = 3;
    private const int PacketBytes = 64;
    private const int HeaderBytes = 8;
    private const int MaxIPv4HeaderBytes = 60;

    /// <summary>The echo service (RFC 862), which hardly a machine has.</summary>
    private const int EchoPort = 7;

    private int _lastIdentifier = Environment.ProcessId;

    public async Task LookAsync(ProbeContext look)
    {
        var host = HostPort.IsHost(look.Task.Target)
            ? look.Task.Target
            : throw CheckException.NotDone($"the target is {ReasonText.Quote(look.Task.Target)}; it must be a host name or an IP address");
        var address = (await dialler.ResolveAsync(host, 0, look).ConfigureAwait(false))[0];
        if (ping is not null)
        {
            await AskSystemAsync(ping, address, look).ConfigureAwait(false);
            return;
        }

        using var socket = Open(address, SocketType.Dgram) ?? Open(address, SocketType.Raw);
        if (socket is null)
        {
            await KnockAsync(address, look).ConfigureAwait(false);
            return;
        }

        await socket.ConnectAsync(new IPEndPoint(address, 0), look.Stop).ConfigureAwait(false);
        var identifier = (ushort)Interlocked.Increment(ref _lastIdentifier);
        var sent = new long[Tries];
        for (var i = 0; i < Tries; i++)
        {
            sent[i] = look.Begin("ping");
            await socket.SendAsync(Request(address.AddressFamily, i, identifier), look.Stop).ConfigureAwait(false);
            if (await AnswerAsync(socket, identifier, look).ConfigureAwait(false) is { } answered)
            {
                look.Result.Phases.AllUs = look.Since(sent[answered]);
                return;
            }
        }

        throw NoAnswer();
    }

    public static byte[] Request(AddressFamily family, int number, ushort identifier = 0)
    {
        var packet = new byte[PacketBytes];
        packet[0] = (byte)(family == AddressFamily.InterNetwork ? 8 : 128);
        BinaryPrimitives.WriteUInt16BigEndian(packet.AsSpan(4), identifier);
        BinaryPrimitives.WriteUInt16BigEndian(packet.AsSpan(6), (ushort)number);

        // RFC 1071; all other words are zero. The kernel overwrites the checksum, except on a raw IPv4 socket.
        var sum = (packet[0] << 8) + identifier + number;
        BinaryPrimitives.WriteUInt16BigEndian(packet.AsSpan(2), (ushort)~(sum + (sum >> 16)));
        return packet;
    }

    /// <summary>Number of the request that a packet answers; null: none.</summary>
    public static int? Answered(AddressFamily family, ReadOnlySpan<byte> packet) =>
        packet.Length >= HeaderBytes && packet[0] == (family == AddressFamily.InterNetwork ? 0 : 129)
            && BinaryPrimitives.ReadUInt16BigEndian(packet[6..]) is < Tries and var number
            ? number
            : null;

    /// <summary>Like <see cref="Answered"/>, for a raw socket: it receives replies to other pings too, and the IPv4 header.</summary>
    public static int? AnsweredRaw(AddressFamily family, ReadOnlySpan<byte> packet, ushort identifier)
    {
        var start = family == AddressFamily.InterNetwork && packet.Length > 0 ? (packet[0] & 0x0f) * 4 : 0;
        return packet.Length >= start + HeaderBytes && BinaryPrimitives.ReadUInt16BigEndian(packet[(start + 4)..]) == identifier
            ? Answered(family, packet[start..])
            : null;
    }

    private static async Task AskSystemAsync(Func<IPAddress, TimeSpan, Task<bool>> ping, IPAddress address, ProbeContext look)
    {
        for (var i = 0; i < Tries; i++)
        {
            var begun = look.Begin("ping");
            if (await ping(address, TimeSpan.FromMilliseconds(look.Task.TimeoutMs / Tries)).WaitAsync(look.Stop).ConfigureAwait(false))
            {
                look.Result.Phases.AllUs = look.Since(begun);
                return;
            }
        }

        throw NoAnswer();
    }

    private static CheckException NoAnswer() => CheckException.Bad($"no answer to {Tries} pings");

    /// <summary>A connection that is refused took a round trip too, and needs no privilege.</summary>
    private static async Task KnockAsync(IPAddress address, ProbeContext look)
    {
        if (look.Task.Peer.Length == 0)
        {
            throw CheckException.NotDone(
                "the agent is not permitted to send pings: give it CAP_NET_RAW, or allow pings for all users with "
                    + "sysctl -w net.ipv4.ping_group_range=\"0 2147483647\"");
        }

        using var socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        var begun = look.Begin("connect");
        try
        {
            await socket.ConnectAsync(new IPEndPoint(address, EchoPort), look.Stop).ConfigureAwait(false);
        }
        catch (SocketException e) when (e.SocketErrorCode == SocketError.ConnectionRefused)
        {
            // An answer.
        }

        look.Result.Phases.AllUs = look.Since(begun);
    }

    /// <summary>Null: the kernel does not allow it.</summary>
    private static Socket? Open(IPAddress address, SocketType type)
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

    private static async Task<int?> AnswerAsync(Socket socket, ushort identifier, ProbeContext look)
    {
        using var patience = CancellationTokenSource.CreateLinkedTokenSource(look.Stop);
        patience.CancelAfter(look.Task.TimeoutMs / Tries);
        var buffer = new byte[MaxIPv4HeaderBytes + PacketBytes];
        try
        {
            while (true)
            {
                var read = await socket.ReceiveAsync(buffer, patience.Token).ConfigureAwait(false);
                var number = socket.SocketType == SocketType.Raw
                    ? AnsweredRaw(socket.AddressFamily, buffer.AsSpan(0, read), identifier)
                    : Answered(socket.AddressFamily, buffer.AsSpan(0, read));
                if (number is not null)
                {
                    return number;
                }
            }
        }
        catch (OperationCanceledException) when (!look.Stop.IsCancellationRequested)
        {
            return null;
        }
    }
}
