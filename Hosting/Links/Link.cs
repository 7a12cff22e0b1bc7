namespace ClusterMonitor.Hosting.Links;

/// <summary>Describes why a link ended.</summary>
/// <param name="HasLeft">True if the peer announced that it is leaving; otherwise, false.</param>
public readonly record struct LinkCloseInfo(string Reason, bool HasLeft)
{
    /// <summary>The reason for a tunnel that ends without a goodbye. Seeds match this text, so it must not change.</summary>
    public const string TunnelLostReason = "connection through the proxy lost";

    /// <summary>Gets a value indicating whether the peer is expected to reconnect, usually because it announced a restart.</summary>
    public bool IsRestarting { get; init; }

    /// <summary>
    /// Gets a value indicating whether the peer rejected this host and closed the link, for example after a certificate revocation.
    /// </summary>
    public bool IsRejected { get; init; }
}

internal interface ILinkOwner
{
    /// <summary>Gets the monotonic time in milliseconds.</summary>
    long NowMs { get; }

    /// <summary>Gets the monotonic time in microseconds.</summary>
    long NowUs { get; }

    /// <summary>
    /// Called when the peer opens a channel on <paramref name="link"/>. Returns null if the channel was accepted; otherwise, the rejection
    /// reason.
    /// </summary>
    string? OnChannelOpened(Link link, int channel, string to, string from);

    void OnLinkEnded(Link link, LinkCloseInfo end);
}

/// <summary>The local endpoint of a channel, which is either an Akka association or a relay to another link.</summary>
internal interface IChannelEndpoint
{
    /// <summary>
    /// Handles an <see cref="FrameKind.Accept"/>, <see cref="FrameKind.Reject"/>, <see cref="FrameKind.Data"/> or
    /// <see cref="FrameKind.Close"/> frame for this channel.
    /// </summary>
    void HandleFrame(FrameKind kind, ReadOnlyMemory<byte> content);
}

/// <summary>
/// A TLS connection between two hosts that multiplexes channels. The dialing side uses odd channel IDs and the accepting side uses even
/// IDs, so both can open channels concurrently.
/// </summary>
internal sealed class Link
{
    /// <summary>
    /// The maximum number of open channels per link. At two channels per agent, the limit is far above the number of agents that a single
    /// seed supports.
    /// </summary>
    public const int MaxChannels = 16_384;

    /// <summary>The maximum number of bytes queued for a slow peer before backpressure is applied.</summary>
    private const int MaxPendingBytes = 8 << 20;

    /// <summary>An active link is read every second. A shorter idle time is not worth a system call.</summary>
    private const long MaxExpectedIdleMs = 1_000;

    /// <summary>Replaces <see cref="SeedBacklog.PingTimeoutMs"/> while the seed is behind, because a reconnect would add load.</summary>
    private const long BusyTunnelTimeoutMs = 120_000;

    private readonly ILinkOwner _owner;
    private readonly LinkStream _stream;
    private readonly FrameWriter _writer;
    private readonly Dictionary<int, IChannelEndpoint> _channels = [];
    private readonly FrameRateLimiter? _rateLimiter;
    private int _lastChannelId;
    private long _lastReceivedMs;
    private long _bytesInBeforeTurn;
    private bool _isTerminated;

    /// <summary>Creates a link after the hello frames have been exchanged.</summary>
    public Link(ILinkOwner owner, LinkStream stream, PeerIdentity peer, Address address, bool isOutbound)
    {
        _owner = owner;
        _stream = stream;
        IsOutbound = isOutbound;
        _lastChannelId = isOutbound ? -1 : 0;
        CreatedMs = _lastReceivedMs = owner.NowMs;
        _rateLimiter = peer.Role == PeerRoles.Seed ? null : new FrameRateLimiter(owner.NowMs);
        _writer = new FrameWriter(stream.Stream, reason => _ = HandleWriteFailureAsync(reason));
        Heartbeat = new LinkHeartbeat(owner, _writer, isOutbound);
        Peer = peer;
        Address = address;
    }

    public PeerIdentity Peer { get; }

    public Address Address { get; }

    public bool IsOutbound { get; }

    /// <summary>Gets the throttle of an agent's link on a seed, or null for any other link.</summary>
    public LinkThrottle? Throttle { get; init; }

    /// <summary>Gets the creation time, in milliseconds on the owner's clock.</summary>
    public long CreatedMs { get; }

    public LinkHeartbeat Heartbeat { get; }

    public LinkTraffic Traffic => new(1, FramesIn, _writer.FramesSent, BytesIn, _writer.BytesSent);

    private long FramesIn { get; set; }

    private long BytesIn { get; set; }

    /// <summary>
    /// Returns the milliseconds since data last arrived. Unread data counts as received, so that an overloaded process does not report
    /// its peers as unreachable.
    /// </summary>
    public long GetIdleMs()
    {
        var nowMs = _owner.NowMs;
        if (nowMs - Volatile.Read(ref _lastReceivedMs) <= MaxExpectedIdleMs)
        {
            return Math.Max(0, nowMs - Volatile.Read(ref _lastReceivedMs));
        }

        // After its window was left full, a peer may have given up on the link, or may be waiting to retransmit.
        var mayBeBlocked = Throttle is { IsWaiting: true } || Throttle?.MayHaveBlockedPeer(0) == true;
        if (!mayBeBlocked && _stream.DeferredHeartbeatAgeMs is { } ageMs)
        {
            return ageMs;
        }

        if (mayBeBlocked || _stream.UnreadBytes > 0)
        {
            Volatile.Write(ref _lastReceivedMs, nowMs);
            return 0;
        }

        var tunnelDelayMs = _stream.IsTunnel && Throttle is not null ? Throttle.Backlog.MeasureTunnelDelayMs() : 0;
        return Math.Max(0, nowMs - Volatile.Read(ref _lastReceivedMs) - tunnelDelayMs);
    }

    /// <inheritdoc cref="LinkThrottle.ReleaseIfQuiet"/>
    public void CheckWaitingInput()
    {
        if (Throttle is { IsWaiting: true })
        {
            Throttle.ReleaseIfQuiet(_stream.UnreadBytes);
        }
    }

    /// <summary>Ends an outbound tunnel whose seed has stopped answering. TCP detects only a failure of the first hop.</summary>
    public void CheckTunnel()
    {
        if (_stream.IsTunnel && Math.Min(Heartbeat.ReadDelayMs, GetIdleMs()) > SeedBacklog.PingTimeoutMs
            && Heartbeat.SincePeerBehindMs > BusyTunnelTimeoutMs)
        {
            Terminate(DescribeLoss(LinkCloseInfo.TunnelLostReason));
        }
    }

    /// <param name="reader">The frame reader, which may already contain buffered frames.</param>
    public async Task RunAsync(FrameReader reader)
    {
        LinkCloseInfo? end = null;
        try
        {
            while (true)
            {
                Volatile.Write(ref _lastReceivedMs, _owner.NowMs);
                var frames = 0;
                while (reader.TryReadFrame(out var frame))
                {
                    frames++;
                    BytesIn += LinkFrame.HeaderSize + frame.Body.Length;
                    if (frame.Kind == FrameKind.Goodbye)
                    {
                        end = ParseGoodbye(frame);
                        return;
                    }

                    DispatchFrame(frame);
                }

                FramesIn += frames;
                if (_rateLimiter?.Consume(frames, _owner.NowMs) is { Ticks: > 0 } delay)
                {
                    // While reading is paused, TCP flow control applies backpressure to the peer.
                    using var timer = new PeriodicTimer(delay);
                    await timer.WaitForNextTickAsync().ConfigureAwait(false);
                }

                // A turn lasts until the link has read everything that has arrived.
                var read = reader.FillAsync();
                var hasTurnEnded = !read.IsCompleted;
                if (hasTurnEnded)
                {
                    Throttle?.EndTurn(BytesIn - _bytesInBeforeTurn);
                    _bytesInBeforeTurn = BytesIn;
                }

                if (!await read.ConfigureAwait(false))
                {
                    return;
                }

                if (hasTurnEnded && Throttle is not null)
                {
                    Volatile.Write(ref _lastReceivedMs, _owner.NowMs);
                    await Throttle.WaitForTurnAsync().ConfigureAwait(false);
                }
            }
        }
        catch (InvalidDataException e)
        {
            end = new LinkCloseInfo("protocol error: " + e.Message, HasLeft: false);
            await _stream.SendGoodbyeAndCloseAsync(GoodbyeCode.ProtocolError, e.Message).ConfigureAwait(false);
        }
        catch (Exception e)
        {
            // Any exception breaks the link, and the reason is reported to the owner.
            end = DescribeLoss("connection lost: " + e.GetBaseException().Message);
        }
        finally
        {
            reader.Dispose();
            Terminate(end ?? DescribeLoss("connection closed by peer"));
        }
    }

    /// <param name="to">The destination host and port.</param>
    /// <param name="from">The source host and port.</param>
    /// <returns>The channel ID, or 0 if the link has ended or the channel limit has been reached.</returns>
    public int OpenChannel(IChannelEndpoint end, string to, string from)
    {
        int channelId;
        lock (_channels)
        {
            if (_isTerminated || _channels.Count >= MaxChannels)
            {
                return 0;
            }

            channelId = _lastChannelId += 2;
            _channels[channelId] = end;
        }

        Throttle?.Exempt();
        _writer.Send(LinkFrame.CreateWithStrings(FrameKind.Open, BitConverter.GetBytes(channelId), to, from));
        return channelId;
    }

    /// <summary>Registers the local endpoint of a channel that the peer opened.</summary>
    public void AcceptChannel(int channel, IChannelEndpoint end)
    {
        lock (_channels)
        {
            _channels[channel] = end;
        }
    }

    /// <returns>False if the frame was not queued because the peer is reading too slowly.</returns>
    public bool Send(FrameKind kind, int channel, ReadOnlySpan<byte> content)
    {
        if (kind == FrameKind.Data && _writer.PendingBytes > MaxPendingBytes)
        {
            return false;
        }

        Heartbeat.RecordSend();
        _writer.Send(kind, channel, content);
        return true;
    }

    /// <param name="kind">Either <see cref="FrameKind.Close"/> or <see cref="FrameKind.Reject"/>.</param>
    public void CloseChannel(int channel, FrameKind kind = FrameKind.Close, ReadOnlySpan<byte> reason = default)
    {
        lock (_channels)
        {
            if (!_channels.Remove(channel))
            {
                return;
            }
        }

        _writer.Send(kind, channel, reason);
    }

    /// <summary>Flushes pending frames, sends a goodbye frame with the reason, and closes the link.</summary>
    public async Task CloseAsync(GoodbyeCode code, string reason)
    {
        await _writer.CloseAsync().ConfigureAwait(false);
        await _stream.SendGoodbyeAndCloseAsync(code, reason).ConfigureAwait(false);
        Terminate(new LinkCloseInfo(reason, HasLeft: false));
        if (code == GoodbyeCode.Leaving && IsOutbound)
        {
            // Wait for the peer to close. Process exit resets the connection, which can cause a proxy or a lossy network to drop the
            // goodbye frame.
            await _stream.DrainTask.ConfigureAwait(false);
        }
    }

    private static LinkCloseInfo ParseGoodbye(LinkFrame frame)
    {
        var code = (GoodbyeCode)(frame.Body.IsEmpty ? 0 : frame.Body.Span[0]);
        return new LinkCloseInfo(LinkFrame.ReadStrings(frame.Body[1..], 1)[0], code == GoodbyeCode.Leaving)
        {
            IsRestarting = code == GoodbyeCode.Restarting,
            IsRejected = code == GoodbyeCode.Rejected,
        };
    }

    /// <summary>
    /// Ends the link after a write failure. Waits first so that the reader can process a goodbye frame that may already have arrived,
    /// which takes longer on a busy seed.
    /// </summary>
    private async Task HandleWriteFailureAsync(string reason)
    {
        Throttle?.Exempt();
        var delayMs = Throttle is { Backlog.IsBusy: true } ? SeedBacklog.MaxSilenceMs : 200;
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(delayMs));
        await timer.WaitForNextTickAsync().ConfigureAwait(false);
        Terminate(DescribeLoss("connection lost: " + reason));
    }

    private LinkCloseInfo DescribeLoss(string reason) => new(_stream.IsTunnel ? LinkCloseInfo.TunnelLostReason : reason, HasLeft: false)
    {
        IsRestarting = Throttle is not null && (Throttle.MayHaveBlockedPeer(BytesIn - _bytesInBeforeTurn + _stream.UnreadBytes)
            || (_stream.IsTunnel && Throttle.Backlog.MayHaveMissedPings)),
    };

    private void DispatchFrame(LinkFrame frame)
    {
        switch (frame.Kind)
        {
            case FrameKind.Heartbeat:
                Heartbeat.Handle(frame.Body.Span);
                break;
            case FrameKind.Open:
                HandleOpenFrame(frame.ChannelId, LinkFrame.ReadStrings(frame.Payload, 2));
                break;
            case FrameKind.Accept or FrameKind.Reject or FrameKind.Data or FrameKind.Close:
                IChannelEndpoint? end;
                lock (_channels)
                {
                    _channels.TryGetValue(frame.ChannelId, out end);
                    if (frame.Kind is FrameKind.Reject or FrameKind.Close)
                    {
                        _channels.Remove(frame.ChannelId);
                    }
                }

                // The channel may have been closed locally while this frame was in flight.
                end?.HandleFrame(frame.Kind, frame.Payload);
                break;
            default:
                throw new InvalidDataException($"unexpected frame kind {(int)frame.Kind}");
        }
    }

    private void HandleOpenFrame(int channel, string[] addresses)
    {
        // The peer uses even channel IDs on an outbound link.
        var isPeerChannelId = channel > 0 && (channel & 1) == (IsOutbound ? 0 : 1);
        bool isAvailable;
        lock (_channels)
        {
            isAvailable = _channels.Count < MaxChannels && !_channels.ContainsKey(channel);
        }

        if (!isPeerChannelId || !isAvailable)
        {
            throw new InvalidDataException($"channel ID {channel} is invalid or unavailable ({_channels.Count} channels open)");
        }

        Throttle?.Exempt();
        if (_owner.OnChannelOpened(this, channel, addresses[0], addresses[1]) is { } rejection)
        {
            _writer.Send(LinkFrame.CreateWithStrings(FrameKind.Reject, BitConverter.GetBytes(channel), rejection));
        }
    }

    private void Terminate(LinkCloseInfo end)
    {
        IChannelEndpoint[] openChannels;
        lock (_channels)
        {
            if (_isTerminated)
            {
                return;
            }

            _isTerminated = true;
            openChannels = [.. _channels.Values];
            _channels.Clear();
        }

        _stream.Close();

        // Notify the owner first, because handlers for a closed association check whether the link still exists.
        _owner.OnLinkEnded(this, end);
        foreach (var channel in openChannels)
        {
            channel.HandleFrame(FrameKind.Close, default);
        }
    }
}

/// <param name="BytesIn">The number of bytes received, excluding TLS overhead.</param>
/// <param name="BytesOut">The number of bytes sent, excluding TLS overhead.</param>
public readonly record struct LinkTraffic(int Links, long FramesIn, long FramesOut, long BytesIn, long BytesOut)
{
    public static LinkTraffic operator +(LinkTraffic a, LinkTraffic b) =>
        new(a.Links + b.Links, a.FramesIn + b.FramesIn, a.FramesOut + b.FramesOut, a.BytesIn + b.BytesIn, a.BytesOut + b.BytesOut);
}
