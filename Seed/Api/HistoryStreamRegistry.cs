using System.Security.Cryptography;
using ClusterMonitor.Seed.History.Query;

namespace ClusterMonitor.Seed.Api;

/// <summary>A history query result that the client reads one part at a time.</summary>
internal sealed class HistoryStream(ulong id, Address owner, IAsyncEnumerable<HistoryResponse> parts)
{
    private readonly CancellationTokenSource _cts = new();
    private IAsyncEnumerator<HistoryResponse>? _enumerator;

    public ulong Id { get; } = id;

    public Address Owner { get; } = owner;

    public bool IsReading { get; set; }

    public bool IsClosed { get; private set; }

    /// <summary>The monotonic time of the client's last request, in milliseconds.</summary>
    public long LastRequestMonotonicMs { get; set; }

    /// <summary>
    /// Reads the next part. Returns a <see cref="HistoryPart"/>, or a <see cref="QueryRefused"/> on failure. The stream is finished after
    /// the last part or a failure.
    /// </summary>
    public async Task<object> ReadNextAsync()
    {
        try
        {
            _enumerator ??= parts.GetAsyncEnumerator(_cts.Token);
            return await _enumerator.MoveNextAsync().ConfigureAwait(false)
                ? new HistoryPart { Stream = Id, Response = _enumerator.Current }
                : new HistoryPart { Stream = Id, Last = true };
        }
        catch (QueryRefusedException e)
        {
            return e.Refusal;
        }
    }

    /// <summary>
    /// Closes the stream. If a read is in progress, it is canceled at the next block. Call <see cref="Close"/> again after that read ends
    /// to release resources.
    /// </summary>
    public void Close()
    {
        if (!IsClosed)
        {
            IsClosed = true;
            _cts.Cancel();
        }

        if (!IsReading)
        {
            _cts.Dispose();
            _ = _enumerator?.DisposeAsync().AsTask();
        }
    }
}

/// <summary>Tracks open history streams and enforces the concurrency limit and idle timeout.</summary>
internal sealed class HistoryStreamRegistry
{
    public const int MaxStreams = 64;

    /// <summary>A stream is closed if the client does not request the next part within this time.</summary>
    public const long IdleTimeoutMs = 60_000;

    private readonly Dictionary<ulong, HistoryStream> _streams = [];

    public int Count => _streams.Count;

    /// <summary>Opens a stream, or returns null if the concurrency limit has been reached.</summary>
    public HistoryStream? Open(Address owner, IAsyncEnumerable<HistoryResponse> parts, long monotonicMs)
    {
        if (_streams.Count >= MaxStreams)
        {
            return null;
        }

        // With a shared database, all clients of a seed have the same address, so the ID must not be predictable.
        var id = BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(sizeof(ulong))) | 1;
        var stream = new HistoryStream(id, owner, parts) { LastRequestMonotonicMs = monotonicMs };
        _streams.Add(stream.Id, stream);
        return stream;
    }

    /// <summary>Returns the stream with the given ID, or null if the stream does not exist or belongs to another client.</summary>
    public HistoryStream? Find(ulong id, Address owner) =>
        _streams.TryGetValue(id, out var stream) && stream.Owner.Equals(owner) ? stream : null;

    /// <summary>Closes and removes a stream that has completed or whose client has disconnected.</summary>
    public void Close(HistoryStream stream)
    {
        if (_streams.Remove(stream.Id))
        {
            stream.Close();
        }
    }

    public void CloseByOwner(Address owner) => CloseAll(s => s.Owner.Equals(owner));

    public void CloseIdle(long monotonicMs) => CloseAll(s => !s.IsReading && monotonicMs - s.LastRequestMonotonicMs > IdleTimeoutMs);

    public void CloseAll() => CloseAll(_ => true);

    private void CloseAll(Func<HistoryStream, bool> predicate)
    {
        foreach (var stream in _streams.Values.Where(predicate).ToList())
        {
            Close(stream);
        }
    }
}
