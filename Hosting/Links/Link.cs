using System.Buffers.Binary;

namespace ClusterMonitor.Hosting.Links;

/// <param name="Left">The peer sent a goodbye; else the link was lost.</param>
public readonly record struct LinkEnd(string Why, bool Left)
{
    /// <summary>The peer said that it comes back with another actor system.</summary>
    public bool StartsAnew { get; init; }

    /// <summary>The peer closed the link because it no longer accepts it, for example after a revocation.</summary>
    public bool IsRefused { get; init; }
}

internal interface ILinkOwner
{
    /// <summary>Milliseconds on the clock that never steps.</summary>
    long NowMs { get; }

    /// <summary>Microseconds on the same clock.</summary>
    long NowUs { get; }

    /// <summary>The peer opens a channel. Null: it leads to <paramref name="link"/>'s new end; else why it is refused.</summary>
    string? Opened(Link link, int channel, string to, string from);

    void Ended(Link link, LinkEnd end);
}

/// <summary>One end of a channel: an association of this system, or the way on to another link.</summary>
internal interface IChannelEnd
{
    /// <summary>
    /// A frame of that channel: <see cref="FrameKind.Accept"/>, <see cref="FrameKind.Refuse"/>, <see cref="FrameKind.Data"/> or
    /// <see cref="FrameKind.Close"/>.
    /// </summary>
    void Take(FrameKind kind, ReadOnlyMemory<byte> content);
}

/// <summary>
/// One TLS stream between two machines, with channels in it. The dialling side gives its channels odd numbers, the other even ones, so both
/// may open some at once.
/// </summary>
internal sealed class Link
{
    /// <summary>
    /// Channels that a peer may have open: one for every other agent, twice over, in clusters far larger than one seed can lead.
    /// </summary>
    public const int MostChannels = 16_384;

    /// <summary>An answer that took longer was not ours.</summary>
    private const long LongestRoundTripUs = 60_000_000;

    /// <summary>Between two heartbeats that measure the round trip.</summary>
    private const int MeasureEveryMs = 10_000;

    /// <summary>Bytes that may wait for a peer that reads too slowly; then senders have to wait.</summary>
    private const int MostWaiting = 8 << 20;

    private readonly ILinkOwner _owner;
    private readonly LinkStream _stream;
    private readonly FrameWriter _writer;
    private readonly Dictionary<int, IChannelEnd> _channels = [];
    private readonly RateLimit? _limit;
    private int _last;
    private long _heardMs;
    private long _saidMs;
    private long _roundTripUs;
    private long? _measuredMs;
    private volatile bool _asks;
    private bool _ended;

    /// <summary>Makes a link whose hellos have been exchanged.</summary>
    public Link(ILinkOwner owner, LinkStream stream, PeerIdentity peer, Address address, bool dialled)
    {
        _owner = owner;
        _stream = stream;
        IsDialled = dialled;
        _last = dialled ? -1 : 0;
        MadeMs = _heardMs = owner.NowMs;
        _limit = peer.Role == PeerRoles.Seed ? null : new RateLimit(owner.NowMs);
        _writer = new FrameWriter(stream.Stream, why => _ = BreakAsync(why));
        Peer = peer;
        Address = address;
    }

    public PeerIdentity Peer { get; }

    public Address Address { get; }

    public bool IsDialled { get; }

    /// <summary>Milliseconds on the owner's clock.</summary>
    public long MadeMs { get; }

    /// <summary>Time of the last frame; milliseconds on the owner's clock.</summary>
    public long HeardMs => Volatile.Read(ref _heardMs);

    /// <summary>When data or a heartbeat was sent last; milliseconds on the owner's clock.</summary>
    public long SaidMs => Volatile.Read(ref _saidMs);

    /// <summary>
    /// Microseconds from here to the peer and back, as last measured; 0: not known, as on links that the peer has dialled.
    /// </summary>
    public long RoundTripUs => Volatile.Read(ref _roundTripUs);

    /// <summary>How often it was left unread for a moment, as it sent more than its share.</summary>
    public long Pauses => _limit?.Pauses ?? 0;

    public LinkTraffic Traffic => new(1, FramesIn, _writer.Frames, BytesIn, _writer.Bytes);

    private long FramesIn { get; set; }

    private long BytesIn { get; set; }

    /// <param name="reader">May hold the first ones already.</param>
    public async Task RunAsync(FrameReader reader)
    {
        var end = new LinkEnd("link closed by peer: process ended?", Left: false);
        try
        {
            do
            {
                var frames = 0;
                while (reader.TryTake(out var frame))
                {
                    frames++;
                    BytesIn += LinkFrame.HeaderSize + frame.Body.Length;
                    if (frame.Kind == FrameKind.Goodbye)
                    {
                        end = GoodbyeOf(frame);
                        return;
                    }

                    Take(frame);
                }

                FramesIn += frames;
                if (_limit?.Take(frames, _owner.NowMs) is { Ticks: > 0 } pause)
                {
                    // Frames that it sends meanwhile wait in its own machine.
                    using var timer = new PeriodicTimer(pause);
                    await timer.WaitForNextTickAsync().ConfigureAwait(false);
                }

                Volatile.Write(ref _heardMs, _owner.NowMs);
            }
            while (await reader.FillAsync().ConfigureAwait(false));
        }
        catch (InvalidDataException e)
        {
            end = new LinkEnd("link broken: it sent " + e.Message, Left: false);
            await _stream.GoodbyeAsync(GoodbyeCode.ProtocolError, e.Message).ConfigureAwait(false);
        }
        catch (Exception e)
        {
            // Any exception means that the link is broken; its owner gets the reason.
            end = new LinkEnd("link broken: " + e.GetBaseException().Message, Left: false);
        }
        finally
        {
            reader.Dispose();
            End(end);
        }
    }

    /// <param name="to">Host and port of its destination.</param>
    /// <param name="from">Host and port of its origin.</param>
    /// <returns>Its number; 0: the link has ended.</returns>
    public int Open(IChannelEnd end, string to, string from)
    {
        int number;
        lock (_channels)
        {
            if (_ended || _channels.Count >= MostChannels)
            {
                return 0;
            }

            number = _last += 2;
            _channels[number] = end;
        }

        _writer.Send(LinkFrame.OfTexts(FrameKind.Open, BitConverter.GetBytes(number), to, from));
        return number;
    }

    /// <summary>Puts an end to a channel that the peer has opened.</summary>
    public void Accept(int channel, IChannelEnd end)
    {
        lock (_channels)
        {
            _channels[channel] = end;
        }
    }

    /// <returns>False: it was not taken, as the peer reads too slowly.</returns>
    public bool Send(FrameKind kind, int channel, ReadOnlySpan<byte> content)
    {
        if (kind == FrameKind.Data && _writer.Waiting > MostWaiting)
        {
            return false;
        }

        Volatile.Write(ref _saidMs, _owner.NowMs);
        _writer.Send(kind, channel, content);
        return true;
    }

    /// <summary>The next heartbeat asks the peer for an answer.</summary>
    public void Ask() => _asks = true;

    public void Beat()
    {
        var now = _owner.NowMs;
        Volatile.Write(ref _saidMs, now);
        if (_measuredMs is null || now - _measuredMs >= MeasureEveryMs)
        {
            _measuredMs = now;
            Beat(_owner.NowUs);
        }
        else if (_asks)
        {
            Beat(_owner.NowUs - LongestRoundTripUs); // measures nothing, as each new round trip is a message to the seed
        }
        else
        {
            _writer.Send([1, 0, 0, 0, (byte)FrameKind.Heartbeat]);
        }

        _asks = false;
    }

    /// <param name="kind"><see cref="FrameKind.Close"/> or <see cref="FrameKind.Refuse"/>.</param>
    public void Close(int channel, FrameKind kind = FrameKind.Close, ReadOnlySpan<byte> why = default)
    {
        lock (_channels)
        {
            if (!_channels.Remove(channel))
            {
                return;
            }
        }

        _writer.Send(kind, channel, why);
    }

    /// <summary>Sends waiting frames and the reason, and closes.</summary>
    public async Task CloseAsync(GoodbyeCode code, string why)
    {
        await _writer.CloseAsync().ConfigureAwait(false);
        await _stream.GoodbyeAsync(code, why).ConfigureAwait(false);
        End(new LinkEnd(why, Left: false));
        if (code == GoodbyeCode.Leaves && IsDialled)
        {
            // A process that ends resets its connections, and a proxy or a lossy line then drops the goodbye.
            await _stream.Drained.ConfigureAwait(false);
        }
    }

    private static LinkEnd GoodbyeOf(LinkFrame frame)
    {
        var code = (GoodbyeCode)(frame.Body.IsEmpty ? 0 : frame.Body.Span[0]);
        return new LinkEnd(LinkFrame.Texts(frame.Body[1..], 1)[0], code == GoodbyeCode.Leaves)
        {
            StartsAnew = code == GoodbyeCode.StartsAnew,
            IsRefused = code == GoodbyeCode.Refused,
        };
    }

    /// <summary>A write has failed. The peer's goodbye may have arrived before, so the reader gets a moment to find it.</summary>
    private async Task BreakAsync(string why)
    {
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(200));
        await timer.WaitForNextTickAsync().ConfigureAwait(false);
        End(new LinkEnd("link broken: " + why, Left: false));
    }

    private void Take(LinkFrame frame)
    {
        switch (frame.Kind)
        {
            case FrameKind.Heartbeat:
                TakeBeat(frame.Body.Span);
                break;
            case FrameKind.Open:
                Opened(frame.Channel, LinkFrame.Texts(frame.Content, 2));
                break;
            case FrameKind.Accept or FrameKind.Refuse or FrameKind.Data or FrameKind.Close:
                IChannelEnd? end;
                lock (_channels)
                {
                    _channels.TryGetValue(frame.Channel, out end);
                    if (frame.Kind is FrameKind.Refuse or FrameKind.Close)
                    {
                        _channels.Remove(frame.Channel);
                    }
                }

                // One that is unknown was closed here while this frame was on its way.
                end?.Take(frame.Kind, frame.Content);
                break;
            default:
                throw new InvalidDataException($"a frame of kind {(int)frame.Kind}, which has no place here");
        }
    }

    private void Beat(long timeUs)
    {
        Span<byte> frame = [1 + sizeof(long), 0, 0, 0, (byte)FrameKind.Heartbeat, 0, 0, 0, 0, 0, 0, 0, 0];
        BinaryPrimitives.WriteInt64LittleEndian(frame[LinkFrame.HeaderSize..], timeUs);
        _writer.Send(frame);
    }

    private void TakeBeat(ReadOnlySpan<byte> body)
    {
        if (!BinaryPrimitives.TryReadInt64LittleEndian(body, out var timeUs))
        {
            return;
        }

        if (!IsDialled)
        {
            Beat(timeUs);
        }
        else if (_owner.NowUs - timeUs is > 0 and < LongestRoundTripUs and var us)
        {
            Volatile.Write(ref _roundTripUs, us);
        }
    }

    private void Opened(int channel, string[] ends)
    {
        // The peer's numbers are even if this side dialled.
        var isPeers = channel > 0 && (channel & 1) == (IsDialled ? 0 : 1);
        bool isFree;
        lock (_channels)
        {
            isFree = _channels.Count < MostChannels && !_channels.ContainsKey(channel);
        }

        if (!isPeers || !isFree)
        {
            throw new InvalidDataException($"a channel number that is not free ({channel}, {_channels.Count} are open)");
        }

        if (_owner.Opened(this, channel, ends[0], ends[1]) is { } refusal)
        {
            _writer.Send(LinkFrame.OfTexts(FrameKind.Refuse, BitConverter.GetBytes(channel), refusal));
        }
    }

    private void End(LinkEnd end)
    {
        IChannelEnd[] open;
        lock (_channels)
        {
            if (_ended)
            {
                return;
            }

            _ended = true;
            open = [.. _channels.Values];
            _channels.Clear();
        }

        _stream.Close();

        // The link first: who hears of the end of an association asks whether there still is one.
        _owner.Ended(this, end);
        foreach (var channel in open)
        {
            channel.Take(FrameKind.Close, default);
        }
    }
}

/// <param name="BytesIn">Received bytes, without encryption.</param>
/// <param name="BytesOut">Sent bytes, without encryption.</param>
public readonly record struct LinkTraffic(int Links, long FramesIn, long FramesOut, long BytesIn, long BytesOut)
{
    public static LinkTraffic operator +(LinkTraffic a, LinkTraffic b) =>
        new(a.Links + b.Links, a.FramesIn + b.FramesIn, a.FramesOut + b.FramesOut, a.BytesIn + b.BytesIn, a.BytesOut + b.BytesOut);
}

/// <summary>
/// A token bucket: how much a peer that is no seed may send. An agent has a sample a second, and 50 blocks a second while it catches up;
/// what is more waits unread, so that a peer that floods the seed harms only itself.
/// </summary>
internal sealed class RateLimit(long nowMs)
{
    /// <summary>Frames a second.</summary>
    public const int Rate = 500;

    /// <summary>Frames at once, after a second or two of silence.</summary>
    public const int Burst = 1_000;

    private double _tokens = Burst;
    private long _lastMs = nowMs;

    public long Pauses { get; private set; }

    /// <returns>How long to wait before more is read.</returns>
    public TimeSpan Take(int frames, long now)
    {
        _tokens = Math.Min(Burst, _tokens + ((now - _lastMs) * Rate / 1000.0)) - frames;
        _lastMs = now;
        if (_tokens >= 0)
        {
            return TimeSpan.Zero;
        }

        Pauses++;
        return TimeSpan.FromMilliseconds(Math.Max(1, -_tokens * 1000 / Rate));
    }
}
