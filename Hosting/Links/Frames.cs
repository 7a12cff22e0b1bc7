using System.Buffers;
using System.Buffers.Binary;

namespace ClusterMonitor.Hosting.Links;

/// <summary>One frame. Its body is valid until the next read.</summary>
/// <param name="Body">The bytes after the kind.</param>
internal readonly record struct LinkFrame(FrameKind Kind, ReadOnlyMemory<byte> Body)
{
    /// <summary>Bytes before the body: the length (4) and the kind (1).</summary>
    public const int HeaderSize = 5;

    /// <summary>Number of the channel, in frames that start with one.</summary>
    public int Channel =>
        Body.Length >= 4
            ? BinaryPrimitives.ReadInt32LittleEndian(Body.Span)
            : throw new InvalidDataException(
                $"a frame of kind {(byte)Kind} has {Body.Length} bytes, too few for the number of its channel");

    public ReadOnlyMemory<byte> Content => Body[4..];

    public static byte[] Of(FrameKind kind, ReadOnlySpan<byte> body)
    {
        var frame = new byte[HeaderSize + body.Length];
        BinaryPrimitives.WriteInt32LittleEndian(frame, 1 + body.Length);
        frame[4] = (byte)kind;
        body.CopyTo(frame.AsSpan(HeaderSize));
        return frame;
    }

    /// <summary>A whole frame whose body is a few texts, each as UTF-8 behind its length (7 bits a byte, lowest first).</summary>
    /// <param name="start">Bytes before the texts.</param>
    /// <param name="texts">Each is cut at 1,000 characters.</param>
    public static byte[] OfTexts(FrameKind kind, ReadOnlySpan<byte> start, params ReadOnlySpan<string> texts)
    {
        var stream = new MemoryStream();
        using var writer = new BinaryWriter(stream, Encoding.UTF8);
        writer.Write(0);
        writer.Write((byte)kind);
        writer.Write(start);
        foreach (var text in texts)
        {
            writer.Write(text.Length <= 1000 ? text : text[..1000]);
        }

        writer.Flush();
        var frame = stream.ToArray();
        BinaryPrimitives.WriteInt32LittleEndian(frame, frame.Length - 4);
        return frame;
    }

    /// <summary>The texts of such a frame, without control characters: they come from a peer and go to logs.</summary>
    /// <exception cref="InvalidDataException">There are fewer than wanted.</exception>
    public static string[] Texts(ReadOnlyMemory<byte> body, int count)
    {
        try
        {
            using var reader = new BinaryReader(new MemoryStream(body.ToArray()), Encoding.UTF8);
            return [.. Enumerable.Range(0, count).Select(_ => ControlCharEscaper.Escape(reader.ReadString()))];
        }
        catch (Exception e) when (e is EndOfStreamException or FormatException or IOException)
        {
            throw new InvalidDataException("a frame whose texts are cut off", e);
        }
    }
}

/// <summary>Cuts a stream into frames. While nothing comes it holds no buffer, so a thousand silent links cost nothing.</summary>
/// <param name="largest">Bytes of a frame at most; more end the link.</param>
internal sealed class FrameReader(Stream stream, int largest) : IDisposable
{
    private const int FirstBuffer = 16 << 10;
    private byte[] _buffer = [];
    private int _start;
    private int _end;

    /// <summary>Bytes of a frame at most, from the next one on.</summary>
    public int Largest { get; set; } = largest;

    public bool TryTake(out LinkFrame frame)
    {
        frame = default;
        if (_end - _start < LinkFrame.HeaderSize)
        {
            return false;
        }

        var length = Length();
        if (_end - _start < 4 + length)
        {
            return false;
        }

        frame = new LinkFrame((FrameKind)_buffer[_start + 4], _buffer.AsMemory(_start + LinkFrame.HeaderSize, length - 1));
        _start += 4 + length;
        return true;
    }

    /// <exception cref="IOException">The peer has closed the link.</exception>
    public async ValueTask<LinkFrame> NextAsync(CancellationToken stop)
    {
        LinkFrame frame;
        while (!TryTake(out frame))
        {
            if (!await FillAsync(stop).ConfigureAwait(false))
            {
                throw new EndOfStreamException("it closed the connection without a word");
            }
        }

        return frame;
    }

    /// <summary>Reads more. What <see cref="TryTake"/> gave before is gone then.</summary>
    /// <returns>False: the peer has closed the link.</returns>
    public async ValueTask<bool> FillAsync(CancellationToken stop = default)
    {
        if (_start == _end)
        {
            Dispose();
            await stream.ReadAsync(Memory<byte>.Empty, stop).ConfigureAwait(false); // ends when there is something to read
            _buffer = ArrayPool<byte>.Shared.Rent(FirstBuffer);
        }
        else if (_end == _buffer.Length || _start > _buffer.Length / 2)
        {
            MakeRoom();
        }

        var read = await stream.ReadAsync(_buffer.AsMemory(_end), stop).ConfigureAwait(false);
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

    private int Length()
    {
        var length = BinaryPrimitives.ReadUInt32LittleEndian(_buffer.AsSpan(_start));
        return length >= 1 && length <= Largest
            ? (int)length
            : throw new InvalidDataException($"a frame of {length} bytes, where {Largest} are the most");
    }

    /// <summary>
    /// Moves the unread bytes to the front; the buffer grows with received bytes, not with the length that the peer announces.
    /// </summary>
    private void MakeRoom()
    {
        var held = _end - _start;
        var next = held > _buffer.Length / 2 ? ArrayPool<byte>.Shared.Rent(_buffer.Length * 2) : _buffer;
        _buffer.AsSpan(_start, held).CopyTo(next);
        if (next != _buffer)
        {
            ArrayPool<byte>.Shared.Return(_buffer);
            _buffer = next;
        }

        _start = 0;
        _end = held;
    }
}

/// <summary>
/// Sends frames in order. One write is under way at a time, on the thread of the sender; frames that come meanwhile go out together
/// in the next one.
/// </summary>
/// <param name="stuck">Called when the peer has not read for <see cref="Patience"/>, or when the stream fails.</param>
internal sealed class FrameWriter(Stream stream, Action<string> stuck)
{
    /// <summary>How long one write may take: the peer's kernel holds megabytes before one waits at all.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    private readonly Lock _gate = new();
    private readonly TaskCompletionSource _drained = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private byte[] _next = [];
    private int _count;
    private bool _sending;
    private bool _closed;

    /// <summary>Bytes that wait behind the write that is under way.</summary>
    public int Waiting => _count;

    public long Frames { get; private set; }

    /// <summary>Bytes sent so far, before encryption.</summary>
    public long Bytes { get; private set; }

    public void Send(FrameKind kind, int channel, ReadOnlySpan<byte> content)
    {
        Span<byte> start = stackalloc byte[LinkFrame.HeaderSize + 4];
        BinaryPrimitives.WriteInt32LittleEndian(start, 1 + 4 + content.Length);
        start[4] = (byte)kind;
        BinaryPrimitives.WriteInt32LittleEndian(start[LinkFrame.HeaderSize..], channel);
        Send(start, content);
    }

    public void Send(ReadOnlySpan<byte> frame) => Send(frame, default);

    /// <summary>Takes nothing more; done when all that was taken has been written, or can't be.</summary>
    public Task CloseAsync()
    {
        lock (_gate)
        {
            _closed = true;
            if (!_sending)
            {
                _drained.TrySetResult();
            }
        }

        return _drained.Task;
    }

    private void Send(ReadOnlySpan<byte> start, ReadOnlySpan<byte> rest)
    {
        lock (_gate)
        {
            if (_closed)
            {
                return;
            }

            var wanted = _count + start.Length + rest.Length;
            if (wanted > _next.Length)
            {
                Grow(wanted);
            }

            start.CopyTo(_next.AsSpan(_count));
            rest.CopyTo(_next.AsSpan(_count + start.Length));
            _count = wanted;
            Frames++;
            Bytes += start.Length + rest.Length;
            if (_sending)
            {
                return;
            }

            _sending = true;
        }

        _ = SendWaitingAsync();
    }

    private void Grow(int wanted)
    {
        var larger = ArrayPool<byte>.Shared.Rent(Math.Max(wanted, 512));
        _next.AsSpan(0, _count).CopyTo(larger);
        if (_next.Length > 0)
        {
            ArrayPool<byte>.Shared.Return(_next);
        }

        _next = larger;
    }

    private async Task SendWaitingAsync()
    {
        try
        {
            while (true)
            {
                byte[] batch;
                int count;
                lock (_gate)
                {
                    batch = _next;
                    count = _count;
                    _next = [];
                    _count = 0;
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
                    await write.AsTask().WaitAsync(Patience).ConfigureAwait(false);
                }

                ArrayPool<byte>.Shared.Return(batch);
            }
        }
        catch (Exception e) when (e is IOException or ObjectDisposedException or TimeoutException or InvalidOperationException
            or NotSupportedException)
        {
            lock (_gate)
            {
                _closed = true;
                _sending = false;
                _drained.TrySetResult();
            }

            stuck(e is TimeoutException ? $"it has not read for {Patience.TotalSeconds:0} s" : e.GetBaseException().Message);
        }
    }
}
