using System.Buffers.Binary;

namespace ClusterMonitor.NodeAgent.Helper;

/// <summary>
/// Decodes the multiplexed log stream that the Docker API returns for containers without a TTY. Each frame has an 8-byte header whose last
/// four bytes are the payload length. Standard output and standard error are merged.
/// </summary>
internal sealed class MultiplexedLogStream(Stream innerStream) : Stream
{
    private readonly byte[] _header = new byte[8];
    private uint _remainingFrameBytes;

    public override bool CanRead => true;
    public override bool CanSeek => false;
    public override bool CanWrite => false;
    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        while (_remainingFrameBytes == 0)
        {
            if (await innerStream.ReadAtLeastAsync(_header, _header.Length, throwOnEndOfStream: false, cancellationToken)
                .ConfigureAwait(false)
                < _header.Length)
            {
                return 0;
            }

            _remainingFrameBytes = BinaryPrimitives.ReadUInt32BigEndian(_header.AsSpan(4));
        }

        var bytesRead = await innerStream.ReadAsync(buffer[..(int)Math.Min(_remainingFrameBytes, (uint)buffer.Length)], cancellationToken)
            .ConfigureAwait(false);
        _remainingFrameBytes -= (uint)bytesRead;
        return bytesRead;
    }

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();
    public override void Flush() => throw new NotSupportedException();
    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();
    public override void SetLength(long value) => throw new NotSupportedException();
    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();
}
