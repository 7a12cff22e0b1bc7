using System.Buffers;
using System.Buffers.Binary;

namespace ClusterMonitor.Hosting.Links;

/// <summary>A single frame. The body is valid only until the next read.</summary>
/// <param name="Body">The bytes that follow the frame kind.</param>
internal readonly record struct LinkFrame(FrameKind Kind, ReadOnlyMemory<byte> Body)
{
    /// <summary>The size in bytes of the header, which consists of a 4-byte length and a 1-byte kind.</summary>
    public const int HeaderSize = 5;

    /// <summary>Gets the channel ID, for frame kinds that start with one.</summary>
    public int ChannelId =>
        Body.Length >= 4
            ? BinaryPrimitives.ReadInt32LittleEndian(Body.Span)
            : throw new InvalidDataException(
                $"frame of kind {(byte)Kind} is too short to contain a channel ID: {Body.Length} bytes");

    public ReadOnlyMemory<byte> Payload => Body[4..];

    public static byte[] Create(FrameKind kind, ReadOnlySpan<byte> body)
    {
        var frame = new byte[HeaderSize + body.Length];
        BinaryPrimitives.WriteInt32LittleEndian(frame, 1 + body.Length);
        frame[4] = (byte)kind;
        body.CopyTo(frame.AsSpan(HeaderSize));
        return frame;
    }

    /// <summary>Creates a frame whose body contains UTF-8 strings, each with a 7-bit encoded length prefix.</summary>
    /// <param name="prefix">The bytes to write before the strings.</param>
    /// <param name="values">The strings. Each is truncated to 1,000 characters.</param>
    public static byte[] CreateWithStrings(FrameKind kind, ReadOnlySpan<byte> prefix, params ReadOnlySpan<string> values)
    {
        var stream = new MemoryStream();
        using var writer = new BinaryWriter(stream, Encoding.UTF8);
        writer.Write(0);
        writer.Write((byte)kind);
        writer.Write(prefix);
        foreach (var text in values)
        {
            writer.Write(text.Length <= 1000 ? text : text[..1000]);
        }

        writer.Flush();
        var frame = stream.ToArray();
        BinaryPrimitives.WriteInt32LittleEndian(frame, frame.Length - 4);
        return frame;
    }

    /// <summary>
    /// Reads length-prefixed strings from a frame body. Control characters are escaped because the strings come from a peer and may be
    /// logged.
    /// </summary>
    /// <exception cref="InvalidDataException">The body contains fewer strings than requested.</exception>
    public static string[] ReadStrings(ReadOnlyMemory<byte> body, int count)
    {
        try
        {
            using var reader = new BinaryReader(new MemoryStream(body.ToArray()), Encoding.UTF8);
            return [.. Enumerable.Range(0, count).Select(_ => ControlCharEscaper.Escape(reader.ReadString()))];
        }
        catch (Exception e) when (e is EndOfStreamException or FormatException or IOException)
        {
            throw new InvalidDataException("truncated string in frame", e);
        }
    }
}

/// <summary>
/// Reads frames from a stream. The buffer is returned to the pool while the stream is idle, so that idle links use little memory.
/// </summary>
/// <param name="maxFrameSize">The maximum frame size in bytes. A larger frame closes the link.</param>
internal sealed class FrameReader(Stream stream, int maxFrameSize) : IDisposable
{
    /// <summary>
    /// Fits a live sample. Each link of a busy seed holds a buffer while it waits for its turn, which is far more than the pool retains.
    /// </summary>
    private const int InitialBufferSize = 2 << 10;

    private byte[] _buffer = [];
    private int _start;
    private int _end;

    /// <summary>Gets or sets the maximum size in bytes of subsequent frames.</summary>
    public int MaxFrameSize { get; set; } = maxFrameSize;

    public bool TryReadFrame(out LinkFrame frame)
    {
        frame = default;
        if (_end - _start < LinkFrame.HeaderSize)
        {
            return false;
        }

        var length = ReadLength();
        if (_end - _start < 4 + length)
        {
            return false;
        }

        frame = new LinkFrame((FrameKind)_buffer[_start + 4], _buffer.AsMemory(_start + LinkFrame.HeaderSize, length - 1));
        _start += 4 + length;
        return true;
    }

    /// <exception cref="IOException">The peer closed the link.</exception>
    public async ValueTask<LinkFrame> ReadFrameAsync(CancellationToken cancellationToken)
    {
        LinkFrame frame;
        while (!TryReadFrame(out frame))
        {
            if (!await FillAsync(cancellationToken).ConfigureAwait(false))
            {
                throw new EndOfStreamException("connection closed unexpectedly by peer");
            }
        }

        return frame;
    }

    /// <summary>Reads more data into the buffer, invalidating frames previously returned by <see cref="TryReadFrame"/>.</summary>
    /// <returns>False if the peer closed the link.</returns>
    public async ValueTask<bool> FillAsync(CancellationToken cancellationToken = default)
    {
        if (_start == _end)
        {
            Dispose();
            // Use a zero-byte read to wait until data is available.
            await stream.ReadAsync(Memory<byte>.Empty, cancellationToken).ConfigureAwait(false);
            _buffer = ArrayPool<byte>.Shared.Rent(InitialBufferSize);
        }
        else if (_end == _buffer.Length || _start > _buffer.Length / 2)
        {
            CompactOrGrow();
        }

        var read = await stream.ReadAsync(_buffer.AsMemory(_end), cancellationToken).ConfigureAwait(false);
        _end += read;
        return read > 0;
    }

    public void Dispose()
    {
        if (_buffer.Length > 0)
        {
            ArrayPool<byte>.Shared.Return(_buffer);
        }

        _buffer = [];
        _start = 0;
        _end = 0;
    }

    private int ReadLength()
    {
        var length = BinaryPrimitives.ReadUInt32LittleEndian(_buffer.AsSpan(_start));
        return length >= 1 && length <= MaxFrameSize
            ? (int)length
            : throw new InvalidDataException($"invalid frame size {length} (maximum {MaxFrameSize} bytes)");
    }

    /// <summary>
    /// Moves unread bytes to the start of the buffer. The buffer grows with the data actually received, not with the length that the peer
    /// declares.
    /// </summary>
    private void CompactOrGrow()
    {
        var unreadCount = _end - _start;
        var target = unreadCount > _buffer.Length / 2 ? ArrayPool<byte>.Shared.Rent(_buffer.Length * 2) : _buffer;
        _buffer.AsSpan(_start, unreadCount).CopyTo(target);
        if (target != _buffer)
        {
            ArrayPool<byte>.Shared.Return(_buffer);
            _buffer = target;
        }

        _start = 0;
        _end = unreadCount;
    }
}

/// <summary>
/// Writes frames in order. Only one write is in progress at a time, starting on the caller's thread. Frames queued in the meantime are
/// batched into the next write.
/// </summary>
/// <param name="onFailure">Invoked when a write fails or exceeds <see cref="WriteTimeout"/>.</param>
internal sealed class FrameWriter(Stream stream, Action<string> onFailure)
{
    /// <summary>The timeout for a single write. A write blocks only after several megabytes of socket buffers have filled.</summary>
    private static readonly TimeSpan WriteTimeout = TimeSpan.FromSeconds(30);

    private readonly Lock _lock = new();
    private readonly TaskCompletionSource _drained = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private byte[] _pending = [];
    private int _pendingCount;
    private bool _sending;
    private bool _closed;

    /// <summary>Gets the number of bytes queued behind the current write.</summary>
    public int PendingBytes => _pendingCount;

    public long FramesSent { get; private set; }

    /// <summary>Gets the total number of bytes sent, before encryption.</summary>
    public long BytesSent { get; private set; }

    public void Send(FrameKind kind, int channelId, ReadOnlySpan<byte> content)
    {
        Span<byte> header = stackalloc byte[LinkFrame.HeaderSize + 4];
        BinaryPrimitives.WriteInt32LittleEndian(header, 1 + 4 + content.Length);
        header[4] = (byte)kind;
        BinaryPrimitives.WriteInt32LittleEndian(header[LinkFrame.HeaderSize..], channelId);
        Send(header, content);
    }

    public void Send(ReadOnlySpan<byte> frame) => Send(frame, default);

    /// <summary>Stops accepting frames. The task completes when all queued frames have been written or a write has failed.</summary>
    public Task CloseAsync()
    {
        lock (_lock)
        {
            _closed = true;
            if (!_sending)
            {
                _drained.TrySetResult();
            }
        }

        return _drained.Task;
    }

    private void Send(ReadOnlySpan<byte> header, ReadOnlySpan<byte> body)
    {
        lock (_lock)
        {
            if (_closed)
            {
                return;
            }

            var requiredSize = _pendingCount + header.Length + body.Length;
            if (requiredSize > _pending.Length)
            {
                Grow(requiredSize);
            }

            header.CopyTo(_pending.AsSpan(_pendingCount));
            body.CopyTo(_pending.AsSpan(_pendingCount + header.Length));
            _pendingCount = requiredSize;
            FramesSent++;
            BytesSent += header.Length + body.Length;
            if (_sending)
            {
                return;
            }

            _sending = true;
        }

        _ = FlushPendingAsync();
    }

    private void Grow(int requiredSize)
    {
        var larger = ArrayPool<byte>.Shared.Rent(Math.Max(requiredSize, 512));
        _pending.AsSpan(0, _pendingCount).CopyTo(larger);
        if (_pending.Length > 0)
        {
            ArrayPool<byte>.Shared.Return(_pending);
        }

        _pending = larger;
    }

    private async Task FlushPendingAsync()
    {
        try
        {
            while (true)
            {
                byte[] batch;
                int count;
                lock (_lock)
                {
                    batch = _pending;
                    count = _pendingCount;
                    _pending = [];
                    _pendingCount = 0;
                    if (count == 0)
                    {
                        _sending = false;
                        if (_closed)
                        {
                            _drained.TrySetResult();
                        }

                        return;
                    }
                }

                var write = stream.WriteAsync(batch.AsMemory(0, count));
                if (!write.IsCompletedSuccessfully)
                {
                    await write.AsTask().WaitAsync(WriteTimeout).ConfigureAwait(false);
                }

                ArrayPool<byte>.Shared.Return(batch);
            }
        }
        catch (Exception e) when (e is IOException or ObjectDisposedException or TimeoutException or InvalidOperationException
            or NotSupportedException)
        {
            lock (_lock)
            {
                _closed = true;
                _sending = false;
                _drained.TrySetResult();
            }

            onFailure(e is TimeoutException ? $"write timed out after {WriteTimeout.TotalSeconds:0}s" : e.GetBaseException().Message);
        }
    }
}
