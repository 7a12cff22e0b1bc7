using System.Buffers.Binary;

namespace ClusterMonitor.Hosting.Links;

/// <summary>
/// Sends and interprets the heartbeats of one link. A heartbeat is empty, carries a timestamp that the accepting side echoes, or carries
/// one byte to report that a seed is behind. Versions up to 0.4 treat the last kind as empty.
/// </summary>
internal sealed class LinkHeartbeat(ILinkOwner owner, FrameWriter writer, bool isOutbound)
{
    /// <summary>Echoed timestamps older than this are not valid round-trip measurements.</summary>
    private const long MaxRoundTripUs = 60_000_000;

    /// <summary>The interval between heartbeats that measure the round-trip time.</summary>
    private const int RoundTripIntervalMs = 10_000;

    private const long NoPendingEcho = long.MaxValue;
    private const long Never = long.MinValue / 2;
    private const byte BehindMarker = 1;

    private long _lastSentMs;
    private long _roundTripUs;
    private long? _lastRoundTripProbeMs;
    private long _echoPendingSinceMs = NoPendingEcho;
    private long _peerBehindMs = Never;
    private volatile bool _isEchoRequested;

    /// <summary>Gets the time at which data or a heartbeat was last sent, in milliseconds on the owner's clock.</summary>
    public long LastSentMs => Volatile.Read(ref _lastSentMs);

    /// <summary>Gets the last measured round-trip time in microseconds, or 0 if it is unknown. Inbound links are not measured.</summary>
    public long RoundTripUs => Volatile.Read(ref _roundTripUs);

    /// <summary>Gets the milliseconds for which the peer has left an echo request unanswered. One is sent at least every 10 s.</summary>
    public long ReadDelayMs => Math.Max(0, owner.NowMs - Volatile.Read(ref _echoPendingSinceMs));

    /// <summary>Gets the milliseconds since the peer last reported that it is behind, or a very large value if it never has.</summary>
    public long SincePeerBehindMs => owner.NowMs - Volatile.Read(ref _peerBehindMs);

    public void RecordSend() => Volatile.Write(ref _lastSentMs, owner.NowMs);

    /// <summary>Requests an echo from the peer with the next heartbeat, unless the peer has yet to answer an earlier request.</summary>
    public void RequestEcho() => _isEchoRequested = Volatile.Read(ref _echoPendingSinceMs) == NoPendingEcho;

    /// <summary>Sends the periodic heartbeat of the dialing side.</summary>
    public void Send()
    {
        RecordSend();
        var nowMs = owner.NowMs;
        if (_lastRoundTripProbeMs is null || nowMs - _lastRoundTripProbeMs >= RoundTripIntervalMs)
        {
            _lastRoundTripProbeMs = nowMs;
            SendEchoRequest(owner.NowUs);
        }
        else if (_isEchoRequested)
        {
            // Backdate the timestamp so that the echo is not recorded as a round-trip measurement.
            SendEchoRequest(owner.NowUs - MaxRoundTripUs);
        }
        else
        {
            writer.Send([1, 0, 0, 0, (byte)FrameKind.Heartbeat]);
        }

        _isEchoRequested = false;
    }

    /// <summary>Tells the peer that this seed is alive, although its responses are late.</summary>
    public void SendBehind()
    {
        RecordSend();
        writer.Send([2, 0, 0, 0, (byte)FrameKind.Heartbeat, BehindMarker]);
    }

    public void Handle(ReadOnlySpan<byte> body)
    {
        if (body is [BehindMarker])
        {
            Volatile.Write(ref _peerBehindMs, owner.NowMs);
        }

        if (!BinaryPrimitives.TryReadInt64LittleEndian(body, out var timeUs))
        {
            return;
        }

        if (!isOutbound)
        {
            SendTimestamp(timeUs);
            return;
        }

        Volatile.Write(ref _echoPendingSinceMs, NoPendingEcho);
        if (owner.NowUs - timeUs is > 0 and < MaxRoundTripUs and var roundTripUs)
        {
            Volatile.Write(ref _roundTripUs, roundTripUs);
        }
    }

    private void SendEchoRequest(long timeUs)
    {
        Interlocked.CompareExchange(ref _echoPendingSinceMs, owner.NowMs, NoPendingEcho);
        SendTimestamp(timeUs);
    }

    private void SendTimestamp(long timeUs)
    {
        Span<byte> frame = [1 + sizeof(long), 0, 0, 0, (byte)FrameKind.Heartbeat, 0, 0, 0, 0, 0, 0, 0, 0];
        BinaryPrimitives.WriteInt64LittleEndian(frame[LinkFrame.HeaderSize..], timeUs);
        writer.Send(frame);
    }
}
