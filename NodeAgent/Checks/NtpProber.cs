using System.Buffers.Binary;
using System.Security.Cryptography;

namespace ClusterMonitor.NodeAgent.Checks;

/// <summary>Checks that an NTP server is synchronized and, optionally, that it agrees with the agent's clock (RFC 5905).</summary>
internal sealed class NtpProber(ProbeDialer dialer) : IProber
{
    // The packet format of RFC 5905, section 7.3.
    private const int PacketBytes = 48;
    private const int ReferenceIdOffset = 12;
    private const int OriginOffset = 24;
    private const int ReceiveOffset = 32;
    private const int TransmitOffset = 40;
    private const byte Version4ClientMode = (4 << 3) | 3;
    private const int ServerMode = 4;
    private const int LeapUnsynchronized = 3;
    private const int MaxStratum = 15;
    private const double TimestampUnitsPerSecond = 1L << 32;

    private const int MaxAttempts = 3;

    /// <summary>By default, ntpd treats requests that are less than 2 seconds apart as exceeding its rate limit.</summary>
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(2.1);

    private static readonly DateTimeOffset Epoch = new(1900, 1, 1, 0, 0, 0, TimeSpan.Zero);

    public async Task ProbeAsync(ProbeContext context)
    {
        var (host, port) = TcpProber.ParseTarget(context);
        var addresses = await dialer.ResolveAsync(host, port, context).ConfigureAwait(false);
        for (var attempt = 1; ; attempt++)
        {
            using var timeoutSource = CancellationTokenSource.CreateLinkedTokenSource(context.TimeoutToken);
            timeoutSource.CancelAfter(attempt < MaxAttempts ? RetryDelay : Timeout.InfiniteTimeSpan);
            try
            {
                var endpoint = new IPEndPoint(addresses[(attempt - 1) % addresses.Length], port);
                await QueryAsync(endpoint, context, timeoutSource.Token).ConfigureAwait(false);
                return;
            }
            catch (Exception e) when (attempt < MaxAttempts && !context.TimeoutToken.IsCancellationRequested
                && (e is OperationCanceledException || (e is SocketException && attempt < addresses.Length)))
            {
                // A packet was lost, or the host has another address to try.
            }
        }
    }

    private static async Task QueryAsync(IPEndPoint endpoint, ProbeContext context, CancellationToken cancellationToken)
    {
        context.BeginStep("NTP request");
        using var socket = new Socket(endpoint.AddressFamily, SocketType.Dgram, ProtocolType.Udp);
        await socket.ConnectAsync(endpoint, cancellationToken).ConfigureAwait(false);

        // The server echoes the transmit timestamp. A random one identifies the response and is hard to forge.
        var request = new byte[PacketBytes];
        request[0] = Version4ClientMode;
        RandomNumberGenerator.Fill(request.AsSpan(TransmitOffset));
        var response = new byte[1024];
        var sentAt = context.Now;
        var startUs = context.ElapsedUs;
        await socket.SendAsync(request, cancellationToken).ConfigureAwait(false);
        int length;
        do
        {
            length = await socket.ReceiveAsync(response, cancellationToken).ConfigureAwait(false);
        }
        while (length < PacketBytes || (response[0] & 7) != ServerMode
            || !response.AsSpan(OriginOffset, sizeof(long)).SequenceEqual(request.AsSpan(TransmitOffset)));

        var roundTripUs = context.Result.Phases.TotalUs = Math.Max(1, context.ElapsedUs - startUs);
        Validate(response, sentAt, roundTripUs / 1e6, context);
    }

    private static void Validate(ReadOnlySpan<byte> response, DateTimeOffset sentAt, double roundTripSeconds, ProbeContext context)
    {
        // Stratum 0 carries a "kiss code" in place of the reference ID (RFC 5905, section 7.4).
        var stratum = response[1];
        if (stratum == 0 && Encoding.ASCII.GetString(response.Slice(ReferenceIdOffset, 4)) is ("RATE" or "DENY" or "RSTR") and var code)
        {
            throw code == "RATE"
                ? CheckException.Inconclusive("server limits the request rate (RATE); increase the interval")
                : CheckException.Failed($"server denied access ({code})");
        }

        if (response[0] >> 6 == LeapUnsynchronized || stratum is 0 or > MaxStratum)
        {
            throw CheckException.Failed("server is not synchronized");
        }

        // RFC 5905, section 8. The true offset is within half of the delay of the measured one.
        var received = GetSecondsSince(sentAt, response[ReceiveOffset..]);
        var transmitted = GetSecondsSince(sentAt, response[TransmitOffset..]);
        var offsetMs = (received + transmitted - roundTripSeconds) / 2 * 1000;
        var errorMs = Math.Max(0, roundTripSeconds - (transmitted - received)) / 2 * 1000;
        var offset = string.Create(CultureInfo.InvariantCulture, $"offset {offsetMs / 1000:+0.000;-0.000;0.000}s");
        context.Result.Reason = context.Task.MaxOffsetMs > 0 && Math.Abs(offsetMs) - errorMs > context.Task.MaxOffsetMs
            ? throw CheckException.Failed(string.Create(
                CultureInfo.InvariantCulture, $"{offset} from the agent's clock; expected at most {context.Task.MaxOffsetMs / 1000.0}s"))
            : $"stratum {stratum}, {offset}";
    }

    /// <summary>Subtracts modulo 2^64, which is also correct across the end of an era in 2036.</summary>
    private static double GetSecondsSince(DateTimeOffset start, ReadOnlySpan<byte> timestamp)
    {
        var (seconds, ticks) = Math.DivRem((start - Epoch).Ticks, TimeSpan.TicksPerSecond);
        var startTimestamp = (seconds << 32) + ((ticks << 32) / TimeSpan.TicksPerSecond);
        return unchecked(BinaryPrimitives.ReadInt64BigEndian(timestamp) - startTimestamp) / TimestampUnitsPerSecond;
    }
}
